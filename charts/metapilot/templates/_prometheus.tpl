{{/*
The args, volumes and mounts for a component's prometheus values, as a JSON object. Takes the component's values, with
`section` set to their name unless it is workloadRecommender.
Secrets are mounted without subPath, so that the kubelet updates the files when a Secret changes.
*/}}
{{- define "metapilot.prometheus" }}
{{- $p := .prometheus | default dict }}
{{- $section := .section | default "workloadRecommender" }}
{{- $extra := join " " .args }}
{{- if and (compact (values $p)) (not $p.url) (not (contains "--prometheus-url" $extra)) }}
{{- fail (printf "%s.prometheus.url is required when other %s.prometheus values are set" $section $section) }}
{{- end }}
{{- if ne (empty $p.username) (empty $p.passwordSecret) }}
{{- fail (printf "%s.prometheus: username and passwordSecret must be set together" $section) }}
{{- end }}
{{- if and $p.username $p.tokenSecret }}
{{- fail (printf "%s.prometheus: basic authentication and tokenSecret are mutually exclusive" $section) }}
{{- end }}
{{- $args := list }}
{{- $volumes := list }}
{{- $mounts := list }}
{{- if and $p.url (not .section) (not (contains "--source" $extra)) }}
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

{{/*
The volumes and mounts with the files that the Prometheus Operator's configuration refers to, at the operator's paths,
as a JSON object. Takes kvass.operator. The region chart has the same template for the shards.
*/}}
{{- define "metapilot.operatorFiles" -}}
{{- $assets := list }}
{{- /* The operator starts another Secret for each MiB of TLS assets. */}}
{{- range until 4 }}
{{- $assets = append $assets (dict "secret" (dict "name" (printf "prometheus-%s-tls-assets-%d" $.prometheus .) "optional" true)) }}
{{- end }}
{{- $volumes := list (dict "name" "tls-assets" "projected" (dict "sources" $assets)) }}
{{- $mounts := list (dict "name" "tls-assets" "mountPath" "/etc/prometheus/certs" "readOnly" true) }}
{{- range $i, $name := .secrets }}
{{- $volumes = append $volumes (dict "name" (printf "secret-%d" $i) "secret" (dict "secretName" $name)) }}
{{- $mounts = append $mounts (dict "name" (printf "secret-%d" $i) "mountPath" (printf "/etc/prometheus/secrets/%s" $name) "readOnly" true) }}
{{- end }}
{{- range $i, $name := .configMaps }}
{{- $volumes = append $volumes (dict "name" (printf "configmap-%d" $i) "configMap" (dict "name" $name)) }}
{{- $mounts = append $mounts (dict "name" (printf "configmap-%d" $i) "mountPath" (printf "/etc/prometheus/configmaps/%s" $name) "readOnly" true) }}
{{- end }}
{{- dict "volumes" $volumes "mounts" $mounts | toJson }}
{{- end }}
