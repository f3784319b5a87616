package explain

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/plan"
)

// Blocked reports whether a guard denies a component resources that it needs. Routine waits do not count: those of a
// scale-down, a restart, a change within the tolerance or cooldown, or a larger memory request without an OOM kill.
func Blocked(c *v1alpha1.ScaledComponent) bool {
	if c.Held == nil || c.Held.Guard == "tolerance" || c.Held.Guard == "cooldown" { // Held is the blocked change.
		return false
	}
	size := plan.SizeOf(c.Size)
	desired := plan.SizeOf(c.Held.Wants).ComparableTo(size)
	grows := func(r model.Resource) bool { return desired.Amount(r) > size.Amount(r) }
	return grows(model.CPU) || grows(model.Memory) || grows(model.Replicas) || desired.Limits.CPU > size.Limits.CPU ||
		len(c.Kills) > 0 && desired.Requests.Memory > size.Requests.Memory
}

func (e *Explanation) scaleUpBlocked(c *v1alpha1.ScaledComponent) *Headline {
	switch {
	case Blocked(c):
		return &Headline{
			Summary: fmt.Sprintf("Scale-up blocked: %s, by guard %s%s", c.Name, c.Held.Guard, formatUntil(c.Held.Until)),
			Reason:  c.Held.Reason,
			Change:  c.Name + " " + formatChange(c, c.Held.Wants),
			Remedy:  GuardRemedy(c.Held.Guard),
		}
	// Would is the decision of a dry run.
	case c.Would != nil && c.Would.Decision == v1alpha1.DecisionUp && e.Mode(c.Name).Up == v1alpha1.ModeDryRun:
		return &Headline{
			Summary: fmt.Sprintf("Scale-up blocked: %s, because mode.up is DryRun", c.Name),
			Change:  c.Name + " " + formatChange(c, c.Would.To),
			Remedy:  "to apply such changes, set mode.up to Auto in the ClusterScaler or a ScalingPolicy",
		}
	}
	return nil
}

// rescueLimited reports a recent emergency scale-up that a quota, a LimitRange or node capacity reduced.
func (e *Explanation) rescueLimited(c *v1alpha1.ScaledComponent) *Headline {
	r := e.lastChange(c)
	if r == nil || !model.IsRescue(r.Spec.Source) || e.Now.Sub(r.Spec.DecidedAt.Time) > recentKillWindow {
		return nil
	}
	for _, v := range slices.Backward(r.Spec.Guards) {
		if !v.Held && v.Says != "" && (v.Guard == "admission" || v.Guard == "node-capacity") { // reduced, not blocked
			return &Headline{
				Summary: fmt.Sprintf("Scale-up limited %s ago: %s, by guard %s", FormatAge(r.Spec.DecidedAt.Time, e.Now), c.Name, v.Guard),
				Reason:  v.Says,
				Remedy:  "before it needs more, " + GuardRemedy(v.Guard),
			}
		}
	}
	return nil
}

func formatChange(c *v1alpha1.ScaledComponent, desired v1alpha1.Size) string {
	return strings.Join(SizeChanges(c.Size, desired), ", ")
}

func formatUntil(until *metav1.Time) string {
	if until == nil {
		return ""
	}
	return ", until " + FormatTime(until.Time)
}

// GuardRemedy returns what a user can do about a change that a guard blocks.
func GuardRemedy(guard string) string {
	return cmp.Or(guardRemedies[guard], "see docs/reference/guards.md")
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
	"cause":         "fix the root cause that metapilot explain lists for the component",
	"tolerance":     "none needed; to apply smaller changes, lower tolerancePercent",
	"cooldown":      "wait for the cooldown to end; to raise the size now, use metapilot override",
	"step":          "change the step size in the ClusterScaler or a ScalingPolicy",
	"bounds":        "change bounds.min or bounds.max; metapilot explain policy shows where they are set",
	"health":        "wait until all pods of the component are ready; see metapilot status",
	"under-way":     "wait for the previous resize; if it is stuck, check the pod's events and its node's free capacity",
	"watch":         "wait until the previous scale-down has been monitored for scaleDown.watch",
	"maintenance":   "wait for the next maintenance window, or add one to spec.maintenance",
	"fleet-budget":  "wait for the fleet's budget to free up, or raise it in spec.fleet of the fleet's ScalingPolicy",
	"node-capacity": "add a larger node, or free up capacity on the pod's node",
	"admission":     "raise the ResourceQuota or LimitRange, or change the webhook that rejects the size",
	"fleet-downs":   "wait in the queue (metapilot scale-downs), or raise spec.fleet.downs in the fleet's ScalingPolicy",
}
