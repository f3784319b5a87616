{{/*
Not empty if the master-operator is installed.
*/}}
{{- define "metapilot.runsOperator" -}}
{{- if and .Values.masterOperator.enabled (not .Values.autopilotOnly) }}true{{ end -}}
{{- end }}
