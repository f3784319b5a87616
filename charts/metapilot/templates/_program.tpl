{{/*
Templates shared by all components. They take a dictionary:
  root        the chart's context
  name        the name of the component's objects
  image       the name of its image
  values      its section of the values
  args        flags that precede values.args
  port        name and number of the metrics port
  healthPort  name of the port for probes
  init, volumes, mounts (optional)  init containers, volumes and volume mounts
  from, unmonitored (optional)  peers that replace networkPolicy.from; true if the component has no metrics
  sharded (optional)  true if the component has a Deployment for each of the values' shards
*/}}

{{- define "metapilot.labels" -}}
labels:
  app.kubernetes.io/name: {{ .name }}
  app.kubernetes.io/instance: {{ .root.Release.Name }}
  app.kubernetes.io/managed-by: {{ .root.Release.Service }}
  app.kubernetes.io/part-of: metapilot
  helm.sh/chart: {{ printf "%s-%s" .root.Chart.Name .root.Chart.Version | replace "+" "_" }}
{{- end }}

{{- define "metapilot.image" -}}
{{- $images := .root.Values.images -}}
{{- if .values.image -}}
{{ .values.image }}
{{- else if $images.repository -}}
{{ $images.repository }}/{{ .image }}:{{ $images.tag | default .root.Chart.AppVersion }}
{{- else -}}
{{ fail (printf "no image is configured for %s: set images.repository to the registry and path of the Metapilot images" .image) }}
{{- end -}}
{{- end }}

{{- define "metapilot.program" }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ .name }}
  namespace: {{ .root.Release.Namespace }}
  {{- include "metapilot.labels" . | nindent 2 }}
  {{- with .values.serviceAccountAnnotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
---
{{- if and .sharded .root.Values.shards }}
{{- include "metapilot.shards" . }}
{{- else }}
{{- include "metapilot.deployment" . }}
{{- end }}
{{- end }}

{{/*
The default shard has the component's name, and the tenants without the label. Every other shard has a name of its own,
also in app.kubernetes.io/name, because the default shard's selector is immutable and would otherwise match its pods.
*/}}
{{- define "metapilot.shards" }}
{{- if contains "--watch-label-selector" (join " " .values.args) }}
{{- fail (printf "shards sets --watch-label-selector: remove it from the args of %s" .name) }}
{{- end }}
{{- $default := set (omit . "args") "args" (append .args "--watch-label-selector=!metapilot.io/shard") }}
{{- include "metapilot.deployment" $default }}
{{- range .root.Values.shards }}
{{- $shard := set (omit $ "args") "args" (append $.args (printf "--watch-label-selector=metapilot.io/shard=%s" .)) }}
{{- $_ := set $shard "name" (printf "%s-shard-%s" $.name .) }}
{{- $_ = set $shard "shardOf" $.name }}
---
{{- include "metapilot.deployment" $shard }}
{{- end }}
{{- end }}

{{/* A Deployment with the objects that select its pods. shardOf is the component's name, for a shard other than the default. */}}
{{- define "metapilot.deployment" }}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ .name }}
  namespace: {{ .root.Release.Namespace }}
  {{- include "metapilot.labels" . | nindent 2 }}
spec:
  replicas: {{ .values.replicas }}
  selector:
    matchLabels:
      app.kubernetes.io/name: {{ .name }}
  template:
    metadata:
      labels: # no chart version, so that a chart upgrade alone replaces no pods
        app.kubernetes.io/name: {{ .name }}
        app.kubernetes.io/part-of: metapilot
        {{- with .shardOf }}
        app.kubernetes.io/component: {{ . }}
        {{- end }}
    spec:
      {{- include "metapilot.pod" . | nindent 6 }}
