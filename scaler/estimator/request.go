package estimator

import (
	"fmt"
	"time"

	"github.com/metapilot/metapilot/scaler/model"
)

const (
	// requestMargin is the memory request in percent of the week's peak.
	requestMargin = 105
	week          = 7 * 24 * time.Hour
)

// MemoryRequest keeps the memory request at the week's peak plus a margin. The scheduler packs nodes by it, and the
// kubelet evicts pods that exceed it first.
func MemoryRequest(o *model.Observed, p *model.Policy) model.Proposal {
	have, need := o.Size.Steered(model.MemoryRequest), requestForPeak(o)
	switch {
	case !p.Profile:
		return abstain(model.MemoryRequest, disabled("estimators.profile"))
	case have == 0:
		return abstain(model.MemoryRequest, "the container has no memory request below its limit")
	case o.Profile.Unknown != "":
		return abstain(model.MemoryRequest, o.Profile.Unknown)
	case o.Profile.Memory.Target == 0:
		return abstain(model.MemoryRequest, nothing(o, model.Memory))
	case need <= have || o.Profile.Doubt(o.Now) != "":
		return less(o, p, model.MemoryRequest)
	case o.Now.Sub(o.Profile.Memory.Since) < starting:
		return abstain(model.MemoryRequest, premature(o, model.Memory))
	}
	// A request that grew by less than the tolerance would change at every new peak.
	value := o.Size.With(model.MemoryRequest, max(need, have*(100+p.Tolerance)/100), 0).Requests.Memory
	return model.Proposal{
		Resource: model.MemoryRequest, Value: value, Source: "profile", Signal: o.Profile.LastSample,
		Says: fmt.Sprintf("the week's peak is %s (WorkloadProfile %s), and the request covers it with a margin of %d%%",
			model.Short(model.Memory, memoryPeak(o)), o.Profile.Name, requestMargin-100),
	}
}

// memoryPeak includes the samples that the profile has not published yet.
func memoryPeak(o *model.Observed) int64 {
	known := &o.Profile.Memory
	published := known.Peak
	if published == 0 {
		published = known.Target * 100 / model.Spare
	}
	return max(published, peak(o.Pods, model.Memory))
}

// requestForPeak is the memory request that usage calls for, as far as it fits below the limit.
func requestForPeak(o *model.Observed) int64 {
	const mib = 1 << 20
	need := up(memoryPeak(o)*requestMargin/100, mib) * mib
	return o.Size.With(model.MemoryRequest, need, 0).Requests.Memory
}

// usedAtKills is the most memory that a container held when it was killed or evicted within the last week. Samples
// miss such peaks.
func usedAtKills(o *model.Observed) (most int64) {
	for i := range o.Kills {
		switch k := &o.Kills[i]; {
		case o.Now.Sub(k.At) > week:
		case k.AtLimit():
			most = max(most, k.Limit)
		default:
			most = max(most, k.Used)
		}
	}
	return most
}
