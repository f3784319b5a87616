package model

import (
	"math"
	"slices"
	"testing"
	"time"
)

var monday = time.Date(2027, 1, 4, 0, 0, 0, 0, time.UTC)

// addMinutes adds one sample for each minute after monday in [from, to), and returns the time of the last.
func addMinutes(c *Container, r Resource, from, to int, amount func(minute int) float64) (now time.Time) {
	for minute := from; minute < to; minute++ {
		now = monday.Add(time.Duration(minute) * time.Minute)
		c.Add(now, r, Sample{"a", now, amount(minute)})
	}
	return now
}

// highDuring is 900 in [from, to) of each period, and otherwise 200.
func highDuring(from, to, period int) func(int) float64 {
	return func(minute int) float64 {
		if minute%period >= from && minute%period < to {
			return 900
		}
		return 200
	}
}

func TestUsualMemory(t *testing.T) {
	const day, once = 1440, math.MaxInt
	for name, tc := range map[string]struct {
		minutes int
		usage   func(int) float64
		want    float64
	}{
		"nothing but a storm":         {20, highDuring(0, 20, once), 0},
		"storm in the only period":    {90, highDuring(60, 90, once), 200},
		"storm in both periods":       {200, highDuring(170, 190, once), 200},
		"storm in two of three":       {400, highDuring(170, 190, once), 200},
		"storm in two of a week":      {6 * day, highDuring(170, 190, once), 200},
		"daily peak":                  {3 * day, highDuring(600, 605, day), 900},
		"rise that lasts for an hour": {day + 60, highDuring(day, once, once), 900},
	} {
		c := NewContainer()
		if got := c.Summary(Memory, addMinutes(c, Memory, 0, tc.minutes, tc.usage)).Usual; got < tc.want || got > tc.want*codeRatio {
			t.Errorf("%s: got %.0f, want %.0f", name, got, tc.want)
		}
	}
}

func TestDeviationOfCPU(t *testing.T) {
	c := NewContainer()
	now := addMinutes(c, CPU, 0, 7*1440, highDuring(0, 30, 60))
	if got := c.Summary(CPU, now).StdDev; math.Abs(got-350) > 5 {
		t.Errorf("got %.0fm, want 350m", got)
	}

	// The records of a release that stored only the mean.
	mean := c.MeanCPU()
	c.replicas = slices.DeleteFunc(c.replicasWithRecords(), func(p replica) bool { return p.name == varianceRecord })
	c.meanCPU = decayingMean{}
	restored, err := Restore(c.Save())
	if err != nil {
		t.Fatal(err)
	}
	if got := restored.Summary(CPU, now); got.Mean != mean || got.StdDev < 350 || got.StdDev > 560 {
		t.Errorf("an older checkpoint gives %+v", got)
	}
}

func TestSleepKeepsLastingMemoryAndTheTimesOfPeaks(t *testing.T) {
	c, usage := NewContainer(), highDuring(60, 120, 1440)
	c.Sleep(addMinutes(c, Memory, 0, 120, usage))
	now := addMinutes(c, Memory, 600, 630, usage)
	c, err := Restore(c.Save())
	if err != nil {
		t.Fatal(err)
	}
	if got := c.Summary(Memory, now); got.Usual < 900 || got.GapsPercent != 0 || c.Usage(Memory).Span() != 148*time.Minute {
		t.Errorf("got %+v over %v", got, c.Usage(Memory).Span())
	}
	want := slices.Concat([]float64{200, 200, 900, 900}, slices.Repeat([]float64{-1}, 16), []float64{200})
	if got := c.HalfHourPeaks(Memory); !slices.EqualFunc(got, want, func(a, b float64) bool { return math.Abs(a/b-1) <= 0.02 }) {
		t.Errorf("got half-hourly peaks %.0f, want %.0f", got, want)
	}
	if got := c.PeakAt(Memory, LongSlot, monday.Unix()); got < 900 {
		t.Errorf("the first 3-hour peak is %.0f, want 900", got)
	}
}

func TestSleepDoesNotChangeTheHistogramsOfVPA(t *testing.T) {
	slept, plain, usage := NewContainer(), NewContainer(), highDuring(0, 1440, math.MaxInt)
	slept.MatchVPA = true
	slept.Sleep(addMinutes(slept, CPU, 0, 1440, usage))
	addMinutes(plain, CPU, 0, 1440, usage)
	addMinutes(slept, CPU, 9000, 9100, usage)
	addMinutes(plain, CPU, 9000, 9100, usage)
	if !slept.usage[CPU].histogram.Equals(plain.usage[CPU].histogram) {
		t.Error("the histograms differ")
	}
}
