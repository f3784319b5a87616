{{- if .Values.monitoring.dashboards }}
{{- with .Values.monitoring.queryURL }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: metapilot-datasource
  namespace: {{ $.Release.Namespace }}
  {{- include "metapilot.labels" (dict "root" $ "name" "metapilot") | nindent 2 }}
    grafana_datasource: "1"
data:
  metapilot.yaml: |
    apiVersion: 1
    datasources:
    {{- /* Grafana expands $NAME in provisioning files and turns $$ into $. */}}
    - {name: Metapilot, uid: metapilot, type: prometheus, access: proxy, url: {{ replace "$" "$$" . | quote }}}
{{- end }}
{{- $operator := dict "enabled" (include "metapilot.runsOperator" $) }}
{{- range $program, $values := dict "master-operator" $operator "workload-recommender" .Values.workloadRecommender
  "cluster-scaler" .Values.clusterScaler "kvass" .Values.kvass "etcd" $operator
  "gateways" $operator "tenants" $operator
  "controllers" (dict "enabled" (or (include "metapilot.runsOperator" $) .Values.workloadRecommender.enabled .Values.clusterScaler.enabled)) }}
{{- if $values.enabled }}
{{- $dashboard := printf "dashboards/%s.json" $program | $.Files.Get | fromJson }}
{{- range $dashboard.templating.list }}
{{- if and $.Values.monitoring.queryURL (eq .type "datasource") }}
{{- $_ := set . "current" (dict "text" "Metapilot" "value" "metapilot") }}
{{- end }}
{{- end }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $program }}-dashboard
  namespace: {{ $.Release.Namespace }}
  {{- include "metapilot.labels" (dict "root" $ "name" "metapilot") | nindent 2 }}
    grafana_dashboard: "1"
data:
  {{ $program }}.json: |-
    {{ toRawJson $dashboard }}
{{- end }}
{{- end }}
{{- end }}
