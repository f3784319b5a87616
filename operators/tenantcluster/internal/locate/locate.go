// Package locate finds a tenant's namespace, and whether the tenant is new.
package locate

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/credential"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// RecordedEtcdIdentity returns the identity that the TenantCluster has for its main etcd.
func RecordedEtcdIdentity(t *v1alpha1.TenantCluster) *v1alpha1.EtcdIdentity {
	if t.Spec.Identity == nil {
		return nil
	}
	return t.Spec.Identity.Etcd
}

// Evidence is what outlives a TenantCluster's UID and status, and shows that the tenant has existed before.
type Evidence struct {
	// Namespaces are labeled as the tenant's and are not being deleted.
	Namespaces []string
	// EtcdID is the identity of the tenant's EtcdCluster, which is the name of the tenant's namespace.
	EtcdID string
	// Kubeconfig is true if the admin kubeconfig Secret exists, and KubeconfigCA is the digest of its CA. They count
	// only while the status names no namespace, because a new tenant gets its kubeconfig before it has data.
	Kubeconfig   bool
	KubeconfigCA string
	// Reconciled is true if the TenantCluster has the operator's finalizer, which is added after status.namespace.
	Reconciled bool
	// Restored are the credentials that an EtcdRestore has handed over; nil if there are none.
	Restored *credential.Copy
}

// NamespaceState is the state of the namespace that Candidate names.
type NamespaceState int

// Values of NamespaceState.
const (
	// NamespaceMissing means that the namespace does not exist, and no other TenantCluster's status names it.
	NamespaceMissing NamespaceState = iota
	// NamespaceOwned means that the namespace exists and is the tenant's.
	NamespaceOwned
	// NamespaceForeign means that the namespace must not be read, written or deleted for this tenant.
	NamespaceForeign
)

// Location is the result of Locate.
type Location struct {
	// Namespace is the value for status.namespace.
	Namespace string
	// Identity, if not nil, has to be stored in the spec before Namespace is stored in the status.
	Identity *v1alpha1.TenantIdentity

	stall tenant.Fault
}

// Stalled reports whether the tenant has no usable namespace. The caller then uses plan.Unplaced, not DecideTenant.
func (l Location) Stalled() bool { return l.stall.Reason != "" }

// StallOf returns why the tenant has no usable namespace.
func StallOf(l Location) tenant.Fault { return l.stall }

var namespaceSuffix = regexp.MustCompile(fmt.Sprintf(`^[0-9a-f]{%d}$`, tenant.UIDInName))

// IsNamespaceName reports whether a tenant with this name can have a namespace of the given name.
func IsNamespaceName(t *v1alpha1.TenantCluster, name string) bool {
	suffix, found := strings.CutPrefix(name, "tc-"+t.Name+"-")
	return found && namespaceSuffix.MatchString(suffix)
}

// OwnsNamespace reports whether an existing namespace is the tenant's. Its labels decide, because only administrators
// can write them. Missing labels are tolerated only on the namespace that is named after the tenant's own UID.
func OwnsNamespace(t *v1alpha1.TenantCluster, name string, labels map[string]string) bool {
	owner, fleet := labels[v1alpha1.TenantLabel], labels[v1alpha1.FleetLabel]
	if name == tenant.DerivedNamespace(t) {
		owner, fleet = cmp.Or(owner, t.Name), cmp.Or(fleet, t.Namespace)
	}
	return IsNamespaceName(t, name) && owner == t.Name && fleet == t.Namespace
}

// endpointNamespace is the tenant's namespace, if its endpoint is the DNS name of a Service there.
func endpointNamespace(t *v1alpha1.TenantCluster) string {
	if e := t.Spec.ControlPlaneEndpoint; e != nil {
		if name := strings.TrimSuffix(strings.TrimPrefix(e.Host, tenant.APIServer+"."), ".svc"); IsNamespaceName(t, name) {
			return name
		}
	}
	return ""
}

// knownNamespace is where the tenant has run, as far as the meta cluster knows; "" if that is unknown or ambiguous.
func knownNamespace(t *v1alpha1.TenantCluster, e Evidence) string {
	name := cmp.Or(tenant.RecordedNamespace(t), e.EtcdID, endpointNamespace(t))
	if name == "" && len(e.Namespaces) == 1 {
		return e.Namespaces[0]
	}
	return name
}

// Candidate returns the namespace whose state Locate needs.
func Candidate(t *v1alpha1.TenantCluster, e Evidence) string {
	name := knownNamespace(t, e)
	if name == "" && e.Restored != nil && existedBefore(t, e) {
		name = e.Restored.Namespace
	}
	return cmp.Or(name, tenant.DerivedNamespace(t))
}

