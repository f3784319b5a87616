{{- with .Values.clusterScaler }}
{{- if .enabled }}
{{- $account := printf "--kubelet-metrics-account=%s/cluster-scaler-kubelets" $.Release.Namespace }}
{{- $program := dict "root" $ "name" "cluster-scaler" "image" "cluster-scaler" "values" . "args" (list $account)
  "port" (dict "name" "metrics" "number" 8080) "healthPort" "health" }}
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
- {apiGroups: [metapilot.io], resources: [clusterscalers], verbs: [get, list, watch]}
- {apiGroups: [metapilot.io], resources: [clusterscalers/status, scalingrecords/status, scalingpolicies/status], verbs: [get, update, patch]}
- {apiGroups: [metapilot.io], resources: [clusterscalers/finalizers], verbs: [update]}
- {apiGroups: [metapilot.io], resources: [scalingrecords], verbs: [get, list, watch, create, delete]}
- {apiGroups: [metapilot.io], resources: [workloadprofiles, scalingpolicies], verbs: [get, list, watch]}
- {apiGroups: [metapilot.io], resources: [tenantclusters], verbs: [get, list, watch, patch]}
- {apiGroups: [""], resources: [pods], verbs: [get, list, watch]}
- {apiGroups: [""], resources: [nodes], verbs: [get, list, watch]}
- {apiGroups: [""], resources: [resourcequotas, limitranges], verbs: [list, watch]}
- {apiGroups: [autoscaling], resources: [horizontalpodautoscalers], verbs: [list, watch]}
- {apiGroups: [apps], resources: [deployments, statefulsets], verbs: [get, list, watch]}
- {apiGroups: [metrics.k8s.io], resources: [pods], verbs: [get, list]}
# The certificates by which tenants are probed and metrics of their API servers are read, and nothing else of them.
- {apiGroups: [""], resources: [secrets], resourceNames: [cluster-scaler-probes, cluster-scaler], verbs: [get]}
# SystemOOM events of nodes tell a node-wide OOM from one at a container's limit.
- {apiGroups: [""], resources: [events], verbs: [list, watch]}
- {apiGroups: [events.k8s.io], resources: [events], verbs: [create, patch, update]}
---
{{- include "metapilot.binding" $program }}
---
# Sizes of tenants' pods are written by the master-operator, those of other workloads by whoever scales them. A RoleBinding gives this right in one namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metapilot:cluster-scaler-workloads
  {{- include "metapilot.labels" $program | nindent 2 }}
rules:
# Pods are created only as dry runs, to find out whether admission accepts a size.
- {apiGroups: [""], resources: [pods], verbs: [create, patch, delete]}
- {apiGroups: [""], resources: [pods/resize], verbs: [patch]}
- {apiGroups: [apps], resources: [deployments, statefulsets], verbs: [patch]}
{{- if .workloads }}
---
{{- include "metapilot.binding" (merge (dict "name" "cluster-scaler-workloads" "account" "cluster-scaler") $program) }}
{{- end }}
---
# Kubelets are asked with tokens of an account that may do nothing else, so that whoever takes the place of a kubelet gets nothing.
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
# Tokens of that account are made here, and reports on the fleet are written here and nowhere else.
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
