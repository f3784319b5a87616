{{- with .Values.kvass }}
{{- if .enabled }}
{{- $operator := dig "operator" "prometheus" "" . }}
{{- $discovery := or .kubernetesDiscovery $operator }}
{{- $file := "/etc/prometheus/prometheus.yml" }}
{{- $config := dict "name" "config" "configMap" (dict "name" .configMap) }}
{{- if and $operator .configMap }}
{{- fail "kvass.configMap and kvass.operator.prometheus are mutually exclusive" }}
{{- else if $operator }}
{{- $file = "/etc/prometheus/config/prometheus.yaml.gz" }}
{{- $config = dict "name" "config" "secret" (dict "secretName" (printf "prometheus-%s" $operator)) }}
{{- else if not .configMap }}
{{- fail "kvass.configMap is required: set it to the ConfigMap that contains prometheus.yml" }}
{{- end }}
{{- $token := required "kvass.tokenSecret is required: set it to the Secret with the sidecars' token in the key \"token\"" .tokenSecret }}
{{- $sets := .statefulSets }}
{{- if not $sets }}{{ fail "kvass.statefulSets is required: list the StatefulSets whose pods are the shards" }}{{ end }}
{{- $args := list "coordinator" (printf "--config.file=%s" $file) "--access.token-file=/etc/kvass/token" "--web.listen-address=:9096"
  (printf "--leader.lease=%s/kvass" $.Release.Namespace) (printf "--shards.namespace=%s" $.Release.Namespace) (printf "--shards.statefulset=%s" (join "," $sets)) }}
{{- $args = append $args (printf "--config.last-good-secret=%s/kvass-last-good" $.Release.Namespace) }}
{{- if .maxShards }}
{{- $args = append $args (printf "--shards.max=%v" .maxShards) }}
{{- end }}
{{- $volumes := list $config (dict "name" "token" "secret" (dict "secretName" $token)) }}
{{- $mounts := list (dict "name" "config" "mountPath" (dir $file) "readOnly" true) (dict "name" "token" "mountPath" "/etc/kvass" "readOnly" true) }}
{{- if $operator }}
{{- $files := include "metapilot.operatorFiles" .operator | fromJson }}
{{- $volumes = concat $volumes $files.volumes }}
{{- $mounts = concat $mounts $files.mounts }}
{{- if .tenants }}{{ $args = append $args "--config.scrape-config-files=/tenants/*.yml" }}{{ end }}
{{- end }}
{{- $init := list }}
{{- if .tenants }}
{{- /* Keeps a tenant's targets together, so that fewer shards load its jobs. */}}
{{- $args = append $args "--label.tenant=tenant" }}
{{- $volumes = append $volumes (dict "name" "tenants" "emptyDir" dict) }}
{{- $mounts = append $mounts (dict "name" "tenants" "mountPath" "/tenants" "readOnly" true) }}
{{- $init = include "metapilot.tenants" (dict "root" $ "image" "kvass" "values" .) | fromYamlArray }}
{{- end }}
{{- $program := dict "root" $ "name" "kvass" "image" "kvass" "values" . "args" $args "token" $token
  "port" (dict "name" "web" "number" 9096) "healthPort" "web"
  "init" $init "volumes" $volumes "mounts" $mounts }}
{{- include "metapilot.program" $program }}
---
# The coordinator saves the last good configuration here, for a restart while the ConfigMap is invalid. The chart sets
# no data, so that upgrades keep it.
apiVersion: v1
kind: Secret
metadata:
  name: kvass-last-good
  namespace: {{ $.Release.Namespace }}
  {{- include "metapilot.labels" $program | nindent 2 }}
type: Opaque
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: kvass
  namespace: {{ $.Release.Namespace }}
  {{- include "metapilot.labels" $program | nindent 2 }}
rules:
- {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [create]}
- {apiGroups: [coordination.k8s.io], resources: [leases], resourceNames: [kvass], verbs: [get, update]}
- {apiGroups: [""], resources: [secrets], resourceNames: [kvass-last-good], verbs: [get, patch]}
- {apiGroups: [apps], resources: [statefulsets], resourceNames: {{ toJson $sets }}, verbs: [get]}
{{- if .maxShards }}
- {apiGroups: [apps], resources: [statefulsets/scale], resourceNames: {{ toJson $sets }}, verbs: [update]}
{{- end }}
{{- if contains "--label.zone" (join " " .args) }}
- {apiGroups: [""], resources: [pods], verbs: [list]}
{{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: kvass
  namespace: {{ $.Release.Namespace }}
  {{- include "metapilot.labels" $program | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: kvass
subjects:
- kind: ServiceAccount
  name: kvass
  namespace: {{ $.Release.Namespace }}
{{- if .tenants }}
---
# Only the client certificates for scraping tenants.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metapilot:kvass-tenants
  {{- include "metapilot.labels" $program | nindent 2 }}
rules:
- {apiGroups: [""], resources: [secrets], resourceNames: [cluster-scaler], verbs: [list, watch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: metapilot:kvass-tenants
  {{- include "metapilot.labels" $program | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: metapilot:kvass-tenants
subjects:
- kind: ServiceAccount
  name: kvass
  namespace: {{ $.Release.Namespace }}
{{- end }}
{{- if or .tenants $discovery }}
---
# For kubernetes_sd_configs.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metapilot:kvass
  {{- include "metapilot.labels" $program | nindent 2 }}
rules:
{{- if not $discovery }}
- {apiGroups: [""], resources: [pods], verbs: [get, list, watch]}
{{- else }}
- {apiGroups: [""], resources: [namespaces, nodes, pods, services, endpoints], verbs: [get, list, watch]}
- {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [get, list, watch]}
- {apiGroups: [networking.k8s.io], resources: [ingresses], verbs: [get, list, watch]}
{{- end }}
{{- if $operator }}
# The coordinator scrapes new targets to count their series, so it needs the same access as the shards.
- {apiGroups: [""], resources: [nodes/metrics], verbs: [get]}
- {nonResourceURLs: [/metrics, /metrics/slis], verbs: [get]}
{{- end }}
---
{{- include "metapilot.binding" $program }}
{{- end }}
{{- end }}
{{- end }}

{{/*
Init containers that maintain the tenants' scrape configurations in /tenants. The first writes all of them before the
coordinator starts, which would otherwise treat missing tenants as deleted.
*/}}
{{- define "metapilot.tenants" }}
{{- range $name, $args := dict "first-tenants" (list "tenants" "--folder=/tenants" "--once") "tenants" (list "tenants" "--folder=/tenants") }}
{{- with $.values.tenantMetrics }}
{{- include "metapilot.checkTenantMetrics" . }}
{{- /* Kubernetes expands $(NAME) in args and turns $$ into $. */}}
{{- $args = append $args (printf "--metrics=%s" (toRawJson . | replace "$" "$$")) }}
{{- end }}
- name: {{ $name }}
  image: {{ include "metapilot.image" $ }}
  imagePullPolicy: {{ $.root.Values.images.pullPolicy }}
  args: {{ toJson $args }}
  {{- if eq $name "tenants" }}
  restartPolicy: Always
  {{- end }}
  resources: {{ $.values.tenantsResources | default (dict "requests" (dict "cpu" "10m" "memory" "32Mi")) | toJson }}
  securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
  volumeMounts: [{name: tenants, mountPath: /tenants}]
{{- end }}
{{- end }}
