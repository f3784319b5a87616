package explain

import (
	"fmt"
	"slices"
	"strings"
	"time"

	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/internal/target"
	"github.com/metapilot/metapilot/scaler/record"
)

// Reasons of a ClusterScaler's Reconciling condition.
const (
	resizingReason  = "Resizing"
	actFailedReason = "ActFailed"
)

// Reasons of a ClusterScaler's Stalled condition that mean a component is short of resources now.
const (
	rescueBlockedReason    = "RescueBlocked"
	admissionRefusedReason = "AdmissionRefused"
)

// Severity ranks headlines across tenants. A higher one is more urgent.
type Severity int

// Values of Severity.
const (
	Healthy Severity = iota
	Info
	InProgress
	Warning
	Critical
)

// Headline is the most urgent finding about a tenant. Reason, Change and Remedy may be empty.
type Headline struct {
	Severity                        Severity
	Summary, Reason, Change, Remedy string
}

// check looks for one kind of finding. find returns nil if there is none.
type check struct {
	severity Severity
	find     func() *Headline
}

// Headline returns the most urgent finding.
func (e *Explanation) Headline() *Headline {
	for _, c := range e.checks() {
		if h := c.find(); h != nil {
			h.Severity = c.severity
			return h
		}
	}
	if e.Scaler != nil && target.TenantOf(e.Scaler) == "" && len(e.Pods) == 0 {
		return &Headline{Summary: "No autoscaling problems found; pod health was not checked."}
	}
	return &Headline{Summary: "Nothing needs attention."}
}

// checks returns the checks in the order in which their findings take precedence.
func (e *Explanation) checks() []check {
	if e.Scaler == nil {
		return []check{
			{Critical, e.restoring}, {Critical, e.tenantStalled}, {Info, e.hibernated}, {Critical, e.tenantNotReady},
			{Warning, e.tenantPaused}, {Warning, e.tenantWarning(persistentWarnings)}, {InProgress, e.tenantNotReconciled},
			{InProgress, e.tenantInProgress}, {Warning, e.tenantWarning(transientWarnings)}, {Info, notAutoscaled},
		}
	}
	return []check{
		{Critical, e.controllerDown}, {Critical, e.rescueStalled}, {Critical, e.restoring}, {Critical, e.tenantStalled},
		{Info, e.hibernated}, {Critical, e.tenantNotReady}, {Critical, e.probeFailing}, {Warning, e.tenantPaused},
		{Warning, e.scalerStalled}, {Warning, e.scalerFailing}, {Warning, e.eachComponent(e.scaleUpBlocked)},
		{Warning, e.tenantWarning(persistentWarnings)}, e.recentKill(InProgress),
		{Warning, e.eachPod(e.podNotReady)}, {Warning, e.eachComponent(replacementPending)},
		{InProgress, e.inProgress}, {InProgress, e.eachComponent(podsPending)}, {InProgress, e.eachPod(e.podStarting)},
		{Warning, e.tenantWarning(transientWarnings)},
		{Warning, e.listStorm}, {Warning, e.degraded}, {Warning, e.eachComponent(e.needsManualFix)},
		{Warning, e.eachComponent(e.rescueLimited)}, e.recentKill(Warning), e.recentKill(Info),
		{Warning, e.eachPod(e.podRestarted)}, {Info, e.eachComponent(e.overrideActive)}, {Info, e.paused},
	}
}

func notAutoscaled() *Headline {
	return &Headline{
		Summary: "Not autoscaled: the tenant has no ClusterScaler",
		Remedy:  "to enable autoscaling, create a ClusterScaler with the tenant's name",
	}
}

// eachComponent makes a check that returns the finding of the first component that has one.
func (e *Explanation) eachComponent(check func(*v1alpha1.ScaledComponent) *Headline) func() *Headline {
	return func() *Headline {
		for i := range e.Scaler.Status.Components {
			if h := check(&e.Scaler.Status.Components[i]); h != nil {
				return h
			}
		}
		return nil
	}
}

func (e *Explanation) controllerDown() *Headline {
	if e.Downtime == 0 {
		return nil
	}
	return &Headline{
		Summary: "Failing: the cluster-scaler has been down for " + formatDuration(e.Downtime),
		Reason:  "its Lease is not being renewed, so OOM kills are not handled and the details below are outdated",
		Remedy:  "run metapilot doctor; to raise a tenant's size meanwhile, use metapilot override --direct",
	}
}

func (e *Explanation) tenantConditions() []metav1.Condition {
	if e.Tenant == nil {
		return nil
	}
	return e.Tenant.Status.Conditions
}

