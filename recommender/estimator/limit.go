package estimator

import (
	"cmp"
	"fmt"
	"math"
	"time"

	"github.com/metapilot/metapilot/recommender/model"
)

// Bounds are a policy's limits for one resource of a container, in millicores or bytes. Zero means no limit.
type Bounds struct{ Min, Max float64 }

// Published is the previous recommendation.
type Published struct {
	Target float64 // 0 if there was none
	Doubt  string  // if not empty, the reason why the target must not decrease
}

// BoundedRecommendation is a recommendation after Limit. Why lists the adjustments that were made.
type BoundedRecommendation struct {
	Recommendation
	Uncapped float64 // the target without Bounds.Max
	Usual    float64 // the target without the OOM floor; 0 if unknown
	Why      []string
}

const (
	// minHistory is the history that a decrease requires.
	minHistory = 24 * time.Hour
	// staleAfter is the time without samples after which the lower target for quiet hours is given up.
	staleAfter = 10 * time.Minute
	// maxGapShare is the share of missing samples above which decreases are blocked.
	maxGapShare = 0.2
	// Amounts are rounded up to a millicore or a MiB.
	cpuUnit, memoryUnit = 1, 1 << 20
)

// Limit applies the OOM floor, blocks decreases that the history does not justify, and then clamps and rounds.
func Limit(c *model.Container, r model.Resource, now time.Time, previous Published, b Bounds, rec Recommendation) BoundedRecommendation {
	return MemoryPolicy{}.limit(c, r, now, previous, b, rec)
}

func (p MemoryPolicy) limit(
	c *model.Container, r model.Resource, now time.Time, previous Published, b Bounds, rec Recommendation,
) BoundedRecommendation {
	if r == model.CPU {
		rec, previous = withStartup(c, b, rec, previous)
	}
	l := BoundedRecommendation{Recommendation: rec, Usual: b.clamp(r, rec.Target)}
	if rec.Target == 0 {
		l.Usual = 0
	}
	if l.Target < rec.Later && now.Unix()-c.Usage(r).End() > int64(staleAfter/time.Second) {
		l.raise(rec.Later, "no samples for 10m, and the daily low may have ended") // Later is the normal target.
	}
	if floor := p.floor(c.Floor()); r == model.Memory && l.Target < floor {
		l.raise(floor, fmt.Sprintf("raised to the floor learned from %d OOM kill(s)", c.Floor().Kills))
	}
	l.blockUnjustifiedDecrease(c, r, now, previous)
	if l.Target == 0 {
		return l
	}
	l.Target = max(l.Target, b.Min)
	l.Uncapped = roundUp(r, l.Target)
	if b.Max > 0 && l.Target > b.Max {
		l.Why = append(l.Why, "capped by policy")
	}
	l.Target, l.Lower, l.Upper = b.clamp(r, l.Target), b.clamp(r, l.Lower), b.clamp(r, l.Upper)
	return l
}

// withStartup recommends the startup CPU peak for a container that has never got past its startup. That value is
// provisional: the first regular samples replace it, even though a short history normally blocks decreases.
func withStartup(c *model.Container, b Bounds, rec Recommendation, previous Published) (Recommendation, Published) {
	switch u, startup := c.Usage(model.CPU), c.StartupCPU(); {
	case startup == 0: // The container did not begin in a crash loop.
	case u.Samples() == 0:
		rec = withBounds(startup, "peak usage during startup; the container keeps restarting")
	case rec.Target > 0 && u.Span() < minHistory && previous.Target == b.clamp(model.CPU, startup):
		previous.Target = 0
	}
	return rec, previous
}

// blockUnjustifiedDecrease keeps the published target if the history does not justify a decrease.
func (l *BoundedRecommendation) blockUnjustifiedDecrease(c *model.Container, r model.Resource, now time.Time, previous Published) {
	if l.Target >= previous.Target {
		return
	}
	if reason := cmp.Or(previous.Doubt, decreaseBlocker(c, r, now)); reason != "" {
		l.raise(previous.Target, "not decreased: "+reason)
		l.Usual = 0
	}
}

func (l *BoundedRecommendation) raise(target float64, reason string) {
	l.Target, l.Lower, l.Upper = target, max(l.Lower, target*0.9), max(l.Upper, target*1.2)
	l.Why = append(l.Why, reason)
}

// Proportion bounds the memory per core, in bytes. Zero means no bound.
type Proportion struct{ Min, Max float64 }

// Keep enforces the proportion by raising CPU or memory within its bounds. It never lowers either.
func (p Proportion) Keep(cpu, memory *BoundedRecommendation, cpuBounds, memoryBounds Bounds) {
	if cpu.Target == 0 || memory.Target == 0 {
		return
	}
	cores := cpu.Target / 1000
	if minMemory := p.Min * cores; memory.Target < minMemory {
		memory.raiseWithinBounds(model.Memory, minMemory, memoryBounds, "raised to meet memoryPerCore.min")
	}
	if p.Max > 0 && memory.Target > p.Max*cores {
		cpu.raiseWithinBounds(model.CPU, memory.Target/p.Max*1000, cpuBounds, "raised to meet memoryPerCore.max")
	}
}

func (l *BoundedRecommendation) raiseWithinBounds(r model.Resource, target float64, b Bounds, reason string) {
	l.raise(target, reason)
	l.Usual = 0
	l.Uncapped = max(l.Uncapped, roundUp(r, target))
	l.Target, l.Lower, l.Upper = b.clamp(r, l.Target), b.clamp(r, l.Lower), b.clamp(r, l.Upper)
}

// decreaseBlocker returns why the history does not justify a decrease, or "" if it does.
func decreaseBlocker(c *model.Container, r model.Resource, now time.Time) string {
	u := c.Usage(r)
	switch gaps := u.Gaps(now); {
	case u.Samples() == 0:
		return reasonNoSamples
	case u.Span() < minHistory:
		return "less than 24h of history"
	case gaps > maxGapShare:
		return fmt.Sprintf("no samples for %.0f%% of the last 24h", gaps*100)
	case c.WarmingUp(now):
		return "the workload was scaled up from zero less than 1h ago"
	}
	return ""
}

// clamp rounds an amount up and keeps it within the bounds.
func (b Bounds) clamp(r model.Resource, amount float64) float64 {
	amount = roundUp(r, max(amount, b.Min))
	if b.Max > 0 {
		return min(amount, b.Max)
	}
	return amount
}

func roundUp(r model.Resource, amount float64) float64 {
	unit := float64(cpuUnit)
	if r == model.Memory {
		unit = memoryUnit
	}
	return math.Ceil(amount/unit-1e-9) * unit // 1e-9 keeps a floating-point error from adding a unit.
}
