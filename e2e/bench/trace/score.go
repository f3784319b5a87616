package trace

import (
	"math"
	"slices"
	"time"
)

// ChangeThreshold is the relative difference beyond which Follow applies a recommendation.
const ChangeThreshold = 0.1

// Applied is what an autoscaler did during one sample.
type Applied struct {
	Request float64 // in force when the sample began
	Changes int     // made during the sample or in response to it
}

// Result is how an autoscaler did on a series, or on a set of them.
type Result struct {
	Requested, Used float64 // millicore-hours or byte-hours
	Exceed          float64 // percent of the samples that are above the request
	Changes         float64 // per day
}

// Slack returns the percentage of the requested amount that was not used.
func (r Result) Slack() float64 { return 100 * (1 - r.Used/r.Requested) }

// Score compares each sample after the warm-up with its request. It calls applied once for every sample, in order,
// also during the warm-up. The series must be longer than the warm-up.
func Score(s Series, warmUp time.Duration, applied func(sample int) Applied) Result {
	start := s.Points[0].At.Add(warmUp)
	first, _ := slices.BinarySearchFunc(s.Points, start, func(p Point, at time.Time) int { return p.At.Compare(at) })
	for i := range first {
		applied(i)
	}
	var sum Result
	for i := first; i < len(s.Points); i++ {
		a, used := applied(i), s.Points[i].Amount
		sum.Requested += a.Request
		sum.Used += used
		sum.Changes += float64(a.Changes)
		if used > a.Request {
			sum.Exceed++
		}
	}
	samples, hours := float64(len(s.Points)-first), (s.Span() - warmUp).Hours()
	return Result{
		Requested: sum.Requested * hours / samples,
		Used:      sum.Used * hours / samples,
		Exceed:    100 * sum.Exceed / samples,
		Changes:   24 * sum.Changes / hours,
	}
}

// Follow turns the recommendation that is made after each sample into requests for Score. A recommendation that differs
// by more than ChangeThreshold holds from the next sample on. Zero means that there is no recommendation.
func Follow(recommend func(sample int) float64) func(sample int) Applied {
	request := 0.0
	return func(sample int) Applied {
		applied := Applied{Request: request}
		if target := recommend(sample); target > 0 && math.Abs(target-request) > ChangeThreshold*request {
			request, applied.Changes = target, 1
		}
		return applied
	}
}

// Results has one Result for each series of a set.
type Results []Result

// Total sums the amounts, and averages exceedance and changes.
func (all Results) Total() (total Result) {
	for _, r := range all {
		total.Requested += r.Requested
		total.Used += r.Used
		total.Exceed += r.Exceed
		total.Changes += r.Changes
	}
	n := float64(max(1, len(all)))
	total.Exceed, total.Changes = total.Exceed/n, total.Changes/n
	return total
}

// NoSeries is the index that makes Without leave out nothing.
const NoSeries = -1

// Without returns the results of all series but one.
func (all Results) Without(series int) Results {
	if series == NoSeries {
		return all
	}
	return slices.Concat(all[:series], all[series+1:])
}
