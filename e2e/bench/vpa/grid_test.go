package vpa

import (
	"testing"

	"github.com/metapilot/metapilot/e2e/bench/trace"
	"github.com/metapilot/metapilot/recommender/model"
)

func TestGridMatchesVPAsOwnRecommender(t *testing.T) {
	series := trace.Bursty(1, 1)
	grid := NewGrid(series, day, Default.CPUHalfLife, Gardener.CPUHalfLife)
	fast := Default
	fast.Margin, fast.CPUHalfLife = Gardener.Margin, Gardener.CPUHalfLife
	for _, settings := range []Settings{Default, fast} {
		recommender, s := New(settings), series[0]
		want := trace.Score(s, day, trace.Follow(func(sample int) float64 {
			recommender.AddSample("pod", model.CPU, s.Points[sample].At, s.Points[sample].Amount)
			return recommender.Recommended()[model.CPU].Target
		}))
		if got := grid.Results(settings)[0]; got != want {
			t.Errorf("%s: the grid has %+v, VPA's recommender %+v", settings, got, want)
		}
	}
}

func TestTunedIsTheCheapestSettingWithinTheExceedance(t *testing.T) {
	trial := func(margin, requested, exceed float64) Trial {
		return Trial{Settings{Margin: margin}, trace.Results{{Requested: requested, Exceed: exceed}}}
	}
	grid := Grid{trial(1, 10, 2), trial(2, 30, 0.4), trial(3, 20, 0.5), trial(4, 40, 0.1)}
	for exceed, want := range map[float64]float64{5: 1, 0.5: 3, 0.45: 2, 0: 4} {
		if got, _ := grid.Tuned(exceed, trace.NoSeries); got.Margin != want {
			t.Errorf("at %g%%: got setting %g, want %g", exceed, got.Margin, want)
		}
	}
}
