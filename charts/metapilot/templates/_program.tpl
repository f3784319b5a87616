{{/*
What every program has in common. The templates take a dictionary: root (the chart's context), name (of the program's objects), image (name of its image),
values (its own), args (before those of its values), port (name and number of the one that serves metrics), healthPort (the one that probes ask); and if it has them: init (containers), volumes, mounts.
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
{{ fail (printf "there is no image of %s: set images.repository to the registry and folder that you have pushed the images to" .image) }}
{{- end -}}
{{- end }}

{{- define "metapilot.program" }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ .name }}
  namespace: {{ .root.Release.Namespace }}
  {{- include "metapilot.labels" . | nindent 2 }}
---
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
      labels: # and no version: with another one all pods would be replaced
        app.kubernetes.io/name: {{ .name }}
        app.kubernetes.io/part-of: metapilot
    spec:
      {{- include "metapilot.pod" . | nindent 6 }}
---
# One of several is always left, and one alone does not hold up a drain.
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

{{- define "metapilot.pod" -}}
serviceAccountName: {{ .name }}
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
- name: {{ .name }}
  image: {{ include "metapilot.image" . }}
  imagePullPolicy: {{ .root.Values.images.pullPolicy }}
  {{- with concat .args .values.args }}
  args:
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
  {{- with concat (.mounts | default list) .values.volumeMounts }}
  volumeMounts:
    {{- toYaml . | nindent 4 }}
  {{- end }}
{{- with concat (.volumes | default list) .values.volumes }}
volumes:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .root.Values.images.pullSecrets }}
imagePullSecrets:
  {{- range . }}
  - name: {{ . }}
  {{- end }}
{{- end }}
{{- with .root.Values.pods.priorityClassName }}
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

{{/* Lets one of several work. */}}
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

{{/* Binds a cluster role of the program's name to it. */}}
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

{{/* Who reaches the program, and how. */}}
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
# Probes of the kubelet are always let through.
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
    {{- with .root.Values.networkPolicy.from }}
    from:
      {{- toYaml . | nindent 6 }}
    {{- end }}
{{- end }}
{{- if .root.Values.monitoring.serviceMonitors }}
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
    honorLabels: true # metrics of tenants have a namespace of their own
    {{- with .token }}
    authorization:
      credentials:
        name: {{ . }}
        key: token
    {{- end }}
{{- end }}
{{- end }}
