package datastore

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/locate"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/podstate"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// Reasons for which a tenant is Stalled after a migration of a whole etcd.
const (
	TargetMissingReason  = "EtcdClusterMissing"
	UnusedEtcdLostReason = "UnusedEtcdLost"
)

// MovedTo names the EtcdCluster to which all of this etcd's data was migrated; "" if there is none. That target then
// decides the health of the tenant's data. The empty key prefix selects the gateway's route for all keys.
func (e Etcd) MovedTo() string { return e.Own().RoutedTo("") }

// ServedBy returns MovedTo, or the value in the tenant's status while a recreated EtcdCluster reports no gateway.
func (e Etcd) ServedBy() string {
	if e.Status().Gateway == nil && e.Gateway.Deployed {
		return e.Recorded().ServedBy
	}
	return e.MovedTo()
}

// ServingStatus returns the status of the EtcdCluster that has the data: the migration target, if there is one.
func (e Etcd) ServingStatus() v1alpha1.EtcdClusterStatus {
	if e.MovedTo() == "" {
		return e.Status()
	}
	return cmp.Or(e.Target, &v1alpha1.EtcdCluster{}).Status
}

// AdmitsClients reports whether API servers may start. No client may write while an empty member could still bootstrap,
// or before the data is verified: new revisions would hide a loss.
func (e Etcd) AdmitsClients() bool {
	servedUnmanaged := e.Cluster != nil && e.Own() == nil && e.Clients.Deployed // An unrelated EtcdCluster has this name.
	return (e.Status().Bootstrapped || servedUnmanaged) && e.hasQuorum() && !e.AwaitsVerification() && e.DataLoss() == tenant.Fault{}
}

// hasQuorum reports whether a majority serves. It also trusts the EtcdCluster's probe, which is ahead of the kubelet's.
func (e Etcd) hasQuorum() bool {
	if e.MovedTo() != "" {
		target := e.ServingStatus()
		return !target.Hibernated && tenant.IsTrue(target.Conditions, v1alpha1.AvailableCondition)
	}
	serving := slices.DeleteFunc(slices.Clone(e.Pods), func(p podstate.Pod) bool { return !p.Ready && !e.isHealthy(p.Name) })
	return int32(len(serving)) >= e.Quorum()
}

// AwaitsVerification reports whether the EtcdCluster has yet to confirm that its members still have the recorded data.
// The tenant's canary (a test write, read and watch) cannot show that, because it passes on an empty etcd too.
func (e Etcd) AwaitsVerification() bool {
	return e.Own() != nil && e.MovedTo() == "" && e.KnownIdentity() != nil &&
		!tenant.IsTrue(e.Status().Conditions, v1alpha1.AvailableCondition)
}

func (e Etcd) available() metav1.Condition {
	return *cmp.Or(tenant.FindCondition(e.ServingStatus().Conditions, v1alpha1.AvailableCondition), &metav1.Condition{})
}

// ReachableSince is false if the operator cannot reach the ready members, or has done so only after the given time. What
// cuts it off, such as an outage of the cluster's DNS, also keeps the tenant's pods from starting.
func (e Etcd) ReachableSince(since time.Time) bool {
	c := e.available()
	return c.Reason != v1alpha1.UnreachableReason && (c.Status != metav1.ConditionTrue || !c.LastTransitionTime.After(since))
}

// DBSizeAndAlarm returns the largest database size in the cluster that has the data, and one of its alarms.
func (e Etcd) DBSizeAndAlarm() (size int64, alarm string) {
	for _, m := range e.ServingStatus().Members {
		size, alarm = max(size, m.DBSizeBytes), cmp.Or(alarm, strings.Join(m.Alarms, ", "))
	}
	return size, alarm
}

