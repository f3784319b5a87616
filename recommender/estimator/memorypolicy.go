package estimator

import (
	"time"

	"github.com/metapilot/metapilot/recommender/model"
)

// MemoryPolicy has the memory settings of a VerticalPodAutoscaler's container policy. The zero value changes nothing.
type MemoryPolicy struct {
	// OOMBump replaces the built-in increase after an OOM kill.
	OOMBump *OOMBump
	// Window makes the peak of this period the basis of the recommendation, in place of the algorithm. Peaks are kept
	// for a week, and those older than a day in periods of 3 hours.
	Window time.Duration
}

// OOMBump is the increase of memory after an OOM kill: by Ratio, and by at least Min bytes.
type OOMBump struct{ Ratio, Min float64 }

func (p MemoryPolicy) floor(f model.Floor) float64 {
	if p.OOMBump == nil || f.Need == 0 {
		return f.Need
	}
	return max(f.Limit*p.OOMBump.Ratio, f.Limit+p.OOMBump.Min)
}

func (p MemoryPolicy) recommend(c *model.Container, a Algorithm) Recommendation {
	u := c.Usage(model.Memory)
	if p.Window <= 0 || u.Samples() == 0 {
		return a.Recommend(c, model.Memory)
	}
	// The newest period has only just begun, so one more is needed to cover the window.
	periods := func(length time.Duration) int { return int((p.Window-1)/length) + 2 }
	peak := u.Peak(periods(model.Slot))
	if p.Window > model.Day*model.Slot {
		var buffer [model.Week]float64
		peak = max(peak, highest(u.Weekly(periods(model.LongSlot), buffer[:0])))
	}
	target := max(peak*peakMargin[model.Memory], projectedMemory(u, model.Memory))
	return withBounds(target, "based on the peak of the memory aggregation window")
}
