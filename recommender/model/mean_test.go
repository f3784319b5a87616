package model

import (
	"math"
	"testing"
	"time"
)

func TestMeanCoversTheWeekAndSurvivesACheckpoint(t *testing.T) {
	c, at := NewContainer(), time.Date(2027, 1, 4, 0, 0, 0, 0, time.UTC)
	for minute := range 21 * 24 * 60 {
		at = at.Add(time.Minute)
		c.Add(at, CPU, Sample{Replica: "leader", At: at, Amount: float64(100 + minute/60%24/20*600)}) // 200m on average
		if minute%5 == 0 {
			c.Add(at, CPU, Sample{Replica: "standby", At: at, Amount: 20})
		}
	}
	if mean := c.MeanCPU(); math.Abs(mean-110) > 10 {
		t.Errorf("the mean of both replicas is %.0fm, want about 110m", mean)
	}
	restored, err := Restore(c.Save())
	if err != nil || restored.meanCPU != c.meanCPU || restored.Replicas() != 2 {
		t.Fatalf("restored %+v from %+v: %v", restored.meanCPU, c.meanCPU, err)
	}

	c.meanCPU = decayingMean{} // As in a checkpoint of a release without it.
	if restored, err = Restore(c.Save()); err != nil || restored.MeanCPU() < 100 || restored.MeanCPU() > 300 {
		t.Errorf("an older checkpoint gives a mean of %.0fm: %v", restored.MeanCPU(), err)
	}
}
