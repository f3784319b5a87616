{{- include "metapilot.autopilotOnly" . }}
{{- if or .Values.monitoring.alerts .Values.monitoring.ruleConfigMap }}
{{- $groups := list }}
{{- range $program, $values := dict "master-operator" .Values.masterOperator "workload-recommender" .Values.workloadRecommender
  "cluster-scaler" .Values.clusterScaler "kvass" .Values.kvass "etcd" .Values.masterOperator
  "gateways" .Values.masterOperator "tenants" .Values.masterOperator "kvass-shards" .Values.kvass
  "controllers" (dict "enabled" (or .Values.masterOperator.enabled .Values.workloadRecommender.enabled .Values.clusterScaler.enabled)) }}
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
