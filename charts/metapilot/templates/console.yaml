{{- with .Values.console }}
{{- if .enabled }}
{{- $prometheus := include "metapilot.prometheus" (dict "prometheus" .prometheus "args" .args "section" "console") | fromJson }}
{{- $args := append $prometheus.args (printf "--system-namespace=%s" $.Release.Namespace) }}
{{- $volumes := $prometheus.volumes }}
{{- $mounts := $prometheus.mounts }}
{{- range $flag, $value := dict "region" .region "kvass-url" .kvassURL }}
{{- if $value }}
{{- $args = append $args (printf "--%s=%s" $flag (replace "$" "$$" $value)) }}
{{- end }}
{{- end }}
{{- with .certSecret }}
{{- $args = append $args "--cert-dir=/etc/metapilot/tls" }}
{{- $volumes = append $volumes (dict "name" "tls" "secret" (dict "secretName" .)) }}
{{- $mounts = append $mounts (dict "name" "tls" "mountPath" "/etc/metapilot/tls" "readOnly" true) }}
{{- end }}
{{- $program := dict "root" $ "name" "console" "image" "console" "values" . "args" $args "volumes" $volumes "mounts" $mounts
  "port" (dict "name" "https" "number" 8443) "healthPort" "health" "unmonitored" true "from" .ingressFrom }}
{{- include "metapilot.program" $program }}
---
# The console fills its caches with these permissions, and checks each viewer's own before it shows anything from them.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metapilot:console
  {{- include "metapilot.labels" $program | nindent 2 }}
rules:
- apiGroups: [metapilot.io]
  resources: [tenantclusters, clusterscalers, scalingrecords, nodegroups, nodeoperations, etcdclusters, etcdinspections,
    etcdbackups, etcdrestores, etcdmigrations, etcdmirrors]
  verbs: [get, list, watch]
- {apiGroups: [""], resources: [namespaces], verbs: [get]}
{{- /* The Lease of a shard's leader is named after a hash of its selector. */}}
{{- $leases := list "cluster-scaler" }}
{{- range $.Values.shards }}
{{- $leases = append $leases (printf "metapilot.io/shard=%s" . | sha256sum | trunc 8 | printf "cluster-scaler-%s") }}
{{- end }}
- {apiGroups: [coordination.k8s.io], resources: [leases], resourceNames: [{{ join ", " $leases }}], verbs: [get]}
{{- if .tenantKeys }}
- {apiGroups: [""], resources: [secrets], resourceNames: [etcd-client-ca, etcd-server], verbs: [get]}
- apiGroups: [""]
  resources: [pods/portforward]
  verbs: [get, create]
  resourceNames:
  {{- $dedicated := list "configmaps" "controllerrevisions" "cronjobs" "daemonsets" "deployments" "endpoints" "endpointslices"
    "events" "jobs" "leases" "nodes" "persistentvolumeclaims" "persistentvolumes" "pods" "replicasets" "secrets"
    "serviceaccounts" "services" "statefulsets" }}
  {{- range $ordinal := until 5 }}
  - etcd-{{ $ordinal }}
  {{- range $dedicated }}
  - etcd-{{ . }}-{{ $ordinal }}
  {{- end }}
  {{- end }}
{{- end }}
---
{{- include "metapilot.binding" $program }}
---
# Bind this to the console's ServiceAccount in a namespace whose standalone or imported etcd clusters may be browsed.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metapilot:console-etcd-access
  {{- include "metapilot.labels" $program | nindent 2 }}
rules:
- {apiGroups: [""], resources: [secrets], verbs: [get]}
- {apiGroups: [""], resources: [pods/portforward], verbs: [get, create]}
---
# For viewers: every page but the key browser and the top clients.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metapilot:console-viewer
  {{- include "metapilot.labels" $program | nindent 2 }}
rules:
- apiGroups: [metapilot.io]
  resources:
  - tenantclusters
  - clusterscalers
  - scalingrecords
  - workloadprofiles
  - etcdclusters
  - etcdinspections
  - etcdbackups
  - etcdrestores
  - etcdmigrations
  - etcdmirrors
  - nodegroups
  - nodeoperations
  verbs: [get, list]
---
# For viewers: the key browser, which shows every object of a tenant except the values of Secrets.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metapilot:console-key-browser
  {{- include "metapilot.labels" $program | nindent 2 }}
rules:
- {apiGroups: [metapilot.io], resources: [etcdclusters/keys], verbs: [get]}
{{- end }}
{{- end }}
