{{/*
Turns the master-operator off if autopilotOnly is set. Every template that reads masterOperator.enabled includes it first.
*/}}
{{- define "metapilot.autopilotOnly" -}}
{{- if .Values.autopilotOnly }}{{ $_ := set .Values.masterOperator "enabled" false }}{{ end -}}
{{- end }}
