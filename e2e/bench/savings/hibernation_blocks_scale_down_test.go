package main

import (
	"testing"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/e2e/bench/trace"
)

// An idle API server (30m, 200Mi) is busy for two hours on its second day (1 core, 800Mi), and never again.
func TestHibernatingTenantShrinks(t *testing.T) {
	start := time.Date(2027, 1, 4, 7, 0, 0, 0, time.UTC) // a Monday
	for name, asleep := range map[string]func(time.Time) bool{
		"always awake": func(time.Time) bool { return false },
		"the schedule of docs/guides/hibernate.md": func(at time.Time) bool {
			return at.Hour() >= 20 || at.Hour() < 7 || at.Weekday() == time.Saturday || at.Weekday() == time.Sunday
		},
	} {
		w := workload{component: presetComponent("kube-apiserver")}
		for at := start; at.Before(start.AddDate(0, 0, 60)); at = at.Add(5 * time.Minute) {
			cpu, memory := 30.0, 200.0*mi
			if age := at.Sub(start); age >= 27*time.Hour && age < 29*time.Hour {
				cpu, memory = 1000, 800*mi
			}
			if !asleep(at) {
				w.cpu.Points = append(w.cpu.Points, trace.Point{At: at, Amount: cpu})
				w.memory.Points = append(w.memory.Points, trace.Point{At: at, Amount: memory})
			}
		}
		samples := replayOurs(&w, v1alpha1.ModeType("Auto"), nil)
		last := samples[len(samples)-1]
		t.Logf("%s: after 60 days it requests %dm and %dMi; %dm is recommended", name, last.requests.CPU, last.requests.Memory/mi, last.recommendedCPU)
		if last.requests.CPU > 100 || last.requests.Memory > 320*mi {
			t.Errorf("%s: still above the preset", name)
		}
	}
}
