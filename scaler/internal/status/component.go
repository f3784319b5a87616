package status

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/estimator"
	"github.com/metapilot/metapilot/scaler/fleet"
	"github.com/metapilot/metapilot/scaler/internal/convert"
	"github.com/metapilot/metapilot/scaler/internal/hpa"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/plan"
	"github.com/metapilot/metapilot/scaler/record"
)

const (
	// maxCauses is the number of causes that the status can hold.
	maxCauses = 4
	// confidenceNoise is the smallest change in a cause's confidence, in percentage points, that is reported.
	confidenceNoise = 20
	// evidenceRefresh is how long a cause's evidence is kept. It differs in every reconcile, and each change is a write.
	evidenceRefresh = 30 * time.Minute
)

// build returns the component's entry in status.components.
func (c *Component) build() v1alpha1.ScaledComponent {
	obs, state, p := c.Observation, c.State, c.Plan
	least, oldLeast := convert.AmountsToAPI(estimator.MinRequests(state, &obs.Policy)), obs.Previous.LeastRequests
	s := v1alpha1.ScaledComponent{
		Name:          obs.Component.Name,
		TargetUID:     obs.Component.UID,
		Size:          convert.SizeToAPI(state.Size),
		Boosts:        convert.BoostsToAPI(state.Boosts),
		MeanCPU:       stableQuantity(obs.Previous.MeanCPU, resource.NewMilliQuantity(state.Profile.CPU.Mean, resource.DecimalSI)),
		LeastRequests: v1alpha1.Quantities{CPU: stableQuantity(oldLeast.CPU, least.CPU), Memory: stableQuantity(oldLeast.Memory, least.Memory)},
		Packed:        state.Packed,
		Replicas:      int32(state.Replicas),
		Says:          c.message(),
		WhyNotSmaller: c.whyNotSmaller(),
		Would:         c.Preview, // the change that a mode or a guard prevents
		Held:          c.blockedChange(),
		Turn:          QueueEntry(state, &obs.Policy, p, obs.Previous.Turn),
		Causes:        buildCauses(obs.Previous.Causes, p.Causes, state.Now),
		Kills:         convert.KillsToAPI(state.Kills),
		Idle:          convert.IdleToAPI(&p.Idle),
		Crowded:       convert.TimeToAPI(p.Idle.Crowded), // since when API requests have been queued or rejected
		Needed:        convert.TimeToAPI(p.Idle.Needed),  // when all API servers were last needed
		Grown:         convert.TimeToAPI(state.Grown),    // the last scale-up
		Shrunk:        convert.TimeToAPI(state.Shrunk),   // the last scale-down or revert
		Yields:        convert.TimeToAPI(obs.YieldUntil), // until when another field manager's size is kept
		RestartDebt:   p.Debt,                            // why the pods need a restart
		LastRecord:    cmp.Or(c.Record, obs.Previous.LastRecord),
		Waits:         record.PendingReason(state),
		UsageUnknown:  state.Metrics,
		DryRunReason:  obs.Component.DryRunReason,
		Autoscaler:    hpa.Describe(state.HPA),
	}
	if len(s.Boosts) > 0 && !s.Boosts[0].DryRun {
		s.BoostedFrom = s.Size.Requests.CPU
	}
	if state.PodsOnly {
		s.Declared = new(convert.SizeToAPI(state.Initial))
	}
	if obs.Component.Workload != nil {
		s.DeclaredCPU = convert.SizeToAPI(state.Initial).Requests.CPU
	}
	return s
}

// stableQuantity returns old while it is within 10% or 2m of next, because each change costs a status write.
func stableQuantity(old, next *resource.Quantity) *resource.Quantity {
	if next == nil || next.IsZero() {
		return nil
	}
	if amount := next.MilliValue(); old != nil && max(old.MilliValue()-amount, amount-old.MilliValue()) <= max(2, amount/10) {
		return old
	}
	return next
}

func (c *Component) message() string {
	if c.Plan.DryRun {
		return "dry run: " + plan.Explain(c.Plan)
	}
	return plan.Explain(c.Plan)
}

