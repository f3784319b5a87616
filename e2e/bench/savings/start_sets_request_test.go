package main

import (
	"testing"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/e2e/bench/trace"
)

// A new API server's first sample covers its start (5 CPU seconds in 15 s). Then it idles, under the default policy.
func TestStartDoesNotSetTheRequest(t *testing.T) {
	start := time.Date(2027, 1, 4, 7, 0, 0, 0, time.UTC)
	w := workload{component: presetComponent("kube-apiserver")}
	for minute := range 3 * 24 * 60 {
		at, cpu := start.Add(time.Duration(minute)*time.Minute), 40.0
		if minute == 0 {
			cpu = 330
		}
		w.cpu.Points = append(w.cpu.Points, trace.Point{At: at, Amount: cpu})
		w.memory.Points = append(w.memory.Points, trace.Point{At: at, Amount: 200 * mi})
	}
	samples := replayOurs(&w, v1alpha1.ModeType("DryRun"), nil)
	for _, minute := range []int{30, 90, 23 * 60, len(samples) - 1} {
		t.Logf("minute %d: requests %dm, %dm is recommended", minute, samples[minute].requests.CPU, samples[minute].recommendedCPU)
	}
	if got := samples[len(samples)-1].requests.CPU; got > 100 {
		t.Errorf("it uses 40m, and requests %dm instead of the preset's 100m", got)
	}
}
