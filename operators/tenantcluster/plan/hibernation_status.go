package plan

import (
	"slices"
	"strings"
	"time"

	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/credential"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/sizing"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

const (
	// wakeTimeout is how long a tenant whose pods were all started counts as waking. Then it is simply not ready.
	wakeTimeout = 15 * time.Minute
	// hibernatedPeriod is how often a hibernated tenant that is not at rest is reconciled, to notice lost volumes.
	hibernatedPeriod = 5 * time.Minute
)

func hibernationStatus(o Observed, p Plan, s *v1alpha1.TenantClusterStatus, desired []metav1.Condition) []metav1.Condition {
	s.HibernationSchedule = o.schedule.status
	switch {
	case !p.Hibernation.planned:
		s.Hibernation = o.Tenant.Status.Hibernation
	case shouldSleep(o):
		return sleepStatus(o, s, desired)
	case isWaking(o):
		return wakeStatus(o, s, desired)
	case o.hibernationWait != "" && !tenant.IsTrue(desired, v1alpha1.StalledCondition):
		return reconciling(desired, "HibernationWaiting", "the hibernation is "+o.hibernationWait)
	}
	return desired
}

func inPhase(o Observed, phase v1alpha1.HibernationPhase) *v1alpha1.HibernationStatus {
	next := &v1alpha1.HibernationStatus{Phase: phase, Since: tenant.TimeOf(o.Now), StopEtcd: shouldStopEtcd(o)}
	if stored := o.Tenant.Status.Hibernation; stored != nil && stored.Phase == phase {
		next.Since = stored.Since
	}
	return next
}

// sleepStatus makes a hibernated tenant Ready: it is as its spec says, and Flux and Argo CD would otherwise wait for it.
func sleepStatus(o Observed, s *v1alpha1.TenantClusterStatus, desired []metav1.Condition) []metav1.Condition {
	phase, message := v1alpha1.PhaseHibernated, "all pods are stopped; "+wakeHint(o)
	if pending := pendingStop(o); pending != "" {
		phase, message = v1alpha1.PhaseHibernating, pending
	}
	s.Hibernation = inPhase(o, phase)
	reason := string(phase)
	for _, c := range []metav1.Condition{
		tenant.ConditionFalse(v1alpha1.AvailableCondition, reason, message),
		tenant.ConditionFalse(v1alpha1.EtcdClusterHealthyCondition, reason, message),
		tenant.ConditionFalse(v1alpha1.ControlPlaneComponentsHealthyCondition, reason, message),
		tenant.ConditionFalse(v1alpha1.RollingOutCondition, reason, "changes are rolled out after the tenant has woken"),
	} {
		*tenant.FindCondition(desired, c.Type) = c
	}
	if sizing.Refusal(o.Sizing).Reason == "" {
		*tenant.FindCondition(desired, v1alpha1.SizeAppliedCondition) = tenant.ConditionTrue(v1alpha1.SizeAppliedCondition, reason,
			"pods get the desired size when the tenant wakes")
	}
	switch {
	case tenant.IsTrue(desired, v1alpha1.StalledCondition), AwaitsFinalBackup(o.Tenant):
		return desired
	case phase == v1alpha1.PhaseHibernated:
		return append(withoutSummary(desired), tenant.ConditionTrue(v1alpha1.ReadyCondition, reason, message))
	}
	return inProgress(desired, reason, message)
}

// reconciling replaces that condition, and leaves Ready as it is.
func reconciling(desired []metav1.Condition, reason, message string) []metav1.Condition {
	apimeta.RemoveStatusCondition(&desired, v1alpha1.ReconcilingCondition)
	return append(desired, tenant.ConditionTrue(v1alpha1.ReconcilingCondition, reason, message))
}

func withoutSummary(desired []metav1.Condition) []metav1.Condition {
	return slices.DeleteFunc(desired, func(c metav1.Condition) bool {
		return c.Type == v1alpha1.ReadyCondition || c.Type == v1alpha1.ReconcilingCondition
	})
}

func inProgress(desired []metav1.Condition, reason, message string) []metav1.Condition {
	return append(withoutSummary(desired), tenant.ConditionTrue(v1alpha1.ReconcilingCondition, reason, message),
		tenant.ConditionFalse(v1alpha1.ReadyCondition, reason, message))
}

// pendingStop describes what has to stop next; "" if nothing runs.
func pendingStop(o Observed) string {
	for _, component := range append(apiClients(o), APIServer) {
		if !isStopped(o, component) {
			return stopping(component, remainingPods(o, component))
		}
	}
	if AwaitsFinalBackup(o.Tenant) {
		return "etcd runs for the final backup"
	}
	if awaitsExport(o.Tenant) {
		return "etcd runs for an export; if none is running, remove the annotation " + v1alpha1.ExportAnnotation
	}
	return pendingEtcdStop(o)
}

func pendingEtcdStop(o Observed) string {
	for _, e := range allEtcds(o) {
		running := e.Deployed.Replicas() > 0
		if running && !e.Status().Hibernated {
			return "waiting for EtcdCluster " + e.ClusterName() + " to pause its repairs"
		}
		if pods := remainingPods(o, e.Name()); running || len(pods) > 0 {
			return stopping(e.Name(), pods)
		}
	}
	for _, name := range tenant.SortedKeys(o.Split.Targets) {
		target := o.Split.Targets[name]
		serves := slices.ContainsFunc(target.Status.Members, func(m v1alpha1.EtcdMember) bool { return m.Healthy })
		if target.Spec.Managed != nil && (!target.Status.Hibernated || serves) {
			return stopping("EtcdCluster "+name, nil)
		}
	}
	return ""
}

func stopping(component string, pods []string) string {
	if len(pods) == 0 {
		return "stopping " + component
	}
	return "stopping " + component + "; remaining pods: " + strings.Join(pods, ", ")
}

func wakeStatus(o Observed, s *v1alpha1.TenantClusterStatus, desired []metav1.Condition) []metav1.Condition {
	waking := inPhase(o, v1alpha1.PhaseWaking)
	started := !slices.ContainsFunc(Components[1:], func(component string) bool { return o.Deployments[component].Replicas == 0 })
	if started && (Serving(desired) || o.Now.Sub(waking.Since.Time) >= wakeTimeout) {
		if Serving(desired) && !tenant.IsTrue(desired, v1alpha1.RollingOutCondition) && hasHeldChanges(o) {
			*tenant.FindCondition(desired, v1alpha1.RollingOutCondition) = tenant.ConditionTrue(v1alpha1.RollingOutCondition,
				"RollingOut", "checking for changes that were made during the hibernation")
			if !tenant.IsTrue(desired, v1alpha1.StalledCondition) {
				desired = withoutSummary(desired)
				return append(desired, summarize(o, desired, tenant.Fault{})...)
			}
		}
		return desired
	}
	s.Hibernation = waking
	if tenant.IsTrue(desired, v1alpha1.StalledCondition) || AwaitsFinalBackup(o.Tenant) {
		return desired
	}
	message := "starting the control plane"
	if ready := tenant.FindCondition(desired, v1alpha1.ReadyCondition); ready.Status != metav1.ConditionTrue {
		message += ": " + ready.Message
	}
	return inProgress(desired, string(v1alpha1.PhaseWaking), message)
}

// hasHeldChanges reports whether this plan has held a template, so that it cannot tell that the spec is rolled out.
func hasHeldChanges(o Observed) bool {
	return slices.ContainsFunc(Components, func(component string) bool { return heldForHibernation(o, component) })
}

// hibernatedRecheck replaces the polling of a tenant that does not serve. It returns 0 for any other tenant.
func hibernatedRecheck(o Observed, p Plan) time.Duration {
	if h := p.Status.Hibernation; h == nil || h.Phase != v1alpha1.PhaseHibernated || o.StartQueue.Position > 0 {
		return 0
	}
	if len(o.Pods) == 0 && mainEtcd(o).Status().Hibernated && !tenant.IsTrue(p.Status.Conditions, v1alpha1.StalledCondition) {
		return credential.NextRenewal(credentialsOf(o)) // The EtcdCluster's controller notices lost volumes.
	}
	return min(credential.NextRenewal(credentialsOf(o)), hibernatedPeriod)
}

// wakeRecheck probes a waking tenant as often as a new one, and goes on at once when it has woken.
func wakeRecheck(o Observed, p Plan) time.Duration {
	switch {
	case !isWaking(o) || tenant.IsTrue(p.Status.Conditions, v1alpha1.StalledCondition):
		return 0
	case p.Status.Hibernation == nil:
		return startPeriod / 10
	}
	return startPeriod
}
