package replay

import (
	"slices"
	"testing"
	"time"
)

func TestPeaksAreThoseOfADay(t *testing.T) {
	midnight := time.Date(2026, 3, 2, 0, 0, 0, 0, time.UTC)
	var p peaks
	for _, seen := range []struct {
		at   time.Duration
		used int64
	}{{5 * time.Minute, 10}, {30 * time.Minute, 30}, {35 * time.Minute, 20}, {2 * time.Hour, 40}} {
		p.add(midnight.Add(seen.at), seen.used)
	}
	if want := []int64{30, 20, -1, 40}; !slices.Equal(p.slots, want) {
		t.Errorf("got %v, want %v", p.slots, want)
	}
	p.add(midnight.Add(25*time.Hour), 50)
	if len(p.slots) != slotsPerDay || p.slots[0] != -1 || p.slots[1] != 40 || p.slots[slotsPerDay-1] != 50 {
		t.Errorf("a day later %v", p.slots)
	}
	p.add(midnight.Add(100*time.Hour), 60)
	if want := []int64{60}; !slices.Equal(p.slots, want) {
		t.Errorf("days later %v, want %v", p.slots, want)
	}
}
