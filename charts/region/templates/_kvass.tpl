{{- /* The security contexts of the kvass stage. region.podSecurity takes the kvass values. */}}
{{- define "region.containerSecurity" -}}
{allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
{{- end }}

{{- define "region.podSecurity" -}}
securityContext: {runAsNonRoot: true, {{ if dig "fixedUserIDs" true . }}runAsUser: 65532, fsGroup: 65532, {{ end }}seccompProfile: {type: RuntimeDefault}}
{{- with .pullSecrets }}
imagePullSecrets:
{{- range . }}
- name: {{ . | quote }}
{{- end }}
{{- end }}
{{- end }}

{{- /* The fields of a pod that kvass.placement sets. Takes the kvass values. */}}
{{- define "region.placement" -}}
{{- range $field, $value := .placement }}
{{- if $value }}
{{ $field }}: {{ toJson $value }}
{{- end }}
{{- end }}
{{- end }}

{{- /* The unsharded prometheus.yml: kvass.config with what other values add. Takes the chart's context. */}}
{{- define "region.prometheusConfig" -}}
{{- $kvass := .Values.kvass }}
{{- $config := deepCopy ($kvass.config | default dict) }}
{{- $thanos := dig "thanos" "enabled" false $kvass }}
{{- if and $thanos $config.rule_files }}
{{- fail "kvass.config.rule_files would be evaluated on each shard's own series: move the rules to kvass.thanos.ruler.groups or kvass.thanos.ruler.configMaps" }}
{{- end }}
{{- if or $thanos $kvass.remoteWrite }}
  {{- $global := $config.global | default dict }}
  {{- $external := $global.external_labels | default dict }}
  {{- /* Deduplication removes the label from all series, so it must not be one that metrics have, as shard is. */}}
  {{- if eq (toString $external.shard) "${POD_NAME}" }}{{ $_ := unset $external "shard" }}{{ end }}
  {{- if $thanos }}{{ $_ := set $external "prometheus_replica" "${POD_NAME}" }}{{ end }}
  {{- $_ := set $global "external_labels" $external }}
  {{- $_ := set $config "global" $global }}
{{- end }}
{{- range $kvass.remoteWrite }}
  {{- $entry := deepCopy . }}
  {{- if $thanos }}
  {{- $drop := dict "action" "labeldrop" "regex" "prometheus_replica" }}
  {{- $_ := set $entry "write_relabel_configs" (append ($entry.write_relabel_configs | default list) $drop) }}
  {{- end }}
  {{- $_ := set $config "remote_write" (append ($config.remote_write | default list) $entry) }}
{{- end }}
{{- with include "region.jobs" . | fromYamlArray }}
  {{- $_ := set $config "scrape_configs" (concat ($config.scrape_configs | default list) .) }}
{{- end }}
{{- toYaml $config }}
{{- end }}

{{- /* The scrape jobs of kvass.jobs, as a YAML list. Takes the chart's context. */}}
{{- define "region.jobs" -}}
{{- $account := "/var/run/secrets/kubernetes.io/serviceaccount" }}
{{- $cadvisor := dig "jobs" "cadvisor" dict .Values.kvass }}
{{- $metapilot := dig "jobs" "metapilot" dict .Values.kvass }}
{{- if $cadvisor.enabled }}
- job_name: cadvisor
  scheme: https
  metrics_path: /metrics/cadvisor
  scrape_interval: 15s # the cluster-scaler ignores memory pressure that is older than a minute
  authorization: {credentials_file: {{ $account }}/token}
  tls_config: {ca_file: {{ $account }}/ca.crt, insecure_skip_verify: {{ $cadvisor.insecureSkipVerify | default false }}}
  kubernetes_sd_configs: [{role: node}]
  metric_relabel_configs:
  - source_labels: [__name__, failure_type, scope]
    regex: {{ join "|" (list
      "container_(cpu_usage_seconds_total|memory_working_set_bytes|start_time_seconds|memory_failcnt);;"
      "container_cpu_cfs_(throttled_)?periods_total;;"
      "container_pressure_(cpu|memory)_waiting_seconds_total;;"
      "container_memory_failures_total;pgmajfault;container") | quote }}
    action: keep
{{- end }}
{{- if $metapilot.enabled }}
{{- range $job, $port := dict "metapilot-controllers" "metrics" "metapilot-kvass" "web" }}
- job_name: {{ $job }}
  honor_labels: true # keeps the tenant's namespace label
  {{- if eq $port "web" }}
  authorization: {credentials_file: /etc/kvass/token}
  {{- else if $metapilot.secureMetrics }}
  scheme: https
  authorization: {credentials_file: {{ $account }}/token}
  tls_config: {insecure_skip_verify: true}
  {{- end }}
  kubernetes_sd_configs:
  - role: pod
    namespaces: {names: [{{ $.Release.Namespace | quote }}]}
    selectors: [{role: pod, label: app.kubernetes.io/part-of=metapilot}]
  relabel_configs:
  - {source_labels: [__meta_kubernetes_pod_container_port_name, __meta_kubernetes_pod_phase], regex: "{{ $port }};Running", action: keep}
  - {source_labels: [__meta_kubernetes_pod_label_app_kubernetes_io_name], target_label: job}
  - {source_labels: [__meta_kubernetes_namespace], target_label: namespace}
  - {source_labels: [__meta_kubernetes_pod_name], target_label: pod}
{{- end }}
- job_name: metapilot-shards
  kubernetes_sd_configs:
  - role: pod
    namespaces: {names: [{{ $.Release.Namespace | quote }}]}
    selectors: [{role: pod, label: "app.kubernetes.io/part-of=metapilot-region,app.kubernetes.io/name=prometheus"}]
  relabel_configs:
  - {source_labels: [__meta_kubernetes_pod_container_port_name, __meta_kubernetes_pod_phase], regex: "prometheus;Running", action: keep}
  - {source_labels: [__meta_kubernetes_namespace], target_label: namespace}
  - {source_labels: [__meta_kubernetes_pod_name], target_label: pod}
  metric_relabel_configs: # a shard has series for each of its tenants' jobs
  - {source_labels: [__name__], regex: "process_.+|prometheus_(build|config|remote_storage|tsdb)_.+", action: keep}
{{- end }}
{{- end }}

{{- /*
The volumes and mounts with the files that the Prometheus Operator's configuration refers to, at the operator's paths,
as a JSON object. Takes kvass.operator. The metapilot chart has the same template for the coordinator.
*/}}
{{- define "region.operatorFiles" -}}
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

{{- /* Each item of a list on a line of its own, to continue a YAML list. */}}
{{- define "region.items" -}}
{{- range . }}
- {{ toJson . }}
{{- end }}
{{- end }}
