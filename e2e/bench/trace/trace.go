// Package trace reads and generates series of resource usage, and scores requests against them.
package trace

import (
	"slices"
	"time"
)

// Series is usage over time, in ascending order. It may have gaps.
type Series struct {
	Name   string
	Points []Point
}

// Point is one sample.
type Point struct {
	At     time.Time
	Amount float64 // millicores or bytes
}

// PeakCPU is the highest sample, in millicores, of every series that this package returns.
const PeakCPU = 8000

// Span returns the time from the first sample to the last.
func (s Series) Span() time.Duration { return s.Points[len(s.Points)-1].At.Sub(s.Points[0].At) }

// Interval returns the median time between two samples. The series must have at least two.
func (s Series) Interval() time.Duration {
	intervals := make([]time.Duration, len(s.Points)-1)
	for i := range intervals {
		intervals[i] = s.Points[i+1].At.Sub(s.Points[i].At)
	}
	slices.Sort(intervals)
	return intervals[(len(intervals)-1)/2]
}

// Peak returns the highest sample.
func (s Series) Peak() (peak float64) {
	for _, p := range s.Points {
		peak = max(peak, p.Amount)
	}
	return peak
}

// Mean returns the mean of the samples.
func (s Series) Mean() (sum float64) {
	for _, p := range s.Points {
		sum += p.Amount
	}
	return sum / float64(len(s.Points))
}

// Times returns a copy in which every sample is multiplied by factor.
func (s Series) Times(factor float64) Series {
	s.Points = slices.Clone(s.Points)
	for i := range s.Points {
		s.Points[i].Amount *= factor
	}
	return s
}

func (s Series) scaled() Series { return s.Times(PeakCPU / s.Peak()) }