func conditionHeadline(summary string, c *metav1.Condition) *Headline {
	return &Headline{Summary: fmt.Sprintf("%s (%s)", summary, c.Reason), Reason: c.Message}
}

// rescueStalled reports a blocked emergency scale-up. It comes before an outage, because it is the likely cause.
func (e *Explanation) rescueStalled() *Headline {
	c := TrueCondition(e.Scaler.Status.Conditions, v1alpha1.StalledCondition)
	if c == nil || c.Reason != rescueBlockedReason && c.Reason != admissionRefusedReason {
		return nil
	}
	return e.scalerStalled()
}

func (e *Explanation) scalerStalled() *Headline {
	if c := TrueCondition(e.Scaler.Status.Conditions, v1alpha1.StalledCondition); c != nil {
		h := conditionHeadline("Stalled: the ClusterScaler needs manual action", c)
		if blocked := e.eachComponent(e.scaleUpBlocked)(); blocked != nil {
			h.Change, h.Remedy = blocked.Change, blocked.Remedy
		}
		return h
	}
	return nil
}

func (e *Explanation) tenantStalled() *Headline {
	if c := TrueCondition(e.tenantConditions(), v1alpha1.StalledCondition); c != nil {
		if TrueCondition(e.tenantConditions(), v1alpha1.AvailableCondition) != nil {
			return conditionHeadline("Stalled: the TenantCluster is still serving, but needs manual action", c)
		}
		return conditionHeadline("Stalled: the TenantCluster needs manual action", c)
	}
	return nil
}

func (e *Explanation) tenantPaused() *Headline {
	c := TrueCondition(e.tenantConditions(), v1alpha1.PausedCondition)
	if c == nil {
		return nil
	}
	return &Headline{
		Summary: "Paused: the tenant is resized, but not otherwise changed or deleted, and its certificates are not renewed", Reason: c.Message,
		Remedy: "resume the tenant's Cluster, or remove its annotation cluster.x-k8s.io/paused",
	}
}

func (e *Explanation) hibernated() *Headline {
	if e.Tenant == nil || !e.Tenant.Asleep() {
		return nil
	}
	cause := "spec.hibernate stops the tenant's pods"
	if schedule := e.Tenant.Status.HibernationSchedule; schedule.IsActive() && !e.Tenant.Spec.Hibernate {
		cause = "spec.hibernationSchedule stops the tenant's pods until " + schedule.NextTransitionTime.UTC().Format(time.RFC3339)
		if e.Tenant.Status.Idle.Hibernates(e.Tenant.Spec.HibernationSchedule) {
			cause = "the tenant was idle for spec.hibernationSchedule.idleAfter"
		}
	}
	return &Headline{
		Summary: string(e.Tenant.Status.Hibernation.Phase) + ": " + cause + ", so nothing is scaled",
		Remedy:  fmt.Sprintf("to start it at its last size, run metapilot wake %s -n %s", e.Tenant.Name, e.Tenant.Namespace),
	}
}

func (e *Explanation) tenantNotReady() *Headline {
	if c := apimeta.FindStatusCondition(e.tenantConditions(), v1alpha1.ReadyCondition); c != nil && c.Status == metav1.ConditionFalse {
		return conditionHeadline("Not ready: the tenant's control plane", c)
	}
	return nil
}

func (e *Explanation) probeFailing() *Headline {
	status := &e.Scaler.Status
	if status.Probe != nil && status.Probe.State == v1alpha1.ProbeFailing {
		return &Headline{Summary: "Failing: the tenant has not passed its API probe" + e.probeDuration(), Reason: status.Probe.Says}
	}
	return nil
}

func (e *Explanation) scalerFailing() *Headline {
	status := &e.Scaler.Status
	ready := apimeta.FindStatusCondition(status.Conditions, v1alpha1.ReadyCondition)
	retrying := TrueCondition(status.Conditions, v1alpha1.ReconcilingCondition)
	switch {
	case ready == nil:
		return &Headline{
			Summary: "Not ready: the ClusterScaler has not been reconciled yet",
			Remedy:  "if this persists, run metapilot doctor",
		}
	case ready.Status != metav1.ConditionTrue && (retrying == nil || retrying.Reason == actFailedReason):
		return conditionHeadline("Failing: the ClusterScaler is not Ready", ready)
	}
	return nil
}

