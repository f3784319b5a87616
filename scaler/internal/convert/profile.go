package convert

import (
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/model"
)

// PeakWindow is the only usage window of a WorkloadProfile that decisions read: one week.
const PeakWindow = "168h"

// ProfileFromAPI returns the recommendation of a WorkloadProfile for one container.
func ProfileFromAPI(p *v1alpha1.WorkloadProfile, container string) model.Profile {
	i := slices.IndexFunc(p.Status.Containers, func(c v1alpha1.ContainerProfile) bool { return c.Name == container })
	if i < 0 {
		return model.Profile{Unknown: fmt.Sprintf("WorkloadProfile %s has no recommendation for "+
			"container %s yet", p.Name, container)}
	}
	c := &p.Status.Containers[i]
	frozen, collecting := whyNotReady(p)
	return model.Profile{
		Name:       p.Name,
		Frozen:     frozen,
		Collecting: collecting,
		Algorithm:  p.Status.Algorithm,
		LastSample: TimeFromAPI(p.Status.LastSample),
		CPU:        recommendation(model.CPU, &c.CPU, 1),
		Memory:     recommendation(model.Memory, &c.Memory, 1<<20),
	}
}

// FreezesProfile reports whether a condition means that its WorkloadProfile is incomplete or no longer being updated.
func FreezesProfile(c metav1.Condition) bool {
	switch c.Type {
	case v1alpha1.StalledCondition:
		return c.Status != metav1.ConditionFalse
	case v1alpha1.ReadyCondition, v1alpha1.TargetFoundCondition:
		return c.Status != metav1.ConditionTrue
	}
	return false
}

// whyNotReady returns why a profile is no longer being updated, or else which first samples it is still waiting for.
func whyNotReady(p *v1alpha1.WorkloadProfile) (frozen, collecting string) {
	for _, c := range p.Status.Conditions {
		switch {
		case !FreezesProfile(c):
		case c.Reason == v1alpha1.NothingSeenReason:
			collecting = c.Message
		default:
			return c.Reason + ": " + c.Message, ""
		}
	}
	return "", collecting
}

// recommendation converts one resource. Its recent peaks are stored as multiples of recentUnit.
func recommendation(r model.Resource, p *v1alpha1.ResourceProfile, recentUnit int64) model.Recommendation {
	return model.Recommendation{
		Target:   QuantityFromAPI(r, p.Target),
		Lower:    QuantityFromAPI(r, p.Lower),
		Upper:    QuantityFromAPI(r, p.Upper),
		Uncapped: QuantityFromAPI(r, p.Uncapped),
		Mean:     QuantityFromAPI(r, p.Mean),
		StdDev:   QuantityFromAPI(r, p.StdDev),
		Usual:    QuantityFromAPI(r, p.Usual),
		Asleep:   time.Duration(p.AsleepSeconds) * time.Second,
		Since:    TimeFromAPI(p.Since),
		Gaps:     int64(p.GapsPercent),
		Says:     p.Reason,
		Peak:     weeklyPeak(r, p),
		Recent:   recentPeaks(p.Recent, recentUnit),
	}
}

// weeklyPeak returns the maximum for memory, because a lower limit means an OOM kill. For CPU it returns the 95th
// percentile of the three-hour peaks, which ignores two of them: startup spikes do not need a higher request.
func weeklyPeak(r model.Resource, p *v1alpha1.ResourceProfile) (peak int64) {
	for i := range p.Usage {
		switch usage := &p.Usage[i]; {
		case usage.Window != PeakWindow:
		case r == model.CPU:
			peak = QuantityFromAPI(r, &usage.P95)
		default:
			peak = QuantityFromAPI(r, &usage.Max)
		}
	}
	return peak
}

// recentPeaks converts half-hourly peaks. A missing or implausible one becomes -1.
func recentPeaks(recent []int64, unit int64) []int64 {
	peaks := make([]int64, len(recent))
	for i, peak := range recent {
		if peak < 0 || peak > maxAmount/unit {
			peaks[i] = -1
		} else {
			peaks[i] = peak * unit
		}
	}
	return peaks
}
