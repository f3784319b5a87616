package plan

import (
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// After a migration of a whole etcd, its gateway sends all requests to the target. The tenant's data, and whatever
// happens to it, is then the target's.

const (
	targetMissingReason  = "EtcdClusterMissing"
	unusedEtcdLostReason = "UnusedEtcdLost"
)

// movedTo names the EtcdCluster that serves in place of one of the tenant's; "" if there is none.
func movedTo(o Observed) string {
	if !ownsEtcdCluster(o) {
		return ""
	}
	return o.EtcdCluster.RoutedTo("")
}

// servedBy is movedTo for the status. A recreated EtcdCluster has no routes yet, while its gateway still has them.
func servedBy(o Observed) string {
	if etcdClusterStatus(o).Gateway == nil && etcdGatewayOf(o).Deployed {
		return o.Tenant.Status.Etcd.ServedBy
	}
	return movedTo(o)
}

// hasQuorum reports whether clients can use an etcd, or the target that serves in its place.
func hasQuorum(o Observed) bool {
	if movedTo(o) == "" {
		return etcdOf(o).Serving() >= quorum(o)
	}
	s := servingStatus(o)
	healthy := slices.DeleteFunc(slices.Clone(s.Members), func(m v1alpha1.EtcdMember) bool { return !m.Healthy })
	return !s.Hibernated && len(healthy) > len(s.Members)/2
}

// runningTarget names a standalone target that has not stopped for the tenant's hibernation.
func runningTarget(o Observed) string {
	for _, name := range tenant.SortedKeys(o.Split.Targets) {
		target := o.Split.Targets[name]
		serves := slices.ContainsFunc(target.Status.Members, func(m v1alpha1.EtcdMember) bool { return m.Healthy })
		if target.Spec.Managed != nil && (!target.Status.Hibernated || serves) {
			return name
		}
	}
	return ""
}

// servingStatus is the status of the EtcdCluster that has the data.
func servingStatus(o Observed) v1alpha1.EtcdClusterStatus {
	name := movedTo(o)
	if name == "" {
		return etcdClusterStatus(o)
	}
	if target := o.Split.Targets[name]; target != nil {
		return target.Status
	}
	return v1alpha1.EtcdClusterStatus{}
}

// targetFault reports a target that cannot serve until someone acts.
func targetFault(o Observed) tenant.Fault {
	name := movedTo(o)
	if o.Split.Targets[name] == nil {
		return tenant.Stall(targetMissingReason, fmt.Sprintf("the tenant's data was migrated to EtcdCluster %s, which does not "+
			"exist; create it again, and restore it if its volumes are gone", name))
	}
	status := servingStatus(o)
	stalled := tenant.FindCondition(status.Conditions, v1alpha1.StalledCondition)
	if stalled == nil || stalled.Reason != v1alpha1.DataLostReason && tenant.IsTrue(status.Conditions, v1alpha1.AvailableCondition) {
		return tenant.Fault{}
	}
	return tenant.Stall(stalled.Reason, "EtcdCluster "+name+", which has the tenant's data: "+stalled.Message)
}

func unusedEtcdLost(o Observed) tenant.Fault {
	return tenant.Stall(unusedEtcdLostReason, fmt.Sprintf("EtcdCluster %[1]s has lost its volumes, but the tenant's data is in %[2]s; "+
		"start it again with \"metapilot etcd restore %[1]s --namespace %[3]s --empty\"", etcdClusterName(o), movedTo(o), o.Tenant.Namespace))
}

func targetHealthy(o Observed) metav1.Condition {
	const conditionType = v1alpha1.EtcdClusterHealthyCondition
	status, prefix := servingStatus(o), "EtcdCluster "+movedTo(o)+", which has the tenant's data"
	members := tenant.FindCondition(status.Conditions, v1alpha1.MembersHealthyCondition)
	switch {
	case members == nil:
		return tenant.ConditionFalse(conditionType, "NotReady", prefix+", reports no members")
	case members.Status != metav1.ConditionTrue:
		return tenant.ConditionFalse(conditionType, "MemberDown", prefix+": "+members.Message)
	}
	for _, m := range status.Members {
		if len(m.Alarms) > 0 {
			return tenant.ConditionFalse(conditionType, "Alarm", prefix+", has an active alarm: "+m.Alarms[0])
		}
	}
	return tenant.ConditionTrue(conditionType, "Healthy", prefix+": "+members.Message)
}
