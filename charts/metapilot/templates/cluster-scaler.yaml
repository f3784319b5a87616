{{- with .Values.clusterScaler }}
{{- if .enabled }}
{{- $account := printf "--kubelet-metrics-account=%s/cluster-scaler-kubelets" $.Release.Namespace }}
{{- $args := concat (list $account) (include "metapilot.logArgs" $ | fromYamlArray) }}
{{- if eq (include "metapilot.sizing" $) "false" }}{{ $args = append $args "--sizing-policy=false" }}{{ end }}
{{- $source := deepCopy (.prometheus | default dict) }}
{{- if not (or $source.url (contains "--prometheus-url" (join " " .args))) }}
{{- $_ := set $source "url" ($.Values.monitoring.queryURL | default "") }}
{{- end }}
{{- $prometheus := include "metapilot.prometheus" (dict "prometheus" $source "args" .args "section" "clusterScaler") | fromJson }}
{{- $args = concat $args $prometheus.args }}
{{- $program := dict "root" $ "name" "cluster-scaler" "image" "cluster-scaler" "values" . "args" $args
  "volumes" $prometheus.volumes "mounts" $prometheus.mounts
  "port" (dict "name" "metrics" "number" 8080) "healthPort" "health" "sharded" true }}
{{- $kubelets := merge (dict "name" "cluster-scaler-kubelets") $program }}
{{- include "metapilot.program" $program }}
---
{{- include "metapilot.leader" $program }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metapilot:cluster-scaler
  {{- include "metapilot.labels" $program | nindent 2 }}
rules:
# The writes are for spec.discovery of ScalingPolicies.
- {apiGroups: [metapilot.io], resources: [clusterscalers], verbs: [get, list, watch, create, patch, delete]}
- {apiGroups: [metapilot.io], resources: [clusterscalers/status, scalingrecords/status, scalingpolicies/status], verbs: [get, update, patch]}
- {apiGroups: [metapilot.io], resources: [clusterscalers/finalizers], verbs: [update]}
- {apiGroups: [metapilot.io], resources: [scalingrecords], verbs: [get, list, watch, create, delete]}
- {apiGroups: [metapilot.io], resources: [workloadprofiles, scalingpolicies], verbs: [get, list, watch]}
# For the target exceedance of a policy, and for discovered workloads.
- {apiGroups: [metapilot.io], resources: [workloadprofiles], verbs: [create, patch]}
# For FleetReports.
- {apiGroups: [metapilot.io], resources: [nodegroups], verbs: [list]}
- {apiGroups: [metapilot.io], resources: [tenantclusters], verbs: [get, list, watch{{ if not $.Values.autopilotOnly }}, patch{{ end }}]}
- {apiGroups: [""], resources: [pods], verbs: [get, list, watch]}
- {apiGroups: [""], resources: [nodes], verbs: [get, list, watch]}
- {apiGroups: [""], resources: [namespaces, resourcequotas, limitranges], verbs: [list, watch]}
- {apiGroups: [autoscaling], resources: [horizontalpodautoscalers], verbs: [list, watch]}
- {apiGroups: [autoscaling.k8s.io], resources: [verticalpodautoscalers], verbs: [list, watch]}
- {apiGroups: [apps], resources: [deployments, statefulsets], verbs: [get, list, watch]}
- {apiGroups: [metrics.k8s.io], resources: [pods, nodes], verbs: [get, list]}
{{- if not $.Values.autopilotOnly }}
# Only the client certificates for probing tenants and scraping their API servers.
- {apiGroups: [""], resources: [secrets], resourceNames: [cluster-scaler-probes, cluster-scaler], verbs: [get]}
{{- end }}
# Events distinguish an OOM kill at a container's limit from a node-wide one, and from a kill after a failed probe.
- {apiGroups: [""], resources: [events], verbs: [list, watch]}
- {apiGroups: [events.k8s.io], resources: [events], verbs: [create, patch, update]}
---
{{- include "metapilot.binding" $program }}
{{- range $role, $everywhere := dict "cluster-scaler-workloads" .workloads "cluster-scaler-pods" $.Values.autopilotOnly }}
---
# Needed only for plain workloads; the master-operator resizes tenant pods. A RoleBinding grants it in one namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metapilot:{{ $role }}
  {{- include "metapilot.labels" $program | nindent 2 }}
rules:
# Pods are created only as dry runs, to find out whether admission accepts a size.
- {apiGroups: [""], resources: [pods], verbs: [create, patch, delete]}
- {apiGroups: [""], resources: [pods/resize], verbs: [patch]}
# For the sizes of new pods. An admission policy denies every other change.
- {apiGroups: [""], resources: [namespaces], verbs: [patch]}
{{- if eq $role "cluster-scaler-workloads" }}
- {apiGroups: [apps], resources: [deployments, statefulsets], verbs: [patch]}
{{- end }}
{{- if $everywhere }}
---
{{- include "metapilot.binding" (merge (dict "name" $role "account" "cluster-scaler") $program) }}
{{- end }}
{{- end }}
---
# Kubelets are scraped with tokens of this account, so a compromised kubelet gains only read access to node metrics.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: cluster-scaler-kubelets
  namespace: {{ $.Release.Namespace }}
  {{- include "metapilot.labels" $program | nindent 2 }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metapilot:cluster-scaler-kubelets
  {{- include "metapilot.labels" $program | nindent 2 }}
rules:
- {apiGroups: [""], resources: [nodes/metrics], verbs: [get]}
---
{{- include "metapilot.binding" $kubelets }}
---
# Token requests for that account and FleetReports are limited to the release namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: cluster-scaler
  namespace: {{ $.Release.Namespace }}
  {{- include "metapilot.labels" $program | nindent 2 }}
rules:
- {apiGroups: [""], resources: [serviceaccounts/token], resourceNames: [cluster-scaler-kubelets], verbs: [create]}
- {apiGroups: [metapilot.io], resources: [fleetreports], verbs: [get, list, create, delete]}
- {apiGroups: [metapilot.io], resources: [fleetreports/status], verbs: [update]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: cluster-scaler
  namespace: {{ $.Release.Namespace }}
  {{- include "metapilot.labels" $program | nindent 2 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: cluster-scaler
subjects:
- kind: ServiceAccount
  name: cluster-scaler
  namespace: {{ $.Release.Namespace }}
{{- end }}
{{- end }}
