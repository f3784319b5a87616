package main

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/duration"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/plan"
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

// headline is the one thing that matters most about a tenant now. Only summary is required.
type headline struct{ summary, reason, change, remedy string }

// headline returns the most urgent finding.
func (e *explanation) headline() *headline {
	for _, check := range []func() *headline{
		e.controllerDown, e.rescueStalled, e.tenantStalled, e.hibernated, e.tenantFailing,
		e.scalerStalled, e.scalerFailing,
		e.eachComponent(e.scaleUpBlocked),
		e.inProgress, e.eachComponent(resizePending),
		e.listStorm, e.degraded, e.eachComponent(needsManualFix),
		e.eachComponent(e.overrideActive), e.paused,
		e.eachComponent(e.scaleDownBlocked), e.eachComponent(e.restartBlocked),
	} {
		if h := check(); h != nil {
			return h
		}
	}
	return &headline{summary: "Nothing needs attention."}
}

// eachComponent makes a check that returns the finding of the first component that has one.
func (e *explanation) eachComponent(check func(*v1alpha1.ScaledComponent) *headline) func() *headline {
	return func() *headline {
		for i := range e.scaler.Status.Components {
			if h := check(&e.scaler.Status.Components[i]); h != nil {
				return h
			}
		}
		return nil
	}
}

func (e *explanation) controllerDown() *headline {
	if e.downtime == 0 {
		return nil
	}
	return &headline{
		summary: "Failing: the cluster-scaler has been down for " + duration.HumanDuration(e.downtime),
		reason:  "its Lease is not being renewed, so OOM kills are not handled and the details below are outdated",
		remedy:  "run metapilot doctor; to raise a tenant's size meanwhile, use metapilot override --direct",
	}
}

func (e *explanation) tenantConditions() []metav1.Condition {
	if e.tenant == nil {
		return nil
	}
	return e.tenant.Status.Conditions
}

func conditionHeadline(summary string, c *metav1.Condition) *headline {
	return &headline{summary: fmt.Sprintf("%s (%s)", summary, c.Reason), reason: c.Message}
}

// rescueStalled is the only stall of a ClusterScaler that outranks an outage, because it is the likely cause.
func (e *explanation) rescueStalled() *headline {
	c := trueCondition(e.scaler.Status.Conditions, v1alpha1.StalledCondition)
	if c == nil || c.Reason != rescueBlockedReason && c.Reason != admissionRefusedReason {
		return nil
	}
	return e.scalerStalled()
}

func (e *explanation) scalerStalled() *headline {
	if c := trueCondition(e.scaler.Status.Conditions, v1alpha1.StalledCondition); c != nil {
		h := conditionHeadline("Stalled: the ClusterScaler needs manual action", c)
		if blocked := e.eachComponent(e.scaleUpBlocked)(); blocked != nil {
			h.change, h.remedy = blocked.change, blocked.remedy
		}
		return h
	}
	return nil
}

func (e *explanation) tenantStalled() *headline {
	if c := trueCondition(e.tenantConditions(), v1alpha1.StalledCondition); c != nil {
		if trueCondition(e.tenantConditions(), v1alpha1.AvailableCondition) != nil {
			return conditionHeadline("Stalled: the TenantCluster is still serving, but needs manual action", c)
		}
		return conditionHeadline("Stalled: the TenantCluster needs manual action", c)
	}
	return nil
}

func (e *explanation) hibernated() *headline {
	if e.tenant == nil || !e.tenant.Asleep() {
		return nil
	}
	return &headline{
		summary: string(e.tenant.Status.Hibernation.Phase) + ": spec.hibernate stops the tenant's pods, so nothing is scaled",
		remedy:  fmt.Sprintf("to start it at its last size, run metapilot wake %s -n %s", e.tenant.Name, e.tenant.Namespace),
	}
}

func (e *explanation) tenantFailing() *headline {
	status := &e.scaler.Status
	if c := apimeta.FindStatusCondition(e.tenantConditions(), v1alpha1.ReadyCondition); c != nil && c.Status == metav1.ConditionFalse {
		return conditionHeadline("Not ready: the tenant's control plane", c)
	}
	if status.Probe != nil && status.Probe.State == v1alpha1.ProbeFailing {
		return &headline{summary: "Failing: the tenant has not passed its API probe" + e.probeDuration(), reason: status.Probe.Says}
	}
	return nil
}

