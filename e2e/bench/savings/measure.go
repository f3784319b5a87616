package main

import (
	"slices"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/e2e/bench/trace"
	"github.com/metapilot/metapilot/e2e/bench/vpa"
)

// scores are an autoscaler's results on each workload of a set.
type scores struct{ cpu, memory trace.Results }

func newScores(workloads int) scores {
	return scores{make(trace.Results, workloads), make(trace.Results, workloads)}
}

// record scores the replay of the i-th workload.
func (s scores) record(i int, w *workload, warmUp time.Duration, samples []sample) {
	s.cpu[i] = trace.Score(w.cpu, warmUp, func(n int) trace.Applied {
		return trace.Applied{Request: float64(samples[n].requests.CPU), Changes: samples[n].changes}
	})
	s.memory[i] = trace.Score(w.memory, warmUp, func(n int) trace.Applied {
		return trace.Applied{Request: float64(samples[n].requests.Memory)}
	})
}

// disruptions are counted over the whole replay, including the warm-up.
type disruptions struct {
	kills, restarts                   int
	scaleDownKills, scaleDownRestarts int // those that do not happen with mode.down: Off
}

// countDisruptions compares a replay with the same one under mode.down: Off, which it only runs if needed. Kills are
// compared by sample. Restarts wait for a quiet period, so only their totals are compared.
func countDisruptions(samples []sample, withoutScaleDown func() []sample) (d disruptions) {
	if !slices.ContainsFunc(samples, func(s sample) bool { return s.kills+s.restarts > 0 }) {
		return d
	}
	for i, baseline := range withoutScaleDown() {
		d.kills += samples[i].kills
		d.restarts += samples[i].restarts
		d.scaleDownKills += max(0, samples[i].kills-baseline.kills)
		d.scaleDownRestarts += samples[i].restarts - baseline.restarts
	}
	d.scaleDownRestarts = max(0, d.scaleDownRestarts)
	return d
}

func sumDisruptions(all []disruptions) (sum disruptions) {
	for _, d := range all {
		sum.kills += d.kills
		sum.restarts += d.restarts
		sum.scaleDownKills += d.scaleDownKills
		sum.scaleDownRestarts += d.scaleDownRestarts
	}
	return sum
}

// measurement has the results of all autoscalers on one set.
type measurement struct {
	*set
	ours        scores
	recommended trace.Results // Metapilot's CPU recommendation, scored as in the recommender benchmark
	disruptions []disruptions
	rivals      *rivals // nil with -rivals=false
}

// rivals holds the results of VPA with its default settings, with Gardener's, and tuned in hindsight.
type rivals struct {
	standard, gardener scores
	tuned              trace.Result
	tunedSettings      vpa.Settings
}

func measure(s *set, o *options) *measurement {
	n := len(s.workloads)
	m := &measurement{set: s, ours: newScores(n), recommended: make(trace.Results, n), disruptions: make([]disruptions, n)}
	trace.InParallel(n, func(i int) {
		w := &s.workloads[i]
		samples := replayOurs(w, v1alpha1.ModeAuto, nil)
		m.ours.record(i, w, o.warmUp, samples)
		m.recommended[i] = trace.Score(w.cpu, o.warmUp, trace.Follow(func(n int) float64 {
			return float64(samples[n].recommendedCPU)
		}))
		m.disruptions[i] = countDisruptions(samples, func() []sample { return replayOurs(w, v1alpha1.ModeOff, nil) })
	})
	if o.rivals && n > 0 {
		m.rivals = measureRivals(s.workloads, o.warmUp, m.ours.cpu.Total().Exceed)
	}
	return m
}

// measureRivals replays VPA with its defaults, with Gardener's settings, and tuned to the given exceedance.
func measureRivals(workloads []workload, warmUp time.Duration, exceed float64) *rivals {
	n := len(workloads)
	r, cpu := &rivals{standard: newScores(n), gardener: newScores(n)}, make([]trace.Series, n)
	trace.InParallel(n, func(i int) {
		w := &workloads[i]
		r.standard.record(i, w, warmUp, replayVPA(w, vpa.Default))
		r.gardener.record(i, w, warmUp, replayVPA(w, vpa.Gardener))
		cpu[i] = w.cpu
	})
	r.tunedSettings, r.tuned = vpa.NewGrid(cpu, warmUp, tunedHalfLives...).Tuned(exceed, trace.NoSeries)
	return r
}
