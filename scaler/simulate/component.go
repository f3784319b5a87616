package simulate

import (
	"cmp"
	"reflect"
	"slices"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/calendar"
	"github.com/metapilot/metapilot/scaler/internal/boost"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/plan"
	"github.com/metapilot/metapilot/scaler/policy"
	"github.com/metapilot/metapilot/scaler/replay"
	"github.com/metapilot/metapilot/scaler/report"
	"github.com/metapilot/metapilot/scaler/snapshot"
)

// rules are a component's effective settings in one revision, without pauses.
type rules struct {
	policy  model.Policy
	windows []v1alpha1.MaintenanceWindow
	freezes []v1alpha1.Freeze
	layers  *policy.Layers
}

func rulesOf(l *policy.Layers, component string) rules {
	r := rules{policy: l.Of(component).Policy, layers: l}
	r.policy.Paused, r.policy.PausedUntil = "", time.Time{} // See pauseCaveats.
	r.windows, _ = l.Maintenance()
	for _, p := range l.Policies() {
		r.freezes = append(r.freezes, p.Spec.Freezes...)
	}
	return r
}

// equal compares the settings, regardless of which objects set them.
func (r *rules) equal(o *rules) bool {
	return reflect.DeepEqual(r.policy, o.policy) && reflect.DeepEqual(r.windows, o.windows) && reflect.DeepEqual(r.freezes, o.freezes)
}

// schedules returns functions that give the state of the freezes and of the maintenance windows at a time. If none are
// configured, they return a constant, so that the policies are not searched at each decision.
func (r *rules) schedules(from time.Time) (freeze func(time.Time) model.Freeze, windows func(time.Time) model.Maintenance) {
	cal := calendar.New()
	initial, _ := cal.Maintenance(r.layers, from)
	freeze = func(now time.Time) model.Freeze {
		if len(r.freezes) == 0 {
			return model.Freeze{}
		}
		return cal.Freeze(r.layers, now)
	}
	return freeze, func(now time.Time) model.Maintenance {
		if len(r.windows) == 0 {
			return initial
		}
		m, _ := cal.Maintenance(r.layers, now)
		return m
	}
}

// replayResult is the result of replaying one component under one set of rules.
type replayResult struct {
	from, to   model.Size
	lowest     model.Amounts
	firstKill  time.Time
	scaleDowns []time.Time
	finalPlan  model.Plan // the plan at the end of the replay
	totals     replay.Totals
}

func (result *replayResult) toReport() report.Outcome {
	converted := report.Outcome{
		Side: report.TotalsOf(&result.totals), From: plan.SizeToAPI(result.from), To: plan.SizeToAPI(result.to),
		Lowest: result.lowest, Killed: result.firstKill,
	}
	if blocked := result.finalPlan.Held; blocked != nil {
		converted.Held = &report.BlockedChange{Guard: blocked.Guard, Says: blocked.Says, Wants: plan.SizeToAPI(result.finalPlan.Wants)}
	}
	return converted
}

// compare replays a component under both sets of rules, or once if they are equal.
func (s *Simulation) compare(h *snapshot.Header, c *snapshot.Component, before, after rules) (old, next replayResult) {
	demand := demandOf(h, c)
	if from, to := before.policy.TargetExceedance, after.policy.TargetExceedance; from != to {
		return s.run(h, s.recalibrated(h, c, from), demand, before),
			s.run(h, s.recalibrated(h, c, to), demand, after)
	}
	old = s.run(h, c, demand, before)
	if before.equal(&after) {
		return old, old
	}
	return old, s.run(h, c, demand, after)
}

// recalibrated returns the component with the CPU recommendations that another target exceedance would have given.
func (s *Simulation) recalibrated(h *snapshot.Header, c *snapshot.Component, targetExceedance string) *snapshot.Component {
	if s.Recommender == nil {
		return c
	}
	spec, other := &v1alpha1.WorkloadProfileSpec{TargetExceedance: targetExceedance}, *c
	other.Advice.CPU = s.Recommender.Advise(h, c.Name, spec, c.Advice.Algorithm, c.CPU, c.Memory).CPU
	return &other
}

