{{- /* "true" if the master-operator may access Secrets only in fleet and tenant namespaces. */}}
{{- define "metapilot.narrowed" -}}
{{- if or .Values.masterOperator.fleetNamespaces .Values.masterOperator.labeledFleetNamespaces }}true{{ end -}}
{{- end }}
{{- if and (include "metapilot.runsOperator" $) (include "metapilot.narrowed" .) }}
{{- $operator := .Values.masterOperator }}
{{- $labels := include "metapilot.labels" (dict "root" . "name" "master-operator") }}
# The master-operator binds this role to itself in each namespace where it needs it.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: metapilot:master-operator-secrets
  {{- $labels | nindent 2 }}
rules:
- {apiGroups: [""], resources: [secrets], verbs: [get, list, watch, create, update, patch, delete]}
{{- with $operator.tenantImages.pullSecrets }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: master-operator-pull-secrets
  namespace: {{ $.Release.Namespace }}
  {{- $labels | nindent 2 }}
rules:
- {apiGroups: [""], resources: [secrets], resourceNames: {{ toJson . }}, verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: master-operator-pull-secrets
  namespace: {{ $.Release.Namespace }}
  {{- $labels | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: master-operator-pull-secrets}
subjects:
- {kind: ServiceAccount, name: master-operator, namespace: {{ $.Release.Namespace }}}
{{- end }}
---
# Without this policy the master-operator could reach any Secret: by binding itself, or through a pod that mounts it.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: operator-scope.metapilot.io
  {{- $labels | nindent 2 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
    - apiGroups: ["", apps, policy, rbac.authorization.k8s.io, networking.k8s.io, gateway.networking.k8s.io, route.openshift.io]
      apiVersions: ["*"]
      resources: ["*/*"]
      operations: [CREATE, UPDATE, DELETE]
      scope: "*"
  matchConditions:
  - name: master-operator
    expression: "request.userInfo.username == 'system:serviceaccount:{{ .Release.Namespace }}:master-operator'"
  - {name: not-an-event, expression: "request.resource.resource != 'events'"}
  # Changing a node and evicting a pod reveal no Secret.
  - {name: not-a-node-update, expression: "request.resource.resource != 'nodes' || request.operation != 'UPDATE'"}
  - {name: not-an-eviction, expression: "request.kind.kind != 'Eviction'"}
  variables:
  - {name: isNamespace, expression: "request.resource.resource == 'namespaces'"}
  - {name: isBinding, expression: "request.resource.resource == 'rolebindings'"}
  - name: target
    expression: "variables.isNamespace ? (object != null ? object : oldObject).metadata.name : request.namespace"
  - {name: inTenant, expression: "variables.target.matches('^tc-.+-[0-9a-f]{8}$')"}
  - name: inFleet
    expression: >-
      !variables.isNamespace && (variables.target in {{ toJson ($operator.fleetNamespaces | default list) }}
      {{- if $operator.labeledFleetNamespaces }}
      || has(namespaceObject.metadata.labels) && 'metapilot.io/fleet-namespace' in namespaceObject.metadata.labels
      && namespaceObject.metadata.labels['metapilot.io/fleet-namespace'] == 'true'
      {{- end }})
  # It may give up its access anywhere.
  - name: revokes
    expression: >-
      variables.isBinding && (object == null || oldObject != null && has(oldObject.metadata.deletionTimestamp) &&
      !has(object.metadata.finalizers))
  # A placeholder pod of a NodeGroup has no access to a Secret or a token.
  - name: isPlaceholder
    expression: >-
      request.kind.kind == 'Pod' && request.namespace == '{{ .Release.Namespace }}' &&
      'metapilot.io/placeholder' in (oldObject != null ? oldObject : object).metadata.?labels.orValue({}) &&
      (request.operation == 'DELETE' || request.operation == 'CREATE' &&
      !object.spec.?automountServiceAccountToken.orValue(true) && !has(object.spec.volumes) && !has(object.spec.initContainers) &&
      !object.spec.?hostPID.orValue(false) && !object.spec.?hostNetwork.orValue(false) && object.spec.securityContext.runAsNonRoot &&
      object.spec.containers.all(c, !has(c.env) && !has(c.envFrom) && !c.securityContext.allowPrivilegeEscalation &&
      !has(c.securityContext.capabilities.add)))
  - {name: level, expression: "'pod-security.kubernetes.io/enforce'"}
  validations:
  - expression: "variables.inTenant || variables.inFleet || variables.revokes || variables.isPlaceholder"
    messageExpression: "'the master-operator may write only in fleet and tenant namespaces, not in ' + variables.target"
    reason: Forbidden
  - expression: >-
      !variables.isBinding || variables.revokes ||
      object.metadata.name == 'metapilot:master-operator-secrets' && object.roleRef.kind == 'ClusterRole' &&
      object.roleRef.name == object.metadata.name && object.subjects.all(s,
      s.kind == 'ServiceAccount' && s.name == 'master-operator' && s.namespace == '{{ .Release.Namespace }}')
    message: the master-operator may bind only its own role, and only to itself
    reason: Forbidden
  # A privileged pod could read the Secrets of other pods on its node.
  - expression: >-
      !variables.isNamespace || object == null || object.metadata.?labels[variables.level].orValue('') in
      ['restricted', oldObject == null ? 'restricted' : oldObject.metadata.?labels[variables.level].orValue('')]
    message: the master-operator may not lower the Pod Security level of a namespace
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: operator-scope.metapilot.io
  {{- $labels | nindent 2 }}
spec:
  policyName: operator-scope.metapilot.io
  validationActions: [Deny]
{{- end }}
