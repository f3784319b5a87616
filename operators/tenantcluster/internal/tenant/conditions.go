package tenant

import (
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// ConditionTrue returns a condition with the status True.
func ConditionTrue(conditionType, reason, message string) metav1.Condition {
	return metav1.Condition{Type: conditionType, Status: metav1.ConditionTrue, Reason: reason, Message: message}
}

// ConditionFalse returns a condition with the status False.
func ConditionFalse(conditionType, reason, message string) metav1.Condition {
	return metav1.Condition{Type: conditionType, Status: metav1.ConditionFalse, Reason: reason, Message: message}
}

// FindCondition returns nil if there is no condition of the type.
func FindCondition(all []metav1.Condition, conditionType string) *metav1.Condition {
	return apimeta.FindStatusCondition(all, conditionType)
}

// IsTrue is false for a condition that is absent.
func IsTrue(all []metav1.Condition, conditionType string) bool {
	return apimeta.IsStatusConditionTrue(all, conditionType)
}

// Fault is why a tenant is Stalled. The zero value is none.
type Fault struct{ Reason, Message string }

// Stall returns a fault. Its message names the cause and the remedy.
func Stall(reason, message string) Fault { return Fault{Reason: reason, Message: message} }

// IsFalse reports whether a condition exists and is False.
func IsFalse(conditions []metav1.Condition, conditionType string) bool {
	c := FindCondition(conditions, conditionType)
	return c != nil && c.Status == metav1.ConditionFalse
}

// EndpointReason returns why EndpointReachable is false, or "" if it is not.
func EndpointReason(t *v1alpha1.TenantCluster) string {
	if c := FindCondition(t.Status.Conditions, v1alpha1.EndpointReachableCondition); c != nil && c.Status == metav1.ConditionFalse {
		return c.Reason
	}
	return ""
}