// existedBefore reports whether anything shows that the tenant may have had data.
func existedBefore(t *v1alpha1.TenantCluster, e Evidence) bool {
	if tenant.HasHadData(t) || e.EtcdID != "" {
		return true
	}
	if t.Status.Namespace != "" { // It was found to be new when the status was first written.
		return false
	}
	// A finalizer and an endpoint without a status mean that this is an export of a TenantCluster that has run.
	exported := e.Reconciled && t.Spec.ControlPlaneEndpoint != nil
	return exported || endpointNamespace(t) != "" || len(e.Namespaces) > 0 || e.Kubeconfig
}

// Locate decides in which namespace a tenant runs, and whether it is a new tenant or a restored one. The namespace of a
// restored tenant is not created until there are credentials for it, so that a restore can bring it in any order.
func Locate(t *v1alpha1.TenantCluster, e Evidence, state NamespaceState) Location {
	name := Candidate(t, e)
	switch {
	case state == NamespaceForeign || !IsNamespaceName(t, name):
		return Location{stall: notOwnedFault(t, e, name)}
	case knownNamespace(t, e) == "" && len(e.Namespaces) > 1:
		return Location{stall: tenant.Stall(v1alpha1.NamespaceConflictReason, fmt.Sprintf(
			"namespaces %s are all labeled as this tenant's; set spec.identity.namespace to the one with its data",
			strings.Join(slices.Sorted(slices.Values(e.Namespaces)), ", ")))}
	case state == NamespaceMissing && !existedBefore(t, e):
		return Location{Namespace: name}
	case state == NamespaceMissing && !hasCredentialsSource(t, e):
		return Location{Namespace: t.Status.Namespace, stall: lostNamespaceFault(t, e)}
	case t.Status.Namespace != "":
		return Location{Namespace: name}
	}
	return Location{Namespace: name, Identity: adoptedIdentity(t, e, name)}
}

func hasCredentialsSource(t *v1alpha1.TenantCluster, e Evidence) bool {
	return e.Restored != nil && e.Restored.Fault == "" || len(credential.ToRegenerate(t)) > 0
}

// adoptedIdentity returns spec.identity for a restored tenant. plan.DecideTenant adds the digests that are missing.
func adoptedIdentity(t *v1alpha1.TenantCluster, e Evidence, namespace string) *v1alpha1.TenantIdentity {
	digests := tenant.RecordedDigests(t)
	if digests[credential.CA] == "" && e.KubeconfigCA != "" {
		digests[credential.CA] = e.KubeconfigCA
	}
	if e.Restored != nil && !credential.IsCloneSource(*e.Restored) && knownNamespace(t, e) == "" { // The backup is all that is left.
		for name, digest := range e.Restored.Digests {
			digests[name] = cmp.Or(digests[name], digest)
		}
	}
	adopted := cmp.Or(t.Spec.Identity.DeepCopy(), &v1alpha1.TenantIdentity{})
	adopted.Namespace, adopted.Credentials = namespace, digests
	return adopted
}

func notOwnedFault(t *v1alpha1.TenantCluster, e Evidence, name string) tenant.Fault {
	if knownNamespace(t, e) == "" && name != tenant.DerivedNamespace(t) {
		return credential.RejectedFault(t, fmt.Sprintf("they name namespace %s, which belongs to another tenant", name))
	}
	remedy := fmt.Sprintf("if it is this tenant's, label it with %s=%s and %s=%s",
		v1alpha1.TenantLabel, t.Name, v1alpha1.FleetLabel, t.Namespace)
	if !IsNamespaceName(t, name) {
		remedy = "a tenant can be adopted only under its original name"
	}
	return tenant.Stall(v1alpha1.NamespaceNotOwnedReason,
		fmt.Sprintf("namespace %s does not belong to this TenantCluster; %s; %s", name, remedy, startOverRemedy(t)))
}

func lostNamespaceFault(t *v1alpha1.TenantCluster, e Evidence) tenant.Fault {
	restore := etcdset.AdviseRestore(t.Status.Conditions, "create an EtcdRestore with "+tenant.RestoreCommand(t, t.Name))
	withoutCredentials := "only if that fails with CredentialsMissing, because an unencrypted backup has no CAs, " +
		credential.RegenerateRemedy(t, credential.AuthorityNames())
	switch {
	case e.Restored != nil:
		return credential.RejectedFault(t, e.Restored.Fault)
	case tenant.AwaitsFirstRestore(t):
		return tenant.Stall(v1alpha1.WaitingForRestoreReason, "spec.initialData is Restore; "+restore+"; "+withoutCredentials)
	}
	return tenant.Stall(v1alpha1.NamespaceLostReason, fmt.Sprintf(
		"the tenant has existed before, but its namespace %s is missing; restore the namespace, or %s; %s; %s",
		cmp.Or(knownNamespace(t, e), "tc-"+t.Name+"-*"), restore, withoutCredentials, startOverRemedy(t)))
}

func startOverRemedy(t *v1alpha1.TenantCluster) string {
	return fmt.Sprintf("for a new, empty tenant, delete the TenantCluster and Secret %s, and create it without "+
		"spec.identity, spec.controlPlaneEndpoint and finalizers", tenant.KubeconfigSecret(t.Name))
}
