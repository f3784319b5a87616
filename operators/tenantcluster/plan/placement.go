package plan

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/podspec"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// Place gives a pod the tenant's node selector, tolerations, priority class and runtime class. Every pod that runs for
// a tenant needs it, once. It changes nothing if the tenant is nil or has no placement.
func Place(t *v1alpha1.TenantCluster, pod *corev1.PodSpec) {
	if t != nil {
		podspec.Place(t.Spec.Placement, pod)
	}
}

// Spread replaces a pod's spread constraints by those of the tenant's placement, if it has one. peers are the labels
// of the pods to spread. quorum is true for etcd members, and false for the pods of a Deployment.
func Spread(t *v1alpha1.TenantCluster, pod *corev1.PodSpec, peers map[string]string, quorum bool) {
	if t != nil {
		podspec.Spread(t.Spec.Placement, pod, peers, quorum)
	}
}

func placementFault(t *v1alpha1.TenantCluster) tenant.Fault {
	if err := podspec.CheckPlacement(t.Spec.Placement); err != nil {
		return tenant.Stall(v1alpha1.InvalidPlacementReason, "spec.placement."+err.Error())
	}
	return tenant.Fault{}
}

// quorumSpread repeats the EtcdCluster's warning that members share a node or a zone. A single member is the user's
// choice, and no cause for one.
func quorumSpread(o Observed) metav1.Condition {
	if o.EtcdCluster != nil && o.Tenant.Spec.Etcd.Members > 1 {
		if c := tenant.FindCondition(o.EtcdCluster.Status.Conditions, v1alpha1.QuorumSpreadCondition); c != nil {
			return metav1.Condition{Type: c.Type, Status: c.Status, Reason: c.Reason, Message: c.Message}
		}
	}
	return metav1.Condition{
		Type: v1alpha1.QuorumSpreadCondition, Status: metav1.ConditionUnknown, Reason: "NotApplicable",
		Message: "etcd has one member, or its EtcdCluster has not reported the members' nodes",
	}
}
