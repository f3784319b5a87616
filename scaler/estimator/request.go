package estimator

import (
	"cmp"

	"github.com/metapilot/metapilot/scaler/model"
)

const (
	// requestMargin is the memory request in percent of the usual usage (model.Recommendation.Usual).
	requestMargin = 110
	// On a packed node, the CPU request is these percentages of the week's mean and of its standard deviation. Pods rarely
	// peak together, so the sum of such requests covers the node's peak.
	packedMeanPercent, packedStdDevPercent = 105, 75
)

// MemoryRequest keeps the memory request at the usual usage plus a margin, because scheduling and eviction depend on
// the request. Short spikes are covered by the limit and by the node's spare memory instead.
func MemoryRequest(o *model.Observed, p *model.Policy) model.Proposal {
	return byProfile(o, p, model.MemoryRequest)
}

// neededMemory returns the usual memory usage plus the margin, capped to stay below the limit.
func neededMemory(o *model.Observed) int64 {
	const mib = 1 << 20
	rec := &o.Profile.Memory
	usual := cmp.Or(rec.Usual, rec.Peak, rec.Target*100/model.HeadroomPercent) // an older workload-recommender writes no Usual
	need := ceilDiv(usual*requestMargin/100, mib) * mib
	return o.Size.With(model.MemoryRequest, need, 0).Requests.Memory
}

// packedCPU returns the CPU request for a pod on a packed node, where pods share the capacity for their peaks.
func packedCPU(rec *model.Recommendation) int64 {
	return roundCPU((rec.Mean*packedMeanPercent + rec.StdDev*packedStdDevPercent) / 100)
}

// roundCPU rounds up as package plan does.
func roundCPU(millicores int64) int64 { return ceilDiv(millicores, cpuUnit) * cpuUnit }

// MinRequests returns the requests that a component would get with mode.down Auto on packed nodes. It returns zero if
// the profile has too little history.
func MinRequests(o *model.Observed, p *model.Policy) model.Amounts {
	if !p.Profile || o.Profile.HistoryProblem(model.CPU, o.Now, p.History) != "" ||
		o.Profile.HistoryProblem(model.Memory, o.Now, p.History) != "" {
		return model.Amounts{}
	}
	onPackedNodes := *o
	onPackedNodes.Packed = o.Packed || !o.PodsOnly // Assume packing, unless another operator owns the pods.
	minRequest := func(r model.Resource) int64 {
		if rule := ScaleDownRuleFor(&onPackedNodes, p, r); rule.Needs*100 < o.Size.Amount(r)*rule.Below { // oversized
			return rule.Worth // the recommended size
		}
		return o.Size.Requests.Of(r)
	}
	memory := minRequest(model.MemoryRequest)
	if o.Size.Limits.Memory == 0 {
		memory = max(minRequest(model.Memory), p.Min.Memory, o.Override.Of(model.Memory))
	}
	return model.Amounts{CPU: max(minRequest(model.CPU), p.Min.CPU, o.Override.Of(model.CPU)), Memory: memory}
}

// cpuUnit is the granularity of CPU requests, in millicores.
const cpuUnit = 10

func ceilDiv(sum, n int64) int64 { return (sum + n - 1) / n }
