{{- if (.Values.apiPriority | default dict).enabled }}
{{- $labels := include "metapilot.labels" (dict "root" . "name" "metapilot") }}
# By default all requests of a ServiceAccount are one flow of the level workload-low. A resize would wait in the same
# queues as the objects of new tenants.
apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: PriorityLevelConfiguration
metadata:
  name: metapilot-urgent
  {{- $labels | nindent 2 }}
spec:
  type: Limited
  limited:
    nominalConcurrencyShares: {{ .Values.apiPriority.shares | default 20 }}
    lendablePercent: 0 # lent seats come back only after up to ten seconds
    limitResponse:
      type: Queue
      queuing: {queues: 64, handSize: 6, queueLengthLimit: 50}
---
apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: FlowSchema
metadata:
  name: metapilot-resize
  {{- $labels | nindent 2 }}
spec:
  priorityLevelConfiguration: {name: metapilot-urgent}
  matchingPrecedence: 1000 # before service-accounts, which has 9000
  distinguisherMethod: {type: ByUser}
  rules:
  # The cluster-scaler records a decision, and writes it to the TenantCluster or a plain workload's pods.
  - subjects:
    - {kind: ServiceAccount, serviceAccount: {name: cluster-scaler, namespace: {{ .Release.Namespace | quote }}}}
    resourceRules:
    - {apiGroups: [metapilot.io], resources: [scalingrecords], verbs: [create], namespaces: ["*"]}
    - {apiGroups: [metapilot.io], resources: [tenantclusters], verbs: [get, patch], namespaces: ["*"]}
    - {apiGroups: [""], resources: [namespaces], verbs: [patch], namespaces: ["*"]}
    - {apiGroups: [""], resources: [pods, pods/resize], verbs: [create, patch, delete], namespaces: ["*"]}
  # The master-operator tries the size in a dry run, stores it on the namespace, and resizes or replaces the pods.
  - subjects:
    - {kind: ServiceAccount, serviceAccount: {name: master-operator, namespace: {{ .Release.Namespace | quote }}}}
    resourceRules:
    - {apiGroups: [""], resources: [namespaces], verbs: [patch], namespaces: ["*"]}
    - {apiGroups: [""], resources: [pods, pods/resize], verbs: [create, patch, delete], namespaces: ["*"]}
---
# A leader that cannot renew its Lease exits.
apiVersion: flowcontrol.apiserver.k8s.io/v1
kind: FlowSchema
metadata:
  name: metapilot-leases
  {{- $labels | nindent 2 }}
spec:
  priorityLevelConfiguration: {name: metapilot-urgent}
  matchingPrecedence: 1000
  distinguisherMethod: {type: ByUser}
  rules:
  - subjects:
    {{- range list "master-operator" "workload-recommender" "cluster-scaler" }}
    - {kind: ServiceAccount, serviceAccount: {name: {{ . }}, namespace: {{ $.Release.Namespace | quote }}}}
    {{- end }}
    resourceRules:
    - {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, create, update], namespaces: [{{ .Release.Namespace | quote }}]}
{{- end }}
