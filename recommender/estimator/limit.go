package estimator

import (
	"cmp"
	"fmt"
	"math"
	"time"

	"github.com/metapilot/metapilot/recommender/model"
)

// Bounds are what a policy says about one resource of one container, in thousandths of a core or bytes; zero for none.
type Bounds struct{ Min, Max float64 }

// Published is what was recommended before.
type Published struct {
	Target float64 // 0 if nothing was
	Doubt  string  // why nothing may be recommended that is less; empty if it may
}

// Limited is a recommendation that may be published.
type Limited struct {
	Recommendation
	Uncapped float64 // what the target would be without Bounds.Max; a cap that is not known to be one would look like enough
	Usual    float64 // what the target would be if nothing had been killed; 0 if that is not known
	Why      []string
}

const (
	// young is up to how much history nothing is decreased.
	young = 24 * time.Hour
	// silent is after how long without a sample nothing is said of the time of the day.
	silent = 10 * time.Minute
	// mostGaps is the share of gaps from which nothing is decreased.
	mostGaps = 0.2
	// cpuUnit and memoryUnit are what amounts are rounded up to: a thousandth of a core, a MiB.
	cpuUnit, memoryUnit = 1, 1 << 20
)

// Limit makes of a recommendation what may be published: at least what kills have taught, no decrease for want of data, within bounds, in round
// numbers.
func Limit(c *model.Container, r model.Resource, now time.Time, before Published, b Bounds, got Recommendation) Limited {
	return MemoryPolicy{}.limit(c, r, now, before, b, got)
}

func (p MemoryPolicy) limit(
	c *model.Container, r model.Resource, now time.Time, before Published, b Bounds, got Recommendation,
) Limited {
	if r == model.CPU {
		got, before = withStartup(c, b, got, before)
	}
	l := Limited{Recommendation: got, Usual: b.cap(r, got.Target)}
	if got.Target == 0 {
		l.Usual = 0
	}
	if l.Target < got.Later && now.Unix()-c.Usage(r).End() > int64(silent/time.Second) {
		l.raise(got.Later, "no samples for 10m, and the daily low may have ended")
	}
	if floor := p.floor(c.Floor()); r == model.Memory && l.Target < floor {
		l.raise(floor, fmt.Sprintf("raised to the floor learned from %d OOM kill(s)", c.Floor().Kills))
	}
	l.keepIfUnsure(c, r, now, before)
	if l.Target == 0 {
		return l
	}
	l.Target = max(l.Target, b.Min)
	l.Uncapped = round(r, l.Target)
	if b.Max > 0 && l.Target > b.Max {
		l.Why = append(l.Why, "capped by policy")
	}
	l.Target, l.Lower, l.Upper = b.cap(r, l.Target), b.cap(r, l.Lower), b.cap(r, l.Upper)
	return l
}

// withStartup recommends the CPU of its starts to a container that has never got past one. That is provisional: the
// first real samples replace it, although a young history otherwise decreases nothing.
func withStartup(c *model.Container, b Bounds, got Recommendation, before Published) (Recommendation, Published) {
	switch u, startup := c.Usage(model.CPU), c.StartupCPU(); {
	case startup == 0:
	case u.Samples() == 0:
		got = around(startup, "peak usage during startup; the container keeps restarting")
	case got.Target > 0 && u.Span() < young && before.Target == b.cap(model.CPU, startup):
		before.Target = 0
	}
	return got, before
}

// keepIfUnsure keeps the published target if the history does not justify a decrease.
func (l *Limited) keepIfUnsure(c *model.Container, r model.Resource, now time.Time, before Published) {
	if l.Target >= before.Target {
		return
	}
	if why := cmp.Or(before.Doubt, unsure(c, r, now)); why != "" {
		l.raise(before.Target, "not decreased: "+why)
		l.Usual = 0
	}
}

func (l *Limited) raise(target float64, why string) {
	l.Target, l.Lower, l.Upper = target, max(l.Lower, target*0.9), max(l.Upper, target*1.2)
	l.Why = append(l.Why, why)
}

// Proportion is how much memory there has to be for each core, in bytes; zero for no bound.
type Proportion struct{ Min, Max float64 }

// Keep brings CPU and memory into proportion. It raises what is too low of the two, within its bounds, and lowers nothing.
func (p Proportion) Keep(cpu, memory *Limited, cpuBounds, memoryBounds Bounds) {
	if cpu.Target == 0 || memory.Target == 0 {
		return
	}
	cores := cpu.Target / 1000
	if least := p.Min * cores; memory.Target < least {
		memory.lift(model.Memory, least, memoryBounds, "raised to meet memoryPerCore.min")
	}
	if p.Max > 0 && memory.Target > p.Max*cores {
		cpu.lift(model.CPU, memory.Target/p.Max*1000, cpuBounds, "raised to meet memoryPerCore.max")
	}
}

// lift raises a target within its bounds.
func (l *Limited) lift(r model.Resource, target float64, b Bounds, why string) {
	l.raise(target, why)
	l.Usual = 0
	l.Uncapped = max(l.Uncapped, round(r, target))
	l.Target, l.Lower, l.Upper = b.cap(r, l.Target), b.cap(r, l.Lower), b.cap(r, l.Upper)
}

// unsure is why the history is not good enough for a decrease; empty if it is.
func unsure(c *model.Container, r model.Resource, now time.Time) string {
	u := c.Usage(r)
	switch gaps := u.Gaps(now); {
	case u.Samples() == 0:
		return nothingSeen
	case u.Span() < young:
		return "less than 24h of history"
	case gaps > mostGaps:
		return fmt.Sprintf("no samples for %.0f%% of the last 24h", gaps*100)
	case c.WarmingUp(now):
		return "the workload was scaled up from zero less than 1h ago"
	}
	return ""
}

// cap keeps an amount within the bounds. It is rounded up, but never above the highest that is allowed.
func (b Bounds) cap(r model.Resource, amount float64) float64 {
	amount = round(r, max(amount, b.Min))
	if b.Max > 0 {
		return min(amount, b.Max)
	}
	return amount
}

func round(r model.Resource, amount float64) float64 {
	unit := float64(cpuUnit)
	if r == model.Memory {
		unit = memoryUnit
	}
	return math.Ceil(amount/unit-1e-9) * unit
}
