package trace

import (
	"math"
	"slices"
	"testing"
	"time"
)

func hourly(amounts ...float64) (s Series) {
	for hour, amount := range amounts {
		s.Points = append(s.Points, Point{At: time.Date(2026, 3, 2, hour, 0, 0, 0, time.UTC), Amount: amount})
	}
	return s
}

func TestScoreSkipsTheWarmUp(t *testing.T) {
	s := hourly(900, 900, 100, 100, 300, 200, 100)
	got := Score(s, 2*time.Hour, func(sample int) Applied { return Applied{Request: 200, Changes: sample % 2} })
	if want := (Result{Requested: 800, Used: 640, Exceed: 20, Changes: 12}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

// The mean of per-sample ratios would be negative here: the burst is 41 times the request.
func TestSlackIsByCoreHours(t *testing.T) {
	s := hourly(slices.Repeat([]float64{100}, 24+100)...)
	s.Points[50].Amount = 41_000
	got := Score(s, 24*time.Hour, Follow(func(int) float64 { return 1000 }))
	if math.Abs(got.Slack()-49.1) > 1e-9 || got.Exceed != 1 || got.Changes != 0 {
		t.Errorf("got slack %v and %+v, want 49.1%% slack, 1%% exceedance and no changes", got.Slack(), got)
	}
}

func TestFollowAppliesLargeChangesFromTheNextSample(t *testing.T) {
	targets := []float64{100, 109, 0, 120, 50, 50}
	follow := Follow(func(sample int) float64 { return targets[sample] })
	for sample, want := range []Applied{{0, 1}, {100, 0}, {100, 0}, {100, 1}, {120, 1}, {50, 0}} {
		if got := follow(sample); got != want {
			t.Errorf("sample %d: got %+v, want %+v", sample, got, want)
		}
	}
}

func TestTotalSumsAmountsAndAveragesRates(t *testing.T) {
	all := Results{{10, 5, 1, 2}, {1000, 1000, 50, 50}, {30, 15, 3, 4}}
	if got, want := all.Without(1).Total(), (Result{40, 20, 2, 3}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
	if got := all.Without(NoSeries).Total().Requested; got != 1040 {
		t.Errorf("got a total of %v, want 1040", got)
	}
}
