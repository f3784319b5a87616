{{- /*
"true" if the admission policy sizes tenants' pods, "false" if sizes are in their templates. The master-operator and
the cluster-scaler get the result as a flag.
Changing it restarts resized tenants, so "auto" keeps the setting of an installed master-operator.
*/}}
{{- define "metapilot.sizing" -}}
{{- $served := semverCompare ">=1.36-0" .Capabilities.KubeVersion.Version -}}
{{- $mode := .Values.masterOperator.sizingPolicy | default "auto" -}}
{{- $use := and $served (ne $mode "disabled") -}}
{{- if and (eq $mode "enabled") (not $served) -}}
{{- fail (printf "masterOperator.sizingPolicy=enabled requires Kubernetes 1.36 or later, but the cluster runs %s: set it to auto or disabled" .Capabilities.KubeVersion.Version) -}}
{{- else if eq $mode "auto" -}}
{{- range lookup "apps/v1" "Deployment" .Release.Namespace "master-operator" | dig "spec" "template" "spec" "containers" list -}}
{{- if has "--sizing-policy=false" (.args | default list) }}{{ $use = false }}{{ end -}}
{{- end -}}
{{- end -}}
{{ $use }}
{{- end }}
{{- if and (include "metapilot.runsOperator" $) (eq (include "metapilot.sizing" .) "true") }}
{{- $labels := include "metapilot.labels" (dict "root" . "name" "sizing-policy") }}
{{- /*
An earlier release's policy read ConfigMap "sizing". Where it is installed, that stays as a fallback for namespaces
that the new master-operator has not annotated yet, so that no pod gets the preset during the upgrade.
*/}}
{{- $fallback := lookup "admissionregistration.k8s.io/v1" "MutatingAdmissionPolicy" "" "sizing.metapilot.io" | dig "spec" "paramKind" dict }}
# Sets the resources of each new tenant pod from the annotations of its namespace, even while Metapilot is down.
# Like the tenants, it is kept when the release is uninstalled.
# Sizes do not come from ConfigMap parameters: once the last policy that uses those is deleted, kube-apiserver serves
# stale ones until it restarts (kubernetes/kubernetes#130887).
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata:
  name: sizing.metapilot.io
  annotations: {helm.sh/resource-policy: keep, argocd.argoproj.io/sync-options: "Prune=false,Delete=false"}
  {{- $labels | nindent 2 }}
spec:
  {{- if $fallback }}
  paramKind: {apiVersion: v1, kind: ConfigMap}
  {{- end }}
  failurePolicy: Fail
  reinvocationPolicy: Never
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    resourceRules:
    - {apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [CREATE], scope: Namespaced}
    objectSelector: {matchExpressions: [{key: metapilot.io/component, operator: Exists}]}
  matchConditions:
  # The master-operator tries a size in a dry run before it stores it.
  - name: not-a-size-check
    expression: "!(request.dryRun && has(object.metadata.annotations) && 'sizing.metapilot.io/check' in object.metadata.annotations)"
  variables:
  - {name: component, expression: "object.metadata.labels['metapilot.io/component']"}
  - {name: annotations, expression: "has(namespaceObject.metadata.annotations) ? namespaceObject.metadata.annotations : {}"}
  {{- if $fallback }}
  - {name: annotated, expression: "params == null || 'sizing.metapilot.io/state' in variables.annotations"}
  - {name: sizes, expression: "variables.annotated ? variables.annotations : params.data"}
  - {name: prefix, expression: "variables.annotated ? 'sizing.metapilot.io/' : ''"}
  {{- else }}
  - {name: sizes, expression: "variables.annotations"}
  - {name: prefix, expression: "'sizing.metapilot.io/'"}
  {{- end }}
  mutations:
  # The component's own container and the sidecars of kube-apiserver each have a size under their name.
  {{- range $list, $sized := dict "containers" "c.name == variables.component || c.name == 'api-gateway'" "initContainers" "c.name == 'konnectivity-server'" }}
  {{- $containers := printf "(has(object.spec.%s) ? object.spec.%s : []).filter(c, %s || c.name.startsWith('sidecar-'))" $list $list $sized }}
  {{- $key := "variables.prefix + c.name + " }}
  - patchType: ApplyConfiguration
    # Every size has both requests and a memory limit (plan/size.go). No optional entries in the maps: kube-apiserver 1.36.3 panics when
    # it validates a map literal whose entries are all optional (cel-go v0.26.0, homogeneousAggregateLiteralValidator).
    applyConfiguration:
      expression: >-
        Object{spec: Object.spec{ {{- $list }}: {{ $containers }}.filter(c, ({{ $key }}".limits.memory") in variables.sizes).map(c,
          Object.spec.{{ $list }}{name: c.name, resources: Object.spec.{{ $list }}.resources{
            requests: {
              "cpu": variables.sizes[{{ $key }}".requests.cpu"],
              "memory": variables.sizes[{{ $key }}".requests.memory"]
            },
            limits: ({{ $key }}".limits.cpu") in variables.sizes
              ? {"cpu": variables.sizes[{{ $key }}".limits.cpu"], "memory": variables.sizes[{{ $key }}".limits.memory"]}
              : {"memory": variables.sizes[{{ $key }}".limits.memory"]}
          }}
        )}}
  - patchType: ApplyConfiguration
    # GOMEMLIMIT is read at startup, so it is set together with the size.
    applyConfiguration:
      expression: >-
        Object{spec: Object.spec{ {{- $list }}: {{ $containers }}.filter(c, ({{ $key }}".gomemlimit") in variables.sizes).map(c,
          Object.spec.{{ $list }}{name: c.name, env: [Object.spec.{{ $list }}.env{name: "GOMEMLIMIT", value: variables.sizes[{{ $key }}".gomemlimit"]}]}
        )}}
  {{- end }}
{{- if $fallback }}
---
# Comes before the next binding, which loses its parameters in the same upgrade.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata:
  name: sizing-fallback.metapilot.io
  {{- $labels | nindent 2 }}
spec:
  policyName: sizing.metapilot.io
  paramRef: {name: sizing, parameterNotFoundAction: Allow}
  matchResources:
    matchPolicy: Equivalent
    objectSelector: {}
    namespaceSelector: {matchExpressions: [{key: metapilot.io/tenant, operator: Exists}]}
{{- end }}
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata:
  name: sizing.metapilot.io
  annotations: {helm.sh/resource-policy: keep, argocd.argoproj.io/sync-options: "Prune=false,Delete=false"}
  {{- $labels | nindent 2 }}
spec:
  policyName: sizing.metapilot.io
  matchResources:
    matchPolicy: Equivalent
    objectSelector: {}
    namespaceSelector: {matchExpressions: [{key: metapilot.io/tenant, operator: Exists}]}
{{- end }}
