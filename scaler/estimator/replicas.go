package estimator

import (
	"fmt"
	"slices"
	"time"

	"github.com/metapilot/metapilot/scaler/internal/boost"
	"github.com/metapilot/metapilot/scaler/model"
)

// Seats is the source of proposals that are based on the seats of API Priority and Fairness (APF).
const Seats = "seats"

// Replicas proposes adding or removing one API server, given the proposals of the other estimators.
//
// It adds one if requests lack APF seats while CPU is idle, or if a server needs more CPU than it can get. It removes
// one that has been unnecessary for a whole stabilization window. Memory can prevent a removal but never causes an
// addition, because every server caches the same objects.
func Replicas(o *model.Observed, p *model.Policy, periods *model.IdlePeriods, others []model.Proposal) model.Proposal {
	proposed := replicasForLoad(o, p, periods, others)
	if current := o.Size.Replicas; current < p.Replicas.Min && proposed.Value <= current {
		// No measurement triggers this, so the proposal has no source and no signal time.
		return addReplica(o, "", time.Time{}, fmt.Sprintf("the replica count is %d, but replicas.min is %d",
			current, p.Replicas.Min))
	}
	return proposed
}

func replicasForLoad(o *model.Observed, p *model.Policy, periods *model.IdlePeriods, others []model.Proposal) model.Proposal {
	if exhaustedSince := periods.Crowded; !exhaustedSince.IsZero() { // Requests lack APF seats.
		return replicaForSeats(o, p, exhaustedSince)
	}
	if demand := largestCPUDemand(o, others); demand != nil {
		return replicaForCPU(o, p, demand, others)
	}
	for i := range others {
		if proposal := &others[i]; proposal.Value > o.Size.Amount(proposal.Resource) && proposal.Resource != model.MemoryRequest {
			return abstain(model.Replicas, "a "+string(proposal.Resource)+" scale-up is proposed, so no replica is removed")
		}
	}
	return removeReplica(o, p, periods)
}

func addReplica(o *model.Observed, source string, signal time.Time, message string) model.Proposal {
	return model.Proposal{Resource: model.Replicas, Value: o.Size.Replicas + 1, Source: source, Signal: signal, Says: message}
}

// seatsExhausted reports whether any diagnosed cause calls for another API server rather than more CPU. The cause need
// not be the most likely one, because CPUBound is still reported for a while after CPU usage has dropped.
func seatsExhausted(causes []model.Cause) bool {
	needsServer := func(c model.Cause) bool { return c.CPU == model.CannotHelp && c.Replicas == model.Helps }
	return slices.ContainsFunc(causes, needsServer) && !bottleneckElsewhere(causes)
}

// bottleneckElsewhere reports whether a cause, such as a slow etcd disk, makes another API server pointless.
func bottleneckElsewhere(causes []model.Cause) bool {
	return slices.ContainsFunc(causes, func(c model.Cause) bool { return c.Of(model.Replicas) == model.CannotHelp })
}

// AddedForSeats reports whether a plan adds an API server for lack of APF seats.
func AddedForSeats(p *model.Plan) bool {
	forSeats := func(proposal model.Proposal) bool {
		return proposal.Resource == model.Replicas && proposal.Source == Seats && proposal.Value > p.From.Replicas
	}
	return p.Decision == model.Up && p.To.Replicas > p.From.Replicas && slices.ContainsFunc(p.Proposals, forSeats)
}

// replicaForSeats adds an API server for lack of APF seats, but not for a burst that ends before it could start.
func replicaForSeats(o *model.Observed, p *model.Policy, since time.Time) model.Proposal {
	if o.Now.Sub(since) < p.CPU.For {
		return abstain(model.Replicas, fmt.Sprintf("requests have been queued or rejected with 429 for less than %s "+
			"(sources.cpu.for)", model.ShortDuration(p.CPU.For)))
	}
	return addReplica(o, Seats, since, fmt.Sprintf("requests have been queued or rejected with 429 since %s and more CPU "+
		"would not help; another API server adds APF seats",
		since.UTC().Format(time.TimeOnly)))
}

// largestCPUDemand returns the largest CPU scale-up that is based on the component's own load, or nil. It skips lower
// bounds (Floor), rollbacks to an earlier size (Back), and estimates from the cluster's scale (source "size").
func largestCPUDemand(o *model.Observed, others []model.Proposal) (demand *model.Proposal) {
	maxCPU := o.Size.Requests.CPU
	for i := range others {
		proposal := &others[i]
		if proposal.Resource == model.CPU && proposal.Value > maxCPU && !proposal.Floor && !proposal.Back && proposal.Source != "size" {
			demand, maxCPU = proposal, proposal.Value
		}
	}
	return demand
}

