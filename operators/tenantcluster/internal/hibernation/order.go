package hibernation

import (
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/controlplane"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/sizing"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

const (
	// wakeTimeout is how long a tenant whose pods were all started counts as waking. Then it is simply not ready.
	wakeTimeout = 15 * time.Minute
	// hibernatedPeriod is how often a hibernated tenant is reconciled if its EtcdCluster cannot report lost volumes.
	hibernatedPeriod = 5 * time.Minute
)

// Input is the state from which the next step of hibernating or waking a tenant is decided.
type Input struct {
	controlplane.State
	Schedule Schedule
	// Wait is why spec.hibernate does not apply yet.
	Wait string
	// Queued is true while the tenant waits for its turn to start.
	Queued bool
	// NeedsKeys is true if the API servers lack the keys of restored data, or have a failing KMS plugin. They would run,
	// but never become ready.
	NeedsKeys bool
	// Targets are the EtcdClusters to which an etcd of the tenant was migrated, by name.
	Targets map[string]*v1alpha1.EtcdCluster
}

// Steps stop or start the Deployments.
type Steps struct {
	// ReleaseLeases deletes the leader Leases of the stopped controller manager and scheduler, before Scale. Their
	// successors would otherwise wait for the Leases to expire.
	ReleaseLeases bool
	// Scale has the new replicas by Deployment. The pod templates stay as they are.
	Scale map[string]int32
}

// KeepsTemplate reports whether template changes wait until the tenant has woken, so that they roll out with a preflight
// and with old pods to fall back on. A waking component that cannot start gets its new template at once.
func (in Input) KeepsTemplate(component string) bool {
	deployed := in.HasDeployment(component)
	if e, isEtcd := in.Etcd(component); isEtcd {
		deployed = e.Deployed.Spec != nil
	}
	needsKeys := component == tenant.APIServer && in.NeedsKeys
	return deployed && (in.ShouldSleep() || in.IsWaking() && !needsKeys && len(in.Problems(component)) == 0)
}

// KeepsStopped reports whether a Deployment must not be applied, which would start it.
func (in Input) KeepsStopped(component string) bool {
	return !tenant.IsEtcd(component) &&
		(in.ShouldSleep() || in.IsWaking() && in.Deployments[component].Replicas == 0 && !in.CanStart(component))
}

// Stop scales Deployments to zero, API servers last, so that the controller manager never sees nodes as unreachable.
func (in Input) Stop(steps *Steps) {
	clientsStopped := true
	for _, component := range in.APIClients() {
		steps.Scale = in.Scale(steps.Scale, component, 0)
		clientsStopped = clientsStopped && in.IsStopped(component)
	}
	if api := in.Deployments[tenant.APIServer]; clientsStopped {
		steps.Scale = in.Scale(steps.Scale, tenant.APIServer, 0)
		steps.ReleaseLeases = api.Replicas > 0 && api.Ready > 0
	}
}

// Wake scales up each Deployment once its dependencies are ready, as for a new tenant. etcd starts without waiting.
func (in Input) Wake(steps *Steps) {
	for _, component := range tenant.Stateless {
		if !in.KeepsStopped(component) {
			steps.Scale = in.Scale(steps.Scale, component, tenant.Replicas(in.Tenant, component))
		}
	}
}

// ShouldStopEtcd reports whether etcd must stop: all its clients have, and no export or final backup needs it.
func (in Input) ShouldStopEtcd() bool {
	running := slices.ContainsFunc(tenant.Stateless, func(component string) bool { return !in.IsStopped(component) })
	return in.ShouldSleep() && !running && !tenant.AwaitsFinalBackup(in.Tenant) && !awaitsExport(in.Tenant)
}

func awaitsExport(t *v1alpha1.TenantCluster) bool {
	return t.Annotations[v1alpha1.ExportAnnotation] != ""
}

// Status fills in the hibernation, and adjusts the conditions. observed is false if the tenant's workloads are unknown.
func (in Input) Status(observed bool, s *v1alpha1.TenantClusterStatus, desired []metav1.Condition) []metav1.Condition {
	s.HibernationSchedule = in.Schedule.status
	switch {
	case !observed:
		s.Hibernation = in.Tenant.Status.Hibernation
	case in.ShouldSleep():
		return in.sleepStatus(s, desired)
	case in.IsWaking():
		return in.wakeStatus(s, desired)
	case in.Wait != "" && !tenant.IsTrue(desired, v1alpha1.StalledCondition):
		return tenant.WithReconciling(desired, "HibernationWaiting", "the hibernation is "+in.Wait)
	}
	return desired
}

func (in Input) inPhase(phase v1alpha1.HibernationPhase) *v1alpha1.HibernationStatus {
	next := &v1alpha1.HibernationStatus{Phase: phase, Since: tenant.TimeOf(in.Now), StopEtcd: in.ShouldStopEtcd()}
	if stored := in.Tenant.Status.Hibernation; stored != nil && stored.Phase == phase {
		next.Since = stored.Since
	}
	return next
}

// sleepStatus reports a hibernation. A hibernated tenant matches its spec and is Ready, or Flux and Argo CD would wait.
func (in Input) sleepStatus(s *v1alpha1.TenantClusterStatus, desired []metav1.Condition) []metav1.Condition {
	phase, message := v1alpha1.PhaseHibernated, "all pods are stopped; "+in.Schedule.wakeHint()
	if pending := in.pendingStop(); pending != "" {
		phase, message = v1alpha1.PhaseHibernating, pending
	}
	s.Hibernation = in.inPhase(phase)
	reason := string(phase)
	for _, c := range []metav1.Condition{
		tenant.ConditionFalse(v1alpha1.AvailableCondition, reason, message),
		tenant.ConditionFalse(v1alpha1.EtcdClusterHealthyCondition, reason, message),
		tenant.ConditionFalse(v1alpha1.ControlPlaneComponentsHealthyCondition, reason, message),
		tenant.ConditionFalse(v1alpha1.RollingOutCondition, reason, "changes are rolled out after the tenant has woken"),
	} {
		*tenant.FindCondition(desired, c.Type) = c
	}
	if sizing.Refusal(in.Sizing).Reason == "" {
		*tenant.FindCondition(desired, v1alpha1.SizeAppliedCondition) = tenant.ConditionTrue(v1alpha1.SizeAppliedCondition, reason,
			"pods get the desired size when the tenant wakes")
	}
	switch {
	case tenant.IsTrue(desired, v1alpha1.StalledCondition), tenant.AwaitsFinalBackup(in.Tenant):
		return desired
	case phase == v1alpha1.PhaseHibernated:
		return append(tenant.WithoutSummary(desired), tenant.ConditionTrue(v1alpha1.ReadyCondition, reason, message))
	}
	return tenant.InProgress(desired, reason, message)
}

// pendingStop describes what has to stop next; "" if nothing runs.
func (in Input) pendingStop() string {
	for _, component := range append(in.APIClients(), tenant.APIServer) {
		if !in.IsStopped(component) {
			return stopping(component, in.RemainingPods(component))
		}
	}
	if tenant.AwaitsFinalBackup(in.Tenant) {
		return "etcd runs for the final backup"
	}
	if awaitsExport(in.Tenant) {
		return "etcd runs for an export; if none is running, remove the annotation " + v1alpha1.ExportAnnotation
	}
	return in.pendingEtcdStop()
}

func (in Input) pendingEtcdStop() string {
	for _, e := range in.Etcds {
		running := e.Deployed.Replicas() > 0
		if running && !e.Status().Hibernated {
			return "waiting for EtcdCluster " + e.ClusterName() + " to pause its repairs"
		}
		if pods := in.RemainingPods(e.Name()); running || len(pods) > 0 {
			return stopping(e.Name(), pods)
		}
	}
	for _, name := range tenant.SortedKeys(in.Targets) {
		target := in.Targets[name]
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

func (in Input) wakeStatus(s *v1alpha1.TenantClusterStatus, desired []metav1.Condition) []metav1.Condition {
	waking := in.inPhase(v1alpha1.PhaseWaking)
	started := !slices.ContainsFunc(tenant.Stateless, func(component string) bool { return in.Deployments[component].Replicas == 0 })
	if started && (tenant.Serving(desired) || in.Now.Sub(waking.Since.Time) >= wakeTimeout) {
		kept := slices.ContainsFunc(tenant.Components, in.KeepsTemplate) // A kept template may differ from the spec.
		if tenant.Serving(desired) && !tenant.IsTrue(desired, v1alpha1.RollingOutCondition) && kept {
			*tenant.FindCondition(desired, v1alpha1.RollingOutCondition) = tenant.ConditionTrue(v1alpha1.RollingOutCondition,
				"RollingOut", "checking for changes that were made during the hibernation")
			if !tenant.IsTrue(desired, v1alpha1.StalledCondition) {
				desired = tenant.WithoutSummary(desired)
				return append(desired, tenant.Summarize(in.Tenant, desired, tenant.Fault{})...)
			}
		}
		return desired
	}
	s.Hibernation = waking
	if tenant.IsTrue(desired, v1alpha1.StalledCondition) || tenant.AwaitsFinalBackup(in.Tenant) {
		return desired
	}
	message := "starting the control plane"
	if ready := tenant.FindCondition(desired, v1alpha1.ReadyCondition); ready.Status != metav1.ConditionTrue {
		message += ": " + ready.Message
	}
	return tenant.InProgress(desired, string(v1alpha1.PhaseWaking), message)
}

// Recheck adjusts next, the time until the next reconcile. A hibernated tenant waits for renewal, the time until a
// certificate is due. A waking tenant is probed as often as a new one, and is reconciled at once when it has woken.
func (in Input) Recheck(s v1alpha1.TenantClusterStatus, renewal, next time.Duration) time.Duration {
	stalled := tenant.IsTrue(s.Conditions, v1alpha1.StalledCondition)
	hibernated := s.Hibernation != nil && s.Hibernation.Phase == v1alpha1.PhaseHibernated && !in.Queued
	switch {
	case hibernated && len(in.Pods) == 0 && in.MainEtcd().Status().Hibernated && !stalled:
		next = renewal // The EtcdCluster's controller notices lost volumes.
	case hibernated:
		next = min(renewal, hibernatedPeriod)
	case !in.IsWaking() || stalled: // Keep the caller's interval.
	case s.Hibernation == nil: // The tenant has just woken.
		next = min(next, tenant.StartPeriod/10)
	default:
		next = min(next, tenant.StartPeriod)
	}
	return in.scheduleRecheck(next)
}

// scheduleRecheck shortens the time until the next reconcile to the schedule's next transition.
func (in Input) scheduleRecheck(recheck time.Duration) time.Duration {
	switch s := in.Schedule; {
	case s.changed:
		return tenant.StartPeriod / 10
	case s.status != nil && !s.status.NextTransitionTime.IsZero():
		return min(recheck, max(s.status.NextTransitionTime.Sub(in.Now), tenant.StartPeriod))
	}
	return recheck
}
