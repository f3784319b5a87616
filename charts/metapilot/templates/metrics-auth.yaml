{{- if .Values.monitoring.secureMetrics }}
{{- $reader := dict "root" . "name" "metrics-reader" }}
{{- $labels := include "metapilot.labels" $reader }}
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metapilot:metrics-auth
  {{- $labels | nindent 2 }}
rules:
- {apiGroups: [authentication.k8s.io], resources: [tokenreviews], verbs: [create]}
- {apiGroups: [authorization.k8s.io], resources: [subjectaccessreviews], verbs: [create]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: metapilot:metrics-auth
  {{- $labels | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: metapilot:metrics-auth}
subjects:
{{- range list "master-operator" "workload-recommender" "cluster-scaler" }}
- {kind: ServiceAccount, name: {{ . }}, namespace: {{ $.Release.Namespace }}}
{{- end }}
---
# ServiceMonitors and metapilot doctor scrape with tokens of this account, which can do nothing else.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: metrics-reader
  namespace: {{ .Release.Namespace }}
  {{- $labels | nindent 2 }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metapilot:metrics-reader
  {{- $labels | nindent 2 }}
rules:
- {nonResourceURLs: [/metrics], verbs: [get]}
---
{{- include "metapilot.binding" $reader }}
{{- if .Values.kvass.enabled }}
# The coordinator scrapes each target once to count its series; the region chart's shards run as prometheus.
- {kind: ServiceAccount, name: kvass, namespace: {{ .Release.Namespace }}}
- {kind: ServiceAccount, name: prometheus, namespace: {{ .Release.Namespace }}}
{{- end }}
{{- if .Values.monitoring.serviceMonitors }}
---
apiVersion: v1
kind: Secret
metadata:
  name: metrics-reader
  namespace: {{ .Release.Namespace }}
  annotations: {kubernetes.io/service-account.name: metrics-reader}
  {{- $labels | nindent 2 }}
type: kubernetes.io/service-account-token
{{- end }}
{{- else if .Values.monitoring.certSecret }}
{{- fail "monitoring.certSecret requires monitoring.secureMetrics" }}
{{- end }}
