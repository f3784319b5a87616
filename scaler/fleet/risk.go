package fleet

import (
	"time"

	"github.com/metapilot/metapilot/scaler/model"
)

// Step is a scale-down of a component to a new size.
type Step struct {
	Observed *model.Observed
	To       model.Size
}

// Risk scores a scale-down. The queue admits those with the fewest points first.
type Risk struct {
	Points  int64
	Reasons []string
}

// RiskOf adds up the risk factors of a scale-down, which docs/concepts/policies-and-budgets.md lists.
func RiskOf(s *Step) (risk Risk) {
	add := func(points int64, reason string, applies bool) {
		if applies {
			risk.Points += points
			risk.Reasons = append(risk.Reasons, reason)
		}
	}
	o := s.Observed
	recent := func(t time.Time) bool { return o.Now.Sub(t) < week }
	pods := int64(max(o.Replicas, 1))
	var shortHistory, bursty bool
	for _, r := range [...]model.Resource{model.CPU, model.Memory, model.MemoryRequest, model.Replicas} {
		if rec := o.Profile.Of(r); s.reduces(r) {
			shortHistory = shortHistory || recent(rec.Since)
			bursty = bursty || r != model.MemoryRequest && rec.Target > 0 && rec.Peak > 2*rec.Target
		}
	}
	add(4, "OOM kill in the last week", recent(o.LastKill()))
	add(4, "rollback in the last week", recent(o.Regretted)) // Regretted is the time of the last rollback.
	add(3, "quorum member", o.Quorum)
	add(2, "reduces memory", s.reduces(model.Memory))
	add(2, "removes a replica", s.reduces(model.Replicas))
	add(2, "single replica", pods == 1 || s.reduces(model.Replicas) && s.To.Replicas == 1)
	add(2, "less than a week of history", shortHistory)
	add(1, "bursty usage", bursty)
	add(1, "large component", o.Size.Requests.CPU*pods >= largeCPU || o.Size.Requests.Memory*pods >= largeMemory)
	return risk
}

// largeCPU and largeMemory are requests, summed over all pods, that few control planes reach.
const largeCPU, largeMemory = 8000, 32 << 30

const week = 7 * 24 * time.Hour

func (s *Step) reduces(r model.Resource) bool { return s.To.Amount(r) < s.Observed.Size.Amount(r) }
