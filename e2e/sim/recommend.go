package sim

import (
	"cmp"
	"slices"
	"time"

	"github.com/metapilot/metapilot/e2e/internal/recommendation"
	"github.com/metapilot/metapilot/recommender/estimator"
	learned "github.com/metapilot/metapilot/recommender/model"
	"github.com/metapilot/metapilot/scaler/model"
)

// use is what the recommender knows of a component, and what it has told of it.
type use struct {
	*learned.Container
	asked  time.Time
	killed time.Time // when the last kill was that it has learned from
	target [learned.Resources]float64
}

// between is how often the recommender asks for what is used.
const between = time.Minute

// recommender tells a profile, by the algorithms and the limits that workload-recommender has. It is silent now and then.
func recommender(f *fleet, t *tenant) {
	if f.now.Before(f.silence) || f.now.Before(f.outage) {
		return
	}
	for _, c := range t.components {
		if f.chance(20) || f.now.Sub(c.use.asked) < between {
			continue
		}
		if c.use.see(f, c) {
			c.told.Profile = c.use.profile(f)
		}
		c.truth.need(c, f.now)
	}
}

// see what pods have used in the last minutes, and which were killed.
func (u *use) see(f *fleet, c *component) (seen bool) {
	if u.Container == nil {
		u.Container = learned.NewContainer()
	}
	u.asked = f.now
	for _, p := range c.pods {
		if n := len(p.usage); n > 0 && f.now.Sub(p.usage[n-1].At) <= f.config.Step {
			last := &p.usage[n-1]
			u.Add(f.now, learned.CPU, learned.Sample{Replica: p.name, At: last.At, Amount: float64(last.CPU)})
			u.Add(f.now, learned.Memory, learned.Sample{Replica: p.name, At: last.At, Amount: float64(last.Memory)})
			seen = true
		}
	}
	for _, k := range c.told.Kills {
		if k.At.After(u.killed) {
			u.OOM(f.now, learned.Kill{Replica: k.Pod, At: k.At, Limit: k.Limit})
			u.killed = k.At
		}
	}
	estimator.Learn(u.Container)
	return seen
}

func (u *use) profile(f *fleet) model.Profile {
	p := model.Profile{Name: "x", Algorithm: "auto", LastSample: f.now}
	for r, known := range map[learned.Resource]*model.Recommendation{learned.CPU: &p.CPU, learned.Memory: &p.Memory} {
		got := estimator.Limit(u.Container, r, f.now, estimator.Published{Target: u.target[r]}, estimator.Bounds{}, estimator.Auto(u.Container, r))
		u.target[r] = got.Target
		*known = recommendation.Of(u.Container, r, &got, f.now)
	}
	return p
}

// forgotten is how old a profile may be that sizes shrink by.
const forgotten = 30 * time.Minute

// overlooked is what nobody sees who is away for as long as a spell may go on without a look.
const overlooked = 10 * time.Minute

// amounts are what a scale-down can lower.
var amounts = [...]model.Resource{model.CPU, model.Memory, model.MemoryRequest}

// leftToRecommendation reports whether the CPU request is just the recommendation: the policy sets no threshold for
// scale-downs, and no limit moves with it.
func (c *component) leftToRecommendation(r model.Resource) bool {
	return r == model.CPU && c.policy.Below == 0 && c.size.Limits.CPU == 0
}

// tooLarge reports whether the profile allows a scale-down now, and for how long it has to.
func (c *component) tooLarge(r model.Resource) (idle bool, window time.Duration) {
	known, have := c.told.Profile.Of(r), c.size.Steered(r)
	switch {
	case c.leftToRecommendation(r):
		return known.Target*100 < have*(100-c.policy.Tolerance), c.policy.CPUWindow
	case r == model.MemoryRequest:
		return usual(known)*100 < have*cmp.Or(c.policy.Below, 100-c.policy.Tolerance), c.policy.DownWindow
	}
	return known.Needs()*100 < have*cmp.Or(c.policy.Below, 40), c.policy.DownWindow
}

// need notes that for some time more is recommended than may shrink.
func (h *history) need(c *component, now time.Time) {
	if h.needed == nil {
		h.needed, h.needing = map[model.Resource]time.Time{}, map[model.Resource]time.Time{}
	}
	for _, r := range amounts {
		switch idle, _ := c.tooLarge(r); {
		case idle:
			delete(h.needing, r)
		case h.needing[r].IsZero():
			h.needing[r] = now
		case now.Sub(h.needing[r]) > overlooked:
			h.needed[r] = now
		}
	}
}

