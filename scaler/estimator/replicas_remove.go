package estimator

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/metapilot/metapilot/scaler/internal/boost"
	"github.com/metapilot/metapilot/scaler/model"
)

// weeklyPeakRetention is how long replicas are kept after all were needed, in case that peak recurs every week.
const weeklyPeakRetention = 8 * 24 * time.Hour

// removeReplica proposes one server fewer once that has been sufficient for the whole stabilization window.
func removeReplica(o *model.Observed, p *model.Policy, periods *model.IdlePeriods) model.Proposal {
	why, current, idle := "", o.Size.Replicas, &periods.Replicas
	switch {
	case current <= p.Replicas.Min:
		why = fmt.Sprintf("replicas.min is %d", p.Replicas.Min)
	case current <= int64(o.Asked): // Asked is spec.replicas.
		why = fmt.Sprintf("spec.replicas of the TenantCluster is %d; lower or remove it to allow fewer", o.Asked)
	case !p.Profile:
		why = disabled("estimators.profile")
	case idle.Since.IsZero(): // Fewer replicas would not suffice now.
		why = whyAllNeeded(o, p)
	case o.Now.Sub(idle.Since) < p.DownWindow:
		why = fmt.Sprintf("a replica count of %d has been sufficient since %s; one is removed after %s (scaleDown.window)",
			idle.Highest, idle.Since.UTC().Format(time.DateTime), model.ShortDuration(p.DownWindow))
	case o.Now.Sub(periods.Needed) < weeklyPeakRetention:
		why = fmt.Sprintf("all replicas were needed at %s; they are kept for 8 days in case the peak is weekly",
			periods.Needed.UTC().Format(time.DateTime))
	}
	if why != "" {
		return abstain(model.Replicas, why)
	}
	return model.Proposal{
		Resource: model.Replicas, Value: current - 1, Less: true, Source: "profile",
		Says: fmt.Sprintf("a replica count of %d would have covered the combined usage and APF seats since %s",
			idle.Highest, idle.Since.UTC().Format(time.DateTime)),
	}
}

// whyAllNeeded returns why one server fewer is not known to be sufficient.
func whyAllNeeded(o *model.Observed, p *model.Policy) string {
	if why := cmp.Or(MissingUsage(o), MissingSeatMetrics(o)); why != "" {
		return why
	}
	if p.Probe && o.Probe.Failing {
		return o.Probe.Problem()
	}
	if !memoryFits(o, p, o.Size.Replicas-1) {
		return fmt.Sprintf("with one replica fewer, the others would use more than %d%% of their memory limit",
			p.Memory.Above)
	}
	return "one replica fewer would not cover the combined usage and APF seats"
}

// ReplicaDidNotHelp reports whether the API server that was last added for APF seats should be removed: it failed its
// outcome check, as many requests are still unserved, and the other servers can take over its load.
func ReplicaDidNotHelp(o *model.Observed, p *model.Policy, causes []model.Cause) bool {
	added, remaining := &o.Added, o.Size.Replicas-1 // added.Checked and added.Good are its outcome check.
	if !added.Checked || added.Good || added.To.Replicas != o.Size.Replicas || remaining < max(p.Replicas.Min, int64(o.Asked), 1) {
		return false
	}
	return o.StillUnserved(added.Unserved) && memoryFits(o, p, remaining) && (bottleneckElsewhere(causes) || executingFits(o, remaining))
}

// sufficientReplicas returns the fewest servers that cover the recent and the recommended CPU, memory and APF seats.
func sufficientReplicas(o *model.Observed, p *model.Policy) int64 {
	var used int64
	for i := range o.Pods {
		if !o.Pods[i].Terminating {
			used += Peak(&o.Pods[i], model.CPU)
		}
	}
	n, recommended := o.Size.Replicas, o.Profile.CPU.UpperEstimate()*o.Size.Replicas
	maxCPU := cpuCeiling(o, p)
	for ; n > 1; n-- {
		perServer := max(sizeForUsage(ceilDiv(used, n-1), boost.UsageTrigger(o, p), p.CPUTarget), ceilDiv(recommended, n-1))
		if perServer > maxCPU || !memoryFits(o, p, n-1) || !seatsFit(o, n-1) {
			break
		}
	}
	return n
}

