package plan

import (
	"cmp"
	"fmt"
	"slices"

	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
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
	return !slices.ContainsFunc(servingConditions, func(t string) bool { return !isTrue(conditions, t) })
}

// summarize derives Ready, and Reconciling or Stalled if one of them applies, from the other conditions.
func summarize(o Observed, parts []metav1.Condition, stall fault) []metav1.Condition {
	if stall.reason != "" {
		return []metav1.Condition{
			conditionTrue(v1alpha1.StalledCondition, stall.reason, stall.message),
			conditionFalse(v1alpha1.ReadyCondition, stall.reason, stall.message),
		}
	}
	if AwaitsFinalBackup(o.Tenant) {
		const message = "the tenant will be deleted once its EtcdBackups have stored a final snapshot"
		return []metav1.Condition{
			conditionTrue(v1alpha1.ReconcilingCondition, v1alpha1.FinalBackupPendingReason, message),
			conditionFalse(v1alpha1.ReadyCondition, v1alpha1.FinalBackupPendingReason, message),
		}
	}
	for _, conditionType := range slices.Concat(servingConditions, usableConditions) {
		if c := findCondition(parts, conditionType); isFalse(parts, conditionType) {
			return []metav1.Condition{
				conditionTrue(v1alpha1.ReconcilingCondition, c.Reason, c.Message),
				conditionFalse(v1alpha1.ReadyCondition, c.Reason, c.Message),
			}
		}
	}
	endpoint := cmp.Or(o.Tenant.Spec.ControlPlaneEndpoint, ServiceEndpoint(o.Tenant))
	ready := conditionTrue(v1alpha1.ReadyCondition, "Usable",
		fmt.Sprintf("the control plane is serving at %s:%d", endpoint.Host, endpoint.Port))
	if c := findCondition(parts, v1alpha1.RollingOutCondition); c.Status == metav1.ConditionTrue {
		return []metav1.Condition{conditionTrue(v1alpha1.ReconcilingCondition, c.Reason, c.Message), ready}
	}
	return []metav1.Condition{ready}
}

func conditionTrue(conditionType, reason, message string) metav1.Condition {
	return metav1.Condition{Type: conditionType, Status: metav1.ConditionTrue, Reason: reason, Message: message}
}

func conditionFalse(conditionType, reason, message string) metav1.Condition {
	return metav1.Condition{Type: conditionType, Status: metav1.ConditionFalse, Reason: reason, Message: message}
}

// findCondition returns nil if there is no condition of the type.
func findCondition(all []metav1.Condition, conditionType string) *metav1.Condition {
	return apimeta.FindStatusCondition(all, conditionType)
}

// isTrue is false for a condition that is absent.
func isTrue(all []metav1.Condition, conditionType string) bool {
	return apimeta.IsStatusConditionTrue(all, conditionType)
}

// fault is why a tenant is Stalled. The zero value is none.
type fault struct{ reason, message string }

// stallWith returns a fault. Its message names the cause and the remedy.
func stallWith(reason, message string) fault { return fault{reason: reason, message: message} }
