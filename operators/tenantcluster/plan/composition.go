package plan

import (
	"cmp"
	"slices"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/operators/tenantcluster/internal/config"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/datastore"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/metadata"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/netpol"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/rotation"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// These functions add the optional parts of a tenant. None may change anything for a tenant that does not use it:
// otherwise upgrading Metapilot would restart that tenant.

// ours are the flags that Metapilot sets for a Kubernetes component, before the user's are merged in.
func ours(o Observed, component string) config.Flags {
	f := baseFlags(o, component)
	addPresetFlags(o, component, f)
	if component == APIServer {
		f.Add(datastore.ServerFlags(allEtcds(o)))
		rotation.EncryptionFlags(credentialsOf(o), f)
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
	config.MountFiles(configOf(o, component), config.FilesVolume, &t.Spec, &t.Spec.Containers[0])
	rotation.AddToPod(credentialsOf(o), component, r >= revisionIntegrity, t)
	if component == APIServer {
		if err := completeAPIServer(o, c, r, t); err != nil {
			return err
		}
	}
	metadata.AddToPod(o.Tenant, component, &t.ObjectMeta)
	if component != Etcd && r >= revisionEviction {
		allowEviction(t)
	}
	return nil
}

func completeAPIServer(o Observed, c Config, r revision, t *corev1.PodTemplateSpec) error {
	if r >= revisionEviction {
		t.Spec.TerminationGracePeriodSeconds = new(gracePeriod(t.Spec.Containers[0].Args))
	}
	addReadinessGates(o, &t.Spec)
	if err := workersPod(o, c, r, t); err != nil {
		return err
	}
	addExtraSidecars(o, c, &t.Spec)
	return addAPIGateway(o, c, t)
}

// heldByFeature reports whether a component's pod template stays as it is, or its workload is not created yet.
func heldByFeature(o Observed, c Config, component string) (held bool, invalid tenant.Fault) {
	invalid = cmp.Or(configurationFault(o, component), netpol.Check(o.Tenant.Spec.NetworkPolicy))
	return invalid != tenant.Fault{} || o.StartQueue.Position > 0 || rotation.AwaitsKeys(credentialsOf(o), component, hasAPIServer(o)) ||
		workersHold(o, component) || deployedHash(o, component) == "" && netpol.AwaitsPolicies(policiesOf(o)) ||
		awaitsUpgradePhase(o, c, component), invalid
}

// supportingObjects are applied before the workloads, or deleted. The default deny comes after all other policies.
func supportingObjects(o Observed, c Config) (wanted, unwanted []metav1.Object) {
	add := func(more, fewer []metav1.Object) {
		wanted, unwanted = slices.Concat(wanted, more), slices.Concat(unwanted, fewer)
	}
	add(netpol.BackendObjects(policiesOf(o)))
	add(filesObjects(o))
	add(rotation.Objects(rotationsOf(o)))
	add(tunnelObjects(o))
	add(apiGatewayObjects(o))
	add(extraObjects(o))
	add(netpol.Objects(policiesOf(o)))
	add(quotaObjects(o, c))
	return wanted, unwanted
}