// cpuCeiling returns the most CPU that each API server may need after another one is removed.
func cpuCeiling(o *model.Observed, p *model.Policy) int64 {
	if spikesAllowed(o, p, model.CPU) { // Such a request has no headroom, but is raised as the load grows.
		return max(o.Size.Requests.CPU, cmp.Or(p.Max.CPU, max(o.Initial.Requests.CPU, minCPUForReplica)))
	}
	return o.Size.Requests.CPU
}

// absorbsRemoval reports whether the last scale-down (Lowered) removed an API server, and the others need at most
// cpuCeiling. In that case their requests are raised, and the removal is not rolled back.
func absorbsRemoval(o *model.Observed, p *model.Policy) bool {
	need := sizeForUsage(peak(o.Pods, model.CPU), boost.UsageTrigger(o, p), p.CPUTarget)
	return o.Lowered.Reduced(model.Replicas, o.Size) && need <= cpuCeiling(o, p)
}

// memoryFits reports whether the given number of API servers could hold the combined memory usage of the current ones.
// This is conservative, because some of that usage does not depend on the clients, but the share is unknown.
func memoryFits(o *model.Observed, p *model.Policy, servers int64) bool {
	current := o.Size.Amount(model.Memory)
	return current == 0 || peak(o.Pods, model.Memory)*o.Size.Replicas*100 < current*servers*p.Memory.Above
}

// maxSeatPercent is the share of a priority level's seats from which requests start to queue.
const maxSeatPercent = 90

// seatsFit reports whether the given number of servers has APF seats for all current requests, with headroom.
func seatsFit(o *model.Observed, servers int64) bool {
	levels, _ := priorityLevels(o)
	return !slices.ContainsFunc(levels, func(l model.PriorityLevel) bool {
		executing, waiting := seatDemand(levels, l.Name)
		return l.Seats > 0 && (executing+waiting)*model.HeadroomPercent > l.Seats*float64(servers)*maxSeatPercent
	})
}

// executingFits reports whether the given number of servers is known to have APF seats for the executing requests.
func executingFits(o *model.Observed, servers int64) bool {
	levels, complete := priorityLevels(o)
	return complete && !slices.ContainsFunc(levels, func(l model.PriorityLevel) bool {
		executing, _ := seatDemand(levels, l.Name)
		return l.Seats > 0 && executing > l.Seats*float64(servers)
	})
}

// priorityLevels concatenates the priority levels of all servers, and reports whether every server has metrics.
func priorityLevels(o *model.Observed) (levels []model.PriorityLevel, complete bool) {
	scraped := 0
	for i := range o.Pods {
		if r := o.Pods[i].FreshReading(o.Now); r != nil && r.APIServer != nil {
			levels = append(levels, r.APIServer.Levels...)
			scraped++
		}
	}
	return levels, scraped == len(o.Pods)
}

// seatDemand sums one priority level over all servers.
func seatDemand(levels []model.PriorityLevel, name string) (executing, waiting float64) {
	for _, l := range levels {
		if l.Name == name {
			executing, waiting = executing+l.Executing, waiting+l.Queued+l.Rejected
		}
	}
	return executing, waiting
}

// MissingSeatMetrics names a pod without APF metrics, or returns "".
func MissingSeatMetrics(o *model.Observed) string {
	for i := range o.Pods {
		pod := &o.Pods[i]
		if r := pod.FreshReading(o.Now); !pod.Terminating && (r == nil || r.APIServer == nil || len(r.APIServer.Levels) == 0) {
			return "no APF seat metrics for pod " + pod.Name
		}
	}
	return ""
}