// Healthy returns the condition EtcdClusterHealthy. notReady is the message to use if no member runs.
func (e Etcd) Healthy(notReady string) metav1.Condition {
	const kind = v1alpha1.EtcdClusterHealthyCondition
	if e.MovedTo() != "" {
		return e.targetHealthy()
	}
	var unhealthy []string
	for ordinal := range max(e.Replicas(), e.Tenant.Spec.Etcd.Members) {
		if name := e.Names().PodName(ordinal); !e.isHealthy(name) {
			unhealthy = append(unhealthy, name)
		}
	}
	_, alarm := e.DBSizeAndAlarm()
	switch count, lock := e.Summary().ReadyMembers, e.Status().Lock; {
	case lock != nil:
		return tenant.ConditionFalse(kind, "NotReady", lock.Kind+" "+lock.Name+" has locked etcd to replace its data")
	case e.available().Reason == v1alpha1.UnreachableReason:
		return tenant.ConditionFalse(kind, v1alpha1.UnreachableReason,
			"the operator cannot reach members whose pods are ready; check the cluster DNS and NetworkPolicies")
	case len(e.Status().Members) == 0 || !slices.ContainsFunc(e.Pods, func(p podstate.Pod) bool { return p.Running }):
		return tenant.ConditionFalse(kind, "NotReady", notReady)
	case alarm != "":
		return tenant.ConditionFalse(kind, "Alarm", "etcd has an active alarm: "+alarm)
	case e.healthyMembers() < e.Tenant.Spec.Etcd.Members:
		return tenant.ConditionFalse(kind, "MemberDown", count+" members are healthy; unhealthy: "+strings.Join(unhealthy, ", "))
	default:
		return tenant.ConditionTrue(kind, "Healthy", count+" members are healthy")
	}
}

func (e Etcd) targetHealthy() metav1.Condition {
	const kind = v1alpha1.EtcdClusterHealthyCondition
	prefix := "EtcdCluster " + e.MovedTo() + ", which has the tenant's data"
	members := tenant.FindCondition(e.ServingStatus().Conditions, v1alpha1.MembersHealthyCondition)
	switch _, alarm := e.DBSizeAndAlarm(); {
	case members == nil:
		return tenant.ConditionFalse(kind, "NotReady", prefix+", reports no members")
	case members.Status != metav1.ConditionTrue:
		return tenant.ConditionFalse(kind, "MemberDown", prefix+": "+members.Message)
	case alarm != "":
		return tenant.ConditionFalse(kind, "Alarm", prefix+", has an active alarm: "+alarm)
	}
	return tenant.ConditionTrue(kind, "Healthy", prefix+": "+members.Message)
}

// ReportRestore copies RestoreInProgress from the first EtcdCluster that has the tenant's data and that condition.
func ReportRestore(etcds []Etcd, s *v1alpha1.TenantClusterStatus) {
	for _, e := range etcds {
		if c := tenant.FindCondition(e.ServingStatus().Conditions, v1alpha1.RestoreInProgressCondition); c != nil && e.Routed() {
			copied := *c
			copied.ObservedGeneration = s.ObservedGeneration
			apimeta.SetStatusCondition(&s.Conditions, copied)
			return
		}
	}
	apimeta.RemoveStatusCondition(&s.Conditions, v1alpha1.RestoreInProgressCondition)
}

// ClusterFault passes on why the EtcdCluster is stalled.
func (e Etcd) ClusterFault() tenant.Fault {
	const unmanaged = ", so this etcd is not started, changed, repaired or backed up; recreate "
	stalled := tenant.FindCondition(e.Status().Conditions, v1alpha1.StalledCondition)
	switch c := e.Cluster; {
	case c != nil && c.Spec.Tenant == nil:
		return tenant.Stall(v1alpha1.EtcdClusterConflictReason,
			"EtcdCluster "+c.Name+" is a managed or imported one"+unmanaged+"that EtcdCluster under another name")
	case c != nil && e.Own() == nil:
		return tenant.Stall(v1alpha1.EtcdClusterConflictReason,
			"EtcdCluster "+c.Name+" belongs to TenantCluster "+c.TenantName()+unmanaged+"one tenant under another name")
	case stalled == nil || stalled.Status != metav1.ConditionTrue:
		return tenant.Fault{}
	case stalled.Reason == v1alpha1.DataLostReason && e.MovedTo() != "":
		return tenant.Stall(UnusedEtcdLostReason, fmt.Sprintf("EtcdCluster %[1]s has lost its volumes, but the tenant's data is in %[2]s; "+
			"start it again with \"metapilot etcd restore %[1]s --namespace %[3]s --empty\"", c.Name, e.MovedTo(), c.Namespace))
	}
	return tenant.Stall(stalled.Reason, "EtcdCluster "+e.ClusterName()+": "+stalled.Message)
}

