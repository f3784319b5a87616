{{- if and (eq .Values.stage "kvass") (dig "thanos" "enabled" false .Values.kvass) (dig "thanos" "ruler" "replicas" 0 .Values.kvass) }}
{{- $thanos := .Values.kvass.thanos }}
{{- $ruler := $thanos.ruler }}
{{- $namespace := .Release.Namespace }}
{{- $labels := include "region.labels" (dict "root" .) }}
{{- $select := "{app.kubernetes.io/name: thanos-ruler, app.kubernetes.io/part-of: metapilot-region}" }}
{{- $configMaps := prepend ($ruler.configMaps | default list) "thanos-rules" }}
{{- with dig "operator" "prometheus" "" .Values.kvass }}
{{- /* The operator's PrometheusRules. It starts another ConfigMap for each half MiB. */}}
{{- $name := . }}
{{- range until 4 }}{{ $configMaps = append $configMaps (printf "prometheus-%s-rulefiles-%d" $name .) }}{{ end }}
{{- end }}
{{- $configMaps = uniq $configMaps }}
{{- $mounts := list }}
{{- range $i, $name := $configMaps }}
{{- $mounts = append $mounts (dict "name" (printf "rules-%d" $i) "mountPath" (printf "/etc/thanos/rules/%s" $name) "readOnly" true) }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: thanos-rules
  namespace: {{ $namespace | quote }}
  labels:
    {{- $labels | nindent 4 }}
data:
  rules.yaml: |
    {{- dict "groups" ($ruler.groups | default list) | toYaml | nindent 4 }}
---
apiVersion: v1
kind: Service
metadata:
  name: thanos-ruler
  namespace: {{ $namespace | quote }}
  labels:
    {{- $labels | nindent 4 }}
spec:
  clusterIP: None
  selector: {{ $select }}
  ports: [{name: grpc, port: 10901}, {name: http, port: 10902}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: thanos-ruler
  namespace: {{ $namespace | quote }}
  labels:
    {{- $labels | nindent 4 }}
spec:
  replicas: {{ $ruler.replicas }}
  serviceName: thanos-ruler
  podManagementPolicy: Parallel
  selector: {matchLabels: {{ $select }}}
  template:
    metadata:
      labels: {{ $select }}
    spec:
      automountServiceAccountToken: false
      {{- include "region.podSecurity" .Values.kvass | nindent 6 }}
      {{- include "region.placement" .Values.kvass | indent 6 }}
      topologySpreadConstraints:
      - {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway, labelSelector: {matchLabels: {{ $select }}}}
      containers:
      - name: ruler
        image: {{ $thanos.image | quote }}
        args:
        - rule
        - --http-address=:10902
        - --grpc-address=:10901
        - --data-dir=/data
        - --query=thanos-query.{{ $namespace }}.svc:9090
        - --rule-file=/etc/thanos/rules/*/*.y*ml
        - --eval-interval={{ $ruler.evaluationInterval }}
        - --tsdb.retention={{ $ruler.retention }}
        - --label=ruler_replica="$(POD_NAME)"
        - --alert.label-drop=ruler_replica
        {{- range $ruler.alertmanagers }}
        - {{ printf "--alertmanagers.url=%s" . | quote }}
        {{- end }}
        {{- include "region.items" $ruler.args | indent 8 }}
        env: [{name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]
        ports: [{name: grpc, containerPort: 10901}, {name: http, containerPort: 10902}]
        readinessProbe: {httpGet: {path: /-/ready, port: http}, periodSeconds: 5}
        resources: {{ toJson $ruler.resources }}
        securityContext: {{ include "region.containerSecurity" . }}
        volumeMounts:
        - {name: data, mountPath: /data}
        {{- include "region.items" (concat $mounts ($ruler.volumeMounts | default list)) | indent 8 }}
      # Thanos Ruler does not watch its rule files.
      - name: reloader
        image: {{ $ruler.reloaderImage | quote }}
        args:
        - --reload-url=http://127.0.0.1:10902/-/reload
        {{- range $mounts }}
        - --watched-dir={{ .mountPath }}
        {{- end }}
        resources: {requests: {cpu: 10m, memory: 32Mi}}
        securityContext: {{ include "region.containerSecurity" . }}
        volumeMounts: {{ toJson $mounts }}
      volumes:
      {{- range $i, $name := $configMaps }}
      - {name: rules-{{ $i }}, configMap: {name: {{ $name | quote }}, optional: true}}
      {{- end }}
      {{- include "region.items" $ruler.volumes | indent 6 }}
  volumeClaimTemplates:
  - metadata: {name: data}
    spec:
      accessModes: [ReadWriteOnce]
      {{- with .Values.kvass.storage.class }}
      storageClassName: {{ . | quote }}
      {{- end }}
      resources: {requests: {storage: {{ $ruler.storageSize }}}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: thanos-ruler
  namespace: {{ $namespace | quote }}
  labels:
    {{- $labels | nindent 4 }}
spec:
  maxUnavailable: 1
  selector: {matchLabels: {{ $select }}}
{{- end }}
