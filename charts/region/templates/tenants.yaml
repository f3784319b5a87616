{{- if eq .Values.stage "tenants" }}
{{- range $name, $tenant := .Values.tenants }}
{{- $labels := include "region.labels" (dict "root" $ "labels" (mergeOverwrite (dict) $.Values.defaults.labels ($tenant.labels | default dict))) }}
---
apiVersion: metapilot.io/v1alpha1
kind: TenantCluster
metadata:
  name: {{ $name | quote }}
  namespace: {{ $.Release.Namespace | quote }}
  # Removing a tenant from Git by mistake must not delete it.
  {{- include "region.keep" $ | nindent 2 }}
  labels:
    {{- $labels | nindent 4 }}
spec:
  {{- include "region.tenant" (dict "root" $ "name" $name "tenant" $tenant) | nindent 2 }}
---
apiVersion: metapilot.io/v1alpha1
kind: ClusterScaler
metadata:
  name: {{ $name | quote }}
  namespace: {{ $.Release.Namespace | quote }}
  {{- include "region.keep" $ | nindent 2 }}
  labels:
    {{- $labels | nindent 4 }}
spec:
  {{- mergeOverwrite (dict) (deepCopy $.Values.defaults.scaler) (deepCopy ($tenant.scaler | default dict)) | toYaml | nindent 2 }}
{{- range $which, $spec := mergeOverwrite (dict) (deepCopy ($.Values.defaults.etcdClusters | default dict)) (deepCopy ($tenant.etcdClusters | default dict)) }}
{{- $main := eq $which "main" }}
---
apiVersion: metapilot.io/v1alpha1
kind: EtcdCluster
metadata:
  name: {{ ternary $name (printf "%s-%s" $name $which) $main | quote }}
  namespace: {{ $.Release.Namespace | quote }}
  {{- include "region.keep" $ | nindent 2 }}
  labels:
    {{- $labels | nindent 4 }}
spec:
  {{- set $spec "tenant" (ternary (dict) (dict "resource" $which) $main) | toYaml | nindent 2 }}
{{- end }}
{{- $production := include "region.production" (dict "root" $ "tenant" $tenant) | fromYaml }}
{{- include "region.etcd" (dict "root" $ "path" "tenants" "name" $name "entry" $tenant "labels" $labels "production" $production) }}
{{- /* Each dedicated etcd gets the tenant's backup and inspection, under a prefix of its own. */}}
{{- $spec := include "region.tenant" (dict "root" $ "name" $name "tenant" $tenant) | fromYaml }}
{{- $byPreset := dict "M" (list "events") "L" (list "events" "leases") "XL" (list "events" "leases" "pods") }}
{{- range $resource := dig "etcd" "dedicated" (dig ($spec.preset | default "S") list $byPreset) $spec }}
{{- $entry := deepCopy $tenant }}
{{- with dig "backup" "storage" "prefix" "" $entry }}
{{- $_ := set $entry.backup.storage "prefix" (printf "%s-%s" (trimSuffix "/" .) $resource) }}
{{- end }}
{{- include "region.etcd" (dict "root" $ "path" "tenants" "name" (printf "%s-%s" $name $resource) "entry" $entry "labels" $labels "production" $production) }}
{{- end }}
{{- end }}
{{- end }}
