{{- if eq .Values.stage "tenants" }}
# Keeps the namespace in dry-run mode until a higher-priority policy, such as that of the autopilot stage, overrides it.
apiVersion: metapilot.io/v1alpha1
kind: ScalingPolicy
metadata:
  name: bring-up
  namespace: {{ .Release.Namespace }}
  # Kept on uninstall, like the ClusterScalers, which would otherwise leave dry-run mode.
  annotations: {helm.sh/resource-policy: keep}
  labels:
    {{- include "region.labels" (dict "root" .) | nindent 4 }}
spec:
  priority: -1000
  mode: {up: DryRun, down: DryRun}
{{- range $name, $spec := .Values.policies }}
---
apiVersion: metapilot.io/v1alpha1
kind: ScalingPolicy
metadata:
  name: {{ $name }}
  namespace: {{ $.Release.Namespace }}
  labels:
    {{- include "region.labels" (dict "root" $) | nindent 4 }}
spec:
  {{- toYaml $spec | nindent 2 }}
{{- end }}
{{- end }}
