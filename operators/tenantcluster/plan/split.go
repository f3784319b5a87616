package plan

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/disruption"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/datastore"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// A split gives a resource of a running tenant its own etcd. The record of that etcd passes through these states:
//
//	added     the etcd is created, and an EtcdMigration with its name copies the resource
//	Moved     the main etcd's gateway routes the resource to it
//	Routed    the soak has ended, and the API servers connect to it themselves
//	Removing  instead of Routed, if the spec has dropped the resource and the data is in the main etcd

// maxEtcdClusterName is the CRD's limit for the name of a dedicated etcd.
const maxEtcdClusterName = 57

// SplitState is what the split feature has observed.
type SplitState struct {
	// Migrations are those of the dedicated etcds, except the finished ones of routed etcds.
	Migrations map[v1alpha1.DedicatedResource]*v1alpha1.EtcdMigration
	// Targets are the EtcdClusters to which a whole etcd of the tenant was migrated, by name. A missing one has no entry.
	Targets map[string]*v1alpha1.EtcdCluster

	removing []v1alpha1.DedicatedEtcdStatus // set by adjustForSplits
}

// SplitSteps are the actions of the split feature.
type SplitSteps struct {
	// Create is to be created. Update are those whose spec is to be replaced.
	Create *v1alpha1.EtcdMigration
	Update []*v1alpha1.EtcdMigration
	// Remove are the etcds of which everything that is left has to be deleted, with their EtcdMigrations.
	Remove []v1alpha1.DedicatedResource

	// records are stored besides those of the etcds that this plan renders.
	records []v1alpha1.DedicatedEtcdStatus
	// wait is why a split does not start yet.
	wait string
}

// adjustForSplits advances the records, and hides the etcds that are being removed from the rest of the decision.
func adjustForSplits(o Observed) Observed {
	t := *o.Tenant
	t.Status.DedicatedEtcds = nil
	for _, s := range o.Tenant.Status.DedicatedEtcds {
		if s.Removing {
			o.Split.removing = append(o.Split.removing, s)
			continue
		}
		if !s.Routed {
			s = advanceSplit(o, s)
		}
		t.Status.DedicatedEtcds = append(t.Status.DedicatedEtcds, s)
	}
	o.Tenant = &t
	return o
}

func advanceSplit(o Observed, s v1alpha1.DedicatedEtcdStatus) v1alpha1.DedicatedEtcdStatus {
	m := o.Split.Migrations[s.Resource]
	// A rollback leaves a route too, to the cluster that has the main etcd's data.
	hasRoute := o.EtcdCluster.RoutedTo(s.Resource.KeyPrefix()) == s.Resource.ClusterName(o.Tenant.Name)
	switch {
	case m != nil && m.Status.RollbackCutover != nil:
		s.Moved = s.Moved && hasRoute
	case hasRoute:
		s.Moved, s.Routed = true, m == nil || m.Finished() || m.Status.Phase == v1alpha1.MigrationCleaningUp
	}
	// API servers that start without the gateway, as in a rebuilt tenant, must not look in the main etcd.
	s.Routed = s.Routed || s.Moved && !mainEtcd(o).UsesGateway()
	s.Removing = !s.Routed && !s.Moved && mayRemove(o, s.Resource)
	return s
}

// mayRemove waits until the gateway reports that it does not connect to the etcd. The lack of a route is not enough,
// because routes are reported after they take effect, and not at all by an EtcdCluster that has just been recreated.
func mayRemove(o Observed, resource v1alpha1.DedicatedResource) bool {
	gateway := mainEtcd(o).GatewayStatus()
	unreported := mainEtcd(o).UsesGateway() && gateway.ConfigVersion == 0
	connected := slices.ContainsFunc(gateway.Backends, func(b v1alpha1.EtcdGatewayBackend) bool {
		return b.Cluster == resource.ClusterName(o.Tenant.Name)
	})
	return datastore.IsDropped(o.Tenant, resource) && isSettled(o.Split.Migrations[resource]) && !unreported && !connected
}

// isSettled reports whether a migration, which may be nil, has left the data in its source for good.
func isSettled(m *v1alpha1.EtcdMigration) bool {
	return m == nil || !isActive(m) && m.Status.Phase != v1alpha1.MigrationSucceeded
}

// isActive is true until a migration has released its clusters.
func isActive(m *v1alpha1.EtcdMigration) bool {
	return m != nil && (!m.Finished() || len(m.Finalizers) > 0)
}

func planSplits(o Observed, r disruption.Running, p *Plan) (first tenant.Fault) {
	for _, s := range o.Split.removing {
		planRemoval(o, s, p)
	}
	for _, e := range allEtcds(o)[1:] {
		if m := o.Split.Migrations[e.Resource]; m != nil {
			first = cmp.Or(first, followSplit(o.Tenant, m, p))
		} else if p.Split.Create == nil && mayStartSplit(e) {
			p.Split.wait = r.Wait(disruption.Split)
			if p.Split.wait == "" {
				p.Split.Create = newSplit(o, e.Resource)
			}
		}
	}
	return cmp.Or(first, addSplitRecords(o, p))
}