func (e *explanation) scalerFailing() *headline {
	status := &e.scaler.Status
	ready := apimeta.FindStatusCondition(status.Conditions, v1alpha1.ReadyCondition)
	retrying := trueCondition(status.Conditions, v1alpha1.ReconcilingCondition)
	switch {
	case ready == nil:
		return &headline{
			summary: "Not ready: the ClusterScaler has not been reconciled yet",
			remedy:  "if this persists, run metapilot doctor",
		}
	case ready.Status != metav1.ConditionTrue && (retrying == nil || retrying.Reason == actFailedReason):
		return conditionHeadline("Failing: the ClusterScaler is not Ready", ready)
	}
	return nil
}

func (e *explanation) inProgress() *headline {
	if c := trueCondition(e.scaler.Status.Conditions, v1alpha1.ReconcilingCondition); c != nil {
		return conditionHeadline("In progress: the ClusterScaler is reconciling", c)
	}
	if c := trueCondition(e.tenantConditions(), v1alpha1.ReconcilingCondition); c != nil {
		return conditionHeadline("In progress: the TenantCluster is reconciling", c)
	}
	if e.scaler.Status.ObservedGeneration != e.scaler.Generation {
		return &headline{summary: "In progress: the ClusterScaler's latest spec has not been reconciled yet"}
	}
	return nil
}

func resizePending(c *v1alpha1.ScaledComponent) *headline {
	if c.Waits == "" {
		return nil
	}
	return &headline{summary: "In progress: resizing " + c.Name, reason: c.Waits}
}

func (e *explanation) degraded() *headline {
	abnormal := abnormalConditions(e.scaler.Status.Conditions)
	if len(abnormal) == 0 {
		return nil
	}
	return conditionHeadline(fmt.Sprintf("Degraded: %s is %s", abnormal[0].Type, abnormal[0].Status), &abnormal[0])
}

// needsManualFix finds a root cause that scaling does not address.
func needsManualFix(c *v1alpha1.ScaledComponent) *headline {
	for _, cause := range c.Causes {
		if !cause.Mends {
			return &headline{summary: fmt.Sprintf("Degraded: %s (%s)", c.Name, cause.Type), reason: cause.Says, remedy: cause.Helps}
		}
	}
	return nil
}

func (e *explanation) overrideActive(c *v1alpha1.ScaledComponent) *headline {
	o := findOverride(e.scaler, c.Name)
	if o == nil || !o.Active(e.now) {
		return nil
	}
	return &headline{
		summary: fmt.Sprintf("Override active: %s, %s", c.Name, formatOverride(o, e.now)),
		remedy:  fmt.Sprintf("to end it, run metapilot -n %s override %s %s --clear", e.scaler.Namespace, targetName(e.scaler), c.Name),
	}
}

