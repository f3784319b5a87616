// Package split gives a resource of a running tenant its own etcd. Its entry in status.dedicatedEtcds (its record) is:
//
//	added     the etcd is created, and an EtcdMigration with its name copies the resource
//	Moved     the main etcd's gateway routes the resource to it
//	Routed    the rollback period (soak) has ended, and the API servers connect to it themselves
//	Removing  instead of Routed, if the spec has dropped the resource and the data is in the main etcd
package split

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/disruption"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/datastore"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// maxEtcdClusterName is the CRD's limit for the name of a dedicated etcd.
const maxEtcdClusterName = 57

// Input is a tenant's etcds, and the migrations between them.
type Input struct {
	Tenant     *v1alpha1.TenantCluster
	Main       datastore.Etcd
	Dedicated  []datastore.Etcd
	Migrations map[v1alpha1.DedicatedResource]*v1alpha1.EtcdMigration
}

// Result is the next step of a tenant's splits.
type Result struct {
	Create *v1alpha1.EtcdMigration
	Update []*v1alpha1.EtcdMigration
	Added  []v1alpha1.DedicatedEtcdStatus // the records of new etcds
	Wait   string                         // why a split does not start or go on
	Fault  tenant.Fault
}

// Advance returns the next entries of status.dedicatedEtcds, and separately those already stored as Removing.
func (in Input) Advance() (next, removing []v1alpha1.DedicatedEtcdStatus) {
	for _, s := range in.Tenant.Status.DedicatedEtcds {
		switch {
		case s.Removing:
			removing = append(removing, s)
		case s.Routed:
			next = append(next, s)
		default:
			next = append(next, in.nextRecord(s))
		}
	}
	return next, removing
}

// nextRecord moves the status entry of an etcd that API servers do not use yet to its next state (see the package doc).
func (in Input) nextRecord(record v1alpha1.DedicatedEtcdStatus) v1alpha1.DedicatedEtcdStatus {
	m := in.Migrations[record.Resource]
	// A rollback leaves a route too, to the cluster that has the main etcd's data.
	hasRoute := in.Main.Cluster.RoutedTo(record.Resource.KeyPrefix()) == record.Resource.ClusterName(in.Tenant.Name)
	switch {
	case m != nil && m.Status.RollbackCutover != nil:
		record.Moved = record.Moved && hasRoute
	case hasRoute:
		record.Moved, record.Routed = true, m == nil || m.Finished() || m.Status.Phase == v1alpha1.MigrationCleaningUp
	}
	// API servers that start without the gateway, as in a rebuilt tenant, must not look in the main etcd.
	record.Routed = record.Routed || record.Moved && !in.Main.UsesGateway()
	record.Removing = !record.Routed && !record.Moved && in.mayRemove(record.Resource)
	return record
}

// mayRemove reports whether a dropped etcd may be deleted, which needs the gateway to report no connection to it. A
// missing route is not enough: routes are reported late, and not at all by an EtcdCluster that was just recreated.
func (in Input) mayRemove(resource v1alpha1.DedicatedResource) bool {
	gateway := in.Main.GatewayStatus()
	unreported := in.Main.UsesGateway() && gateway.ConfigVersion == 0
	connected := slices.ContainsFunc(gateway.Backends, func(b v1alpha1.EtcdGatewayBackend) bool {
		return b.Cluster == resource.ClusterName(in.Tenant.Name)
	})
	return datastore.IsDropped(in.Tenant, resource) && dataStaysInSource(in.Migrations[resource]) && !unreported && !connected
}

// dataStaysInSource reports whether there is no migration, or it has ended without moving the data.
func dataStaysInSource(m *v1alpha1.EtcdMigration) bool {
	return m == nil || !IsActive(m) && m.Status.Phase != v1alpha1.MigrationSucceeded
}

// IsActive reports whether a migration is running, or still has the finalizer with which it holds its clusters.
func IsActive(m *v1alpha1.EtcdMigration) bool {
	return m != nil && (!m.Finished() || len(m.Finalizers) > 0)
}

// Plan updates the migrations, and starts at most one. A resource gets no new etcd while its last one is being removed.
func (in Input) Plan(running disruption.Running, removing []v1alpha1.DedicatedEtcdStatus) (r Result) {
	for _, e := range in.Dedicated {
		if m := in.Migrations[e.Resource]; m != nil {
			r.Fault = cmp.Or(r.Fault, r.syncMigration(in.Tenant, m))
		} else if r.Create == nil && mayStartSplit(e) {
			r.Wait = running.WaitMessage(disruption.Split)
			if r.Wait == "" {
				r.Create = in.Migration(e.Resource)
			}
		}
	}
	r.Fault, r.Wait = cmp.Or(r.Fault, r.addRecords(in.Tenant, removing)), cmp.Or(in.stalledMigration(), r.Wait)
	return r
}

