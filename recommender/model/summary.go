package model

import (
	"math"
	"slices"
	"time"
)

// Summary has the statistics of one resource that the cluster-scaler decides by. Amounts are millicores or bytes, and
// 0 if they are unknown. The controller, forecasts and simulations all use it, so that they cannot disagree.
type Summary struct {
	Since        time.Time     // the first sample; zero if there is none
	Asleep       time.Duration // time without pods since the first sample
	GapsPercent  int32
	Peak         float64 // of the week's 3-hour peaks: the highest of memory, the 95th percentile of CPU
	Mean, StdDev float64 // of a replica's CPU usage over about a week
	Usual        float64 // the highest memory usage that recurred, or was sustained for the last hour
}

const (
	slotsPerHour = int(time.Hour / Slot)
	// recurringPeriods is in how many 3-hour periods a usage must occur to count as usual. One spike can span two.
	recurringPeriods = 3
)

// Summary returns the statistics of a resource.
func (c *Container) Summary(r Resource, now time.Time) Summary {
	u := &c.usage[r]
	s := Summary{GapsPercent: int32(math.Ceil(100*u.Gaps(now) - 1e-9))}
	var buffer [Week]float64
	peaks := withoutGaps(u.Weekly(Week, buffer[:0]))
	if len(peaks) == 0 {
		return s
	}
	slices.Sort(peaks)
	s.Since, s.Asleep = time.Unix(u.First(), 0).UTC(), u.timeAsleep(now)
	if r == CPU {
		s.Peak = peaks[int(math.Ceil(0.95*float64(len(peaks))))-1]
		s.Mean, s.StdDev = max(c.MeanCPU(), 1), math.Sqrt(float64(c.meanCPU.variance))
		return s
	}
	s.Peak, s.Usual = peaks[len(peaks)-1], c.sustainedMemory()
	if len(peaks) >= recurringPeriods {
		s.Usual = max(s.Usual, peaks[len(peaks)-recurringPeriods])
	}
	return s
}

// sustainedMemory returns the lowest peak of the last hour that has samples. A new process uses little at first, so the
// last hour before a scale to zero also counts until the pods have been back for an hour.
func (c *Container) sustainedMemory() float64 {
	u := &c.usage[Memory]
	var buffer [Day]float64
	day := u.Recent(Day, buffer[:0])
	sustained := lowestOfLastHour(day)
	if c.WokeWithin(time.Hour) {
		sinceWake := u.Newest() + 1 - int(slotOf(c.Woke().Unix(), Slot))
		sustained = max(sustained, lowestOfLastHour(day[:Day-min(Day, max(0, sinceWake))]))
	}
	return sustained
}

// lowestOfLastHour returns the lowest of the last hour's worth of peaks, skipping gaps; 0 if there are fewer.
func lowestOfLastHour(peaks []float64) float64 {
	lowest, seen := math.Inf(1), 0
	for _, peak := range slices.Backward(peaks) {
		if peak >= 0 {
			lowest, seen = min(lowest, peak), seen+1
		}
		if seen == slotsPerHour {
			return lowest
		}
	}
	return 0
}

func withoutGaps(peaks []float64) []float64 {
	return slices.DeleteFunc(peaks, func(peak float64) bool { return peak < 0 })
}

// HalfHourPeaks returns the peaks of the 24 hours before the last sample, oldest first, from the first one that is
// known. A half hour without samples is -1, whether or not the workload had pods.
func (c *Container) HalfHourPeaks(r Resource) (peaks []float64) {
	u := &c.usage[r]
	var buffer [Day]float64
	day := u.Recent(Day, buffer[:0])
	if c.WokeWithin(Day * Slot) {
		for i := range day {
			day[i] = c.PeakAt(r, Slot, u.End()-int64(Day-1-i)*int64(Slot/time.Second))
		}
	}
	for slots := range slices.Chunk(day, slotsPerHour/2) {
		if peak := slices.Max(slots); peak >= 0 || peaks != nil {
			peaks = append(peaks, peak)
		}
	}
	return peaks
}
