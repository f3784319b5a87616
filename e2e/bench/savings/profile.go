package main

import (
	"math"
	"slices"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/recommender/estimator"
	history "github.com/metapilot/metapilot/recommender/model"
	"github.com/metapilot/metapilot/scaler/model"
)

// statusInterval is how often the workload-recommender refreshes a status whose targets have not changed.
const statusInterval = 5 * time.Minute

// replica names the one pod that a replay has usage for.
const replica = "pod-0"

// profile is a WorkloadProfile with the default spec, kept by the workload-recommender's own algorithms.
type profile struct {
	spec      v1alpha1.WorkloadProfileSpec
	algorithm estimator.Algorithm
	settings  estimator.Settings
	container *history.Container
	published [history.Resources]estimator.Published
	refreshed time.Time
	status    model.Profile
}

func newProfile() *profile {
	p := &profile{container: history.NewContainer()}
	p.algorithm, _ = estimator.Named("auto")
	p.settings = estimator.SettingsFor(&p.spec)
	p.settings.SkipBacktest = true // It only scores other algorithms, for display.
	p.status = model.Profile{Name: "replay", Algorithm: p.algorithm.Name}
	return p
}

// Profile implements replay.Recommender.
func (p *profile) Profile(now time.Time, used *model.Sample, kills []model.Kill) *model.Profile {
	if used != nil {
		p.container.Add(now, history.CPU, history.Sample{Replica: replica, At: now, Amount: float64(used.CPU)})
		p.container.Add(now, history.Memory, history.Sample{Replica: replica, At: now, Amount: float64(used.Memory)})
	}
	for _, k := range kills {
		p.container.OOM(now, history.Kill{Replica: replica, At: k.At, Limit: k.Limit})
	}
	p.settings.Learn(p.container)
	advice := estimator.Advise(p.container, p.algorithm, &p.spec, "", now, p.published)
	previous := p.published
	for r := range advice {
		p.published[r].Target = advice[r].Target
	}
	if p.published != previous || now.Sub(p.refreshed) >= statusInterval {
		p.refreshed = now
		p.status.CPU = toRecommendation(history.CPU, &advice[history.CPU], p.container.Usage(history.CPU), now)
		p.status.CPU.Mean = roundUp(max(p.container.MeanCPU(), 1), 1)
		p.status.Memory = toRecommendation(history.Memory, &advice[history.Memory], p.container.Usage(history.Memory), now)
	}
	return &p.status
}

// toRecommendation returns what the cluster-scaler reads from a WorkloadProfile for one resource. It must match
// figures in recommender/profile followed by recommendation in scaler/internal/convert, neither of which can be imported.
func toRecommendation(r history.Resource, advice *estimator.Limited, usage *history.Usage, now time.Time) model.Recommendation {
	unit, peakQuantile := 1.0, 0.95
	if r == history.Memory {
		unit, peakQuantile = mi, 1
	}
	return model.Recommendation{
		Target:   roundUp(advice.Target, unit),
		Lower:    roundUp(advice.Lower, unit),
		Upper:    roundUp(advice.Upper, unit),
		Uncapped: roundUp(advice.Uncapped, unit),
		Peak:     roundUp(weeklyQuantile(usage, peakQuantile), unit),
		Since:    time.Unix(usage.First(), 0).UTC(),
		Gaps:     int64(math.Ceil(100*usage.Gaps(now) - 1e-9)),
		Says:     advice.Reason,
		Recent:   halfHourPeaks(usage, unit),
	}
}

func roundUp(amount, unit float64) int64 { return int64(math.Ceil(amount/unit) * unit) }

// weeklyQuantile returns a quantile of the week's three-hour peaks.
func weeklyQuantile(usage *history.Usage, quantile float64) float64 {
	var buffer [history.Week]float64
	peaks := slices.DeleteFunc(usage.Weekly(history.Week, buffer[:0]), func(peak float64) bool { return peak < 0 })
	if len(peaks) == 0 {
		return 0
	}
	slices.Sort(peaks)
	return peaks[int(math.Ceil(quantile*float64(len(peaks))))-1]
}

// halfHourPeaks returns the peaks of the last day since the first sample, oldest first, with -1 for a gap.
func halfHourPeaks(usage *history.Usage, unit float64) (peaks []int64) {
	var buffer [history.Day]float64
	for slots := range slices.Chunk(usage.Recent(history.Day, buffer[:0]), int(30*time.Minute/history.Slot)) {
		switch peak := slices.Max(slots); {
		case peak >= 0:
			peaks = append(peaks, roundUp(peak, unit))
		case peaks != nil:
			peaks = append(peaks, -1)
		}
	}
	return peaks
}
