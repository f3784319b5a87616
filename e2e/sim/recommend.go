package sim

import (
	"cmp"
	"slices"
	"time"

	"github.com/metapilot/metapilot/e2e/internal/recommendation"
	"github.com/metapilot/metapilot/recommender/estimator"
	history "github.com/metapilot/metapilot/recommender/model"
	"github.com/metapilot/metapilot/scaler/model"
)

// recommenderState is the recommender's history and last recommendation for a component.
type recommenderState struct {
	*history.Container
	sampledAt time.Time
	lastKill  time.Time
	target    [history.Resources]float64
}

const recommenderInterval = time.Minute

// runRecommender updates the profiles with the real estimator. It randomly skips components to simulate delay.
func runRecommender(f *fleet, t *tenant) {
	if f.now.Before(f.recommenderDownUntil) || f.now.Before(f.metricsDownUntil) {
		return
	}
	for _, c := range t.components {
		if f.oneIn(20) || f.now.Sub(c.recommender.sampledAt) < recommenderInterval {
			continue
		}
		if c.recommender.observe(f, c) {
			c.status.Profile = c.recommender.profile(f)
		}
		c.truth.trackBusy(c, f.now)
	}
}

// observe records the pods' latest samples and kills, and reports whether there was a sample.
func (s *recommenderState) observe(f *fleet, c *component) (sampled bool) {
	if s.Container == nil {
		s.Container = history.NewContainer()
	}
	s.sampledAt = f.now
	for _, p := range c.pods {
		if n := len(p.usage); n > 0 && f.now.Sub(p.usage[n-1].At) <= f.config.Step {
			last := &p.usage[n-1]
			s.Add(f.now, history.CPU, history.Sample{Replica: p.name, At: last.At, Amount: float64(last.CPU)})
			s.Add(f.now, history.Memory, history.Sample{Replica: p.name, At: last.At, Amount: float64(last.Memory)})
			sampled = true
		}
	}
	for _, k := range c.status.Kills {
		if k.At.After(s.lastKill) {
			s.OOM(f.now, history.Kill{Replica: k.Pod, At: k.At, Limit: k.Limit})
			s.lastKill = k.At
		}
	}
	estimator.Learn(s.Container)
	return sampled
}

func (s *recommenderState) profile(f *fleet) model.Profile {
	var byResource [history.Resources]model.Recommendation
	for _, r := range [...]history.Resource{history.CPU, history.Memory} {
		got := estimator.Limit(s.Container, r, f.now, estimator.Published{Target: s.target[r]}, estimator.Bounds{}, estimator.Auto(s.Container, r))
		s.target[r] = got.Target
		byResource[r] = recommendation.Of(s.Container, r, &got, f.now)
	}
	return model.Profile{Name: "x", Algorithm: "auto", LastSample: f.now, CPU: byResource[history.CPU], Memory: byResource[history.Memory]}
}

// maxProfileAge is the age up to which a profile may justify a scale-down.
const maxProfileAge = 30 * time.Minute

// maxObservationGap is the longest busy period that the scaler may miss without restarting its stabilization window.
const maxObservationGap = 10 * time.Minute

var lowerableResources = [...]model.Resource{model.CPU, model.Memory, model.MemoryRequest}

// usesRecommendedCPU reports whether r is a CPU request that simply tracks the recommendation. That is the case if the
// policy sets no threshold for scale-downs, and there is no CPU limit.
func (c *component) usesRecommendedCPU(r model.Resource) bool {
	return r == model.CPU && c.policy.Below == 0 && c.size.Limits.CPU == 0
}

// isOversized reports whether the profile allows a scale-down now, and the stabilization window for which that must
// hold. The threshold is scaleDown.belowPercent (Below) of the current amount, with a default for each resource.
func (c *component) isOversized(r model.Resource) (oversized bool, window time.Duration) {
	profile, current := c.status.Profile.Of(r), c.size.Amount(r)
	switch {
	case c.usesRecommendedCPU(r):
		return profile.Target*100 < current*(100-c.policy.Tolerance), c.policy.CPUWindow
	case r == model.MemoryRequest:
		return usualMemory(profile)*100 < current*cmp.Or(c.policy.Below, 100-c.policy.Tolerance), c.policy.DownWindow
	}
	return profile.UpperEstimate()*100 < current*cmp.Or(c.policy.Below, 40), c.policy.DownWindow
}

// trackBusy records the periods in which a resource is busy: its profile does not allow a scale-down.
func (g *groundTruth) trackBusy(c *component, now time.Time) {
	if g.lastBusy == nil {
		g.lastBusy, g.busySince = map[model.Resource]time.Time{}, map[model.Resource]time.Time{}
	}
	for _, r := range lowerableResources {
		switch oversized, _ := c.isOversized(r); {
		case oversized:
			delete(g.busySince, r)
		case g.busySince[r].IsZero():
			g.busySince[r] = now
		case now.Sub(g.busySince[r]) > maxObservationGap:
			g.lastBusy[r] = now
		}
	}
}

func (g *groundTruth) recordLowered(p *model.Plan, now time.Time) {
	if g.lowered == nil {
		g.lowered = map[model.Resource]time.Time{}
	}
	for _, r := range lowerableResources {
		if p.To.Amount(r) < p.From.Amount(r) {
			g.lowered[r] = now
		}
	}
}