// lower notes what has been made smaller.
func (h *history) lower(p *model.Plan, now time.Time) {
	if h.lowered == nil {
		h.lowered = map[model.Resource]time.Time{}
	}
	for _, r := range amounts {
		if p.To.Steered(r) < p.From.Steered(r) {
			h.lowered[r] = now
		}
	}
}

// judgeTeeth looks whether what grows was made smaller within a day, although its load only does what it always does.
func (f *fleet) judgeTeeth(c *component, p *model.Plan) string {
	for _, r := range amounts {
		if !f.config.Seasons || p.To.Steered(r) <= p.From.Steered(r) || f.now.Sub(c.truth.lowered[r]) >= 24*time.Hour {
			continue
		}
		follows := r == model.CPU && c.followsUsage() || c.leftToRecommendation(r)
		if !follows && (r != model.Memory || !f.withPeer(c, p.To.Steered(r))) && !rolledBackForCPU(p, r) {
			return "within a day after a step down of " + string(r)
		}
	}
	return ""
}

// rolledBackForCPU reports whether memory only returns to its previous size because CPU usage passed its threshold during
// the observation. That is intended: the scaler cannot tell a daily peak from garbage collection under a smaller limit.
func rolledBackForCPU(p *model.Plan, r model.Resource) bool {
	return r != model.CPU && slices.ContainsFunc(p.Proposals, func(proposal model.Proposal) bool {
		return proposal.Back && proposal.Resource == r && proposal.Source == string(model.CPU) && proposal.Value >= p.To.Steered(r)
	})
}

// open: memory of quorums may shrink at night.
func open(now time.Time) bool { return now.Hour() >= 3 && now.Hour() < 5 }

// overdue is by how much the truth may be before what is told of it: everybody is late, or dies, now and then.
func (f *fleet) overdue() time.Duration { return 15*time.Minute + 10*f.config.Step }

func (f *fleet) judgeShrinking(c *component, p *model.Plan) string {
	known := &c.told.Profile
	switch {
	case f.now.Sub(c.truth.grown) < c.policy.DownCooldown-f.overdue():
		return "not long after it grew"
	case f.now.Before(f.outage):
		return "while nobody knows what is used"
	case f.now.Sub(known.LastSample) > forgotten:
		return "by a profile of long ago"
	}
	for _, pod := range c.pods {
		if n := len(pod.usage); n == 0 || f.now.Sub(pod.usage[n-1].At) > 2*time.Minute+10*f.config.Step {
			return "while nobody knows what " + pod.name + " uses"
		}
	}
	for _, r := range amounts {
		if p.To.Steered(r) == p.From.Steered(r) {
			continue
		}
		if fault := f.judgeStep(c, p, r); fault != "" {
			return fault
		}
	}
	return ""
}

// judgeFollowing: requests follow in place, by what is known now, and not soon after growth.
func (f *fleet) judgeFollowing(c *component, p *model.Plan) string {
	switch {
	case !c.policy.Follow:
		return "although that is switched off"
	case p.From.Limits != p.To.Limits || p.To.Requests.CPU > p.From.Requests.CPU:
		return "which is no request that follows"
	case f.now.Before(f.outage) || f.now.Sub(c.told.Profile.LastSample) > forgotten:
		return "while nobody knows what is needed"
	case f.now.Sub(c.truth.grown) < c.policy.FollowWindow-f.overdue():
		return "not long after it grew"
	}
	return ""
}

// isOneStep reports whether a resource falls by at most a quarter, or by the smallest step of CPU.
func isOneStep(r model.Resource, from, to int64) bool {
	return to <= from && (to >= from*3/4 || r == model.CPU && to >= from-10)
}

func (f *fleet) judgeStep(c *component, p *model.Plan, r model.Resource) string {
	from, to, known := p.From.Steered(r), p.To.Steered(r), c.told.Profile.Of(r)
	_, window := c.tooLarge(r)
	switch {
	case !isOneStep(r, from, to):
		return "by more than a step of " + string(r)
	case r != model.MemoryRequest && to < known.Target: // see judgeFloors
		return "below what is recommended of " + string(r)
	case f.now.Sub(known.Since) < 24*time.Hour || known.Gaps > 20:
		return "by what is hardly known of " + string(r)
	case f.now.Sub(c.truth.needed[r]) < window-f.overdue():
		return "before the stabilization window has passed for " + string(r)
	case r == model.Memory && c.quorum && !open(f.now):
		return "outside of a maintenance window"
	}
	return ""
}
