package fleet

import (
	"slices"
	"time"

	"github.com/metapilot/metapilot/scaler/model"
)

// Step is what risk is told of: a component as it was seen, and the size that it would have.
type Step struct {
	Observed *model.Observed
	To       model.Size
}

// Risk of a step down, and what it comes from.
type Risk struct {
	Points  int64
	Reasons []string
}

// factor of risk. Its words have no number in them that changes while nothing happens: they are part of a status.
type factor struct {
	says    string
	points  int64
	applies func(*Step) bool
}

// factors of risk, the gravest first. A new one is a function below and a line here, and a line in testdata/risk.txt; docs/concepts/policies-and-budgets.md lists them.
var factors = []factor{
	{"OOM kill in the last week", 4, killed},
	{"rollback in the last week", 4, regretted},
	{"quorum member", 3, quorum},
	{"reduces memory", 2, memory},
	{"removes a replica", 2, fewer},
	{"single replica", 2, single},
	{"less than a week of history", 2, young},
	{"bursty usage", 1, bursty},
	{"large component", 1, large},
}

// RiskOf a step down.
func RiskOf(s *Step) (r Risk) {
	for _, f := range factors {
		if f.applies(s) {
			r.Points, r.Reasons = r.Points+f.points, append(r.Reasons, f.says)
		}
	}
	return r
}

const week = 7 * 24 * time.Hour

func killed(s *Step) bool {
	return slices.ContainsFunc(s.Observed.Kills, func(k model.Kill) bool { return s.Observed.Now.Sub(k.At) < week })
}

func regretted(s *Step) bool {
	at := s.Observed.Regretted
	return !at.IsZero() && s.Observed.Now.Sub(at) < week
}

func quorum(s *Step) bool {
	return s.Observed.Quorum
}

func memory(s *Step) bool {
	return s.takes(model.Memory)
}

func (s *Step) takes(r model.Resource) bool { return s.To.Amount(r) < s.Observed.Size.Amount(r) }

func fewer(s *Step) bool {
	return s.takes(model.Replicas)
}

// single: nobody takes over while it is too small. How many it should have counts, not how many there are.
func single(s *Step) bool {
	return s.Observed.Replicas <= 1 || s.takes(model.Replicas) && s.To.Replicas == 1
}

// young: nothing is known of its week.
func young(s *Step) bool {
	for _, r := range [...]model.Resource{model.CPU, model.Memory, model.MemoryRequest, model.Replicas} {
		if known := s.Observed.Profile.Of(r).Since; s.takes(r) && s.Observed.Now.Sub(known) < week {
			return true
		}
	}
	return false
}

// bursty: a week's peak is far above what is needed most of the time, in percent.
const burst = 200

func bursty(s *Step) bool {
	for _, r := range [...]model.Resource{model.CPU, model.Memory, model.Replicas} {
		if known := s.Observed.Profile.Of(r); s.takes(r) && known.Target > 0 && known.Peak*100 > known.Target*burst {
			return true
		}
	}
	return false
}

// What is large, over all pods: more than most control planes need (docs/concepts/policies-and-budgets.md).
var largeFrom = model.Amounts{CPU: 8000, Memory: 32 << 30}

func large(s *Step) bool {
	pods := int64(max(s.Observed.Replicas, 1))
	size := s.Observed.Size.Requests
	return size.CPU*pods >= largeFrom.CPU || size.Memory*pods >= largeFrom.Memory
}
