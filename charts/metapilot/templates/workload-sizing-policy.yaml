{{- if .Values.clusterScaler.enabled }}
{{- $labels := include "metapilot.labels" (dict "root" . "name" "cluster-scaler") }}
# Limits the cluster-scaler to its own metadata of a namespace, which RBAC cannot.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: cluster-scaler.metapilot.io
  {{- $labels | nindent 2 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
    - {apiGroups: [""], apiVersions: [v1], resources: [namespaces], operations: [UPDATE], scope: "*"}
  matchConditions:
  - name: cluster-scaler
    expression: request.userInfo.?username.orValue('') == 'system:serviceaccount:{{ .Release.Namespace }}:cluster-scaler'
  validations:
  {{- range $field, $others := dict "labels" "k != 'sizing.metapilot.io/workloads'" "annotations" "!k.contains('.sizing.metapilot.io/')" }}
  - expression: >-
      [object, oldObject].all(o, o.metadata.?{{ $field }}.orValue({}).filter(k, {{ $others }}).all(k,
        object.metadata.?{{ $field }}[?k] == oldObject.metadata.?{{ $field }}[?k]))
    message: the cluster-scaler may change only its own {{ $field }} of a namespace
  {{- end }}
  - expression: >-
      object.metadata.?ownerReferences == oldObject.metadata.?ownerReferences &&
      object.metadata.?finalizers == oldObject.metadata.?finalizers
    message: the cluster-scaler may not change the owners or finalizers of a namespace
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: cluster-scaler.metapilot.io
  {{- $labels | nindent 2 }}
spec:
  policyName: cluster-scaler.metapilot.io
  validationActions: [Deny]
{{- if and (semverCompare ">=1.36-0" .Capabilities.KubeVersion.Version) (ne (.Values.masterOperator.sizingPolicy | default "") "disabled") }}
---
# Sizes the new pods of other operators' workloads from the annotations of their namespace, even while Metapilot is down.
# internal/sizing/podresize/stored.go describes the annotations. If anything fails, a pod keeps the size of its template.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata:
  name: workloads.sizing.metapilot.io
  {{- $labels | nindent 2 }}
spec:
  failurePolicy: Ignore
  reinvocationPolicy: Never
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {matchLabels: {sizing.metapilot.io/workloads: "true"}}
    objectSelector: {}
    resourceRules:
    - {apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [CREATE], scope: Namespaced}
  matchConditions:
  - name: not-a-size-check
    expression: "!(request.dryRun && 'sizing.metapilot.io/check' in object.metadata.?annotations.orValue({}))"
  - name: of-a-workload
    expression: object.metadata.?ownerReferences.orValue([]).exists(o, o.kind in ['ReplicaSet', 'StatefulSet'])
  - name: no-pod-level-resources
    expression: "!has(object.spec.resources)"
  variables:
  - name: owner
    expression: object.metadata.ownerReferences.filter(o, o.kind in ['ReplicaSet', 'StatefulSet'])[0]
  - name: workload
    expression: >-
      variables.owner.kind == 'StatefulSet' ? 'statefulset.' + variables.owner.name :
      'deployment.' + ('pod-template-hash' in object.metadata.?labels.orValue({})
        ? variables.owner.name.substring(0, variables.owner.name.lastIndexOf('-')) : variables.owner.name)
  # A LimitRange has already filled in what the template leaves unset.
  - name: defaulted
    expression: object.metadata.?annotations[?'kubernetes.io/limit-ranger'].orValue('').split(';')
  mutations:
  {{- range $list := list "containers" "initContainers" }}
  {{- range $r := list "cpu" "memory" }}
  {{- /* s is the template's request and limit, then the stored ones. Each is '0' if there is none. */}}
  {{- $request := printf "quantity(string(c.?resources.?requests[?'%s'].orValue('0')))" $r }}
  {{- $limit := printf "quantity(string(c.?resources.?limits[?'%s'].orValue('0')))" $r }}
  - patchType: ApplyConfiguration
    applyConfiguration:
      expression: >-
        Object{spec: Object.spec{ {{- $list }}: object.spec.?{{ $list }}.orValue([]).map(c,
          [namespaceObject.metadata.?annotations[?('{{ $r }}.' + variables.workload + '.sizing.metapilot.io/' + c.name)]
            .orValue('').replace(' -> ', '/').split('/')]
          .filter(s, s.size() == 4 && s.all(q, isQuantity(q) && !q.startsWith('-'))
            {{- range $i, $side := list "request" "limit" }}
            && ({{ index (list $request $limit) $i }} == quantity(s[{{ $i }}]) || s[{{ $i }}] == '0' &&
              variables.defaulted.exists(d, d.matches('{{ $r }}.* {{ $side }} for (init )?container ' + c.name + '$')))
            {{- end }}
            && (s[3] == '0' ? {{ $limit }} == quantity('0') : !quantity(s[2]).isGreaterThan(quantity(s[3]))))
          .map(s, Object.spec.{{ $list }}{name: c.name, resources: Object.spec.{{ $list }}.resources{
            requests: {'{{ $r }}': s[2]}, limits: s[3] == '0' ? {} : {'{{ $r }}': s[3]}
          }})
        ).filter(found, found.size() > 0).map(found, found[0])}}
  {{- end }}
  {{- end }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata:
  name: workloads.sizing.metapilot.io
  {{- $labels | nindent 2 }}
spec:
  policyName: workloads.sizing.metapilot.io
{{- end }}
{{- end }}