// demandOf returns the recorded usage. In a step with an OOM kill, the demand is just above the limit of that time.
func demandOf(h *snapshot.Header, c *snapshot.Component) []replay.Demand {
	demand := make([]replay.Demand, h.Steps())
	for i := range demand {
		cpu, memory := c.CPU[i], c.Memory[i]
		demand[i] = replay.Demand{Unknown: cpu < 0 || memory < 0, CPU: int64(cpu), Memory: int64(memory) * mi}
	}
	for _, k := range c.Kills {
		if i := int(k.At.Sub(h.From) / h.Step()); i >= 0 && i < len(demand) {
			demand[i].Unknown, demand[i].CPU, demand[i].Memory = false, max(demand[i].CPU, 0), max(demand[i].Memory, k.Limit+mi)
		}
	}
	return demand
}

// run replays the recorded demand of one component under one set of rules.
func (s *Simulation) run(h *snapshot.Header, c *snapshot.Component, demand []replay.Demand, config rules) replayResult {
	result := replayResult{from: plan.SizeOf(c.Began)} // Began is the size at the start of the snapshot.
	freeze, windows := config.schedules(h.From)
	// The replay starts with the first sample, because the component may not have existed before it.
	first := max(slices.IndexFunc(demand, func(n replay.Demand) bool { return !n.Unknown }), 0)
	skipped := time.Duration(first) * h.Step()
	run := replay.New(replay.Component{
		Name: c.Name, Quorum: c.Quorum, Replaced: c.Replaced, GoMemLimit: c.GoMemLimit, Packed: c.Packed,
		Replicas: int(c.Replicas), Size: plan.SizeOf(c.Began), Initial: plan.SizeOf(c.Initial),
	}, replay.Config{
		From: h.From.Add(skipped), Policy: replay.Always(config.policy), Profile: &recordedProfile{header: h, skipped: skipped, advice: &c.Advice, newFloor: s.Lessons},
		Freeze: freeze, Windows: windows,
		Tell: func(now time.Time, p *model.Plan) { // called for each decision that would be recorded
			if p.Decision == model.Down && p.Acts() { // Follow decisions do not use the fleet's budget.
				result.scaleDowns = append(result.scaleDowns, now)
			}
		},
	})
	for _, current := range demand[first:] {
		step := run.Advance(h.Step(), current)
		if step.Kills > 0 && result.firstKill.IsZero() {
			result.firstKill = step.At
		}
		result.lowest.CPU = minNonZero(result.lowest.CPU, step.Size.Amount(model.CPU))
		result.lowest.Memory = minNonZero(result.lowest.Memory, step.Size.Amount(model.Memory))
	}
	result.to, result.totals = run.Size(), run.Totals()
	result.finalPlan = run.Decide()
	return result
}

// differenceOf describes the replays of a component under the old and the new rules. p is the new policy.
func differenceOf(
	scaler *snapshot.Scaler, c *snapshot.Component, p *model.Policy, old, next *replayResult,
) report.ComponentDifference {
	// Usage above the request is intended only if packing has chosen that request.
	packable := boost.SettingsAllowPacking(p, plan.SizeOf(c.Size), c.Replaced)
	capped := p.Max.CPU > 0 && next.to.Amount(model.CPU) >= p.Max.CPU
	d := report.ComponentDifference{
		Namespace: scaler.Namespace, Scaler: scaler.Name, Component: c.Name,
		Packed: c.Packed && packable && !capped, Old: old.toReport(), New: next.toReport(),
	}
	d.Describe()
	return d
}

func minNonZero(a, b int64) int64 {
	return min(cmp.Or(a, b), cmp.Or(b, a))
}