// replicaForCPU adds a server only if the existing ones cannot grow, and the load is spread over them.
func replicaForCPU(o *model.Observed, p *model.Policy, demand *model.Proposal, others []model.Proposal) model.Proposal {
	whyCapped, byNode := cpuCapped(o, p, demand, proposedCPU(others))
	switch {
	// Nothing caps the CPU, or a temporary boost already keeps the measured usage (Proven) within the threshold.
	case whyCapped == "", demand.Temporary && len(o.Boosts) > 0 && demand.Proven*100 <= boostedRequest(o)*boost.UsageTrigger(o, p).Above:
		return abstain(model.Replicas, "the existing API servers can still get the CPU that they need")
	case byNode && peak(o.Pods, model.CPU) < minCPUForReplica && (o.Size.Limits.CPU == 0 || o.Size.Limits.CPU > minCPUForReplica):
		return abstain(model.Replicas, fmt.Sprintf("%s and needs more, but its usage is too low to justify another replica",
			whyCapped))
	case demand.Source == string(model.CPU) && o.Now.Sub(demand.Signal) < p.CPU.For:
		return abstain(model.Replicas, fmt.Sprintf("%s and has needed more for less than %s (sources.cpu.for)",
			whyCapped, model.ShortDuration(p.CPU.For)))
	}
	if share := totalUtilization(o); share < p.CPUTarget {
		return abstain(model.Replicas, fmt.Sprintf("%s and needs more, but all replicas together use only %d%% of their "+
			"CPU requests; set goaway-chance in spec.apiServer.extraArgs to rebalance client connections", whyCapped, share))
	}
	return addReplica(o, demand.Source, demand.Signal, whyCapped+" and needs more: "+demand.Says)
}

// proposedCPU returns the largest CPU proposal, which is the one that package plan would apply.
func proposedCPU(others []model.Proposal) (maxCPU int64) {
	for i := range others {
		if proposal := &others[i]; proposal.Resource == model.CPU && !proposal.Floor {
			maxCPU = max(maxCPU, proposal.Value)
		}
	}
	return maxCPU
}

// minCPUForReplica is the usage, in millicores, from which an API server on a full node justifies another replica.
const minCPUForReplica = 500

// cpuCapped returns why a server cannot get its next CPU increase, or "", and whether its node is the reason.
func cpuCapped(o *model.Observed, p *model.Policy, demand *model.Proposal, proposed int64) (why string, byNode bool) {
	current := o.Size.Requests.CPU
	next := roundCPU(min(proposed, current*p.MaxStep/100))
	if demand.Temporary { // A boost has no maximum step, and counts as capped within the tolerance of bounds.max.
		current, next = boostedRequest(o)*(100+p.Tolerance)/100, roundCPU(proposed)
	}
	if maxCPU := p.Max.CPU; maxCPU > 0 {
		if current >= maxCPU {
			return "an API server has reached bounds.max.cpu", false
		}
		next = min(next, maxCPU)
	}
	for i := range o.Nodes {
		n := &o.Nodes[i]
		free := n.Free.CPU // shared by the servers on this node
		if demand.Temporary {
			free = boost.Lendable(free, nil)
		}
		for j := range o.Pods {
			pod := &o.Pods[j]
			if pod.Node != n.Name || pod.Terminating {
				continue
			}
			free -= max(min(next, n.Allocatable.CPU)-pod.Size.Requests.CPU, cpuUnit)
			if free < 0 {
				return "an API server has reached the free CPU capacity of node " + n.Name, true
			}
		}
	}
	return "", false
}

// boostedRequest returns the largest CPU request of any pod, including boosts.
func boostedRequest(o *model.Observed) int64 {
	request := o.Size.Requests.CPU
	for i := range o.Boosts {
		request = max(request, o.Boosts[i].CPU)
	}
	return request
}

// totalUtilization returns the CPU usage of all servers in percent of their requests.
func totalUtilization(o *model.Observed) int64 {
	var used, requested int64
	for i := range o.Pods {
		if pod := &o.Pods[i]; !pod.Terminating {
			requested += boostedRequest(o)
			if n := len(pod.Usage); n > 0 {
				used += pod.Usage[n-1].CPU
			}
		}
	}
	return used * 100 / max(requested, 1)
}

// TrackReplicas sets three times in next: since when APF seats are exhausted (Crowded), when all replicas were last
// needed (Needed), and since when fewer replicas would suffice (Replicas, the idle period).
func TrackReplicas(o *model.Observed, p *model.Policy, causes []model.Cause, next *model.IdlePeriods) {
	previous, current := o.Idle.Replicas, o.Size.Replicas
	next.Crowded, next.Needed = seatsExhaustedSince(o, causes), o.Idle.Needed
	switch {
	case !next.Crowded.IsZero():
		next.Needed = lastNeeded(o)
	// No idle period is tracked without a profile, or at the minimum that replicas.min or spec.replicas (Asked) sets.
	case !p.Profile || current <= max(p.Replicas.Min, int64(o.Asked)):
	case demandUnknown(o, p) || MissingSeatMetrics(o) != "":
		next.Replicas = pauseIdle(previous, o.Now, p.DownWindow)
	default:
		need := sufficientReplicas(o, p)
		if need >= current {
			next.Needed = lastNeeded(o)
			return
		}
		// Restart the idle period after a scale-down or a rollback, because it was measured at another size.
		lastDecrease, lastRollback := o.Shrunk, o.Regretted
		if lastDecrease.After(previous.Since) || lastRollback.After(previous.Since) || previous.Highest >= current {
			previous = model.Idle{}
		}
		next.Replicas = extendIdle(previous, o.Now, need, p.DownWindow, o.Target)
	}
}

// seatsExhaustedSince returns when the current lack of APF seats began, or zero.
func seatsExhaustedSince(o *model.Observed, causes []model.Cause) time.Time {
	switch previous := o.Idle.Crowded; {
	case !seatsExhausted(causes):
		return time.Time{}
	case previous.IsZero() || previous.After(o.Now):
		return o.Now
	default:
		return previous
	}
}

// lastNeeded returns the next value of IdlePeriods.Needed. It changes only every six hours, to save status writes.
func lastNeeded(o *model.Observed) time.Time {
	if previous := o.Idle.Needed; !previous.After(o.Now) && o.Now.Sub(previous) < 6*time.Hour {
		return previous
	}
	return o.Now
}