func (e *explanation) paused() *headline {
	if pause := e.scaler.Spec.Pause; pause != nil && (pause.Until == nil || e.now.Before(pause.Until.Time)) {
		return &headline{
			summary: "Paused: by the ClusterScaler" + formatUntil(pause.Until),
			reason:  pause.Reason,
			remedy:  "to resume, remove spec.pause from the ClusterScaler",
		}
	}
	for _, v := range e.scaler.Status.Policy {
		if v.Field == "pause" && strings.HasPrefix(v.From, "ScalingPolicy ") && !pauseExpired(v.Value, e.now) {
			return &headline{summary: "Paused: by " + v.From, reason: v.Value, remedy: "to resume, remove spec.pause from " + v.From}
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

func (e *explanation) scaleUpBlocked(c *v1alpha1.ScaledComponent) *headline {
	if c.Held != nil && exceedsSize(c.Held.Wants, c.Size) {
		return e.blocked("Scale-up", c)
	}
	if c.Would != nil && c.Would.Decision == v1alpha1.DecisionUp && e.mode(c.Name).Up == v1alpha1.ModeDryRun {
		return dryRunHeadline("Scale-up", "mode.up", c)
	}
	return nil
}

func (e *explanation) scaleDownBlocked(c *v1alpha1.ScaledComponent) *headline {
	if c.Held != nil && exceedsSize(c.Size, c.Held.Wants) {
		return e.blocked("Scale-down", c)
	}
	if c.Would == nil || c.Would.Decision != v1alpha1.DecisionDown {
		return nil
	}
	switch mode := e.mode(c.Name); {
	case mode.Down == v1alpha1.ModeDryRun:
		return dryRunHeadline("Scale-down", "mode.down", c)
	case mode.Down == v1alpha1.ModeAuto && mode.Up == v1alpha1.ModeDryRun: // it could not be rolled back
		return dryRunHeadline("Scale-down", "mode.up", c)
	}
	return nil
}

// restartBlocked covers the remaining blocked changes, which keep the size.
func (e *explanation) restartBlocked(c *v1alpha1.ScaledComponent) *headline {
	if c.Held == nil {
		return nil
	}
	return e.blocked("Restart", c)
}

// exceedsSize reports whether a is larger than b in any amount that both specify.
func exceedsSize(a, b v1alpha1.Size) bool {
	amounts := func(s model.Size) [5]int64 {
		return [...]int64{s.Requests.CPU, s.Requests.Memory, s.Limits.CPU, s.Limits.Memory, s.Replicas}
	}
	larger := amounts(plan.SizeOf(a))
	for i, amount := range amounts(plan.SizeOf(b)) {
		if amount > 0 && larger[i] > amount {
			return true
		}
	}
	return false
}

func (e *explanation) blocked(action string, c *v1alpha1.ScaledComponent) *headline {
	remedy := cmp.Or(guardRemedies[c.Held.Guard], "see docs/reference/guards.md")
	return &headline{
		summary: fmt.Sprintf("%s blocked: %s, by guard %s%s", action, c.Name, c.Held.Guard, formatUntil(c.Held.Until)),
		reason:  c.Held.Reason,
		change:  formatChange(c, c.Held.Wants),
		remedy:  remedy,
	}
}

func dryRunHeadline(action, modeField string, c *v1alpha1.ScaledComponent) *headline {
	return &headline{
		summary: fmt.Sprintf("%s blocked: %s, because %s is DryRun", action, c.Name, modeField),
		change:  formatChange(c, c.Would.To),
		remedy:  "to apply such changes, set " + modeField + " to Auto in the ClusterScaler or a ScalingPolicy",
	}
}

func formatChange(c *v1alpha1.ScaledComponent, desired v1alpha1.Size) string {
	changes := sizeChanges(c.Size, desired)
	if len(changes) == 0 {
		return ""
	}
	return c.Name + " " + strings.Join(changes, ", ")
}

func formatUntil(until *metav1.Time) string {
	if until == nil {
		return ""
	}
	return ", until " + formatTime(until.Time)
}

// guardRemedies has, for each guard of scaler/plan, what a user can do about a change that it blocks.
var guardRemedies = map[string]string{
	"mode":          "set mode.up and mode.down to Auto; metapilot explain policy shows where they are set",
	"pause":         "wait for the pause to end, or remove spec.pause from the ClusterScaler or ScalingPolicy",
	"freeze":        "wait for the freeze to end, or edit spec.freezes of the ScalingPolicy",
	"owner":         "stop the other field manager from setting the size and remove its field; then use metapilot override",
	"hpa":           "scale the HorizontalPodAutoscaler on another metric, or on an absolute value",
	"probe":         "restore the tenant's API server, or the cluster-scaler's access to it; see metapilot status",
	"missing-data":  "wait for more usage history; if none arrives, run metapilot doctor and metapilot explain profile WORKLOAD",
	"fleet-health":  "find the failing tenants with metapilot report; scale-down resumes after they recover",
	"cause":         "fix the root cause that is listed for the component below",
	"tolerance":     "none needed; to apply smaller changes, lower tolerancePercent",
	"cooldown":      "wait for the cooldown to end; to raise the size now, use metapilot override",
	"step":          "change the step size in the ClusterScaler or a ScalingPolicy",
	"bounds":        "change bounds.min or bounds.max; metapilot explain policy shows where they are set",
	"health":        "wait until all pods of the component are ready; see metapilot status",
	"under-way":     "wait for the previous resize; if it is stuck, check the pod's events and its node's free capacity",
	"watch":         "wait until the previous scale-down has been monitored for scaleDown.watch",
	"maintenance":   "wait for the next maintenance window, or add one to spec.maintenance",
	"fleet-budget":  "wait for the disruption budget to free up, or raise it in spec.fleet of the fleet's ScalingPolicy",
	"node-capacity": "add a larger node, or free up capacity on the pod's node",
	"admission":     "raise the ResourceQuota or LimitRange, or change the webhook that rejects the size",
	"fleet-downs":   "wait in the queue (metapilot scale-downs), or raise spec.fleet.downs in the fleet's ScalingPolicy",
}