// DataLoss explains why an initialized etcd does not have its data.
func (e Etcd) DataLoss() tenant.Fault {
	if e.ServingStatus().Lock != nil || !e.Initialized() {
		return tenant.Fault{}
	}
	if e.MovedTo() != "" {
		return e.targetFault()
	}
	restore := tenant.RestoreCommand(e.Tenant, e.ClusterName())
	switch stalled, workload := e.ClusterFault(), e.WorkloadCondition(); {
	case stalled.Reason == v1alpha1.DataLostReason:
		return stalled
	case workload.Reason != v1alpha1.DataLostReason && workload.Reason != v1alpha1.WaitingForRestoreReason:
		return tenant.Fault{}
	case tenant.FindCondition(e.Status().Conditions, v1alpha1.RestoreInProgressCondition) != nil:
		return tenant.Stall(workload.Reason, workload.Message)
	case tenant.AwaitsFirstRestore(e.Tenant) && e.KnownIdentity() == nil:
		return tenant.Stall(v1alpha1.WaitingForRestoreReason,
			"spec.initialData is Restore, and etcd has no data yet; create an EtcdRestore with "+restore)
	default:
		return tenant.Stall(v1alpha1.DataLostReason, workload.Message+" with "+restore+"; add --empty to start again without data")
	}
}

// targetFault reports that the EtcdCluster to which the data was migrated is missing or needs a user.
func (e Etcd) targetFault() tenant.Fault {
	if e.Target == nil {
		return tenant.Stall(TargetMissingReason, fmt.Sprintf("the tenant's data was migrated to EtcdCluster %s, which does not "+
			"exist; create it again, and restore it if its volumes are gone", e.MovedTo()))
	}
	conditions := e.Target.Status.Conditions
	stalled := tenant.FindCondition(conditions, v1alpha1.StalledCondition)
	if stalled == nil || stalled.Reason != v1alpha1.DataLostReason && tenant.IsTrue(conditions, v1alpha1.AvailableCondition) {
		return tenant.Fault{}
	}
	return tenant.Stall(stalled.Reason, "EtcdCluster "+e.MovedTo()+", which has the tenant's data: "+stalled.Message)
}

// KnownIdentity returns the recorded cluster ID and revision of the data; nil for an etcd that has never served.
func (e Etcd) KnownIdentity() *v1alpha1.EtcdIdentity {
	if e.Resource == "" {
		return etcdset.KnownIdentity(e.Own(), e.Tenant.EtcdIdentity())
	}
	return etcdset.KnownIdentity(e.Own(), e.Recorded().Identity)
}

// RevisionCopyStep bounds how far the etcd revision in the tenant's status lags. Copying every change would cause a
// status write after each probe of the tenant, because the probe writes to etcd.
const RevisionCopyStep = 10000

// identityCopy returns the etcd identity for the tenant's status, where it survives the loss of the EtcdCluster.
func (e Etcd) identityCopy() *v1alpha1.EtcdIdentity {
	latest, stored := e.KnownIdentity(), e.Recorded().Identity
	if !e.Initialized() {
		return nil
	}
	if stored != nil && stored.ClusterID == latest.ClusterID && latest.Revision >= stored.Revision &&
		latest.Revision-stored.Revision < min(stored.Revision, RevisionCopyStep) {
		return stored
	}
	return latest
}

// IdentityInSpec returns the value of spec.identity.etcd, which is needed only if a pod would bootstrap on an empty
// volume. Its revision is not advanced, because every change of the spec is a new generation.
func (e Etcd) IdentityInSpec() *v1alpha1.EtcdIdentity {
	known, recorded := e.KnownIdentity(), locate.RecordedEtcdIdentity(e.Tenant)
	switch {
	case recorded != nil && recorded.ClusterID == known.ClusterID && recorded.Revision <= known.Revision:
		return recorded
	case slices.ContainsFunc(e.Pods, func(p podstate.Pod) bool { return p.StartsEmpty }):
		return known
	}
	return nil
}
