package main

import (
	"testing"

	"github.com/metapilot/metapilot/e2e/bench/trace"
	"github.com/metapilot/metapilot/e2e/bench/vpa"
)

func TestHeldOutSeriesDoesNotSelectItsSettings(t *testing.T) {
	costs := func(a, b float64) trace.Results { return trace.Results{{Requested: a}, {Requested: b}} }
	d := &dataset{series: make([]trace.Series, 2), vpa: vpa.Grid{{Settings: vpa.Default, Results: costs(10, 10)}}}
	// Each candidate fits one series, and is selected for the other.
	candidates := []candidate{{results: []trace.Results{costs(1, 8)}}, {results: []trace.Results{costs(9, 2)}}}
	if got := heldOut([]*dataset{d}, candidates, 0); got[0].Requested != 9 || got[1].Requested != 8 {
		t.Errorf("got %+v, want costs of 9 and 8", got)
	}
}

func TestAutoMeetsTheTargetOnGeneratedSeries(t *testing.T) {
	for name, series := range map[string][]trace.Series{"bursty": trace.Bursty(2, 12), "shifts": trace.LevelShifts(2, 12)} {
		if got := (&dataset{series: series}).replay(auto).Total(); got.Exceed >= maxExceedPercent {
			t.Errorf("%s: usage exceeded the request %.2f%% of the time", name, got.Exceed)
		}
	}
}
