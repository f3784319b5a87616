{{- if eq .Values.stage "tenants" }}
# Keeps the namespace in dry-run mode until a higher-priority policy, such as that of the autopilot stage, overrides it.
apiVersion: metapilot.io/v1alpha1
kind: ScalingPolicy
metadata:
  name: bring-up
  namespace: {{ .Release.Namespace | quote }}
  # Kept on uninstall, like the ClusterScalers, which would otherwise leave dry-run mode.
  {{- include "region.keep" $ | nindent 2 }}
  labels:
    {{- include "region.labels" (dict "root" .) | nindent 4 }}
spec:
  priority: -1000
  # This makes scale-down a dry run too. Setting down here would hide the fleet's mode even after the autopilot stage.
  mode: {up: DryRun}
{{- range $name, $spec := .Values.policies }}
---
apiVersion: metapilot.io/v1alpha1
kind: ScalingPolicy
metadata:
  name: {{ $name | quote }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "region.labels" (dict "root" $) | nindent 4 }}
spec:
  {{- toYaml $spec | nindent 2 }}
{{- end }}
{{- range $name, $spec := .Values.upgradePolicies }}
---
apiVersion: metapilot.io/v1alpha1
kind: UpgradePolicy
metadata:
  name: {{ $name | quote }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "region.labels" (dict "root" $) | nindent 4 }}
spec:
  {{- toYaml $spec | nindent 2 }}
{{- end }}
{{- end }}
