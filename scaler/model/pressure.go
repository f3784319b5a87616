package model

import "time"

// KillCause says why a container ended. The zero value is an OOM kill at the container's own limit.
type KillCause string

// Causes other than an OOM kill at the container's own limit.
const (
	// ExitAtLimit is an exit that was not reported as OOMKilled while the container was near its memory limit, such as
	// after a failed liveness probe, or an OOM kill that the runtime reported as a plain exit code 137.
	ExitAtLimit KillCause = "ExitAtLimit"
	// Evicted is an eviction by the kubelet for memory while the container used more than it requested.
	Evicted KillCause = "Evicted"
	// NodeOOM is an OOM kill far below the container's limit on a node that ran out of memory.
	NodeOOM KillCause = "NodeOOM"
)

// AtLimit reports whether the kill shows that the container's memory limit was too low.
func (k *Kill) AtLimit() bool { return k.Cause == "" || k.Cause == ExitAtLimit }

// Describe returns a phrase to put after the pod's name, such as "was OOM-killed at 512Mi".
func (k *Kill) Describe() string {
	const unexplained = " (exit code 137 that no probe, eviction or deletion explains)"
	limit, used := FormatAmount(Memory, k.Limit), FormatAmount(Memory, k.Used)
	switch {
	case k.Cause == ExitAtLimit:
		return "was terminated while using " + used + " of its " + limit + " limit"
	case k.Cause == Evicted:
		return "was evicted for node memory pressure while using " + used
	case k.Unlabeled && k.Limit == 0:
		return "was killed without a memory limit" + unexplained
	case k.Limit == 0:
		return "was OOM-killed without a memory limit"
	case k.Cause == NodeOOM:
		return "was OOM-killed below its " + limit + " limit because its node ran out of memory"
	case k.Unlabeled:
		return "was killed at " + limit + unexplained
	}
	return "was OOM-killed at " + limit
}

// Reclaim is how hard the kernel worked to keep a container within its memory limit between two kubelet samples.
type Reclaim struct {
	At             time.Time // of the newer sample; zero if nothing is known
	WorkingSet     int64     // bytes
	MajorFaults    int64     // per second
	LimitHits      int64     // allocations per second that had to reclaim memory first; cgroup v1 only
	StalledPercent int64     // share of the time in which a task waited for memory (PSI); cgroup v2 only
}

// Rates above which a container near its limit counts as thrashing. A container that has its working set in memory
// shows none of the three.
const (
	thrashingPerSecond = 100
	thrashingPercent   = 10
)

// Thrashing reports whether reclaim slows the container down.
func (r *Reclaim) Thrashing() bool {
	return r.MajorFaults >= thrashingPerSecond || r.LimitHits >= thrashingPerSecond || r.StalledPercent >= thrashingPercent
}

// NearLimit reports whether the used bytes are at least the given percentage of a memory limit. It is false if there
// is no limit or the percentage is zero.
func NearLimit(used, limit, percent int64) bool {
	return limit > 0 && percent > 0 && used*100 >= limit*percent
}

// MaxPressureRescues is how often memory pressure may raise a limit within Policy.RepeatWithin. A container that fills
// every limit with mapped files or its heap, and is never killed, would otherwise double up to the size of its node.
const MaxPressureRescues = 3

// PressurePolicy configures emergency scale-ups for memory pressure.
type PressurePolicy struct {
	Enabled bool
	Above   int64 // percent of the memory limit from which a container is near it
	Factor  int64 // percent of the limit that a container under pressure gets
}

// Threshold is the percentage for NearLimit, zero if the source is disabled.
func (p PressurePolicy) Threshold() int64 {
	if !p.Enabled {
		return 0
	}
	return p.Above
}

// Values of Plan.Source for a rescue: an emergency scale-up of a component that has run out of memory.
const (
	OOMSource      = "oom"
	PressureSource = "pressure"
)

// IsRescue reports whether a decision with this source is a rescue.
func IsRescue(source string) bool { return source == OOMSource || source == PressureSource }
