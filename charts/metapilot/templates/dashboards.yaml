{{- if .Values.monitoring.dashboards }}
{{- range $program, $values := dict "master-operator" .Values.masterOperator "workload-recommender" .Values.workloadRecommender
  "cluster-scaler" .Values.clusterScaler "kvass" .Values.kvass "etcd" .Values.masterOperator
  "gateways" .Values.masterOperator }}
{{- if $values.enabled }}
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
    {{ printf "dashboards/%s.json" $program | $.Files.Get | fromJson | toRawJson }}
{{- end }}
{{- end }}
{{- end }}
