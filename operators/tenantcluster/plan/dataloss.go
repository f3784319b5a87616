package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/locate"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// revisionCopyStep bounds how far the revision in the tenant's status lags. Copying every change would write the status
// after each canary.
const revisionCopyStep = 10000

// dataLoss explains why an initialized tenant does not have its data. The EtcdCluster is the authority on that, but
// it may itself be lost or not have noticed yet, and the tenant must not be Ready meanwhile.
func dataLoss(o Observed) tenant.Fault {
	if restoreLock(o) != nil || !etcdInitialized(o) {
		return tenant.Fault{}
	}
	if movedTo(o) != "" {
		return targetFault(o)
	}
	t := o.Tenant
	if f := etcdClusterFault(o); f.Reason == v1alpha1.DataLostReason {
		return f
	}
	cause := cmp.Or(etcdOf(o).MissingData(), replacedData(o))
	switch {
	case cause == "":
		return tenant.Fault{}
	case tenant.AwaitsFirstRestore(t) && knownEtcdIdentity(o) == nil:
		return tenant.Stall(v1alpha1.WaitingForRestoreReason,
			"spec.initialData is Restore, and etcd has no data yet; create an EtcdRestore with "+tenant.RestoreCommand(t, etcdClusterName(o)))
	}
	return tenant.Stall(v1alpha1.DataLostReason, fmt.Sprintf("the tenant has had data, but %s; restore the volumes, or create "+
		"an EtcdRestore with \"metapilot etcd restore %s --namespace %s\"; add --empty to start again without data",
		cause, etcdClusterName(o), t.Namespace))
}

// replacedData describes an etcd that serves other data than the recorded. The record was read before the members
// were probed, so the leader cannot be behind it.
func replacedData(o Observed) string {
	known := knownEtcdIdentity(o)
	i := slices.IndexFunc(o.Function.Members, func(m Member) bool { return m.Leader && m.Healthy })
	if known == nil || i < 0 {
		return ""
	}
	leader := o.Function.Members[i]
	if id, err := strconv.ParseUint(known.ClusterID, 16, 64); err == nil && id != leader.ClusterID {
		return fmt.Sprintf("etcd has the cluster ID %x instead of %s", leader.ClusterID, known.ClusterID)
	}
	if !slices.ContainsFunc(o.Function.Members, func(m Member) bool { return m.Revision >= known.Revision }) {
		return fmt.Sprintf("etcd is behind revision %d, which it had reached", known.Revision)
	}
	return ""
}

// knownEtcdIdentity is the EtcdCluster's identity, unless the tenant's copy knows of a later revision of that cluster
// and no user has accepted the loss.
func knownEtcdIdentity(o Observed) *v1alpha1.EtcdIdentity {
	current, copied := etcdClusterStatus(o).Identity, o.Tenant.EtcdIdentity()
	if current == nil {
		return copied
	}
	accepted := o.EtcdCluster.Annotations[v1alpha1.AcceptDataLossAnnotation] != ""
	if !accepted && copied != nil && copied.ClusterID == current.ClusterID && copied.Revision > current.Revision {
		return copied
	}
	return current
}

// etcdIdentityCopy is the identity for the tenant's status.
func etcdIdentityCopy(o Observed) *v1alpha1.EtcdIdentity {
	known, copied := knownEtcdIdentity(o), o.Tenant.Status.Etcd.Identity
	if !etcdInitialized(o) {
		return nil
	}
	if copied != nil && copied.ClusterID == known.ClusterID && known.Revision >= copied.Revision &&
		known.Revision-copied.Revision < min(copied.Revision, revisionCopyStep) {
		return copied
	}
	return known
}

// etcdIdentityInSpec is the identity for the tenant's spec. It is needed only if a pod would start empty, and is not
// advanced, because every change is a new generation.
func etcdIdentityInSpec(o Observed) *v1alpha1.EtcdIdentity {
	known, recorded := knownEtcdIdentity(o), locate.RecordedEtcdIdentity(o.Tenant)
	switch {
	case recorded != nil && recorded.ClusterID == known.ClusterID && recorded.Revision <= known.Revision:
		return recorded
	case slices.ContainsFunc(o.Pods, func(p Pod) bool { return p.StartsEmpty }):
		return known
	}
	return nil
}

// initialized reports whether the tenant has, or has had, an etcd cluster that clients may have written to.
func initialized(o Observed) bool {
	_, hasClients := o.Deployments[APIServer]
	// The EtcdCluster may get its identity before the last member has started.
	hasIdentity := etcdClusterStatus(o).Identity != nil && !o.BootstrapExists
	return HasHadData(o.Tenant) || hasClients || hasIdentity || etcdOf(o).Formed()
}
