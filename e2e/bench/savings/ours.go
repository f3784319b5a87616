package main

import (
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/calendar"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/plan"
	"github.com/metapilot/metapilot/scaler/policy"
	"github.com/metapilot/metapilot/scaler/replay"
)

// sample is what happened to a workload during one sample of its series.
type sample struct {
	requests                 model.Amounts // in force when the sample began
	changes, kills, restarts int
	recommendedCPU           int64 // after the sample; only for Metapilot
	meanCPU                  int64 // when it began; only for Metapilot
}

// observer is called for each decision that would get a ScalingRecord, with the demand and the profile at that time.
type observer func(now time.Time, p *model.Plan, need replay.Demand, profile *model.Profile)

// policyLayers returns the default policy with the given mode.down and a weekly maintenance window.
func policyLayers(down v1alpha1.ModeType) *policy.Layers {
	cs := &v1alpha1.ClusterScaler{}
	cs.Spec.Mode.Down = down
	cs.Spec.Maintenance = []v1alpha1.MaintenanceWindow{{Schedule: "0 3 * * 0", Duration: metav1.Duration{Duration: 2 * time.Hour}}}
	return policy.For(plan.Defaults(), cs, nil)
}

// replayOurs runs a workload through the recommender and plan.Decide. A sample is the demand during the interval that
// ends at its timestamp. observe may be nil.
func replayOurs(w *workload, down v1alpha1.ModeType, observe observer) []sample {
	recommender := newProfile()
	return replayWith(recommender, recommender, w, down, observe)
}

// replayWith implements replayOurs. The scaler gets its profile from source, which is either recommender or a cache of
// it.
func replayWith(source replay.Recommender, recommender *profile, w *workload, down v1alpha1.ModeType, observe observer) []sample {
	var current sample
	var demand replay.Demand
	interval, layers, windows := w.cpu.Interval(), policyLayers(down), calendar.New()
	now := w.cpu.Points[0].At.Add(-interval)
	run := replay.New(w.component, replay.Config{
		From:    now,
		Policy:  replay.Always(layers.Of(w.component.Name).Policy),
		Profile: source,
		Windows: func(at time.Time) model.Maintenance {
			maintenance, _ := windows.Maintenance(layers, at)
			return maintenance
		},
		Tell: func(at time.Time, p *model.Plan) { // called for each recorded decision
			if p.Acts() && p.To != p.From {
				current.changes++
			}
			if observe != nil {
				observe(at, p, demand, &recommender.status)
			}
		},
	})
	advance := func(until time.Time) {
		step := run.Advance(until.Sub(now), demand)
		now, current.kills, current.restarts = until, current.kills+step.Kills, current.restarts+step.Restarts
	}
	samples := make([]sample, len(w.cpu.Points))
	for i, p := range w.cpu.Points {
		current = sample{}
		switch begin := p.At.Add(-interval); {
		case w.wakes(i, interval):
			demand = replay.Demand{Asleep: true}
			recommender.sleep(now, begin)
			advance(begin)
		case begin.Sub(now) >= interval: // At least one sample is missing.
			demand = replay.Demand{Unknown: true}
			advance(begin)
		}
		if w.starts(i, interval) {
			recommender.start(now)
		}
		current.requests, current.meanCPU = run.Size().Requests, recommender.status.CPU.Mean
		demand = replay.Demand{CPU: roundUp(p.Amount, 1), Memory: roundUp(w.memory.Points[i].Amount, 1)}
		advance(p.At)
		current.recommendedCPU = recommender.status.CPU.Target
		samples[i] = current
	}
	return samples
}
