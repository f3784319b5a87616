{{- /* CEL for the list of values that an object has at a path of policy/fields.yaml. */}}
{{- define "metapilot.strict.values" -}}
{{- $parts := splitList "[]" (replace "." ".?" (printf ".spec.%s" .path)) -}}
{{- if eq (len $parts) 1 }}[{{ .object }}{{ first $parts }}]
{{- else }}{{ .object }}{{ first $parts }}.orValue([]).map(item, item{{ last $parts }})
{{- end }}.filter(o, o.hasValue()).map(o, o.value())
{{- end }}
{{- /* The validation of one field. A value that the object already has stays allowed. */}}
{{- define "metapilot.strict.validation" }}
{{- $rule := first (splitList " " .rule) }}
{{- $name := last (splitList " " .rule) }}
{{- $new := include "metapilot.strict.values" (dict "object" "variables.new" "path" .path) }}
{{- $old := include "metapilot.strict.values" (dict "object" "variables.old" "path" .path) }}
{{- $allowed := get .policy $name | default list }}
{{- $list := toJson $allowed }}
{{- $message := printf "has a value that is not allowed; the chart's tenantPolicy.%s has %v" $name $allowed }}
{{- $check := get (dict
  "in" (printf "v == '' || v in %s" $list)
  "all" (printf "v.all(e, e in %s)" $list)
  "keys" (printf "v.all(k, k in %s || %s.exists(m, k in m && m[k] == v[k]))" $list $old)
  "within" (printf "%s.exists(r, cidr(string(r)).containsCIDR(string(v)))" $list)
  "image" (printf "v == '' || %s.exists(r, v.startsWith(string(r) + '/'))" $list)
  "folder" (printf "v == '' || ([''] + %s.map(p, string(p) + '/')).exists(p, v.startsWith(p + request.namespace + '/'))" $list)
  "max" (printf "!quantity(string(v)).isGreaterThan(quantity('%v'))" (get .policy.max $name))) $rule }}
{{- $expression := printf "%s.all(v, v in %s || %s)" $new $old $check }}
{{- if eq $rule "required" }}
{{- $expression = printf "size(%s) > 0 || oldObject != null && size(%s) == 0" $new $old }}
{{- $message = "is required by the chart's tenantPolicy.strict" }}
{{- else if eq $rule "max" }}
{{- $message = printf "exceeds the chart's tenantPolicy.max.%s of %v" $name (get .policy.max $name) }}
{{- else if eq $rule "folder" }}
{{- $message = printf "must start with the object's namespace and a slash, at the top or in one of the chart's tenantPolicy.%s %v" $name $allowed }}
{{- end }}
  - expression: {{ quote $expression }}
    message: {{ printf "spec.%s %s" .path $message | quote }}
    reason: Forbidden
{{- end }}
{{- /* A binding, and its policy up to the validations. */}}
{{- define "metapilot.strict.policy" }}
{{- $labels := include "metapilot.labels" (dict "root" .root "name" "master-operator") }}
{{- $controllers := list }}
{{- range list "master-operator" "cluster-scaler" "workload-recommender" }}
{{- $controllers = append $controllers (printf "system:serviceaccount:%s:%s" $.root.Release.Namespace .) }}
{{- end }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ .name }}.strict.metapilot.io
  {{- $labels | nindent 2 }}
spec:
  policyName: {{ .name }}.strict.metapilot.io
  validationActions: [Deny]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ .name }}.strict.metapilot.io
  {{- $labels | nindent 2 }}
spec:
  failurePolicy: Fail
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
    - {apiGroups: [metapilot.io], apiVersions: [v1alpha1], resources: {{ toJson .resources }}, operations: [CREATE, UPDATE], scope: "*"}
  matchConditions:
  - name: not-exempt
    expression: >-
      !(request.userInfo.username in {{ toJson $controllers }}) &&
      {{ include "metapilot.policy.notExempt" .root.Values.tenantPolicy }}
  variables:
  - {name: new, expression: "dyn(object)"}
  - {name: old, expression: "oldObject == null ? dyn({}) : dyn(oldObject)"}
  validations:
{{- end }}
{{- $policy := deepCopy (.Values.tenantPolicy | default dict) }}
{{- if and $policy.strict (not $policy.enabled) }}
{{- fail "tenantPolicy.strict needs tenantPolicy.enabled" }}
{{- else if $policy.strict }}
{{- $_ := set $policy "registries" (compact (append $policy.registries .Values.masterOperator.tenantImages.repository)) }}
{{- $reserved := list }}
{{- range $kind, $fields := .Files.Get "policy/fields.yaml" | fromYaml }}
{{- $resource := printf "%ss" (regexReplaceAll "y$" (lower $kind) "ie") }}
{{- if eq ($fields.writers | default "") "controllers" }}{{ $reserved = append $reserved $resource }}{{ end }}
{{- with $fields.strict }}
{{- include "metapilot.strict.policy" (dict "root" $ "name" $resource "resources" (list $resource)) }}
{{- range $path, $rule := . }}
{{- include "metapilot.strict.validation" (dict "policy" $policy "path" $path "rule" $rule) }}
{{- end }}
{{- end }}
{{- end }}
{{- include "metapilot.strict.policy" (dict "root" . "name" "records" "resources" $reserved) }}
  - expression: "oldObject != null && variables.new.?spec == variables.old.?spec"
    message: only Metapilot's controllers and the chart's tenantPolicy.exemptGroups may write this kind
    reason: Forbidden
{{- include "metapilot.strict.policy" (dict "root" . "name" "status" "resources" (list "*/status")) }}
  - expression: "false"
    message: only Metapilot's controllers and the chart's tenantPolicy.exemptGroups may write the status
    reason: Forbidden
{{- end }}
