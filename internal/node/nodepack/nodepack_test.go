package nodepack

import (
	"testing"
	"time"
)

var monday = time.Date(2027, 1, 4, 12, 0, 0, 0, time.UTC)

func TestAverageNeedsAWholeFreshWindow(t *testing.T) {
	var all Samples
	for minute, cpu := range []int64{9000, 100, 100, 400} {
		if _, _, known := all.Average(monday.Add(time.Duration(minute)*time.Minute), 3*time.Minute); known {
			t.Fatalf("the average is known after %d samples", minute)
		}
		all = all.With(Sample{At: monday.Add(time.Duration(minute) * time.Minute), CPU: cpu})
	}
	if average, latest, known := all.Average(monday.Add(3*time.Minute), 3*time.Minute); average != 200 || latest != 400 || !known {
		t.Errorf("got %d, %d, %t", average, latest, known)
	}
	if _, _, known := all.Average(monday.Add(time.Hour), 3*time.Minute); known {
		t.Error("old samples count")
	}
	if after := all.With(Sample{At: monday.Add(time.Hour), CPU: 1}); len(after) != 1 {
		t.Errorf("samples from before a gap remain: %v", after)
	}
}
