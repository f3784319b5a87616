{{- if eq .Values.stage "tenants" }}
{{- range $name, $cluster := .Values.etcdClusters }}
{{- if hasKey ($.Values.tenants | default dict) $name }}
{{- fail (printf "etcdClusters.%s: a tenant has the same name, and so has its EtcdCluster; rename one of them" $name) }}
{{- end }}
{{- $labels := include "region.labels" (dict "root" $ "labels" (mergeOverwrite (dict) $.Values.defaults.labels ($cluster.labels | default dict))) }}
---
apiVersion: metapilot.io/v1alpha1
kind: EtcdCluster
metadata:
  name: {{ $name | quote }}
  namespace: {{ $.Release.Namespace | quote }}
  {{- include "region.keep" $ | nindent 2 }}
  labels:
    {{- $labels | nindent 4 }}
spec:
  {{- toYaml $cluster.spec | nindent 2 }}
{{- include "region.etcd" (dict "root" $ "path" "etcdClusters" "name" $name "entry" $cluster "labels" $labels) }}
{{- end }}
{{- end }}