// planRemoval has the EtcdCluster delete its members and volumes first. The record stays while anything is left.
func planRemoval(o Observed, record v1alpha1.DedicatedEtcdStatus, p *Plan) {
	e := etcdOf(o, record.Resource)
	hasObjects := e.Own() != nil || e.Cluster == nil && o.DedicatedEtcd.Clusters[e.Resource].Found
	if !hasObjects && o.Split.Migrations[e.Resource] == nil {
		return
	}
	p.Split.records = append(p.Split.records, record)
	if hasObjects && e.Workload().Reason != etcdset.DeletedReason {
		s := e.Spec()
		s.Delete = true
		p.request(o, e, s)
	} else {
		p.Split.Remove = append(p.Split.Remove, e.Resource)
	}
}

func maySplit(t *v1alpha1.TenantCluster) bool {
	return t.Status.Initialization.ControlPlaneInitialized && Serving(t.Status.Conditions) && !t.Spec.Hibernate &&
		t.DeletionTimestamp.IsZero()
}

// addSplitRecords only stores the records. The next reconcile then observes the etcds before it creates them.
func addSplitRecords(o Observed, p *Plan) tenant.Fault {
	t := o.Tenant
	for _, resource := range t.Spec.Etcd.Dedicated {
		isRemoving := func(s v1alpha1.DedicatedEtcdStatus) bool { return s.Resource == resource }
		if t.DedicatedEtcdStatus(resource).Resource != "" || slices.ContainsFunc(o.Split.removing, isRemoving) || !maySplit(t) {
			continue
		}
		if name := resource.ClusterName(t.Name); len(name) > maxEtcdClusterName {
			return tenant.Stall(v1alpha1.SplitFailedReason, fmt.Sprintf("%s cannot be split, because the name %s of their "+
				"EtcdCluster has more than %d characters; remove them from spec.etcd.dedicated", resource, name, maxEtcdClusterName))
		}
		p.Split.records = append(p.Split.records, v1alpha1.DedicatedEtcdStatus{
			Name: resource.Component(), DedicatedEtcd: v1alpha1.DedicatedEtcd{Resource: resource},
		})
	}
	return tenant.Fault{}
}

func mayStartSplit(e datastore.Etcd) bool {
	s := e.Tenant.DedicatedEtcdStatus(e.Resource)
	return !s.Routed && !s.Moved && e.Status().Bootstrapped && !datastore.IsDropped(e.Tenant, s.Resource) && maySplit(e.Tenant)
}

// newSplit copies from the cluster that has the main etcd's data, which is the target of a migration if there was one.
func newSplit(o Observed, resource v1alpha1.DedicatedResource) *v1alpha1.EtcdMigration {
	t := o.Tenant
	name, source := resource.ClusterName(t.Name), cmp.Or(mainEtcd(o).ServedBy(), t.Name)
	return &v1alpha1.EtcdMigration{
		ObjectMeta: metav1.ObjectMeta{Namespace: t.Namespace, Name: name, Labels: Labels(t), OwnerReferences: []metav1.OwnerReference{{
			APIVersion: v1alpha1.GroupVersion.String(), Kind: "TenantCluster", Name: t.Name, UID: t.UID,
		}}},
		Spec: v1alpha1.EtcdMigrationSpec{
			Source: v1alpha1.EtcdClusterRef{Name: source}, Target: v1alpha1.EtcdClusterRef{Name: name},
			Mode: v1alpha1.MigrationHot, Resource: string(resource), Soak: t.Spec.Etcd.SplitSoak,
		},
	}
}

// followSplit passes the tenant's spec on to a migration, and reports one that has ended without the move.
func followSplit(t *v1alpha1.TenantCluster, m *v1alpha1.EtcdMigration, p *Plan) tenant.Fault {
	resource := v1alpha1.DedicatedResource(m.Spec.Resource)
	if t.DedicatedEtcdStatus(resource).Routed {
		return tenant.Fault{}
	}
	dropped := datastore.IsDropped(t, resource)
	if !m.Finished() {
		next := m.DeepCopy()
		next.Spec.Rollback, next.Spec.Soak = m.Spec.Rollback || dropped, cmp.Or(t.Spec.Etcd.SplitSoak, m.Spec.Soak)
		if !reflect.DeepEqual(next.Spec, m.Spec) {
			p.Split.Update = append(p.Split.Update, next)
		}
		return tenant.Fault{}
	}
	if dropped || m.Status.Phase == v1alpha1.MigrationSucceeded {
		return tenant.Fault{}
	}
	ready := cmp.Or(tenant.FindCondition(m.Status.Conditions, v1alpha1.ReadyCondition), &metav1.Condition{})
	return tenant.Stall(v1alpha1.SplitFailedReason, fmt.Sprintf("%s stay in the main etcd, because EtcdMigration %s has ended "+
		"with %s: %s. Remove them from spec.etcd.dedicated, and add them again to retry", m.Spec.Resource, m.Name, ready.Reason, ready.Message))
}
