{{- if .Values.monitoring.alerts }}
{{- $groups := list }}
{{- range $program, $values := dict "master-operator" .Values.masterOperator "workload-recommender" .Values.workloadRecommender
  "cluster-scaler" .Values.clusterScaler "kvass" .Values.kvass "etcd" .Values.masterOperator
  "gateways" .Values.masterOperator }}
{{- if $values.enabled }}
{{- $groups = concat $groups (printf "alerts/%s.yaml" $program | $.Files.Get | fromYaml).groups }}
{{- end }}
{{- end }}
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
