package cause

import (
	"fmt"
	"slices"
	"time"

	"github.com/metapilot/metapilot/scaler/estimator"
	"github.com/metapilot/metapilot/scaler/model"
)

// Thresholds of a leak. It is judged by the profile's half-hourly memory peaks.
const (
	minLeakPeaks           = 12             // consecutive peaks that must rise
	longLeakPeaks          = 40             // a rise of this many peaks is longer than any working day
	minLeakFit             = 0.9            // coefficient of determination
	minRisePercent         = 20             // percent, from the first peak to the last
	leakHistory            = 24 * time.Hour // enough to show a daily pattern
	minRetainedPercent     = 80             // percent of the last peak that must still be in use
	minOfWeeklyPeakPercent = 98             // percent of the week's peak that the last peak must reach
	samePeakPercent        = 90             // percent of the last peak from which an earlier one counts as equal
	peakInterval           = 30 * time.Minute
)

// leak detects memory usage that has grown linearly for hours. Says is the finding, and Helps the remedy.
func leak(d *detector) model.Cause {
	since := d.obs.Profile.Memory.Since
	if d.obs.Profile.Problem(d.obs.Now) != "" || since.IsZero() || d.obs.Now.Sub(since) < leakHistory {
		return none
	}
	peaks := d.peaks()
	if len(peaks) >= longLeakPeaks {
		if c := d.linearGrowth(peaks, mediumConfidence+5); c.Confidence > 0 {
			return c
		}
	}
	start := len(peaks) - minLeakPeaks
	if start < 0 || reachedBefore(peaks[:start], peaks[len(peaks)-1].Memory) {
		return none
	}
	return d.linearGrowth(peaks[start:], lowConfidence)
}

// reachedBefore reports whether usage was about as high earlier in the last day, and fell again without an OOM kill.
// That is a daily rhythm, not a leak.
func reachedBefore(earlier []model.Sample, peak int64) bool {
	return slices.ContainsFunc(earlier, func(p model.Sample) bool { return p.Memory*100 >= peak*samePeakPercent })
}

// linearGrowth returns the cause if the peaks rise linearly to the week's maximum, and that memory is still in use.
func (d *detector) linearGrowth(peaks []model.Sample, confidence int64) model.Cause {
	first, last := peaks[0], peaks[len(peaks)-1]
	slope, fit := estimator.LinearFit(peaks)
	if slope <= 0 || fit < minLeakFit || (last.Memory-first.Memory)*100 < first.Memory*minRisePercent ||
		last.Memory*100 < d.obs.Profile.Memory.Peak*minOfWeeklyPeakPercent || d.released(last.Memory) {
		return none
	}
	return model.Cause{
		Confidence: confidence, Memory: model.Delays,
		Says: "memory usage has grown linearly for hours without being released: a leak, or steadily growing data",
		Helps: "check a heap profile and the object counts, or restart the component periodically; " +
			"more memory only delays the OOM kill",
		Evidence: []string{fmt.Sprintf("grew from %s to %s in %s (linear fit, R-squared %.2f)",
			model.FormatAmount(model.Memory, first.Memory), model.FormatAmount(model.Memory, last.Memory),
			model.ShortDuration(last.At.Sub(first.At)), fit)},
	}
}

// peaks returns the half-hourly peaks since the last gap or kill, oldest first.
func (d *detector) peaks() []model.Sample {
	recent, lastKill := d.obs.Profile.Memory.Recent, d.obs.LastKill()
	peaks := make([]model.Sample, 0, len(recent))
	for i, peak := range recent {
		at := d.obs.Profile.LastSample.Add(-time.Duration(len(recent)-1-i) * peakInterval)
		if peak < 0 || !at.Add(-peakInterval).After(lastKill) { // A negative peak marks a half hour without samples.
			peaks = peaks[:0]
			continue
		}
		peaks = append(peaks, model.Sample{At: at, Memory: peak})
	}
	return peaks
}

// released reports whether all sampled pods now use clearly less than the peak.
func (d *detector) released(peak int64) bool {
	highest, known := int64(0), false
	for i := range d.obs.Pods {
		if u := d.obs.Pods[i].Usage; len(u) > 0 {
			highest, known = max(highest, u[len(u)-1].Memory), true
		}
	}
	return known && highest*100 < peak*minRetainedPercent
}