func (c *Component) whyNotSmaller() string {
	why := c.Plan.Smaller
	if n := c.Observation.UnmanagedReplicas; n > 0 {
		why += fmt.Sprintf("; replicas: the count stays at %d because replica autoscaling is no longer configured; "+
			"remove spec.sizing.apiServer.replicas from the TenantCluster to return to spec.replicas", n)
	}
	if c.Plan.DryRun && c.Plan.Decision == model.Down {
		return "dry run: " + why
	}
	return why
}

// blockedChange returns the change that a guard blocks, or nil. Its start time and desired size stay the same for as
// long as the same guard blocks a similar change.
func (c *Component) blockedChange() *v1alpha1.HeldChange {
	verdict := c.Plan.Held
	if verdict == nil {
		return nil
	}
	change := &v1alpha1.HeldChange{
		Guard: verdict.Guard, Reason: verdict.Says, Wants: convert.SizeToAPI(c.Plan.Wants),
		Since: metav1.NewTime(c.State.Now), Until: convert.TimeToAPI(verdict.Until),
	}
	if old := c.Observation.Previous.Held; old != nil && old.Guard == verdict.Guard {
		change.Since = old.Since
		if plan.SimilarSizes(convert.SizeFromAPI(old.Wants), c.Plan.Wants, c.State.Size) {
			change.Wants = old.Wants
		}
	}
	return change
}

// ScaleUpBlocked reports whether a guard blocks an increase. A blocked scale-down or restart can wait.
func ScaleUpBlocked(c *v1alpha1.ScaledComponent) bool {
	return c.Held != nil && convert.SizeFromAPI(c.Held.Wants).Exceeds(convert.SizeFromAPI(c.Size))
}

// QueueEntry returns the component's entry in the scale-down queue, or nil if it has no scale-down that waits only for
// the queue. p.Lower is the target of that scale-down. The budget tracker reads these entries from the status.
func QueueEntry(state *model.Observed, policy *model.Policy, p *model.Plan, old *v1alpha1.Turn) *v1alpha1.Turn {
	if p.Lower == (model.Size{}) || p.Lower == state.Size || p.Decision == model.Down && !p.DryRun {
		return nil
	}
	risk := fleet.RiskOf(&fleet.Step{Observed: state, To: p.Lower})
	entry := &v1alpha1.Turn{
		To:     convert.SizeToAPI(p.Lower),
		Saving: *record.Saving(state, state.Size, p.Lower),
		Risk:   int32(risk.Points),
		Risks:  risk.Reasons,
		Since:  *convert.TimeToAPI(state.Now),
		DryRun: policy.Up != model.Auto || policy.Down != model.Auto && !p.ReturnsCPU,
	}
	if old != nil {
		entry.Since = old.Since
	}
	return entry
}

// buildCauses returns the causes to report, or the old ones if the difference is only noise.
func buildCauses(old []v1alpha1.Cause, found []model.Cause, now time.Time) []v1alpha1.Cause {
	causes := convert.CausesToAPI(found[:min(len(found), maxCauses)])
	changed := len(causes) != len(old)
	for i := range causes {
		c := &causes[i]
		c.MeasuredTime = convert.TimeToAPI(now)
		c.Since = convert.TimeToAPI(now)
		j := slices.IndexFunc(old, func(o v1alpha1.Cause) bool { return o.Type == c.Type })
		if j >= 0 && old[j].Since != nil {
			c.Since = old[j].Since
		}
		changed = changed || j < 0 || !similarCauses(&old[j], c)
	}
	if !changed {
		return old
	}
	return causes
}

func similarCauses(a, b *v1alpha1.Cause) bool {
	if a.MeasuredTime == nil || b.MeasuredTime.Sub(a.MeasuredTime.Time) >= evidenceRefresh {
		return false
	}
	gap := max(a.ConfidencePercent-b.ConfidencePercent, b.ConfidencePercent-a.ConfidencePercent)
	return a.Since.Equal(b.Since) && a.Says == b.Says && a.Helps == b.Helps && a.Mends == b.Mends && gap < confidenceNoise
}
