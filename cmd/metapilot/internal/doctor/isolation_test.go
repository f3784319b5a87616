package doctor

func secretAccess(f fixture) {
	f.expect("secret-access", Warn, "all Secrets")
	f.deploy(masterOperator, "", 2, `"--fleet-namespaces=a,b"`, "--labeled-fleet-namespaces=true")
	f.expect("secret-access", Fail, "binding is missing")
	f.apply(`{apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingAdmissionPolicy, metadata: {name: %s}, spec: {
  matchConstraints: {resourceRules: [{apiGroups: [a], apiVersions: [v1], resources: [a], operations: [CREATE]}]},
  validations: [{expression: "true"}]}}`, scopePolicy)
	f.apply(`{apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingAdmissionPolicyBinding, metadata: {name: %[1]s},
  spec: {policyName: %[1]s, validationActions: [Deny]}}`, scopePolicy)
	const namespace = `{apiVersion: v1, kind: Namespace, metadata: {name: fleet, labels: {%s}}}`
	f.apply(namespace, "")
	f.apply(`{apiVersion: metapilot.io/v1alpha1, kind: TenantCluster, metadata: {name: a, namespace: fleet},
  spec: {version: v1.36.3}}`)
	f.expect("secret-access", Fail, "namespace fleet, because it is not a fleet namespace")
	f.apply(namespace, `metapilot.io/fleet-namespace: "true"`)
	f.expect("secret-access", Warn, "privileged pods in fleet")
	f.apply(namespace, `metapilot.io/fleet-namespace: "true", pod-security.kubernetes.io/enforce: restricted`)
	f.expect("secret-access", Pass, "1 in use")
}
