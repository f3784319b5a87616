{{- /* CEL for the images that a TenantCluster runs in the meta cluster. The argument is the object's variable. */}}
{{- define "metapilot.policy.images" -}}
[{{ . }}.spec.?imageRepository, {{ . }}.spec.?etcd.?image, {{ . }}.spec.?apiServer.?image, {{ . }}.spec.?scheduler.?image,
{{ . }}.spec.?controllerManager.?image, {{ . }}.spec.?workers.?konnectivity.?serverImage].map(i, i.orValue(''))
{{- end }}
{{- /* CEL for the hostnames that lead to one tenant only. */}}
{{- define "metapilot.policy.hostnames" -}}
[{{ . }}.spec.expose].filter(e, has(e.hostname) && e.type in ['LoadBalancer', 'TLSRoute', 'OpenShiftRoute']).map(e, e.hostname) +
[{{ . }}.spec.expose].filter(e, e.type in ['TLSRoute', 'OpenShiftRoute']).map(e, e.?route.?tunnelHostname.orValue('konnectivity-' + e.hostname))
{{- end }}
{{- /* CEL for a list of the maps with a TenantCluster's extra labels and annotations. */}}
{{- define "metapilot.policy.metadata" -}}
[{{ . }}.spec.?podMetadata.orValue([]) + [{{ . }}.spec.?namespaceMetadata.orValue({})]].map(all,
all.map(m, m.?labels.orValue({})) + all.map(m, m.?annotations.orValue({})))[0]
{{- end }}
{{- define "metapilot.policy.sizes" -}}
[{{ . }}.spec.?sizing.orValue({})].map(s, s.filter(k, k != 'auxiliary').map(k, s[k]) +
s.?auxiliary.orValue({}).map(k, s.auxiliary[k]))[0].map(c, c.?resources.orValue({}))
{{- end }}
{{- /* CEL for a request that exemptGroups does not cover. Cluster API clones a template for whoever wrote it. */}}
{{- define "metapilot.policy.notExempt" -}}
(!request.userInfo.?groups.orValue([]).exists(g, g in {{ toJson .exemptGroups }}) || 'cluster.x-k8s.io/cloned-from-name' in dyn(object).metadata.?annotations.orValue({}))
{{- end }}
{{- /* Validations of the variables placement and oldPlacement. The arguments are the policy and the field's path. */}}
{{- define "metapilot.policy.placement" }}
{{- $policy := first . }}
{{- $path := last . }}
  {{- range $field, $value := dict "priorityClassName" "priorityClasses" "runtimeClassName" "runtimeClasses" }}
  - expression: >-
      !has(variables.placement.{{ $field }}) || variables.placement.{{ $field }} in {{ toJson (get $policy $value) }} ||
      variables.placement.?{{ $field }} == variables.oldPlacement.?{{ $field }}
    message: {{ printf "%s.%s is not allowed; the chart's tenantPolicy.%s has %v" $path $field $value (get $policy $value) | toJson }}
    reason: Forbidden
  {{- end }}
  - expression: >-
      variables.placement.?tolerations.orValue([]).all(t,
      t.?key.orValue('') in {{ toJson $policy.tolerations }} || t in variables.oldPlacement.?tolerations.orValue([]))
    message: {{ printf "%s.tolerations has a key that is not allowed; the chart's tenantPolicy.tolerations has %v" $path $policy.tolerations | toJson }}
    reason: Forbidden
{{- end }}
{{- if dig "enabled" false (.Values.tenantPolicy | default dict) }}
{{- $policy := .Values.tenantPolicy }}
{{- $labels := include "metapilot.labels" (dict "root" . "name" "master-operator") }}
{{- $registries := compact (append $policy.registries .Values.masterOperator.tenantImages.repository) }}
{{- $max := dict "cpu" (toString $policy.max.cpu) "memory" (toString $policy.max.memory) }}
{{- $controllers := list }}
{{- range list "master-operator" "cluster-scaler" }}
{{- $controllers = append $controllers (printf "system:serviceaccount:%s:%s" $.Release.Namespace .) }}
{{- end }}
{{- $applies := printf "!(request.userInfo.username in %s) && %s" (toJson $controllers) (include "metapilot.policy.notExempt" $policy) }}
# The master-operator acts on a TenantCluster with its own permissions. A value that an object already has stays allowed.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: tenants.metapilot.io
  {{- $labels | nindent 2 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
    - {apiGroups: [metapilot.io], apiVersions: [v1alpha1], resources: [tenantclusters], operations: [CREATE, UPDATE], scope: "*"}
  matchConditions:
  - {name: not-exempt, expression: {{ toJson $applies }}}
  variables:
  - {name: old, expression: "oldObject == null ? dyn({'spec': {}}) : dyn(oldObject)"}
  - {name: placement, expression: "object.spec.?placement.orValue({})"}
  - {name: oldPlacement, expression: "variables.old.spec.?placement.orValue({})"}
  - {name: images, expression: {{ include "metapilot.policy.images" "object" | toJson }}}
  - {name: oldImages, expression: {{ include "metapilot.policy.images" "variables.old" | toJson }}}
  - {name: extras, expression: "object.spec.?extraComponents.orValue([])"}
  - {name: oldExtras, expression: "variables.old.spec.?extraComponents.orValue([])"}
  - {name: sizes, expression: {{ include "metapilot.policy.sizes" "object" | toJson }}}
  - {name: oldSizes, expression: {{ include "metapilot.policy.sizes" "variables.old" | toJson }}}
  - {name: metadata, expression: {{ include "metapilot.policy.metadata" "object" | toJson }}}
  - {name: oldMetadata, expression: {{ include "metapilot.policy.metadata" "variables.old" | toJson }}}
  - {name: route, expression: "object.spec.expose.?route.orValue({})"}
  - {name: oldRoute, expression: "variables.old.spec.?expose.?route.orValue({})"}
  validations:
  {{- include "metapilot.policy.placement" (list $policy "spec.placement") }}
  - expression: >-
      variables.images.all(i, i == '' || i in variables.oldImages ||
      {{ toJson $registries }}.exists(r, i == r || i.startsWith(r + '/')))
    message: {{ printf "an image or spec.imageRepository is not from an allowed registry; the chart's tenantPolicy.registries allows %v" $registries | toJson }}
    reason: Forbidden
  - expression: >-
      variables.extras.all(c, variables.oldExtras.exists(old, old.image == c.image) ||
      {{ toJson ($policy.componentImages | default list) }}.exists(i, c.image == i ||
      !string(i).matches(':[^/]*$') && [':', '@'].exists(s, c.image.startsWith(string(i) + s))))
    message: {{ printf "spec.extraComponents has an image that is not allowed; the chart's tenantPolicy.componentImages has %v" ($policy.componentImages | default list) | toJson }}
    reason: Forbidden
  - expression: >-
      variables.extras.all(c, variables.oldExtras.exists(old, old.name == c.name && old.?memoryLimit == c.?memoryLimit) ||
      !quantity(string(c.?memoryLimit.orValue('0'))).isGreaterThan(quantity({{ toJson $max.memory }})))
    message: {{ printf "a memoryLimit in spec.extraComponents exceeds the chart's tenantPolicy.max.memory of %s" $max.memory | toJson }}
    reason: Forbidden
  - expression: >-
      variables.metadata.all(m, m.all(key,
      key in {{ toJson ($policy.metadataKeys | default list) }} || variables.oldMetadata.exists(old, key in old && old[key] == m[key])))
    message: {{ printf "spec.podMetadata or spec.namespaceMetadata has a key that is not allowed; the chart's tenantPolicy.metadataKeys has %v" $policy.metadataKeys | toJson }}
    reason: Forbidden
  - expression: >-
      oldObject != null || object.spec.expose.type in {{ toJson $policy.exposeTypes }}
    message: {{ printf "spec.expose.type is not allowed; the chart's tenantPolicy.exposeTypes has %v" $policy.exposeTypes | toJson }}
    reason: Forbidden
  - expression: >-
      !has(variables.route.gateway) || variables.route.?gateway == variables.oldRoute.?gateway ||
      variables.route.gateway.?namespace.orValue(request.namespace) + '/' + variables.route.gateway.name in {{ toJson $policy.gateways }}
    message: {{ printf "spec.expose.route.gateway is not allowed; the chart's tenantPolicy.gateways has %v" $policy.gateways | toJson }}
    reason: Forbidden
  - expression: "oldObject == null || variables.route.?tunnelHostname == variables.oldRoute.?tunnelHostname"
    message: spec.expose.route.tunnelHostname is checked against other tenants' hostnames only at creation, so only the chart's tenantPolicy.exemptGroups can change it
    reason: Forbidden
  - expression: >-
      object.spec.?preset.orValue('S') in {{ toJson $policy.presets }} ||
      oldObject != null && object.spec.?preset == oldObject.spec.?preset
    message: {{ printf "spec.preset is not allowed; the chart's tenantPolicy.presets has %v" $policy.presets | toJson }}
    reason: Forbidden
  - expression: >-
      variables.sizes.all(s, s in variables.oldSizes || s.all(kind, s[kind].all(r,
      !quantity(string(s[kind][r])).isGreaterThan(quantity({{ toJson $max }}[r])))))
    message: {{ printf "spec.sizing exceeds the chart's tenantPolicy.max of %s CPUs and %s of memory" $max.cpu $max.memory | toJson }}
    reason: Forbidden
  - expression: >-
      object.spec.?etcd.?storage.?size == variables.old.spec.?etcd.?storage.?size ||
      !quantity(string(object.spec.?etcd.?storage.?size.orValue('0'))).isGreaterThan(quantity({{ toString $policy.max.storage | toJson }}))
    message: {{ printf "spec.etcd.storage.size exceeds the chart's tenantPolicy.max.storage of %v" $policy.max.storage | toJson }}
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: overrides.metapilot.io
  {{- $labels | nindent 2 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
    - {apiGroups: [metapilot.io], apiVersions: [v1alpha1], resources: [clusterscalers], operations: [CREATE, UPDATE], scope: "*"}
  matchConditions:
  - {name: not-exempt, expression: {{ toJson $applies }}}
  - {name: of-a-tenant, expression: "size(object.?spec.?workloads.orValue([])) == 0"}
  validations:
  - expression: >-
      object.?spec.?overrides.orValue([]).all(o, oldObject != null && o in oldObject.?spec.?overrides.orValue([]) ||
      ['cpu', 'memory'].all(r, !quantity(string(o[?r].orValue('0'))).isGreaterThan(quantity({{ toJson $max }}[r]))))
    message: {{ printf "an override exceeds the chart's tenantPolicy.max of %s CPUs and %s of memory" $max.cpu $max.memory | toJson }}
    reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: etcdclusters.metapilot.io
  {{- $labels | nindent 2 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
    - {apiGroups: [metapilot.io], apiVersions: [v1alpha1], resources: [etcdclusters], operations: [CREATE, UPDATE], scope: "*"}
  matchConditions:
  - {name: not-exempt, expression: {{ toJson $applies }}}
  variables:
  - {name: placement, expression: "object.spec.?managed.?placement.orValue({})"}
  - {name: oldPlacement, expression: "oldObject == null ? dyn({}) : dyn(oldObject.spec.?managed.?placement.orValue({}))"}
  validations:
  {{- include "metapilot.policy.placement" (list $policy "spec.managed.placement") }}
---
# It compares with every tenant of a namespace, which is too slow for updates. It fails open, because API servers take
# up to 30 seconds to find a new CRD as a parameter.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: hostnames.metapilot.io
  {{- $labels | nindent 2 }}
spec:
  failurePolicy: Ignore
  paramKind: {apiVersion: metapilot.io/v1alpha1, kind: TenantCluster}
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
    - {apiGroups: [metapilot.io], apiVersions: [v1alpha1], resources: [tenantclusters], operations: [CREATE], scope: "*"}
  matchConditions:
  - {name: not-exempt, expression: {{ toJson $applies }}}
  variables:
  - {name: own, expression: {{ include "metapilot.policy.hostnames" "object" | toJson }}}
  - {name: other, expression: {{ include "metapilot.policy.hostnames" "params" | toJson }}}
  validations:
  - expression: >-
      params.metadata.namespace == request.namespace && params.metadata.name == object.metadata.name ||
      variables.own.all(h, !(h in variables.other))
    messageExpression: "'another tenant has the hostname ' + variables.own.filter(h, h in variables.other)[0] + '; choose another in spec.expose'"
    message: another tenant has this hostname; choose another in spec.expose
    reason: Forbidden
{{- range list "tenants" "overrides" "etcdclusters" }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ . }}.metapilot.io
  {{- $labels | nindent 2 }}
spec:
  policyName: {{ . }}.metapilot.io
  validationActions: [Deny]
{{- end }}
{{- /* No namespace stands for that of the new tenant. */}}
{{- range concat (list "") (.Values.masterOperator.fleetNamespaces | default list) $policy.namespaces | uniq }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ with . }}{{ . }}.{{ end }}hostnames.metapilot.io
  {{- $labels | nindent 2 }}
spec:
  policyName: hostnames.metapilot.io
  paramRef: { {{- with . }}namespace: {{ quote . }}, {{ end }}selector: {}, parameterNotFoundAction: Allow}
  validationActions: [Deny]
{{- end }}
{{- end }}
