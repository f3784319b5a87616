package model

import (
	"fmt"
	"time"
)

// Profile is the part of a WorkloadProfile that describes the scaled container.
type Profile struct {
	Unknown     string // why there is no profile
	Name        string
	Frozen      string // why the profile is no longer being updated, or ""
	Collecting  string // which first samples are still missing, or ""
	Algorithm   string
	LastSample  time.Time
	CPU, Memory Recommendation
}

// Recommendation is the workload-recommender's result for one resource.
type Recommendation struct {
	Target   int64         // zero if there is no recommendation
	Lower    int64         // lower bound of the recommended range
	Upper    int64         // upper bound of the recommended range
	Uncapped int64         // the target without the profile's own bounds
	Peak     int64         // highest usage of the last week; for CPU, without startup spikes
	Mean     int64         // mean CPU usage of a replica over about a week; zero if it is not known
	StdDev   int64         // standard deviation of the same usage
	Usual    int64         // the memory usage that recurs or lasts, without a margin; zero if it is not known
	Since    time.Time     // the first sample
	Asleep   time.Duration // for how long the workload has had no pods since then
	Gaps     int64         // percent of the time awake that has no samples
	Says     string        // the reason for the target, or for its absence
	Recent   []int64       // half-hourly peaks of the last day, oldest first; negative if missing
}

// Of returns the recommendation for a resource. The replica count uses that for CPU.
func (p *Profile) Of(r Resource) *Recommendation {
	if r == Memory || r == MemoryRequest {
		return &p.Memory
	}
	return &p.CPU
}

// History returns how long the workload has been awake since the first sample, or 0 if there is none.
func (r *Recommendation) History(now time.Time) time.Duration {
	if r.Since.IsZero() {
		return 0
	}
	return now.Sub(r.Since) - r.Asleep
}

// UpperEstimate returns the most that the workload may need.
func (r *Recommendation) UpperEstimate() int64 { return max(r.SafeSize(), r.Upper) }

// SafeSize returns an amount that covers both the recommendation and the weekly peak with headroom.
func (r *Recommendation) SafeSize() int64 {
	return max(r.Target, r.Uncapped, r.Peak*HeadroomPercent/100)
}

// HeadroomPercent is the usual size in percent of an observed usage.
const HeadroomPercent = 120

const (
	maxProfileAge  = 30 * time.Minute // in a large fleet, each profile is written only a few times an hour
	maxGapsPercent = 20               // a history with more gaps justifies no scale-down
)

// Problem returns why the profile is missing, incomplete or stale, or "".
func (p *Profile) Problem(now time.Time) string {
	switch age := now.Sub(p.LastSample); {
	case p.Unknown != "":
		return p.Unknown
	case p.Collecting != "":
		return fmt.Sprintf("WorkloadProfile %s is waiting for its first samples: %s", p.Name, p.Collecting)
	case p.Frozen != "":
		return fmt.Sprintf("WorkloadProfile %s is out of date: %s", p.Name, p.Frozen)
	case age < -maxProfileAge:
		return fmt.Sprintf("WorkloadProfile %s has samples dated in the future; check the clocks", p.Name)
	case age > maxProfileAge:
		return fmt.Sprintf("WorkloadProfile %s has had no sample for more than %s", p.Name, ShortDuration(maxProfileAge))
	}
	return ""
}

// HistoryProblem returns why the history of a resource is too short or incomplete for a scale-down, or "".
func (p *Profile) HistoryProblem(r Resource, now time.Time, minHistory time.Duration) string {
	switch rec := p.Of(r); {
	case rec.Since.IsZero() || rec.History(now) < minHistory:
		return fmt.Sprintf("WorkloadProfile %s has less than %s of %s history (scaleDown.history)",
			p.Name, ShortDuration(minHistory), r)
	case rec.Gaps > maxGapsPercent:
		return fmt.Sprintf("WorkloadProfile %s is missing %d%% of its %s history; at most %d%% may be missing",
			p.Name, rec.Gaps, r, maxGapsPercent)
	}
	return ""
}
