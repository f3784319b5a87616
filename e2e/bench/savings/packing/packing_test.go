package packing

import (
	"slices"
	"testing"

	"github.com/metapilot/metapilot/internal/node/nodepack"
)

// daily has pods that request their mean of 1 core, and all use 2 cores for an hour a day.
func daily(n int) (pods []Pod) {
	steps := 4 * StepsPerDay
	s := &Series{CPU: slices.Repeat([]int64{1000}, steps), Memory: slices.Repeat([]int64{1 << 30}, steps)}
	for step := range steps {
		s.Used = append(s.Used, 950+int64(1-min(step%StepsPerDay/12, 1))*1050)
	}
	for i := range n {
		pods = append(pods, Pod{Series: s, Workload: i})
	}
	return pods
}

func TestPackingKeepsRoomForTheDailyPeak(t *testing.T) {
	config := Config{WarmUp: 2 * StepsPerDay, Scored: 2 * StepsPerDay, Burst: func(int) float64 { return 1 }}
	if r := Run(daily(21), config); r.Nodes != 3 || r.OverloadPercent < 4 || r.OverloadPercent > 4.2 || r.Bound() != "CPU" {
		t.Errorf("by requests alone: %+v", r)
	}
	config.Limits = &nodepack.Limits{Target: 90, Hot: 95}
	if r := Run(daily(21), config); r.Nodes < r.PeakNodes || r.Nodes > 9 || r.OverloadPercent > 0 {
		t.Errorf("with packing: %+v", r)
	}
}
