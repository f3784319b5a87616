package model

import (
	"fmt"
	"time"
)

// Profile is what the recommender knows of a component's workload: of the container that is decided about.
type Profile struct {
	Unknown     string // why there is none; empty if there is one
	Name        string
	Frozen      string // why what it says may be out of date although it is there; empty if it is not
	Algorithm   string
	LastSample  time.Time
	CPU, Memory Recommendation
}

// Recommendation is what is recommended of one resource: for the request of CPU, and for what memory has to be there.
type Recommendation struct {
	Target   int64         // zero if nothing is
	Lower    int64         // less is too little
	Upper    int64         // more is waste
	Uncapped int64         // the target without the profile's own bounds
	Peak     int64         // what was used in a week: the most of memory; of CPU, what is more than programs take when they start
	Mean     int64         // of a replica's CPU usage over about a week; zero if it is not known
	StdDev   int64         // of the usage that Mean is the mean of
	Usual    int64         // the memory usage that recurs or lasts, without a margin; zero if it is not known
	Since    time.Time     // the first sample
	Asleep   time.Duration // for how long the workload has had no pods since then
	Gaps     int64         // percent of the time awake that nothing was seen of
	Says     string        // why so much, or why nothing
	Recent   []int64       // peaks of half hours of the last day, the oldest first; negative where nothing was seen
}

// Of is what is recommended of a resource. How many pods are needed rests on what they use of CPU.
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

// UpperEstimate is the most that may be needed: a target that is low for now may look at the next hours alone, and a capped one looks like enough.
func (r *Recommendation) UpperEstimate() int64 { return max(r.SafeSize(), r.Upper) }

// SafeSize is what a size has to be for what is recommended, and for what comes once a week, with a fifth more of that.
func (r *Recommendation) SafeSize() int64 {
	return max(r.Target, r.Uncapped, r.Peak*HeadroomPercent/100)
}

// HeadroomPercent is what there is to be of what was seen to be used, in percent.
const HeadroomPercent = 120

// A profile says something about now for so long after its last sample, and lowers something when its history has no more gaps than this.
const (
	staleProfile = 30 * time.Minute // the recommender of a large fleet writes each of them a few times an hour
	mostGaps     = 20               // percent
)

// Problem is why the profile says nothing about now; empty if it does.
func (p *Profile) Problem(now time.Time) string {
	switch {
	case p.Unknown != "":
		return p.Unknown
	case p.Frozen != "":
		return fmt.Sprintf("WorkloadProfile %s is out of date: %s", p.Name, p.Frozen)
	case p.LastSample.Sub(now) > staleProfile:
		return fmt.Sprintf("WorkloadProfile %s has samples dated in the future; check the clocks", p.Name)
	case now.Sub(p.LastSample) > staleProfile:
		return fmt.Sprintf("WorkloadProfile %s has had no sample for more than %s", p.Name, ShortDuration(staleProfile))
	}
	return ""
}

// HistoryProblem is why the history of a resource is not good enough to lower it; empty if it is.
func (p *Profile) HistoryProblem(r Resource, now time.Time, least time.Duration) string {
	switch known := p.Of(r); {
	case known.Since.IsZero() || known.History(now) < least:
		return fmt.Sprintf("WorkloadProfile %s has less than %s of %s history (scaleDown.history)",
			p.Name, ShortDuration(least), r)
	case known.Gaps > mostGaps:
		return fmt.Sprintf("WorkloadProfile %s is missing %d%% of its %s history; at most %d%% may be missing",
			p.Name, known.Gaps, r, mostGaps)
	}
	return ""
}

// Idle is for how long a resource was seen to be too large, and the highest recommendation in that time; zero if it is not.
type Idle struct {
	Since, Seen time.Time
	Unknown     time.Time // since when nobody knows whether it still is; zero while that is known
	Highest     int64
}

// IdlePeriods are those of all that is decided.
type IdlePeriods struct {
	CPU, Memory, Replicas Idle
	MemoryRequest         Idle
	Crowded               time.Time // since when more requests come than all API servers take at once, without a break; zero if that is not so
	Needed                time.Time // when as many API servers as there are were needed last, to some hours; zero if nobody has seen that
}

// Of is the spell of a resource.
func (s *IdlePeriods) Of(r Resource) *Idle {
	switch r {
	case CPU:
		return &s.CPU
	case Replicas:
		return &s.Replicas
	case MemoryRequest:
		return &s.MemoryRequest
	case Memory:
	}
	return &s.Memory
}

// Maintenance is when people allow what disturbs.
type Maintenance struct {
	Open bool
	Next time.Time // when it opens again; zero if it never does
	Says string    // what is wrong with the windows, or that there is none
}
