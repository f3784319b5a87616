package plan

import (
	"cmp"
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// servingConditions must all be true for a tenant to be usable, and are in the order in which they explain why it is
// not. EtcdClusterHealthy is not one of them: a member may be down while the others serve.
var servingConditions = []string{
	v1alpha1.CertificatesAvailableCondition, v1alpha1.AvailableCondition,
	v1alpha1.ControlPlaneComponentsHealthyCondition, v1alpha1.KubeconfigReadyCondition,
}

// Serving reports whether clients can use the tenant. It equals Ready, except that a tenant may still serve
// while it is Stalled, or one of its workloads' prerequisites is missing.
func Serving(conditions []metav1.Condition) bool {
	return !slices.ContainsFunc(servingConditions, func(t string) bool { return !tenant.IsTrue(conditions, t) })
}

// summarize derives Ready, and Reconciling or Stalled if one of them applies, from the other conditions.
func summarize(o Observed, parts []metav1.Condition, stall tenant.Fault) []metav1.Condition {
	if stall.Reason != "" {
		return []metav1.Condition{
			tenant.ConditionTrue(v1alpha1.StalledCondition, stall.Reason, stall.Message),
			tenant.ConditionFalse(v1alpha1.ReadyCondition, stall.Reason, stall.Message),
		}
	}
	if AwaitsFinalBackup(o.Tenant) {
		const message = "the tenant will be deleted once its EtcdBackups have stored a final snapshot"
		return []metav1.Condition{
			tenant.ConditionTrue(v1alpha1.ReconcilingCondition, v1alpha1.FinalBackupPendingReason, message),
			tenant.ConditionFalse(v1alpha1.ReadyCondition, v1alpha1.FinalBackupPendingReason, message),
		}
	}
	for _, conditionType := range slices.Concat(servingConditions, usableConditions) {
		if c := tenant.FindCondition(parts, conditionType); tenant.IsFalse(parts, conditionType) {
			return []metav1.Condition{
				tenant.ConditionTrue(v1alpha1.ReconcilingCondition, c.Reason, c.Message),
				tenant.ConditionFalse(v1alpha1.ReadyCondition, c.Reason, c.Message),
			}
		}
	}
	if tenant.EndpointReason(o.Tenant) == v1alpha1.EndpointUnreachableReason {
		c := tenant.FindCondition(o.Tenant.Status.Conditions, v1alpha1.EndpointReachableCondition)
		return []metav1.Condition{
			tenant.ConditionTrue(v1alpha1.ReconcilingCondition, c.Reason, c.Message),
			tenant.ConditionFalse(v1alpha1.ReadyCondition, c.Reason, c.Message),
		}
	}
	endpoint := cmp.Or(o.Tenant.Spec.ControlPlaneEndpoint, ServiceEndpoint(o.Tenant))
	ready := tenant.ConditionTrue(v1alpha1.ReadyCondition, "Usable",
		fmt.Sprintf("the control plane is serving at %s:%d", endpoint.Host, endpoint.Port))
	if tenant.EndpointReason(o.Tenant) == v1alpha1.EndpointNeverReachedReason {
		ready.Message = "the control plane is serving, but the master-operator has never reached it at " + endpoint.HostPort()
	}
	if c := tenant.FindCondition(parts, v1alpha1.RollingOutCondition); c.Status == metav1.ConditionTrue {
		return []metav1.Condition{tenant.ConditionTrue(v1alpha1.ReconcilingCondition, c.Reason, c.Message), ready}
	}
	return []metav1.Condition{ready}
}
