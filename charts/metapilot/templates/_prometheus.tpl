{{/*
The args, volumes and mounts for workloadRecommender.prometheus, as a JSON object. Takes the workloadRecommender values.
Secrets are mounted without subPath, so that the kubelet updates the files when a Secret changes.
*/}}
{{- define "metapilot.prometheus" }}
{{- $p := .prometheus | default dict }}
{{- $extra := join " " .args }}
{{- if and (compact (values $p)) (not $p.url) (not (contains "--prometheus-url" $extra)) }}
{{- fail "workloadRecommender.prometheus.url is required when other workloadRecommender.prometheus values are set" }}
{{- end }}
{{- if ne (empty $p.username) (empty $p.passwordSecret) }}
{{- fail "workloadRecommender.prometheus: username and passwordSecret must be set together" }}
{{- end }}
{{- if and $p.username $p.tokenSecret }}
{{- fail "workloadRecommender.prometheus: basic authentication and tokenSecret are mutually exclusive" }}
{{- end }}
{{- $args := list }}
{{- $volumes := list }}
{{- $mounts := list }}
{{- if and $p.url (not (contains "--source" $extra)) }}
{{- $args = append $args "--source=metrics-server,prometheus" }}
{{- end }}
{{- range $name := list "url" "tenant" "timeout" "username" }}
{{- with get $p $name }}
{{- /* Kubernetes expands $(NAME) in args and turns $$ into $. */}}
{{- $args = append $args (printf "--prometheus-%s=%s" $name (replace "$" "$$" .)) }}
{{- end }}
{{- end }}
{{- $secrets := dict
  "passwordSecret" (dict "password" "password")
  "tokenSecret" (dict "token" "token")
  "caSecret" (dict "ca" "ca.crt")
  "clientCertSecret" (dict "cert" "tls.crt" "key" "tls.key") }}
{{- range $value, $keys := $secrets }}
{{- with get $p $value }}
{{- $volume := printf "prometheus-%s" (kebabcase $value) }}
{{- $path := printf "/etc/metapilot/%s" $volume }}
{{- $items := list }}
{{- range $flag, $key := $keys }}
{{- $args = append $args (printf "--prometheus-%s-file=%s/%s" $flag $path $key) }}
{{- $items = append $items (dict "key" $key "path" $key) }}
{{- end }}
{{- $volumes = append $volumes (dict "name" $volume "secret" (dict "secretName" . "items" $items)) }}
{{- $mounts = append $mounts (dict "name" $volume "mountPath" $path "readOnly" true) }}
{{- end }}
{{- end }}
{{- dict "args" $args "volumes" $volumes "mounts" $mounts | toJson }}
{{- end }}