// checkFlapping checks that periodic load (Config.Seasons) does not reverse a scale-down within a day.
func (f *fleet) checkFlapping(c *component, p *model.Plan) string {
	for _, r := range lowerableResources {
		if !f.config.Seasons || p.To.Amount(r) <= p.From.Amount(r) || f.now.Sub(c.truth.lowered[r]) >= 24*time.Hour {
			continue
		}
		if !f.mayRiseAgain(c, p, r) && !rolledBackForOther(p, r) {
			return "within a day after a scale-down of " + string(r)
		}
	}
	return ""
}

// mayRiseAgain reports whether a resource is meant to follow the load, or rises for a peer or for a new peak.
func (f *fleet) mayRiseAgain(c *component, p *model.Plan, r model.Resource) bool {
	return r == model.CPU && c.followsUsage() || c.usesRecommendedCPU(r) ||
		r == model.Memory && f.justifiedByPeer(c, p.To.Amount(r)) || r == model.MemoryRequest && f.peakIsNew(c) ||
		r == model.Memory && c.policy.Follow && p.Source == "profile" && c.truth.limitLoweredBeforePeak()
}

// limitLoweredBeforePeak reports whether the last OOM kill came in the day before the limit was lowered. The daily peak
// was then still unknown, and the headroom for LIST requests must grow with it.
func (g *groundTruth) limitLoweredBeforePeak() bool {
	n, lowered := len(g.kills), g.lowered[model.Memory]
	return n > 0 && g.kills[n-1].At.Before(lowered) && lowered.Sub(g.kills[n-1].At) < 24*time.Hour
}

// peakIsNew reports whether OOM kills hid the component's peak until less than three days ago. Until it has recurred,
// the scaler treats it as a one-off spike, which must not keep the memory request high.
func (f *fleet) peakIsNew(c *component) bool {
	n := len(c.truth.kills)
	return n > 0 && f.now.Sub(c.truth.kills[n-1].At) < 3*24*time.Hour
}

// rolledBackForOther reports whether a resource is rolled back (Back) for a symptom of the other one: memory for CPU
// usage, or CPU for an OOM kill. That is intended, because garbage collection trades one for the other.
func rolledBackForOther(p *model.Plan, r model.Resource) bool {
	symptom := string(model.CPU)
	if r == model.CPU {
		symptom = "oom"
	}
	return slices.ContainsFunc(p.Proposals, func(proposal model.Proposal) bool {
		return proposal.Back && proposal.Resource == r && proposal.Source == symptom && proposal.Value >= p.To.Amount(r)
	})
}

func inMaintenanceWindow(now time.Time) bool { return now.Hour() >= 3 && now.Hour() < 5 }

// maxLag is how far the scaler's view may lag behind the truth, given delays and crashes.
func (f *fleet) maxLag() time.Duration { return 15*time.Minute + 10*f.config.Step }

// checkScaleDown returns why a scale-down violates an invariant, or "".
func (f *fleet) checkScaleDown(c *component, p *model.Plan) string {
	profile := &c.status.Profile
	switch {
	case f.now.Sub(c.truth.lastScaleUp) < c.policy.DownCooldown-f.maxLag():
		return "not long after it grew"
	case f.now.Before(f.metricsDownUntil):
		return "during a metrics outage"
	case f.now.Sub(profile.LastSample) > maxProfileAge:
		return "based on a stale profile"
	}
	for _, pod := range c.pods {
		if n := len(pod.usage); n == 0 || f.now.Sub(pod.usage[n-1].At) > 2*time.Minute+10*f.config.Step {
			return "without recent samples of " + pod.name
		}
	}
	for _, r := range lowerableResources {
		if p.To.Amount(r) == p.From.Amount(r) {
			continue
		}
		if violation := f.checkStep(c, p, r); violation != "" {
			return violation
		}
	}
	return ""
}

// checkFollow checks a Follow decision, which lowers a request to track the daily load. It must change only requests,
// rest on current data, and not come soon after a scale-up.
func (f *fleet) checkFollow(c *component, p *model.Plan) string {
	switch {
	case !c.policy.Follow:
		return "although that is switched off"
	case p.From.Limits != p.To.Limits || p.To.Requests.CPU > p.From.Requests.CPU:
		return "which changes a limit or raises the CPU request"
	case f.now.Before(f.metricsDownUntil) || f.now.Sub(c.status.Profile.LastSample) > maxProfileAge:
		return "without current metrics and profile"
	case f.now.Sub(c.truth.lastScaleUp) < c.policy.FollowWindow-f.maxLag():
		return "not long after it grew"
	}
	return ""
}

// isOneStep reports whether a resource falls by at most a quarter, or by the smallest step of CPU.
func isOneStep(r model.Resource, from, to int64) bool {
	return to <= from && (to >= from*3/4 || r == model.CPU && to >= from-10)
}

func (f *fleet) checkStep(c *component, p *model.Plan, r model.Resource) string {
	from, to, profile := p.From.Amount(r), p.To.Amount(r), c.status.Profile.Of(r)
	_, window := c.isOversized(r)
	switch {
	case !isOneStep(r, from, to):
		return "by more than a step of " + string(r)
	case r != model.MemoryRequest && to < profile.Target: // checkFloors checks the memory request.
		return "below the recommendation for " + string(r)
	case f.now.Sub(profile.Since) < 24*time.Hour || profile.Gaps > 20:
		return "with too little history of " + string(r)
	case f.now.Sub(c.truth.lastBusy[r]) < window-f.maxLag():
		return "before the stabilization window has passed for " + string(r)
	case r == model.Memory && c.quorum && !inMaintenanceWindow(f.now):
		return "outside of a maintenance window"
	}
	return ""
}
