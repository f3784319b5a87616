package plan

import (
	"cmp"
	"slices"

	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/datastore"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// healthConditions describe what runs, whatever the spec asks for.
var healthConditions = append([]string{
	v1alpha1.AvailableCondition, v1alpha1.EtcdClusterHealthyCondition, v1alpha1.ControlPlaneComponentsHealthyCondition,
}, tenant.UsableConditions...)

// PausedStatus returns the stored status with the current health and sizes, for a tenant whose plan is not carried out. No
// operation advances, and no new generation is reported as applied.
func PausedStatus(o Observed, l Location, c Config) v1alpha1.TenantClusterStatus {
	s := *o.Tenant.Status.DeepCopy()
	datastore.ReportRestore(upgradeOf(o, c).Etcds, &s)
	stopping := s.Hibernation != nil && s.Hibernation.Phase != v1alpha1.PhaseWaking
	if !s.Initialization.ControlPlaneInitialized || stopping || reasonOf(s.Conditions, v1alpha1.ReadyCondition) == "Deleting" {
		return s // Its pods are not meant to serve.
	}
	t := o.Tenant.DeepCopy() // None of these requests has begun.
	t.Spec.Hibernate, t.Spec.HibernationSchedule, t.DeletionTimestamp = false, nil, nil
	t.Spec.Etcd.Members = cmp.Or(s.Etcd.Members, t.Spec.Etcd.Members)
	o.Tenant = t
	var current v1alpha1.TenantClusterStatus
	if l.Stalled() {
		current = Unplaced(o, l).Status
	} else {
		current = DecideTenant(o, c).Status
	}
	copyHealth(&s, current)
	if !l.Stalled() {
		copySizes(&s, current)
	}
	summary := tenant.Summarize(t, s.Conditions, pausedFault(s.Conditions, current.Conditions))
	if s.Upgrade.Pending() && tenant.IsTrue(summary, v1alpha1.ReadyCondition) {
		summary = tenant.WithReconciling(summary, "UpgradePaused", "the upgrade continues when Cluster API resumes the tenant")
	}
	s.Conditions = tenant.Merge(s.Conditions, summary, t.Generation, o.Now)
	if ready := tenant.FindCondition(s.Conditions, v1alpha1.ReadyCondition); ready.Status == metav1.ConditionTrue {
		ready.ObservedGeneration = s.ObservedGeneration
	}
	return s
}

func copyHealth(s *v1alpha1.TenantClusterStatus, current v1alpha1.TenantClusterStatus) {
	s.Replicas, s.ReadyReplicas, s.AvailableReplicas = current.Replicas, current.ReadyReplicas, current.AvailableReplicas
	copyEtcdHealth(&s.Etcd, current.Etcd)
	for _, e := range current.DedicatedEtcds {
		if i := slices.IndexFunc(s.DedicatedEtcds, func(stored v1alpha1.DedicatedEtcdStatus) bool { return stored.Name == e.Name }); i >= 0 {
			copyEtcdHealth(&s.DedicatedEtcds[i].EtcdStatus, e.EtcdStatus)
		}
	}
	for _, c := range current.Conditions {
		// A rollout may end, but none starts.
		if slices.Contains(healthConditions, c.Type) || c.Type == v1alpha1.RollingOutCondition && c.Status == metav1.ConditionFalse {
			c.ObservedGeneration = s.ObservedGeneration
			apimeta.SetStatusCondition(&s.Conditions, c)
		}
	}
}

// copyEtcdHealth also ends a rollout whose last pod has been replaced, or drains and defragmentations would wait for it.
func copyEtcdHealth(s *v1alpha1.EtcdStatus, current v1alpha1.EtcdStatus) {
	s.ReadyMembers, s.Leader, s.RollingOut = current.ReadyMembers, current.Leader, s.RollingOut && current.RollingOut
}

// copySizes reports the resizes, which continue. No replica or component is added.
func copySizes(s *v1alpha1.TenantClusterStatus, current v1alpha1.TenantClusterStatus) {
	for _, c := range current.Sizes {
		if i := slices.IndexFunc(s.Sizes, func(stored v1alpha1.ComponentSize) bool { return stored.Name == c.Name }); i >= 0 {
			s.Sizes[i].Size, s.Sizes[i].Initial = c.Size, c.Initial
		}
	}
	if c := tenant.FindCondition(current.Conditions, v1alpha1.SizeAppliedCondition); c != nil {
		apimeta.SetStatusCondition(&s.Conditions, *c)
	}
}

// pausedFault is the current fault if it explains an outage or was known before. Any other may result from steps that
// were never taken. For the same reason it is unknown whether admission still refuses an object.
func pausedFault(stored, current []metav1.Condition) tenant.Fault {
	known := reasonOf(stored, v1alpha1.StalledCondition)
	if known == v1alpha1.ObjectRefusedReason {
		current = stored
	}
	if c := tenant.FindCondition(current, v1alpha1.StalledCondition); c != nil && (c.Reason == known || !Serving(stored)) {
		return tenant.Stall(c.Reason, c.Message)
	}
	return tenant.Fault{}
}

func reasonOf(all []metav1.Condition, conditionType string) string {
	return cmp.Or(tenant.FindCondition(all, conditionType), &metav1.Condition{}).Reason
}
