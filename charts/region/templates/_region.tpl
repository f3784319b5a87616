{{- /* An object's labels: the chart's labels value, its own, and the release's. */}}
{{- define "region.labels" -}}
{{- $own := dict "app.kubernetes.io/managed-by" .root.Release.Service "app.kubernetes.io/part-of" "metapilot-region" -}}
{{- mergeOverwrite (dict) .root.Values.labels (.labels | default dict) $own | toYaml -}}
{{- end }}

{{- /* The production set for a tenant, by the keys of its values, or nothing if it is off. metapilot doctor checks
the same list. Without a backup, an upgrade could not require one and a deletion could not take one. */}}
{{- define "region.production" -}}
{{- if dig "production" .root.Values.defaults.production .tenant -}}
{{- $backedUp := dig "backup" "enabled" (dig "backup" "enabled" true .root.Values.defaults) .tenant -}}
{{- $except := dig "productionExcept" (.root.Values.defaults.productionExcept | default list) .tenant -}}
spec:
  replicas: 2
  standbyControllers: true
  etcd: {members: 3}
  {{- range $field, $value := dict "encryption" dict "networkPolicy" dict "apiGateway" dict "placement" (dict "priorityClassName" "metapilot-control-plane") }}
  {{- if not (has $field $except) }}
  {{ $field }}: {{ toJson $value }}
  {{- end }}
  {{- end }}
  {{- if $backedUp }}
  deletionPolicy: BackupAndDelete
  upgrade: {requireBackup: true}
  {{- else }}
  deletionPolicy: Retain
  {{- end }}
backup: {drillSchedule: "30 3 * * 0"}
inspection: {enabled: true}
{{- end -}}
{{- end }}

{{- /* A TenantCluster spec: the production set, the defaults, the preset, then the tenant's spec. extraArgs are merged by name:
the last layer that has a flag gives all its entries. */}}
{{- define "region.tenant" -}}
{{- $preset := .tenant.preset | default .root.Values.defaults.preset -}}
{{- if not (hasKey .root.Values.presets $preset) -}}
{{- fail (printf "tenants.%s.preset: unknown preset %s: must be one of %s" .name $preset (keys .root.Values.presets | sortAlpha | join ", ")) -}}
{{- end -}}
{{- $production := include "region.production" . | fromYaml -}}
{{- $layers := list ($production.spec | default dict) .root.Values.defaults.spec (get .root.Values.presets $preset) (.tenant.spec | default dict) -}}
{{- $spec := dict -}}
{{- range $layers }}{{ $_ := mergeOverwrite $spec (deepCopy .) }}{{ end -}}
{{- range $component := list "etcd" "apiServer" "controllerManager" "scheduler" -}}
  {{- $flags := dict -}}
  {{- range $layers -}}
    {{- $own := dict -}}
    {{- range dig $component "extraArgs" list . }}{{ $_ := set $own .name (append (get $own .name | default list) .) }}{{ end -}}
    {{- range $name, $entries := $own }}{{ $_ := set $flags $name $entries }}{{ end -}}
  {{- end -}}
  {{- if $flags -}}
    {{- $args := list -}}
    {{- range $flags }}{{ $args = concat $args . }}{{ end -}}
    {{- $_ := set (get $spec $component) "extraArgs" $args -}}
  {{- end -}}
{{- end -}}
{{- toYaml $spec -}}
{{- end }}

{{- /* Keeps an object when Helm, Flux or Argo CD would prune it. */}}
{{- define "region.keep" -}}
annotations:
  helm.sh/resource-policy: keep
  argocd.argoproj.io/sync-options: Prune=false,Delete=false
{{- end }}

{{- /* The EtcdBackup and EtcdInspection of a tenant or of an entry of etcdClusters. .production is optional. */}}
{{- define "region.etcd" -}}
{{- $backup := include "region.backup" . | fromYaml }}
{{- $inspection := mergeOverwrite (dig "production" "inspection" dict . | deepCopy) (deepCopy (.root.Values.defaults.inspection | default dict)) (.entry.inspection | default dict) }}
{{- range $kind, $spec := dict "EtcdBackup" $backup "EtcdInspection" $inspection }}
{{- if and $spec (dig "enabled" true $spec) }}
---
apiVersion: metapilot.io/v1alpha1
kind: {{ $kind }}
metadata:
  name: {{ $.name | quote }}
  namespace: {{ $.root.Release.Namespace | quote }}
  {{- if eq $kind "EtcdBackup" }}
  {{- include "region.keep" $ | nindent 2 }}
  {{- end }}
  labels:
    {{- $.labels | nindent 4 }}
spec:
  {{- set (omit $spec "enabled") "clusterRef" (dict "name" $.name) | toYaml | nindent 2 }}
{{- end }}
{{- end }}
{{- end }}

{{- /* The backup values of an entry, merged over the defaults. */}}
{{- define "region.backup" -}}
{{- $backup := mergeOverwrite (dig "production" "backup" dict . | deepCopy) (deepCopy (.root.Values.defaults.backup | default dict)) -}}
{{- $own := deepCopy (.entry.backup | default dict) -}}
{{- with $backup.storage -}}
  {{- if dig "storage" "s3" nil $own }}{{ $_ := unset . "volume" }}{{ end -}}
  {{- if dig "storage" "volume" nil $own }}{{ $_ := unset . "s3" }}{{ end -}}
  {{- if .prefix -}}
    {{- $_ := set . "prefix" (printf "%s/%s/%s" (trimSuffix "/" .prefix) $.root.Release.Namespace $.name) -}}
  {{- end -}}
{{- end -}}
{{- $_ := mergeOverwrite $backup $own -}}
{{- if and $backup (dig "enabled" true $backup) (not (dig "storage" "s3" nil $backup)) (not (dig "storage" "volume" nil $backup)) -}}
{{- fail (printf "%s.%s.backup has no storage: set storage.s3 or storage.volume there or in defaults.backup, or set enabled to false" .path .name) -}}
{{- end -}}
{{- if and .production (dig "enabled" true $backup) (not (dig "storage" "encryptionSecretRef" "name" "" $backup)) -}}
{{- fail (printf "%s.%s.backup is not encrypted, so it would lack the keys of a production tenant: set storage.encryptionSecretRef there or in defaults.backup" .path .name) -}}
{{- end -}}
{{- toYaml $backup -}}
{{- end }}
