# The sizing policy as the first release installed it.
# Gives every pod of a tenant's component, at its creation, the size that ConfigMap "sizing" of its namespace holds: whoever makes the pod,
# and while no program of Metapilot runs. It stays when the release is uninstalled, because tenants do.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata:
  name: sizing.metapilot.io
  annotations: {helm.sh/resource-policy: keep}
  labels:
    app.kubernetes.io/name: sizing-policy
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.1.0
spec:
  paramKind: {apiVersion: v1, kind: ConfigMap}
  failurePolicy: Fail
  reinvocationPolicy: Never
  matchConstraints:
    resourceRules:
    - {apiGroups: [""], apiVersions: [v1], resources: [pods], operations: [CREATE], scope: Namespaced}
    objectSelector: {matchExpressions: [{key: metapilot.io/component, operator: Exists}]}
  variables:
  - {name: component, expression: "object.metadata.labels['metapilot.io/component']"}
  - {name: cpu, expression: "variables.component + '.limits.cpu'"}
  - {name: softLimit, expression: "variables.component + '.gomemlimit'"}
  mutations:
  - patchType: ApplyConfiguration
    # Every size has requests of both and a limit of memory (plan/size.go). No optional entries in the maps: kube-apiserver 1.36.3 panics when
    # it validates a map literal whose entries are all optional (cel-go v0.26.0, homogeneousAggregateLiteralValidator).
    applyConfiguration:
      expression: >-
        Object{spec: Object.spec{containers: object.spec.containers.filter(c, c.name == variables.component).map(c,
          Object.spec.containers{name: c.name, resources: Object.spec.containers.resources{
            requests: {
              "cpu": params.data[variables.component + ".requests.cpu"],
              "memory": params.data[variables.component + ".requests.memory"]
            },
            limits: variables.cpu in params.data
              ? {"cpu": params.data[variables.cpu], "memory": params.data[variables.component + ".limits.memory"]}
              : {"memory": params.data[variables.component + ".limits.memory"]}
          }}
        )}}
  - patchType: ApplyConfiguration
    # A Go program learns its soft limit at its start, so it goes with the size.
    applyConfiguration:
      expression: >-
        Object{spec: Object.spec{containers: object.spec.containers.filter(c, c.name == variables.component && variables.softLimit in params.data).map(c,
          Object.spec.containers{name: c.name, env: [Object.spec.containers.env{name: "GOMEMLIMIT", value: params.data[variables.softLimit]}]}
        )}}
---
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicyBinding
metadata:
  name: sizing.metapilot.io
  annotations: {helm.sh/resource-policy: keep}
  labels:
    app.kubernetes.io/name: sizing-policy
    app.kubernetes.io/instance: metapilot
    app.kubernetes.io/managed-by: Helm
    app.kubernetes.io/part-of: metapilot
    helm.sh/chart: metapilot-0.1.0
spec:
  policyName: sizing.metapilot.io
  paramRef: {name: sizing, parameterNotFoundAction: Allow}
  matchResources:
    namespaceSelector: {matchExpressions: [{key: metapilot.io/tenant, operator: Exists}]}
