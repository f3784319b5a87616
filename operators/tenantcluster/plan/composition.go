package plan

import (
	"cmp"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// These functions add the optional parts of a tenant. None may change anything for a tenant that does not use it:
// otherwise upgrading Metapilot would restart that tenant.

// ours are the flags that Metapilot sets, before the user's are merged in.
func ours(o Observed, component string) flags {
	f := baseFlags(o, component)
	addPresetFlags(o, component, f)
	if component == APIServer {
		addEtcdServers(o, f)
		encryptionFlags(credentialsOf(o), f)
		tunnelFlags(o, f)
		if o.Tenant.Spec.APIGateway != nil { // The gateway passes on the UID of a client certificate.
			f["requestheader-uid-headers"] = "X-Remote-Uid"
		}
	}
	return f
}

// completePod edits a pod template before it is hashed. The component's own container is the first, and stays so. The
// order of the volumes and containers is part of the hash.
func completePod(o Observed, c Config, component string, r revision, t *corev1.PodTemplateSpec) error {
	mountFiles(configOf(o, component), &t.Spec)
	addRotationsToPod(credentialsOf(o), component, r >= revisionIntegrity, t)
	if component != APIServer {
		return nil
	}
	if err := workersPod(o, c, r, t); err != nil {
		return err
	}
	return addAPIGateway(o, c, t)
}

// heldByFeature reports whether a component's pod template stays as it is, or its workload is not created yet.
func heldByFeature(o Observed, c Config, component string) (held bool, invalid fault) {
	invalid = cmp.Or(configurationFault(o, component), networkPolicyFault(o.Tenant.Spec.NetworkPolicy))
	return invalid != fault{} || o.StartQueue.Position > 0 || awaitsKeys(credentialsOf(o), component, hasAPIServer(o)) ||
		workersHold(o, component) || deployedHash(o, component) == "" && awaitsPolicies(policiesOf(o)) ||
		awaitsUpgradePhase(o, c, component), invalid
}

// supportingObjects are applied before the workloads, or deleted. The default deny comes after all other policies.
func supportingObjects(o Observed, c Config) (wanted, unwanted []metav1.Object) {
	add := func(more, fewer []metav1.Object) {
		wanted, unwanted = slices.Concat(wanted, more), slices.Concat(unwanted, fewer)
	}
	add(dedicatedBudgets(o))
	add(backendPolicyObjects(policiesOf(o)))
	add(filesObjects(o))
	add(rotationObjects(rotationsOf(o)))
	add(tunnelObjects(o))
	add(apiGatewayObjects(o))
	add(networkPolicyObjects(policiesOf(o)))
	add(quotaObjects(o, c))
	return wanted, unwanted
}