func (e *Explanation) inProgress() *Headline {
	if c := TrueCondition(e.Scaler.Status.Conditions, v1alpha1.ReconcilingCondition); c != nil {
		return conditionHeadline("In progress: the ClusterScaler is reconciling", c)
	}
	if h := e.tenantInProgress(); h != nil {
		return h
	}
	if e.Scaler.Status.ObservedGeneration != e.Scaler.Generation {
		return &Headline{Summary: "In progress: the ClusterScaler's latest spec has not been reconciled yet"}
	}
	return nil
}

// replacementPending reports a size that only a new pod can get. Nothing replaces that pod automatically.
func replacementPending(c *v1alpha1.ScaledComponent) *Headline {
	if !record.AwaitsReplacement(c.Waits) {
		return nil
	}
	return &Headline{
		Summary: "Resize pending: " + c.Name + " needs a new pod", Reason: c.Waits,
		Remedy: "to apply the size now, delete the pod, which restarts all of its containers",
	}
}

// podsPending reports pods that are missing or starting. Resizes by the cluster-scaler are reported by inProgress.
func podsPending(c *v1alpha1.ScaledComponent) *Headline {
	if c.Waits == "" { // Waits is why the pods do not run with their size yet.
		return nil
	}
	return &Headline{Summary: "In progress: waiting for the pods of " + c.Name, Reason: c.Waits}
}

// firstSampleDelay is how long metrics-server may take to report a container that has started.
const firstSampleDelay = 2 * time.Minute

func (e *Explanation) degraded() *Headline {
	abnormal := slices.DeleteFunc(AbnormalConditions(e.Scaler.Status.Conditions), func(c metav1.Condition) bool {
		return c.Reason == "NoReading" && e.Now.Sub(c.LastTransitionTime.Time) < firstSampleDelay
	})
	if len(abnormal) == 0 {
		return nil
	}
	return conditionHeadline(fmt.Sprintf("Degraded: %s is %s", abnormal[0].Type, abnormal[0].Status), &abnormal[0])
}

// unrelatedToKill reports whether a cause coincides with a recent OOM kill that it does not explain.
func (e *Explanation) unrelatedToKill(c *v1alpha1.ScaledComponent, cause *v1alpha1.Cause) bool {
	return cause.Type == "SlowDisk" && e.lastKill(c) != nil
}

// needsManualFix finds a root cause that scaling does not address.
func (e *Explanation) needsManualFix(c *v1alpha1.ScaledComponent) *Headline {
	for _, cause := range c.Causes {
		if !cause.Mends && !e.unrelatedToKill(c, &cause) { // Mends means that the scaler applies the remedy itself.
			reason := cause.Says
			if len(cause.Evidence) > 0 {
				reason += "; " + cause.Evidence[0]
			}
			return &Headline{Summary: fmt.Sprintf("Degraded: %s (%s)", c.Name, cause.Type), Reason: reason, Remedy: cause.Helps}
		}
	}
	return nil
}

func (e *Explanation) overrideActive(c *v1alpha1.ScaledComponent) *Headline {
	o := FindOverride(e.Scaler, c.Name)
	if o == nil || !o.Active(e.Now) {
		return nil
	}
	return &Headline{
		Summary: fmt.Sprintf("Override active: %s, %s", c.Name, FormatOverrideOf(e.Scaler, o, e.Now)),
		Remedy:  fmt.Sprintf("to end it, run metapilot -n %s override %s %s --clear", e.Scaler.Namespace, TargetName(e.Scaler), c.Name),
	}
}

func (e *Explanation) paused() *Headline {
	if pause := e.Scaler.Spec.Pause; pause != nil && (pause.Until == nil || e.Now.Before(pause.Until.Time)) {
		return &Headline{
			Summary: "Paused: by the ClusterScaler" + formatUntil(pause.Until),
			Reason:  pause.Reason,
			Remedy:  "to resume, remove spec.pause from the ClusterScaler",
		}
	}
	for _, v := range e.Scaler.Status.Policy {
		if v.Field == "pause" && strings.HasPrefix(v.From, "ScalingPolicy ") && !pauseExpired(v.Value, e.Now) {
			return &Headline{Summary: "Paused: by " + v.From, Reason: v.Value, Remedy: "to resume, remove spec.pause from " + v.From}
		}
	}
	return nil
}

// pauseExpired reads the end of a pause from its entry in status.policy, which is "REASON[, until TIME]".
func pauseExpired(value string, now time.Time) bool {
	parts := strings.Split(value, ", until ")
	until, err := time.Parse(time.RFC3339, parts[len(parts)-1])
	return err == nil && !now.Before(until)
}
