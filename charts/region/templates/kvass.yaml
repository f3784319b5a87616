{{- if eq .Values.stage "kvass" }}
{{- with .Values.kvass }}
{{- $image := .image }}
{{- if and .repository (not $image) }}{{ $image = printf "%s/kvass:%s" .repository $.Chart.AppVersion }}{{ end }}
{{- $image = required "kvass.image is required: set it to the kvass image in your registry" $image }}
{{- $thanos := dig "thanos" "enabled" false . }}
{{- $operator := dig "operator" "prometheus" "" . }}
{{- $volumes := .volumes | default list }}
{{- $mounts := .volumeMounts | default list }}
{{- if $operator }}
{{- if or .remoteWrite (include "region.jobs" $ | trim) }}
{{- fail "kvass.remoteWrite and kvass.jobs have no effect with kvass.operator.prometheus: use the Prometheus resource and ServiceMonitors" }}
{{- end }}
{{- $files := include "region.operatorFiles" .operator | fromJson }}
{{- $volumes = concat $files.volumes $volumes }}
{{- $mounts = concat $files.mounts $mounts }}
{{- end }}
{{- $replicas := int (.replicas | default 1) }}
{{- if and (gt $replicas 1) .remoteWrite }}
{{- fail "kvass.replicas must be 1 with kvass.remoteWrite, because replicas would write the same series twice" }}
{{- end }}
{{- $labels := include "region.labels" (dict "root" $) }}
{{- $select := "{app.kubernetes.io/name: prometheus, app.kubernetes.io/part-of: metapilot-region}" }}
{{- $safe := include "region.containerSecurity" . }}
{{- if not $operator }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: prometheus
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- $labels | nindent 4 }}
data:
  prometheus.yml: |
    {{- include "region.prometheusConfig" $ | nindent 4 }}
