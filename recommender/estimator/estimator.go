package estimator

import (
	"slices"

	"github.com/metapilot/metapilot/recommender/model"
)

// Algorithm recommends an amount of one resource.
type Algorithm struct {
	Name      string
	Recommend func(*model.Container, model.Resource) Recommendation
}

// Recommendation is a target in millicores or bytes, or 0 for none. A request from Lower to Upper needs no change.
type Recommendation struct {
	Target, Lower, Upper float64
	Later                float64 // during the quiet hours of the day, the target after they end; otherwise 0
	Reason               string  // human-readable; also set if there is no target
}

// All lists the algorithms that auto selects from. Checkpoints store scores in this order, and the first wins a tie.
var All = [model.Candidates]Algorithm{
	{"peak-trend", PeakTrend},
	{"window", Window},
	{"seasonal", Seasonal},
	{"headroom", Headroom},
	{"vpa", VPA},
}

// Named returns the algorithm with the given name, which may be "auto". An unknown name gives auto and false.
func Named(name string) (Algorithm, bool) {
	for _, a := range All {
		if a.Name == name {
			return a, true
		}
	}
	return Algorithm{"auto", Auto}, name == "auto"
}

// Names returns the names of all algorithms, auto first.
func Names() []string {
	names := []string{"auto"}
	for _, a := range All {
		names = append(names, a.Name)
	}
	return names
}

func abstain(reason string) Recommendation { return Recommendation{Reason: reason} }

const reasonNoSamples = "no samples yet"

// peakMargin multiplies an observed peak. Memory gets 20%, because a shortage is an OOM kill. A CPU shortage only delays
// work, and on service traces 4% wastes less than 10% with the same exceedance.
var peakMargin = [model.Resources]float64{model.CPU: 1.04, model.Memory: 1.2}

const slotsPerHour = 12

// withBounds returns a recommendation with the default lower and upper bound.
func withBounds(target float64, reason string) Recommendation {
	return Recommendation{Target: target, Lower: target * 0.9, Upper: target * 1.2, Reason: reason}
}

// atLeastCurrentUsage raises a target to the last hour's usage, so that algorithms follow a step without history. Only
// sustained or recurring CPU usage counts: following each spike would resize often, and always too late.
func atLeastCurrentUsage(c *model.Container, r model.Resource, target float64, reason string) Recommendation {
	u := c.Usage(r)
	peak := u.Peak(slotsPerHour)
	if r == model.CPU {
		var buffer [slotsPerHour]float64
		peak = max(c.SustainedCPU(), recurringPeak(u.Recent(slotsPerHour, buffer[:0])))
	}
	peak *= currentUsageMargin
	if peak > target {
		return withBounds(peak, "usage in the last hour plus 5%")
	}
	return withBounds(target, reason)
}

// recurringPeak returns the highest usage that was reached in recurringSlots slots. It sorts peaks in place.
func recurringPeak(peaks []float64) float64 {
	slices.Sort(peaks)
	return peaks[len(peaks)-recurringSlots]
}

const (
	// recurringSlots is 3 because two high slots in an hour often happen by chance.
	recurringSlots = 3
	// currentUsageMargin is small, because it applies only until the history reflects the new usage.
	currentUsageMargin = 1.05
)
