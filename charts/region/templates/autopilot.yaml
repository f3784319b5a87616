{{- if eq .Values.stage "autopilot" }}
apiVersion: metapilot.io/v1alpha1
kind: ScalingPolicy
metadata:
  name: autopilot
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "region.labels" (dict "root" .) | nindent 4 }}
spec:
  priority: -500
  mode:
    {{- toYaml .Values.autopilot.mode | nindent 4 }}
{{- end }}
