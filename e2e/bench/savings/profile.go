package main

import (
	"math"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/e2e/internal/recommendation"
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
	started   time.Time // of the container
	wakes     time.Time // when the last hibernation ends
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

// sleep records a hibernation, in which there are no pods. Call it before the first sample after that period.
func (p *profile) sleep(from, to time.Time) {
	if from.After(p.wakes) {
		p.container.Wake(p.wakes)
	}
	p.container.Sleep(from)
	p.wakes = to
}

// start records that the container started. Call it before the sample that includes the start.
func (p *profile) start(at time.Time) { p.started = at }

// addCPU records a sample, which is the mean usage since the previous one. Usage during startup is kept separately.
func (p *profile) addCPU(s history.Sample) {
	window := min(history.Slot, s.At.Sub(time.Unix(p.container.Usage(history.Memory).End(), 0)))
	if history.DuringStartup(p.started, s.At, window) {
		p.container.AddStartup(s)
		return
	}
	p.container.Add(s.At, history.CPU, s)
}

// Profile implements replay.Recommender.
func (p *profile) Profile(now time.Time, used *model.Sample, kills []model.Kill) *model.Profile {
	if now.After(p.wakes) {
		p.container.Wake(p.wakes)
	}
	if used != nil {
		p.addCPU(history.Sample{Replica: replica, At: now, Amount: float64(used.CPU)})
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
		for r, known := range [...]*model.Recommendation{history.CPU: &p.status.CPU, history.Memory: &p.status.Memory} {
			*known = recommendation.Of(p.container, history.Resource(r), &advice[r], now)
		}
	}
	return &p.status
}

func roundUp(amount, unit float64) int64 { return int64(math.Ceil(amount/unit) * unit) }