---
# maxUnavailable keeps one of several replicas running, and does not block a drain with a single replica.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .name }}
  namespace: {{ .root.Release.Namespace }}
  {{- include "metapilot.labels" . | nindent 2 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: {{ .name }}
---
{{- include "metapilot.reached" . }}
{{- end }}

{{/* "true" if the component's metrics need TLS and a token. kvass has a token of its own. */}}
{{- define "metapilot.secureMetrics" -}}
{{- if and .root.Values.monitoring.secureMetrics (eq .port.name "metrics") }}true{{ end -}}
{{- end }}

{{- define "metapilot.pod" -}}
{{- $args := .args }}
{{- $volumes := .volumes | default list }}
{{- $mounts := .mounts | default list }}
{{- if include "metapilot.secureMetrics" . }}
{{- $args = append $args "--metrics-secure=true" }}
{{- with .root.Values.monitoring.certSecret }}
{{- $args = append $args "--metrics-cert-dir=/etc/metapilot/metrics" }}
{{- $volumes = append $volumes (dict "name" "metrics-cert" "secret" (dict "secretName" .)) }}
{{- $mounts = append $mounts (dict "name" "metrics-cert" "mountPath" "/etc/metapilot/metrics" "readOnly" true) }}
{{- end }}
{{- end -}}
serviceAccountName: {{ .shardOf | default .name }}
securityContext:
  runAsNonRoot: true
  {{- if dig "fixedUserIDs" true .root.Values.pods }}
  runAsUser: 65532
  {{- end }}
  seccompProfile:
    type: RuntimeDefault
{{- with .init }}
initContainers:
  {{- toYaml . | nindent 2 }}
{{- end }}
containers:
- name: {{ .shardOf | default .name }}
  image: {{ include "metapilot.image" . }}
  imagePullPolicy: {{ .root.Values.images.pullPolicy }}
  {{- with concat $args .values.args }}
  args:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- with .values.env }}
  env:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  ports:
  - name: {{ .port.name }}
    containerPort: {{ .port.number }}
  {{- if ne .port.name .healthPort }}
  - name: {{ .healthPort }}
    containerPort: 8081
  {{- end }}
  readinessProbe:
    httpGet:
      path: /readyz
      port: {{ .healthPort }}
    periodSeconds: 2
  livenessProbe:
    httpGet:
      path: /healthz
      port: {{ .healthPort }}
    periodSeconds: 10
  resources:
    {{- toYaml .values.resources | nindent 4 }}
  securityContext:
    allowPrivilegeEscalation: false
    readOnlyRootFilesystem: true
    capabilities:
      drop:
      - ALL
  {{- with concat $mounts .values.volumeMounts }}
  volumeMounts:
    {{- toYaml . | nindent 4 }}
  {{- end }}
{{- with concat $volumes .values.volumes }}
volumes:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .root.Values.images.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ . }}
  {{- end }}
{{- end }}
{{- with .root.Values.pods.priorityClassName | default (include "metapilot.ownPriorityClass" .root) }}
priorityClassName: {{ . }}
{{- end }}
{{- with .root.Values.pods.nodeSelector }}
nodeSelector:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .root.Values.pods.tolerations }}
tolerations:
  {{- toYaml . | nindent 2 }}
{{- end }}
topologySpreadConstraints:
- maxSkew: 1
  topologyKey: kubernetes.io/hostname
  whenUnsatisfiable: ScheduleAnyway
  labelSelector:
    matchLabels:
      app.kubernetes.io/name: {{ .name }}
{{- end }}

{{/* The name of the PriorityClass that the chart creates for its own pods, if it does. */}}
{{- define "metapilot.ownPriorityClass" -}}
{{- if and (include "metapilot.runsOperator" $) (dig "create" false (.Values.priorityClass | default dict)) -}}
metapilot-system
{{- end -}}
{{- end }}

{{/* RBAC for leader election. */}}
{{- define "metapilot.leader" }}
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ .name }}-leader
  namespace: {{ .root.Release.Namespace }}
  {{- include "metapilot.labels" . | nindent 2 }}
