package report

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/format/render"
	"github.com/metapilot/metapilot/scaler/plan"
)

// risk is one reason why a tenant needs attention. Tenants are ranked by the sum of their risks' points.
type risk struct {
	points  int
	message string
}

// risksOfComponent returns the risks in a component's status. Blocked scale-ups get the most points, then past
// failures, then missing data.
func (b *Builder) risksOfComponent(c *v1alpha1.ScaledComponent) (all []risk) {
	add := func(points int, message string) { all = append(all, risk{points, truncate(c.Name + ": " + message)}) }
	if blocked := c.Held; blocked != nil && grows(plan.SizeOf(c.Size), plan.SizeOf(blocked.Wants)) && !requestIsQueued(c) {
		age := formatAge(b.options.To.Sub(blocked.Since.Time))
		add(40, fmt.Sprintf("scale-up blocked by guard %s for %s: %s", blocked.Guard, age, blocked.Reason))
	}
	if c.Waits != "" { // Waits is why a resize has not reached all pods.
		add(30, c.Waits)
	}
	needsManualFix := func(cause v1alpha1.Cause) bool { return !cause.Mends } // Mends: the scaler fixes it.
	if i := slices.IndexFunc(c.Causes, needsManualFix); i >= 0 {
		add(25, c.Causes[i].Type+": "+c.Causes[i].Says)
	}
	if n := b.countKills(c.Kills); n > 0 {
		add(min(20*n, 50), render.Count(n, "OOM kill"))
	}
	if c.UsageUnknown != "" {
		add(15, "usage is unknown: "+c.UsageUnknown)
	}
	if c.RestartDebt != "" {
		add(5, "a restart is pending")
	}
	return all
}

// requestIsQueued reports whether the blocked change is only a larger memory request that waits for the fleet's budget.
func requestIsQueued(c *v1alpha1.ScaledComponent) bool {
	have, want := plan.SizeOf(c.Size), plan.SizeOf(c.Held.Wants)
	want.Requests.Memory = have.Requests.Memory
	return c.Held.Guard == "fleet-budget" && !grows(have, want)
}

// risksOf returns the risks in a ClusterScaler's status.
func (b *Builder) risksOf(cs *v1alpha1.ClusterScaler) (all []risk) {
	stalled := apimeta.FindStatusCondition(cs.Status.Conditions, v1alpha1.StalledCondition)
	switch {
	case stalled != nil && stalled.Status == metav1.ConditionTrue:
		all = append(all, risk{40, stalled.Reason + ": " + stalled.Message})
	case apimeta.FindStatusCondition(cs.Status.Conditions, v1alpha1.ReadyCondition) == nil:
		all = append(all, risk{30, "not yet reconciled by the cluster-scaler"})
	case cs.Status.Mode.Up == v1alpha1.ModeOff || cs.Status.Mode.Up == v1alpha1.ModeDryRun:
		all = append(all, risk{10, "mode.up is " + string(cs.Status.Mode.Up) + ": no automatic scale-up"})
	}
	if p := cs.Status.Probe; p != nil && p.State == v1alpha1.ProbeFailing {
		all = append(all, risk{60, "API probe is failing: " + p.Says})
	}
	for i := range cs.Status.Components {
		all = append(all, b.risksOfComponent(&cs.Status.Components[i])...)
	}
	return all
}

// outcomePoints weighs the bad outcomes of a decision.
var outcomePoints = map[v1alpha1.RecordPhase]int{
	v1alpha1.PhaseFailed: 25, v1alpha1.PhaseEscalated: 20, v1alpha1.PhaseRegretted: 20, v1alpha1.PhaseDegraded: 15,
}

func risksOfRecord(r *v1alpha1.ScalingRecord) []risk {
	points := outcomePoints[r.Status.Phase]
	if points == 0 {
		return nil
	}
	return []risk{{points, truncate(fmt.Sprintf("%s: %s %s: %s", r.Spec.Component, r.Spec.Decision, r.Status.Phase, r.Status.Message))}}
}

// maxRisk caps a tenant's points.
const maxRisk = 100

// maxReasons is the number of risks that are shown for a tenant.
const maxReasons = 3

func (t *tenant) risk() int32 {
	sum := 0
	for _, r := range t.risks {
		sum += r.points
	}
	return int32(min(sum, maxRisk))
}

// topReasons returns the messages of the highest risks, without duplicates.
func (t *tenant) topReasons() (all []string) {
	worst := slices.SortedFunc(slices.Values(t.risks), func(a, b risk) int { return cmp.Or(cmp.Compare(b.points, a.points), cmp.Compare(a.message, b.message)) })
	for _, r := range worst {
		if message := truncate(r.message); len(all) < maxReasons && !slices.Contains(all, message) {
			all = append(all, message)
		}
	}
	return all
}

func (b *Builder) riskiest() v1alpha1.ReportTenants {
	return b.topTenants(func(t *tenant) float64 { return float64(t.risk()) })
}

func (b *Builder) saving() v1alpha1.ReportTenants {
	return b.topTenants(func(t *tenant) float64 { return coreEquivalent(t.pending.saved) })
}

// topTenants returns the tenants with the highest positive score.
func (b *Builder) topTenants(score func(*tenant) float64) (found v1alpha1.ReportTenants) {
	var all []*tenant
	for _, t := range b.tenants {
		if score(t) > 0 {
			all = append(all, t)
		}
	}
	slices.SortFunc(all, func(x, y *tenant) int {
		return cmp.Or(cmp.Compare(score(y), score(x)), cmp.Compare(x.namespace, y.namespace), cmp.Compare(x.scaler, y.scaler))
	})
	found.More = int32(max(0, len(all)-b.options.Top))
	for _, t := range all[:min(len(all), b.options.Top)] {
		found.Tenants = append(found.Tenants, t.toAPI())
	}
	return found
}

func (t *tenant) toAPI() v1alpha1.ReportTenant {
	result := v1alpha1.ReportTenant{
		Namespace: t.namespace, Name: t.name, Scaler: t.scaler, Risk: t.risk(), Risks: t.topReasons(),
		Added: plan.SizeToAPI(t.pending.added), Saved: plan.SizeToAPI(t.pending.saved),
	}
	for _, s := range slices.Sorted(slices.Values(t.steps))[:min(len(t.steps), 6)] {
		result.Steps = append(result.Steps, truncate(s))
	}
	return result
}

func formatAge(d time.Duration) string {
	switch {
	case d >= 48*time.Hour:
		return fmt.Sprintf("%dd", d/(24*time.Hour))
	case d >= 2*time.Hour:
		return fmt.Sprintf("%dh", d/time.Hour)
	}
	return fmt.Sprintf("%dm", max(d, 0)/time.Minute)
}
