package tenant

import (
	"cmp"
	"slices"
	"time"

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
	return apimeta.IsStatusConditionFalse(conditions, conditionType)
}

// EndpointReason returns why EndpointReachable is false, or "" if it is not.
func EndpointReason(t *v1alpha1.TenantCluster) string {
	if c := FindCondition(t.Status.Conditions, v1alpha1.EndpointReachableCondition); c != nil && c.Status == metav1.ConditionFalse {
		return c.Reason
	}
	return ""
}

// How often a tenant is reconciled when nothing happens, in each state.
const (
	ProbePeriod    = 30 * time.Second // it serves, but is not in steady state
	StartPeriod    = time.Second      // it is starting, and its own API sends no event
	RepairPeriod   = 5 * time.Second  // it has served, and does not now
	DiagnosePeriod = 10 * time.Second // it has no running component to probe
)

// ServingConditions must all be true for a tenant to be usable, and are in the order in which they explain why it is
// not. EtcdClusterHealthy is not one of them: a member may be down while the others serve.
var ServingConditions = []string{
	v1alpha1.CertificatesAvailableCondition, v1alpha1.AvailableCondition,
	v1alpha1.ControlPlaneComponentsHealthyCondition, v1alpha1.KubeconfigReadyCondition,
}

// Serving reports whether clients can use the tenant. It equals Ready, except that a tenant may still serve
// while it is Stalled, or one of its workloads' prerequisites is missing.
func Serving(conditions []metav1.Condition) bool {
	return !slices.ContainsFunc(ServingConditions, func(t string) bool { return !IsTrue(conditions, t) })
}

// UsableConditions set Ready to False while they are False, even if the tenant serves. They block no operation.
var UsableConditions = []string{v1alpha1.PermissionsIntactCondition, v1alpha1.PodsAdmittedCondition}

// AwaitsFinalBackup reports whether a deleted tenant has to keep running until its last snapshot is stored.
func AwaitsFinalBackup(t *v1alpha1.TenantCluster) bool {
	return !t.DeletionTimestamp.IsZero() && t.Spec.DeletionPolicy == v1alpha1.DeletionPolicyBackupAndDelete &&
		HasHadData(t) && !IsTrue(t.Status.Conditions, v1alpha1.FinalBackupCondition)
}

// Summarize derives Ready, and Reconciling or Stalled if one of them applies, from the other conditions.
func Summarize(t *v1alpha1.TenantCluster, parts []metav1.Condition, stall Fault) []metav1.Condition {
	if stall.Reason != "" {
		return []metav1.Condition{
			ConditionTrue(v1alpha1.StalledCondition, stall.Reason, stall.Message),
			ConditionFalse(v1alpha1.ReadyCondition, stall.Reason, stall.Message),
		}
	}
	if AwaitsFinalBackup(t) {
		return InProgress(nil, v1alpha1.FinalBackupPendingReason,
			"the tenant will be deleted once its EtcdBackups have stored a final snapshot")
	}
	for _, conditionType := range slices.Concat(ServingConditions, UsableConditions) {
		if c := FindCondition(parts, conditionType); IsFalse(parts, conditionType) {
			return InProgress(nil, c.Reason, c.Message)
		}
	}
	if EndpointReason(t) == v1alpha1.EndpointUnreachableReason {
		c := FindCondition(t.Status.Conditions, v1alpha1.EndpointReachableCondition)
		return InProgress(nil, c.Reason, c.Message)
	}
	endpoint := cmp.Or(t.Spec.ControlPlaneEndpoint, ServiceEndpoint(t))
	ready := ConditionTrue(v1alpha1.ReadyCondition, "Usable", "the control plane is serving at "+endpoint.HostPort())
	if EndpointReason(t) == v1alpha1.EndpointNeverReachedReason {
		ready.Message = "the control plane is serving, but the master-operator has never reached it at " + endpoint.HostPort()
	}
	if c := FindCondition(parts, v1alpha1.RollingOutCondition); AwaitsPods(parts) {
		return []metav1.Condition{ConditionTrue(v1alpha1.ReconcilingCondition, c.Reason, c.Message), ready}
	}
	return []metav1.Condition{ready}
}

// Reasons for which RollingOut is False while the tenant is awake.
const (
	RolloutDoneReason  = "Done"
	PodsNotReadyReason = "PodsNotReady"
)

// AwaitsPods reports whether pods are outdated, missing or not ready.
func AwaitsPods(conditions []metav1.Condition) bool {
	c := FindCondition(conditions, v1alpha1.RollingOutCondition)
	return c != nil && (c.Status == metav1.ConditionTrue || c.Reason == PodsNotReadyReason)
}

// Merge sets the desired conditions in the stored ones, and removes Stalled and Reconciling unless they are desired.
func Merge(stored, desired []metav1.Condition, generation int64, now time.Time) []metav1.Condition {
	stored = slices.DeleteFunc(stored, func(c metav1.Condition) bool {
		return (c.Type == v1alpha1.StalledCondition || c.Type == v1alpha1.ReconcilingCondition) && !IsTrue(desired, c.Type)
	})
	for _, c := range desired {
		c.ObservedGeneration, c.LastTransitionTime = generation, TimeOf(now)
		apimeta.SetStatusCondition(&stored, c)
	}
	return stored
}

// WithReconciling replaces that condition, and leaves Ready as it is.
func WithReconciling(desired []metav1.Condition, reason, message string) []metav1.Condition {
	apimeta.RemoveStatusCondition(&desired, v1alpha1.ReconcilingCondition)
	return append(desired, ConditionTrue(v1alpha1.ReconcilingCondition, reason, message))
}

// WithoutSummary removes Ready and Reconciling.
func WithoutSummary(desired []metav1.Condition) []metav1.Condition {
	return slices.DeleteFunc(desired, func(c metav1.Condition) bool {
		return c.Type == v1alpha1.ReadyCondition || c.Type == v1alpha1.ReconcilingCondition
	})
}

// InProgress makes Reconciling true and Ready false, for the same reason.
func InProgress(desired []metav1.Condition, reason, message string) []metav1.Condition {
	return append(WithoutSummary(desired), ConditionTrue(v1alpha1.ReconcilingCondition, reason, message),
		ConditionFalse(v1alpha1.ReadyCondition, reason, message))
}
