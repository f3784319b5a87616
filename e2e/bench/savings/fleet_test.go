package main

import (
	"slices"
	"testing"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/e2e/bench/savings/internal/placement"
	"github.com/metapilot/metapilot/e2e/bench/vpa"
)

func TestNoSeriesIsInBothHalves(t *testing.T) {
	all := []workload{{name: "a"}, {name: "b"}, {name: "c"}}
	for split, want := range map[string]string{holdoutSplit: "ac", tuningSplit: "b", noSplit: "abc"} {
		got := ""
		for _, w := range splitSeries(all, split) {
			got += w.name
		}
		if got != want {
			t.Errorf("%s has the series %q, want %q", split, got, want)
		}
	}
	if _, err := newFleet(&set{workloads: all[:1]}, &options{split: tuningSplit, fleet: 1, kinds: 1}); err == nil {
		t.Error("a fleet without series was accepted")
	}
}

func TestAScheduledTenantHasPodsFor65HoursAWeek(t *testing.T) {
	f, err := newFleet(&set{workloads: []workload{*apiServer(1)}}, &options{split: noSplit, fleet: hibernateEvery, kinds: hibernateEvery})
	if err != nil {
		t.Fatal(err)
	}
	for c, hours := range map[fleetComponent]int{f.components[0]: 168, f.components[len(f.components)-1]: 65} {
		w := &f.workloads[c.workload]
		week := newTimeline(w, replayVPA(w, vpa.Gardener))[c.firstStep+placementWarmUp:][:weekSteps]
		if awake := slices.DeleteFunc(week, func(s placement.Sample) bool { return s == placement.Sample{} }); len(awake) != hours*12 {
			t.Errorf("%s has pods for %d steps, want %d hours", c.tenant, len(awake), hours)
		}
	}
}

func TestProfileCacheChangesNoResult(t *testing.T) {
	w, cache := apiServer(1), &profileCache{}
	w.cpu.Points = slices.Delete(w.cpu.Points, 400, 500)
	w.memory = constant(w.cpu, idleMemory)
	w.memory.Points[600].Amount = 1200 * mi
	cache.replay(w, v1alpha1.ModeAuto)
	for limit, diverges := range map[int64]bool{1024 * mi: false, 2048 * mi: true} {
		w.component.Size.Limits.Memory = limit
		same := slices.Equal(cache.replay(w, v1alpha1.ModeDryRun), replayOurs(w, v1alpha1.ModeDryRun, nil))
		if !same || cache.diverged != diverges {
			t.Errorf("limit of %dMi: same result %v, diverged %v", limit/mi, same, cache.diverged)
		}
	}
}

func TestExhaustionThatVPADoesNotHaveMissesTheAim(t *testing.T) {
	var r fleetResults
	r.results[packed].ExhaustedPercent = 0.001
	row := pooledRatioRow([]*fleetResults{&r}, "", 1, "", func(r *placement.Result) float64 { return r.ExhaustedPercent })
	if row.Ours != nil || *row.Holds {
		t.Errorf("got %+v, want a miss without a ratio", row)
	}
}