rules:
- {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [create]}
- {apiGroups: [coordination.k8s.io], resources: [leases], resourceNames: [{{ .name }}], verbs: [get, update, patch]}
{{- if .sharded }}
# The Leases of the shards' leaders, a claim for each tenant, and cluster-scaler-budget. RBAC cannot match name prefixes.
# Without shards, they are needed to take over from those that were removed.
- {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, list, update, delete]}
{{- end }}
- {apiGroups: [""], resources: [events], verbs: [create, patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ .name }}-leader
  namespace: {{ .root.Release.Namespace }}
  {{- include "metapilot.labels" . | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ .name }}-leader
subjects:
- kind: ServiceAccount
  name: {{ .name }}
  namespace: {{ .root.Release.Namespace }}
{{- end }}

{{/* Binds the component's ClusterRole to its ServiceAccount. */}}
{{- define "metapilot.binding" }}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: metapilot:{{ .name }}
  {{- include "metapilot.labels" . | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: metapilot:{{ .name }}
subjects:
- kind: ServiceAccount
  name: {{ .account | default .name }}
  namespace: {{ .root.Release.Namespace }}
{{- end }}

{{/* Service, NetworkPolicy and ServiceMonitor. */}}
{{- define "metapilot.reached" }}
apiVersion: v1
kind: Service
metadata:
  name: {{ .name }}
  namespace: {{ .root.Release.Namespace }}
  {{- include "metapilot.labels" . | nindent 2 }}
spec:
  selector:
    app.kubernetes.io/name: {{ .name }}
  ports:
  - name: {{ .port.name }}
    port: {{ .port.number }}
    targetPort: {{ .port.name }}
{{- if .root.Values.networkPolicy.enabled }}
---
# NetworkPolicies do not affect the kubelet's probes.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ .name }}
  namespace: {{ .root.Release.Namespace }}
  {{- include "metapilot.labels" . | nindent 2 }}
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: {{ .name }}
  policyTypes:
  - Ingress
  ingress:
  - ports:
    - port: {{ .port.name }}
    {{- with .from | default .root.Values.networkPolicy.from }}
    from:
      {{- toYaml . | nindent 6 }}
    {{- end }}
{{- end }}
{{- if and .root.Values.monitoring.serviceMonitors (not .unmonitored) }}
---
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ .name }}
  namespace: {{ .root.Release.Namespace }}
  {{- include "metapilot.labels" . | nindent 2 }}
    {{- with .root.Values.monitoring.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: {{ .name }}
  endpoints:
  - port: {{ .port.name }}
    honorLabels: true # keeps the tenant's namespace label
    {{- $token := .token }}
    {{- if include "metapilot.secureMetrics" . }}
    {{- $token = "metrics-reader" }}
    scheme: https
    tlsConfig:
      {{- with .root.Values.monitoring.certSecret }}
      ca: {secret: {name: {{ . | quote }}, key: ca.crt}}
      serverName: {{ $.name }}.{{ $.root.Release.Namespace }}.svc
      {{- else }}
      insecureSkipVerify: true
      {{- end }}
    {{- end }}
    {{- with $token }}
    authorization:
      credentials:
        name: {{ . }}
        key: token
    {{- end }}
{{- end }}
{{- end }}

{{/* The logging flags of the three controllers, as a YAML list. Takes the chart's context. */}}
{{- define "metapilot.logArgs" }}
{{- range $name, $value := .Values.log }}
{{- if $value }}
- --log-{{ $name }}={{ $value }}
{{- end }}
{{- end }}
{{- end }}

{{/*
An image that the master-operator runs; empty if the values do not determine one. Takes a dictionary: root, the name of
the image, and the value that overrides it.
*/}}
{{- define "metapilot.operandImage" -}}
{{- $operator := .root.Values.masterOperator -}}
{{- $tagged := "(^|/)master-operator(:[^/@]+)(@.*)?$" -}}
{{- if or .override .root.Values.images.repository -}}
{{ include "metapilot.image" (dict "root" .root "image" .name "values" (dict "image" .override)) }}
{{- else if regexMatch $tagged ($operator.image | default "") -}}
{{ regexReplaceAll $tagged $operator.image (printf "${1}%s${2}" .name) }}
{{- end -}}
{{- end }}