// stalledMigration describes a running migration that needs a user, or returns "". It does not stall the tenant, so that
// one cause raises one alert.
func (in Input) stalledMigration() string {
	for _, e := range in.Dedicated {
		if m := in.Migrations[e.Resource]; m != nil && !m.Finished() && tenant.IsTrue(m.Status.Conditions, v1alpha1.StalledCondition) {
			stalled := tenant.FindCondition(m.Status.Conditions, v1alpha1.StalledCondition)
			return "waiting for EtcdMigration " + m.Name + ", which is stalled: " + stalled.Message
		}
	}
	return ""
}

func maySplit(t *v1alpha1.TenantCluster) bool {
	return t.Status.Initialization.ControlPlaneInitialized && tenant.Serving(t.Status.Conditions) && !t.Spec.Hibernate &&
		t.DeletionTimestamp.IsZero()
}

// addRecords adds status entries for newly requested etcds. The next reconcile observes those before it creates them.
func (r *Result) addRecords(t *v1alpha1.TenantCluster, removing []v1alpha1.DedicatedEtcdStatus) tenant.Fault {
	for _, resource := range t.Spec.Etcd.Dedicated {
		isRemoving := func(s v1alpha1.DedicatedEtcdStatus) bool { return s.Resource == resource }
		if t.DedicatedEtcdStatus(resource).Resource != "" || slices.ContainsFunc(removing, isRemoving) || !maySplit(t) {
			continue
		}
		if name := resource.ClusterName(t.Name); len(name) > maxEtcdClusterName {
			return tenant.Stall(v1alpha1.SplitFailedReason, fmt.Sprintf("%s cannot be split, because the name %s of their "+
				"EtcdCluster has more than %d characters; remove them from spec.etcd.dedicated", resource, name, maxEtcdClusterName))
		}
		r.Added = append(r.Added, v1alpha1.DedicatedEtcdStatus{
			Name: resource.Component(), Resource: resource,
		})
	}
	return tenant.Fault{}
}

func mayStartSplit(e datastore.Etcd) bool {
	s := e.Tenant.DedicatedEtcdStatus(e.Resource)
	return !s.Routed && !s.Moved && e.Status().Bootstrapped && !datastore.IsDropped(e.Tenant, s.Resource) && maySplit(e.Tenant)
}

// Migration returns the EtcdMigration for a split. Its source is the EtcdCluster that now has the main etcd's data.
func (in Input) Migration(resource v1alpha1.DedicatedResource) *v1alpha1.EtcdMigration {
	t := in.Tenant
	name, source := resource.ClusterName(t.Name), cmp.Or(in.Main.ServedBy(), t.Name)
	owners := []metav1.OwnerReference{{APIVersion: v1alpha1.GroupVersion.String(), Kind: "TenantCluster", Name: t.Name, UID: t.UID}}
	return &v1alpha1.EtcdMigration{
		Namespace: t.Namespace, Name: name, Labels: tenant.Labels(t), OwnerReferences: owners,
		Spec: v1alpha1.EtcdMigrationSpec{
			Source: v1alpha1.EtcdClusterRef{Name: source}, Target: v1alpha1.EtcdClusterRef{Name: name},
			Mode: v1alpha1.MigrationHot, Resource: string(resource), Soak: t.Spec.Etcd.SplitSoak,
		},
	}
}

// syncMigration updates a migration's rollback and soak from the spec. It returns a fault if it ended without success.
func (r *Result) syncMigration(t *v1alpha1.TenantCluster, m *v1alpha1.EtcdMigration) tenant.Fault {
	resource := v1alpha1.DedicatedResource(m.Spec.Resource)
	if t.DedicatedEtcdStatus(resource).Routed {
		return tenant.Fault{}
	}
	dropped := datastore.IsDropped(t, resource)
	if !m.Finished() {
		next := m.DeepCopy()
		next.Spec.Rollback, next.Spec.Soak = m.Spec.Rollback || dropped, cmp.Or(t.Spec.Etcd.SplitSoak, m.Spec.Soak)
		if !reflect.DeepEqual(next.Spec, m.Spec) {
			r.Update = append(r.Update, next)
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
