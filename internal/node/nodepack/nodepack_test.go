package nodepack

import (
	"testing"
	"time"
)

var monday = time.Date(2027, 1, 4, 12, 0, 0, 0, time.UTC)

func TestPeakFollowsThePodsAndExpires(t *testing.T) {
	h := History{}.With(monday, 3000, 1000)
	if stored := ParseHistory(h.String()); stored.Peak(1000) != 3000 || stored.Peak(2000) != 3000+PeakOf(1000) {
		t.Errorf("the peaks are %d and, with a further pod, %d", stored.Peak(1000), stored.Peak(2000))
	}
	if after := h.With(monday.Add(30*day), 1000, 1000); after.Peak(1000) != 3000 {
		t.Errorf("an outage has lowered the peak to %d", after.Peak(1000))
	}
	for i := range historyDays {
		h = h.With(monday.Add(time.Duration(i+1)*day), 1100, 1000)
	}
	if peak := h.Peak(1000); peak != 1100 {
		t.Errorf("after a calm week the peak is %d", peak)
	}
}

func TestUnusableHistoryIsEmpty(t *testing.T) {
	for _, text := range []string{"", "{", `{"excess": "x"}`, `{"excess": [9223372036854775807]}`, `{"since": "2027-01-04T12:00:00Z"}`} {
		if h := ParseHistory(text); h.Peak(1000) != PeakOf(1000) || h.CoversADay() {
			t.Errorf("%q is read as %+v", text, h)
		}
	}
}

func TestAverageNeedsAWholeFreshWindow(t *testing.T) {
	var all Samples
	for minute, cpu := range []int64{9000, 100, 100, 400} {
		if _, _, known := all.Average(monday.Add(time.Duration(minute)*time.Minute), 3*time.Minute); known {
			t.Fatalf("the average is known after %d samples", minute)
		}
		all = all.With(Sample{monday.Add(time.Duration(minute) * time.Minute), cpu})
	}
	if average, latest, known := all.Average(monday.Add(3*time.Minute), 3*time.Minute); average != 200 || latest != 400 || !known {
		t.Errorf("got %d, %d, %t", average, latest, known)
	}
	if _, _, known := all.Average(monday.Add(time.Hour), 3*time.Minute); known {
		t.Error("old samples count")
	}
	if after := all.With(Sample{monday.Add(time.Hour), 1}); len(after) != 1 {
		t.Errorf("samples from before a gap remain: %v", after)
	}
}