---
{{- end }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: prometheus
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- $labels | nindent 4 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metapilot:prometheus
  labels:
    {{- $labels | nindent 4 }}
rules:
- {apiGroups: [""], resources: [pods], verbs: [get, list, watch]}
{{- if or $operator (dig "jobs" "cadvisor" "enabled" false .) }}
- {apiGroups: [""], resources: [nodes/metrics], verbs: [get]}
{{- end }}
{{- if $operator }}
- {nonResourceURLs: [/metrics, /metrics/slis], verbs: [get]}
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: metapilot:prometheus
  labels:
    {{- $labels | nindent 4 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: metapilot:prometheus}
subjects:
- {kind: ServiceAccount, name: prometheus, namespace: {{ $.Release.Namespace | quote }}}
---
# Gives each shard a DNS name for the coordinator, even before the shard is ready.
apiVersion: v1
kind: Service
metadata:
  name: prometheus
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- $labels | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{ $select }}
  ports:
  - {name: prometheus, port: 9090}
  - {name: sidecar, port: 9095}
  {{- if $thanos }}
  - {name: grpc, port: 10901}
  {{- end }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: prometheus
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- $labels | nindent 4 }}
spec:
  maxUnavailable: {{ .maxUnavailable | default 1 }}
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector: {matchLabels: {{ $select }}}
{{- range $i, $name := slice (list "prometheus" "prometheus-b" "prometheus-c") 0 $replicas }}
{{- with $.Values.kvass }}
{{- /* Selectors are immutable, so the first StatefulSet has no label of its own. Pods are told apart by their owner. */}}
{{- $own := $select }}
{{- if $i }}{{ $own = replace "}" (printf ", app.kubernetes.io/component: %s}" $name) $select }}{{ end }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- $labels | nindent 4 }}
spec:
  {{- with .shards }}
  replicas: {{ . }}
  {{- end }}
  serviceName: prometheus
  podManagementPolicy: Parallel
  selector: {matchLabels: {{ $own }}}
  template:
    metadata:
      labels: {{ $own }}
    spec:
      serviceAccountName: prometheus
      {{- include "region.podSecurity" . | nindent 6 }}
      {{- include "region.placement" . | indent 6 }}
      {{- if gt $replicas 1 }}
      # The replicas of a shard have the same ordinal.
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
          - {topologyKey: kubernetes.io/hostname, matchLabelKeys: [apps.kubernetes.io/pod-index], labelSelector: {matchLabels: {{ $select }}}}
          preferredDuringSchedulingIgnoredDuringExecution:
          - weight: 100
            podAffinityTerm: {topologyKey: topology.kubernetes.io/zone, matchLabelKeys: [apps.kubernetes.io/pod-index], labelSelector: {matchLabels: {{ $select }}}}
      {{- end }}
      # Linux limits inotify instances per user and node, and all shards run as the same user.
      topologySpreadConstraints:
      - {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway, labelSelector: {matchLabels: {{ $select }}}}
      initContainers:
      # Writes to the persistent volume, so that a replacement pod starts with the last valid configuration even if
      # the ConfigMap is invalid.
      - name: sidecar
        image: {{ $image }}
        restartPolicy: Always
        args:
        - sidecar
        {{- if $operator }}
        - --config.file=/etc/prometheus/config/prometheus.yaml.gz
        - --config.scrape-config-files=/tenants/*.yml
        {{- else }}
        - --config.file=/etc/prometheus/prometheus.yml
        {{- end }}
        - --folder=/data/shard
        - --web.listen-address=:9095
        - --access.token-file=/etc/kvass/token
        {{- if $operator }}
        env: [{name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]
        {{- end }}
        startupProbe: {tcpSocket: {port: 9095}, periodSeconds: 1, failureThreshold: 60}
        resources: {{ toJson (.sidecarResources | default dict) }}
        securityContext: {{ $safe }}
        volumeMounts:
        - {name: config, mountPath: /etc/prometheus{{ if $operator }}/config{{ end }}}
        - {name: token, mountPath: /etc/kvass}
        - {name: data, mountPath: /data}
        {{- include "region.items" .volumeMounts | indent 8 }}
      containers:
      - name: prometheus
        image: {{ .prometheus }}
        args:
        - --config.file=/data/shard/prometheus.yml
        - --storage.tsdb.path=/data/prometheus
        - --web.enable-lifecycle
        {{- include "region.items" .args | indent 8 }}
        env: [{name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]
        ports: [{name: prometheus, containerPort: 9090}]
        readinessProbe: {httpGet: {path: /-/ready, port: 9090}, periodSeconds: 5}
        resources:
          {{- toYaml .resources | nindent 10 }}
        securityContext: {{ $safe }}
        volumeMounts:
        - {name: token, mountPath: /etc/kvass}
        - {name: data, mountPath: /data}
        {{- include "region.items" $mounts | indent 8 }}
      {{- if $thanos }}
      - name: thanos
        image: {{ .thanos.image | quote }}
        args:
        - sidecar
        - --http-address=:10902
        - --grpc-address=:10901
        - --prometheus.url=http://127.0.0.1:9090
        - --tsdb.path=/data/prometheus
        # Also how soon a new shard announces that it has data.
        - --prometheus.get_config_interval=10s
        {{- include "region.items" .thanos.sidecar.args | indent 8 }}
        ports: [{name: grpc, containerPort: 10901}]
        resources: {{ toJson .thanos.sidecar.resources }}
        securityContext: {{ $safe }}
        volumeMounts:
        - {name: data, mountPath: /data}
        {{- include "region.items" .volumeMounts | indent 8 }}
      {{- end }}
      {{- include "region.items" .containers | indent 6 }}
      volumes:
      {{- if $operator }}
      - {name: config, secret: {secretName: {{ printf "prometheus-%s" $operator | quote }}}}
      {{- else }}
      - {name: config, configMap: {name: prometheus}}
      {{- end }}
      - {name: token, secret: {secretName: {{ .tokenSecret | quote }}}}
      {{- include "region.items" $volumes | indent 6 }}
  volumeClaimTemplates:
  - metadata: {name: data}
    spec:
      accessModes: [ReadWriteOnce]
      {{- with .storage.class }}
      storageClassName: {{ . | quote }}
      {{- end }}
      resources: {requests: {storage: {{ .storage.size }}}}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
