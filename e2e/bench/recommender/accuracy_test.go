package main

import (
	"math"
	"testing"
	"time"

	"github.com/metapilot/metapilot/e2e/bench/trace"
)

// The mean of per-sample ratios would be negative here: the burst is 41 times the request.
func TestSlackIsByCoreHours(t *testing.T) {
	var s trace.Series
	for hour := range 24 + 100 {
		s.Points = append(s.Points, trace.Point{At: epoch.Add(time.Duration(hour) * time.Hour), Amount: 100})
	}
	s.Points[50].Amount = 41_000
	got := score(s, func(int) float64 { return 1000 })
	if math.Abs(got.slack()-49.1) > 1e-9 || got.exceed != 1 || got.changes != 0 {
		t.Errorf("got slack %v and %+v, want 49.1%% slack, 1%% exceedance and no changes", got.slack(), got)
	}
}

func TestGridMatchesVPAsOwnRecommender(t *testing.T) {
	d := newDataset("bursty", trace.Bursty(1, 1))
	if got, want := d.vpa[defaultVPA][0], d.replay(itself)[0]; got != want {
		t.Errorf("the grid has %+v for VPA's defaults, its recommender %+v", got, want)
	}
	const limit = 0.5
	_, tuned := d.tuned(limit, noSeries)
	for setting, all := range d.vpa {
		if r := all[0]; tuned.exceed > limit || r.exceed <= limit && r.requested < tuned.requested {
			t.Fatalf("tuned VPA has %+v, but %s has %+v", tuned, setting, r)
		}
	}
}

func TestHeldOutSeriesDoesNotSelectItsSettings(t *testing.T) {
	costs := func(a, b float64) results { return results{{requested: a}, {requested: b}} }
	d := &dataset{series: make([]trace.Series, 2), vpa: map[vpaSetting]results{}}
	for _, percentile := range vpaPercentiles {
		for _, margin := range vpaMargins {
			d.vpa[vpaSetting{percentile, margin}] = costs(10, 10)
		}
	}
	// Each candidate fits one series, and is selected for the other.
	candidates := []candidate{{results: []results{costs(1, 8)}}, {results: []results{costs(9, 2)}}}
	if got := heldOut([]*dataset{d}, candidates, 0); got[0].requested != 9 || got[1].requested != 8 {
		t.Errorf("got %+v, want costs of 9 and 8", got)
	}
}

func TestAutoMeetsTheTargetOnGeneratedSeries(t *testing.T) {
	for name, series := range map[string][]trace.Series{"bursty": trace.Bursty(2, 12), "shifts": trace.LevelShifts(2, 12)} {
		if got := (&dataset{series: series}).replay(auto).total(noSeries); got.exceed >= maxExceedPercent {
			t.Errorf("%s: usage exceeded the request %.2f%% of the time", name, got.exceed)
		}
	}
}
