package profile

import (
	"testing"
	"time"
)

// Large fleets are written more seldom, and never so seldom that the cluster-scaler takes their profiles for out of date.
func TestPaceOfLargeFleets(t *testing.T) {
	for profiles, want := range map[int64]time.Duration{
		100: 5 * time.Minute, 15_000: 5 * time.Minute, 40_000: 800 * time.Second, 200_000: 20 * time.Minute,
	} {
		r := &Recommender{}
		r.profileCount.Store(profiles)
		if got := r.writeInterval(5 * time.Minute); got != want {
			t.Errorf("of %d profiles each is written every %s, want %s", profiles, got, want)
		}
		if got := r.writeInterval(time.Hour); got != time.Hour {
			t.Errorf("of %d profiles each is written every %s, though an hour is asked for", profiles, got)
		}
	}
}
