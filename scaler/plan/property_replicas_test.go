package plan

import (
	"testing"
	"time"

	"github.com/metapilot/metapilot/scaler/model"
)

// count decides about the number of pods of every third component, which may have just been too many, or too few.
func (d dice) count(o *model.Observed, p *model.Policy) {
	if !d.one(3) {
		return
	}
	if d.one(2) {
		d.tooMany(o)
	}
	p.Replicas.Min = 1 + d.Int64N(3)
	p.Replicas.Max = p.Replicas.Min + d.Int64N(3)
	o.Size.Replicas, o.Replicas, o.Asked = int64(len(o.Pods)), len(o.Pods), 1+d.IntN(2)
	if d.one(3) {
		o.Idle.Crowded = start.Add(-d.span(10 * time.Minute))
	}
	if d.one(3) {
		o.Idle.Needed = start.Add(-d.span(300 * time.Hour))
	}
	for _, last := range [...]*model.PastDecision{&o.Carried, &o.Lowered, &o.LastDown, &o.Last, &o.Reverted} { // as what a scaler remembers is compared
		last.From, last.To = last.From.ComparableTo(o.Size), last.To.ComparableTo(o.Size)
	}
	if d.one(6) {
		before := o.Size
		before.Replicas++
		o.Remember(model.PastDecision{Decision: model.Down, From: before, To: o.Size, At: start.Add(-d.span(2 * time.Hour)), Stored: true})
	}
}

// tooMany pods, each of which has the right size.
func (d dice) tooMany(o *model.Observed) {
	for len(o.Pods) < 3 {
		o.Pods = append(o.Pods, o.Pods[0])
	}
	d.oversize(o)
	o.Lowered, o.LastDown, o.Carried, o.Shrunk, o.Regretted, o.Kills = model.PastDecision{}, model.PastDecision{}, model.PastDecision{}, time.Time{}, time.Time{}, nil
	for _, r := range [...]model.Resource{model.CPU, model.Memory} {
		*o.Profile.Of(r) = model.Recommendation{Target: o.Size.Amount(r) * (40 + d.Int64N(30)) / 100, Since: start.Add(-23*time.Hour - d.span(72*time.Hour))}
	}
	o.Idle = model.IdlePeriods{Replicas: model.Idle{Since: start.Add(-11*time.Hour - d.span(20*time.Hour)), Seen: start.Add(-d.span(4 * time.Minute)), Highest: 1 + d.Int64N(2)}}
	for i := range o.Pods {
		o.Pods[i].Reading = model.Reading{At: start, Over: time.Minute, APIServer: &model.APIServer{Levels: []model.PriorityLevel{{Name: "x", Seats: 10, Executing: d.Float64() * 8}}}}
	}
}

// checkCount: pods come and go one by one, between what the policy and the user ask for; none goes together with anything else, nor without everything
// being known; and where replicas are not autoscaled, the plan does not mention them.
func checkCount(t *testing.T, o *model.Observed, p *model.Policy, plan *model.Plan) {
	from, to := plan.From.Replicas, plan.To.Replicas
	switch {
	case p.Replicas.Max == 0:
		if s := &plan.Idle; from != 0 || to != 0 || plan.Wants.Replicas != 0 || *s != (model.IdlePeriods{CPU: s.CPU, Memory: s.Memory, MemoryRequest: s.MemoryRequest}) {
			t.Errorf("nobody decides about the number of pods, and it goes from %d to %d", from, to)
		}
	case to > from:
		if to != from+1 || to > max(p.Replicas.Max, o.Lowered.From.Replicas) {
			t.Errorf("from %d pods to %d, of %d that there may be", from, to, p.Replicas.Max)
		}
	case to < from && plan.Decision == model.Down:
		checkFewer(t, o, p, plan)
	}
}

func checkFewer(t *testing.T, o *model.Observed, p *model.Policy, plan *model.Plan) {
	for _, one := range plan.Proposals {
		if one.Value > plan.From.Amount(one.Resource) {
			t.Errorf("a pod goes although %s calls for more %s", one.Estimator, one.Resource)
		}
	}
	from, to := plan.From.Replicas, plan.To.Replicas
	if least := max(p.Replicas.Min, int64(o.Asked)); to != from-1 || to < least || plan.To.Pod() != plan.From.Pod() {
		t.Errorf("from %d pods to %d, and there have to be %d: %s", from, to, least, Explain(plan))
	}
	if o.Now.Sub(o.Idle.Replicas.Since) < p.DownWindow || o.Now.Sub(o.Idle.Needed) < 7*24*time.Hour || crowds(o, p, to) {
		t.Errorf("from %d pods to %d, although that is not known to be enough: %s", from, to, Explain(plan))
	}
}

// crowds reports whether so many pods would exceed their target, or nine tenths of their seats, under the current load.
func crowds(o *model.Observed, p *model.Policy, pods int64) bool {
	used, seats := int64(0), 0.0
	for i := range o.Pods {
		usage := o.Pods[i].Usage
		used += usage[len(usage)-1].CPU
		seats += o.Pods[i].Reading.APIServer.Levels[0].Executing
	}
	return used*100 > pods*o.Size.Requests.CPU*p.CPUTarget || seats > float64(pods)*9
}
