package plan

import (
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/disruption"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// dedicatedStatus extends the conditions about etcd to the dedicated ones.
func dedicatedStatus(o Observed, p Plan, s *v1alpha1.TenantClusterStatus, desired []metav1.Condition) []metav1.Condition {
	s.DedicatedEtcds = slices.Clone(o.Tenant.Status.DedicatedEtcds)
	if len(s.DedicatedEtcds) == 0 || len(p.DedicatedEtcd.Clusters) == 0 { // A tenant without a namespace keeps its record.
		return desired
	}
	for i, view := range dedicatedViews(o) {
		s.DedicatedEtcds[i].EtcdStatus = dedicatedEtcdStatus(view)
		for _, c := range dedicatedConditions(view, p, desired) {
			c.Message = EtcdNames(view).Name + ": " + c.Message
			*tenant.FindCondition(desired, c.Type) = c
		}
	}
	return resummarize(o, desired)
}

func dedicatedEtcdStatus(view Observed) v1alpha1.EtcdStatus {
	s := etcdStatus(view)
	s.MembersInUse = view.Deployments[APIServer].EtcdServers
	for _, pod := range view.Configuration.Pods {
		s.MembersInUse = max(s.MembersInUse, countOverrideServers(pod.Args, view.DedicatedEtcd.viewed))
	}
	return s
}

// dedicatedConditions returns the conditions in which a dedicated etcd is worse off than what is reported so far.
func dedicatedConditions(view Observed, p Plan, desired []metav1.Condition) (all []metav1.Condition) {
	if c := etcdHealthy(view); c.Status != metav1.ConditionTrue && tenant.IsTrue(desired, c.Type) {
		all = append(all, c)
	}
	if c := available(view); isRouted(view) && blamesEtcd(c) && !blamesEtcd(*tenant.FindCondition(desired, c.Type)) {
		all = append(all, c)
	}
	if dedicatedRollingOut(view, p) && !tenant.IsTrue(desired, v1alpha1.RollingOutCondition) {
		all = append(all, tenant.ConditionTrue(v1alpha1.RollingOutCondition, "RollingOut", "rolling out its members"+etcdWait(view, disruption.Rollout)))
	}
	if len(activePods(view, Etcd)) < int(view.Tenant.Spec.Etcd.Members) && tenant.IsTrue(desired, v1alpha1.SizeAppliedCondition) {
		all = append(all, sizeApplied(view))
	}
	return all
}

func blamesEtcd(available metav1.Condition) bool {
	return slices.Contains([]string{
		v1alpha1.EtcdRestoringReason, v1alpha1.DataLostReason, v1alpha1.WaitingForRestoreReason, "EtcdNotReady",
	}, available.Reason)
}

func dedicatedRollingOut(view Observed, p Plan) bool {
	if scaling(view) || slices.ContainsFunc(members(view), func(m disruption.Member) bool { return m.Outdated || m.Ending }) {
		return true
	}
	return slices.ContainsFunc(p.Objects, func(object metav1.Object) bool {
		set, isSet := object.(*appsv1.StatefulSet)
		return isSet && set.Name == EtcdNames(view).Name && set.Spec.Template.Annotations[HashAnnotation] != view.EtcdHash
	})
}

// resummarize derives Ready and Reconciling again, after other conditions have changed. A stall stays.
func resummarize(o Observed, desired []metav1.Condition) []metav1.Condition {
	if tenant.IsTrue(desired, v1alpha1.StalledCondition) {
		return desired
	}
	desired = withoutSummary(desired)
	return append(desired, summarize(o, desired, tenant.Fault{})...)
}

func withoutSummary(desired []metav1.Condition) []metav1.Condition {
	return slices.DeleteFunc(desired, func(c metav1.Condition) bool {
		return c.Type == v1alpha1.ReadyCondition || c.Type == v1alpha1.ReconcilingCondition
	})
}
