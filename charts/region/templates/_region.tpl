{{- /* An object's labels: the chart's labels value, its own, and the release's. */}}
{{- define "region.labels" -}}
{{- $own := dict "app.kubernetes.io/managed-by" .root.Release.Service "app.kubernetes.io/part-of" "metapilot-region" -}}
{{- mergeOverwrite (dict) .root.Values.labels (.labels | default dict) $own | toYaml -}}
{{- end }}

{{- /* A TenantCluster spec: the defaults, then the preset, then the tenant's spec. extraArgs are merged by name. */}}
{{- define "region.tenant" -}}
{{- $preset := .tenant.preset | default .root.Values.defaults.preset -}}
{{- if not (hasKey .root.Values.presets $preset) -}}
{{- fail (printf "tenants.%s.preset: unknown preset %s: must be one of %s" .name $preset (keys .root.Values.presets | sortAlpha | join ", ")) -}}
{{- end -}}
{{- $layers := list .root.Values.defaults.spec (get .root.Values.presets $preset) (.tenant.spec | default dict) -}}
{{- $spec := dict -}}
{{- range $layers }}{{ $_ := mergeOverwrite $spec (deepCopy .) }}{{ end -}}
{{- range $component := list "etcd" "apiServer" "controllerManager" "scheduler" -}}
  {{- $flags := dict -}}
  {{- range $layers }}{{ range dig $component "extraArgs" list . }}{{ $_ := set $flags .name .value }}{{ end }}{{ end -}}
  {{- if $flags -}}
    {{- $args := list -}}
    {{- range $name, $value := $flags }}{{ $args = append $args (dict "name" $name "value" $value) }}{{ end -}}
    {{- $_ := set (get $spec $component) "extraArgs" $args -}}
  {{- end -}}
{{- end -}}
{{- toYaml $spec -}}
{{- end }}
