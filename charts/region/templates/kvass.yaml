{{- if eq .Values.stage "kvass" }}
{{- with .Values.kvass }}
{{- $image := required "kvass.image is required: set it to the kvass image in your registry" .image }}
{{- $labels := include "region.labels" (dict "root" $) }}
{{- $select := "{app.kubernetes.io/name: prometheus, app.kubernetes.io/part-of: metapilot-region}" }}
{{- $safe := "{allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}" }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: prometheus
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- $labels | nindent 4 }}
data:
  prometheus.yml: |
    {{- toYaml .config | nindent 4 }}
---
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
# Only the client certificates for scraping tenants.
- {apiGroups: [""], resources: [secrets], resourceNames: [cluster-scaler], verbs: [list, watch]}
- {apiGroups: [""], resources: [pods], verbs: [get, list, watch]}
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
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: prometheus
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- $labels | nindent 4 }}
spec:
  {{- with .shards }}
  replicas: {{ . }}
  {{- end }}
  serviceName: prometheus
  podManagementPolicy: Parallel
  selector: {matchLabels: {{ $select }}}
  template:
    metadata:
      labels: {{ $select }}
    spec:
      serviceAccountName: prometheus
      {{- with .pullSecrets }}
      imagePullSecrets:
        {{- range . }}
        - name: {{ . | quote }}
        {{- end }}
      {{- end }}
      securityContext: {runAsNonRoot: true, {{ if dig "fixedUserIDs" true . }}runAsUser: 65532, fsGroup: 65532, {{ end }}seccompProfile: {type: RuntimeDefault}}
      # Linux limits inotify instances per user and node, and all shards run as the same user.
      topologySpreadConstraints:
      - {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway, labelSelector: {matchLabels: {{ $select }}}}
      initContainers:
      # Writes all tenants' scrape configurations before Prometheus starts.
      - name: first-tenants
        image: {{ $image }}
        args: [tenants, --folder=/tenants, --once]
        securityContext: {{ $safe }}
        volumeMounts: [{name: tenants, mountPath: /tenants}]
      - name: tenants
        image: {{ $image }}
        restartPolicy: Always
        args: [tenants, --folder=/tenants]
        securityContext: {{ $safe }}
        volumeMounts: [{name: tenants, mountPath: /tenants}]
      # Writes to the persistent volume, so that a replacement pod starts with the last valid configuration even if
      # the ConfigMap is invalid.
      - name: sidecar
        image: {{ $image }}
        restartPolicy: Always
        args: [sidecar, --config.file=/etc/prometheus/prometheus.yml, --folder=/data/shard, "--web.listen-address=:9095", --access.token-file=/etc/kvass/token]
        startupProbe: {tcpSocket: {port: 9095}, periodSeconds: 1, failureThreshold: 60}
        securityContext: {{ $safe }}
        volumeMounts:
        - {name: tenants, mountPath: /tenants}
        - {name: config, mountPath: /etc/prometheus}
        - {name: token, mountPath: /etc/kvass}
        - {name: data, mountPath: /data}
      containers:
      - name: prometheus
        image: {{ .prometheus }}
        args: [--config.file=/data/shard/prometheus.yml, --storage.tsdb.path=/data/prometheus, --web.enable-lifecycle]
        env: [{name: POD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]
        ports: [{name: prometheus, containerPort: 9090}]
        readinessProbe: {httpGet: {path: /-/ready, port: 9090}, periodSeconds: 5}
        resources:
          {{- toYaml .resources | nindent 10 }}
        securityContext: {{ $safe }}
        volumeMounts:
        - {name: token, mountPath: /etc/kvass}
        - {name: data, mountPath: /data}
      volumes:
      - {name: tenants, emptyDir: {}}
      - {name: config, configMap: {name: prometheus}}
      - {name: token, secret: {secretName: {{ .tokenSecret | quote }}}}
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
