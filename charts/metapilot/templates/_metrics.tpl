{{/* Fails for kvass.tenantMetrics that `kvass tenants` would reject, which would keep the coordinator from starting. */}}
{{- define "metapilot.checkTenantMetrics" }}
{{- $label := "[a-z0-9]([-a-z0-9]*[a-z0-9])?" }}
{{- $name := printf "%s([.]%s)*" $label $label }}
{{- $selections := list . }}
{{- range $key, $override := .overrides }}
{{- if not (regexMatch (printf "^%s(/%s)?$" $name $name) $key) }}
{{- fail (printf "kvass.tenantMetrics.overrides: invalid key %q: expected <namespace> or <namespace>/<name>" $key) }}
{{- end }}
{{- $selections = append $selections (default dict $override) }}
{{- end }}
{{- range $selections }}
{{- range concat (default list .keep) (default list .drop) }}
{{- /* With an empty alternative, every valid expression matches. An invalid one never does. */}}
{{- if not (and (regexMatch (printf "|%s" .) "") (regexMatch (printf "|(?:%s)" .) "")) }}
{{- fail (printf "kvass.tenantMetrics: %q in keep or drop is not a valid regular expression" .) }}
{{- end }}
{{- end }}
{{- end }}
{{- end }}
