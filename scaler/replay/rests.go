package replay

import (
	"cmp"
	"slices"
	"time"

	"github.com/metapilot/metapilot/internal/timeutil"
	"github.com/metapilot/metapilot/scaler/estimator"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/plan"
)

// plain estimators say what they propose, and are cheap where that is nothing. The others explain at length why they propose nothing; asks knows when.
var plain = slices.DeleteFunc(slices.Clone(estimator.All), func(e estimator.Estimator) bool {
	return slices.Contains([]string{
		"cpu-profile", "memory-profile", "cpu-size", "memory-size", "list-room", "memory-request",
		"memory-initial", "memory-peer",
	}, e.Name)
})

// calm: nothing calls for more, for a restart or for a step back, so that a decision can only be to stay or to go down.
func (r *Run) calm() bool {
	o, p := &r.o, &r.policy
	if o.Metrics != "" || !r.down.until.IsZero() || r.asks() {
		return false
	}
	if _, watched := estimator.Watched(o, p); watched || plan.Debt(o, p) != "" {
		return false
	}
	for i := range plain {
		if plain[i].Propose(o, p).Value > 0 {
			return false
		}
	}
	return true
}

// asks reports whether the profile or the size table calls for a scale-up.
func (r *Run) asks() bool {
	o, p := &r.o, &r.policy
	for _, of := range [...]model.Resource{model.CPU, model.Memory} {
		if p.BySize && max(o.BySize.Floor.Of(of), o.BySize.Fleet.Of(of).Amount) > o.Size.Steered(of) {
			return true
		}
		if estimator.Asks(o, p, of) {
			return true
		}
	}
	return !o.Replaced && estimator.Asks(o, p, model.MemoryRequest)
}

// mood is all that a calm decision rests on beside the time. In the same one it is the same, until something that it has named is over.
type mood struct {
	calm        bool
	policy      *model.Policy
	size        model.Size
	killed      int
	cpu, memory wish
	request     wish  // for a lower memory request
	headroom    int64 // for lists, which a wish for a lower limit stops at
	windows     model.Maintenance
	freeze      model.Freeze
	turn        model.Turn
}

// wish for less of a resource.
type wish struct {
	to   int64  // zero for none, and deep for so much less that steps are what counts
	thin string // why too little is known for it
}

const deep = -1

// feel the mood of now, and go on with the spells of too much size.
func (r *Run) feel(given *model.Policy) mood {
	o, p := &r.o, &r.policy
	for _, of := range [...]model.Resource{model.CPU, model.Memory, model.MemoryRequest} {
		*r.spells.Of(of) = estimator.NextIdle(o, p, of)
	}
	m := mood{calm: true, policy: given, size: o.Size, killed: r.killed, cpu: r.wish(model.CPU), memory: r.wish(model.Memory), request: r.wish(model.MemoryRequest)}
	if m.memory.to != 0 {
		m.headroom = estimator.ListRoom(o, p).Value
	}
	if !m.rests() {
		r.surround()
		m.windows, m.freeze, m.turn = o.Windows, o.Freeze, o.Turn
	}
	return m
}

// rests: there is no wish at all, and plan.Decide would say so in many words.
func (m *mood) rests() bool {
	return m.calm && m.cpu.to == 0 && m.memory.to == 0 && m.request.to == 0
}

// wish for less of a resource, as the estimator by profile proposes it.
func (r *Run) wish(of model.Resource) wish {
	o, p, s := &r.o, &r.policy, r.spells.Of(of)
	if s.Since.IsZero() {
		return wish{}
	}
	have, shrinks := o.Size.Steered(of), estimator.Shrinks(o, p, of)
	if o.Now.Sub(s.Since) < shrinks.Window {
		return wish{}
	}
	to := estimator.Enough(o, p, of, s)
	if to >= have || of == model.Memory && have <= o.Initial.Limits.Memory {
		return wish{}
	}
	if to < have-have*max(shrinks.Step, p.Tolerance)/100-coarse.Of(of) {
		to = deep
	}
	return wish{to, cmp.Or(estimator.Blind(o), o.Profile.Thin(of, o.Now, p.History))}
}

// coarse is more than what sizes are rounded by.
var coarse = model.Amounts{CPU: 20, Memory: 2 << 20}

// again is the last decision once more, or none.
func (r *Run) again(m mood) {
	r.o.Idle = r.spells
	if m.rests() {
		r.wait, r.holding, r.would, r.lower, r.mood = 0, "", model.Stay, model.Size{}, m
		return
	}
	if !r.held.IsZero() {
		r.wait = max(r.held.Sub(r.o.Now), time.Second)
	}
}

// until when a decision stands in the same mood: no guard's word is over, and it is not to be told again.
func (r *Run) until(p *model.Plan) time.Time {
	if p.Acts() {
		return time.Time{}
	}
	end := r.o.Now.Add(24 * time.Hour)
	if p.DryRun {
		recorded := r.o.LastDown.At
		if p.Decision != model.Down {
			recorded = r.o.Last.At
		}
		end = timeutil.Earlier(end, recorded.Add(plan.DownAgain))
	}
	r.held = time.Time{}
	if p.Held != nil {
		r.held = p.Held.Until
	}
	for i := range p.Verdicts {
		if v := &p.Verdicts[i]; !v.Until.IsZero() {
			end = timeutil.Earlier(end, v.Until)
		}
	}
	return end
}
