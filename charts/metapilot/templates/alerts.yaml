{{- if or .Values.monitoring.alerts .Values.monitoring.ruleConfigMap }}
{{- $groups := list }}
{{- $operator := dict "enabled" (include "metapilot.runsOperator" $) }}
{{- range $program, $values := dict "master-operator" $operator "workload-recommender" .Values.workloadRecommender
  "cluster-scaler" .Values.clusterScaler "kvass" .Values.kvass "etcd" $operator
  "gateways" $operator "tenants" $operator "kvass-shards" .Values.kvass
  "controllers" (dict "enabled" (or (include "metapilot.runsOperator" $) .Values.workloadRecommender.enabled .Values.clusterScaler.enabled)) }}
{{- if $values.enabled }}
{{- $groups = concat $groups (printf "alerts/%s.yaml" $program | $.Files.Get | fromYaml).groups }}
{{- end }}
{{- end }}
{{- if .Values.monitoring.ruleConfigMap }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: metapilot-rules
  namespace: {{ .Release.Namespace }}
  {{- include "metapilot.labels" (dict "root" . "name" "metapilot") | nindent 2 }}
data:
  metapilot.yaml: |
    {{- dict "groups" $groups | toYaml | nindent 4 }}
---
{{- end }}
{{- if .Values.monitoring.alerts }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: metapilot
  namespace: {{ .Release.Namespace }}
  {{- include "metapilot.labels" (dict "root" . "name" "metapilot") | nindent 2 }}
    {{- with .Values.monitoring.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  groups:
  {{- toYaml $groups | nindent 2 }}
{{- end }}
{{- end }}
