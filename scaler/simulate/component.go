package simulate

import (
	"cmp"
	"reflect"
	"slices"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/calendar"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/plan"
	"github.com/metapilot/metapilot/scaler/policy"
	"github.com/metapilot/metapilot/scaler/replay"
	"github.com/metapilot/metapilot/scaler/report"
	"github.com/metapilot/metapilot/scaler/snapshot"
)

// rules are all that one side says about a component, but for pauses.
type rules struct {
	policy  model.Policy
	windows []v1alpha1.MaintenanceWindow
	freezes []v1alpha1.Freeze
	layers  *policy.Layers
}

func rulesOf(l *policy.Layers, component string) rules {
	r := rules{policy: l.Of(component).Policy, layers: l}
	r.policy.Paused, r.policy.PausedUntil = "", time.Time{} // unplayedPause says why
	r.windows, _ = l.Maintenance()
	for _, p := range l.Policies() {
		r.freezes = append(r.freezes, p.Spec.Freezes...)
	}
	return r
}

// same tells whether both say the same, whoever says it.
func (r *rules) same(o *rules) bool {
	return reflect.DeepEqual(r.policy, o.policy) && reflect.DeepEqual(r.windows, o.windows) && reflect.DeepEqual(r.freezes, o.freezes)
}

// schedules returns the state of freezes and maintenance windows by time. Without any, it is constant, and the policies
// are not searched at each decision.
func (r *rules) schedules(from time.Time) (freeze func(time.Time) model.Freeze, windows func(time.Time) model.Maintenance) {
	when := calendar.New()
	initial, _ := when.Maintenance(r.layers, from)
	freeze = func(now time.Time) model.Freeze {
		if len(r.freezes) == 0 {
			return model.Freeze{}
		}
		return when.Freeze(r.layers, now)
	}
	return freeze, func(now time.Time) model.Maintenance {
		if len(r.windows) == 0 {
			return initial
		}
		m, _ := when.Maintenance(r.layers, now)
		return m
	}
}

// course of a component by one side.
type course struct {
	from, to model.Size
	lowest   model.Amounts
	killed   time.Time
	downs    []time.Time
	last     model.Plan // at the end
	totals   replay.Totals
}

func (c *course) course() report.Course {
	told := report.Course{Side: report.SideOf(&c.totals), From: plan.InAPI(c.from), To: plan.InAPI(c.to), Lowest: c.lowest, Killed: c.killed}
	if held := c.last.Held; held != nil {
		told.Held = &report.Standing{Guard: held.Guard, Says: held.Says, Wants: plan.InAPI(c.last.Wants)}
	}
	return told
}

// compare two sides of a component. Where they say the same, one run is both.
func (s *Simulation) compare(h *snapshot.Header, c *snapshot.Component, before, after rules) (old, next course) {
	needs := needsOf(h, c)
	if from, to := before.policy.TargetExceedance, after.policy.TargetExceedance; from != to {
		return s.run(h, s.calibrated(h, c, from), needs, before), s.run(h, s.calibrated(h, c, to), needs, after)
	}
	old = s.run(h, c, needs, before)
	if before.same(&after) {
		return old, old
	}
	return old, s.run(h, c, needs, after)
}

// calibrated returns the component with the CPU recommendations that another target exceedance would have given.
func (s *Simulation) calibrated(h *snapshot.Header, c *snapshot.Component, targetExceedance string) *snapshot.Component {
	if s.Recommender == nil {
		return c
	}
	spec, other := &v1alpha1.WorkloadProfileSpec{TargetExceedance: targetExceedance}, *c
	other.Advice.CPU = s.Recommender.Advise(h, c.Name, spec, c.Advice.Algorithm, c.CPU, c.Memory).CPU
	return &other
}

// needsOf a component: what it used, and where it was killed, more than the limit of that time.
func needsOf(h *snapshot.Header, c *snapshot.Component) []replay.Need {
	needs := make([]replay.Need, h.Steps())
	for i := range needs {
		cpu, memory := c.CPU[i], c.Memory[i]
		needs[i] = replay.Need{Unknown: cpu < 0 || memory < 0, CPU: int64(cpu), Memory: int64(memory) * mi}
	}
	for _, k := range c.Kills {
		if i := int(k.At.Sub(h.From) / h.Step()); i >= 0 && i < len(needs) {
			needs[i].Unknown, needs[i].CPU, needs[i].Memory = false, max(needs[i].CPU, 0), max(needs[i].Memory, k.Limit+mi)
		}
	}
	return needs
}

func (s *Simulation) run(h *snapshot.Header, c *snapshot.Component, needs []replay.Need, by rules) course {
	way := course{from: plan.SizeOf(c.Began)}
	freeze, windows := by.schedules(h.From)
	// The replay starts with the first sample, because the component may not have existed before it.
	first := max(slices.IndexFunc(needs, func(n replay.Need) bool { return !n.Unknown }), 0)
	skipped := time.Duration(first) * h.Step()
	run := replay.New(replay.Component{
		Name: c.Name, Quorum: c.Quorum, Replaced: c.Replaced, GoMemLimit: c.GoMemLimit, Replicas: int(c.Replicas), Size: plan.SizeOf(c.Began),
		Initial: plan.SizeOf(c.Initial),
	}, replay.Config{
		From: h.From.Add(skipped), Policy: replay.Always(by.policy), Profile: &advice{header: h, skipped: skipped, of: &c.Advice, begin: s.Lessons},
		Freeze: freeze, Windows: windows,
		Tell: func(now time.Time, p *model.Plan) {
			if p.Decision == model.Down && p.Acts() { // requests that follow take no turn of the fleet
				way.downs = append(way.downs, now)
			}
		},
	})
	for _, need := range needs[first:] {
		step := run.Go(h.Step(), need)
		if step.Kills > 0 && way.killed.IsZero() {
			way.killed = step.At
		}
		way.lowest.CPU = lower(way.lowest.CPU, step.Size.Steered(model.CPU))
		way.lowest.Memory = lower(way.lowest.Memory, step.Size.Steered(model.Memory))
	}
	way.to, way.totals = run.Size(), run.Totals()
	way.last = run.Decide()
	return way
}

func lower(a, b int64) int64 {
	return min(cmp.Or(a, b), cmp.Or(b, a))
}
