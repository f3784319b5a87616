package main

import (
	"math"
	"slices"
	"testing"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/e2e/bench/trace"
	"github.com/metapilot/metapilot/e2e/bench/vpa"
	tenantplan "github.com/metapilot/metapilot/operators/tenantcluster/plan"
	"github.com/metapilot/metapilot/recommender/estimator"
	history "github.com/metapilot/metapilot/recommender/model"
	"github.com/metapilot/metapilot/scaler/model"
)

const samplesPerDay = 288

// apiServer returns an idle API server with four days of seeded CPU usage.
func apiServer(seed uint64) *workload {
	cpu := trace.LevelShifts(seed, 1)[0].Times(0.25)
	cpu.Points = cpu.Points[:4*samplesPerDay]
	return &workload{name: "test", component: presetComponent(tenantplan.APIServer), cpu: cpu, memory: constant(cpu, idleMemory)}
}

func TestRequestsAreScoredForEachResource(t *testing.T) {
	w := apiServer(1)
	w.cpu = constant(w.cpu, 100)
	samples := slices.Repeat([]sample{{requests: model.Amounts{CPU: 150, Memory: 100 * mi}}}, len(w.cpu.Points))
	samples[0].changes, samples[2*samplesPerDay].changes = 5, 3
	s := newScores(1)
	s.record(0, w, w.cpu.Span()-72*time.Hour, samples)
	if got, want := s.cpu[0], (trace.Result{Requested: 150 * 72, Used: 100 * 72, Changes: 1}); got != want {
		t.Errorf("CPU: got %+v, want %+v", got, want)
	}
	if got, want := s.memory[0], (trace.Result{Requested: 100 * mi * 72, Used: idleMemory * 72, Exceed: 100}); got != want {
		t.Errorf("memory: got %+v, want %+v", got, want)
	}
}

func TestOnlyAdditionalDisruptionsAreDueToScaleDown(t *testing.T) {
	for name, tc := range map[string]struct {
		auto, off []sample
		want      disruptions
	}{
		"the same kill":      {[]sample{{kills: 1}, {}}, []sample{{kills: 1}, {}}, disruptions{kills: 1}},
		"more kills":         {[]sample{{kills: 3}, {}}, []sample{{kills: 1}, {}}, disruptions{kills: 3, scaleDownKills: 2}},
		"another kill":       {[]sample{{kills: 1}, {}}, []sample{{}, {kills: 1}}, disruptions{kills: 1, scaleDownKills: 1}},
		"a later restart":    {[]sample{{}, {restarts: 1}}, []sample{{restarts: 1}, {}}, disruptions{restarts: 1}},
		"one restart more":   {[]sample{{restarts: 1}, {restarts: 1}}, []sample{{restarts: 1}, {}}, disruptions{restarts: 2, scaleDownRestarts: 1}},
		"one restart fewer":  {[]sample{{restarts: 1}, {}}, []sample{{restarts: 1}, {restarts: 1}}, disruptions{restarts: 1}},
		"only with mode Off": {[]sample{{}, {}}, []sample{{kills: 1}, {restarts: 1}}, disruptions{}},
	} {
		if got := countDisruptions(tc.auto, func() []sample { return tc.off }); got != tc.want {
			t.Errorf("%s: got %+v, want %+v", name, got, tc.want)
		}
	}
}

// Scoring the size after a sample would credit an autoscaler with covering a spike that it only reacted to.
func TestNoAutoscalerAnticipatesASpike(t *testing.T) {
	const spike = 3 * samplesPerDay
	calm, spiky := apiServer(2), apiServer(2)
	spiky.cpu.Points[spike].Amount, spiky.memory.Points[spike].Amount = 20_000, 1500*mi
	for name, replay := range map[string]func(*workload) []sample{
		"ours": func(w *workload) []sample { return replayOurs(w, v1alpha1.ModeAuto, nil) },
		"VPA":  func(w *workload) []sample { return replayVPA(w, vpa.Gardener) },
	} {
		without, with := replay(calm), replay(spiky)
		if with[spike].requests != without[spike].requests {
			t.Errorf("%s: requests %+v during the spike, and %+v without it", name, with[spike].requests, without[spike].requests)
		}
		if with[spike+1].requests.CPU <= without[spike+1].requests.CPU {
			t.Errorf("%s: the CPU request did not rise after the spike", name)
		}
		for i := range with[1:] {
			if with[i+1].requests != with[i].requests && with[i].changes == 0 {
				t.Fatalf("%s: the change of requests in sample %d was not counted", name, i)
			}
		}
	}
}

func TestMemoryAboveTheLimitIsKilledWithOrWithoutScaleDown(t *testing.T) {
	w := apiServer(3)
	w.memory.Points[10].Amount = 1.1 * float64(w.component.Size.Limits.Memory)
	m := measure(&set{workloads: []workload{*w}}, &options{warmUp: 24 * time.Hour})
	if d := m.disruptions[0]; d.kills == 0 || d.scaleDownKills != 0 {
		t.Errorf("got %+v, want a kill that is not due to a scale-down", d)
	}
}

func TestRecommendationIsThatOfTheRecommenderAlone(t *testing.T) {
	w, container, previous := apiServer(4), history.NewContainer(), 0.0
	samples := replayOurs(w, v1alpha1.ModeAuto, nil)
	for i, p := range w.cpu.Points {
		if used := (history.Sample{Replica: replica, At: p.At, Amount: math.Ceil(p.Amount)}); i == 0 {
			container.AddStartup(used)
		} else {
			container.Add(p.At, history.CPU, used)
		}
		estimator.Learn(container)
		previous = estimator.Limit(container, history.CPU, p.At, estimator.Published{Target: previous}, estimator.Bounds{},
			estimator.Auto(container, history.CPU)).Target
		if got := float64(samples[i].recommendedCPU); got != previous {
			t.Fatalf("sample %d: the replay recommends %gm, the recommender alone %gm", i, got, previous)
		}
	}
}

func TestAShortGapIsReplayedAsUnknownUsage(t *testing.T) {
	const after = 100
	w := apiServer(5)
	w.cpu.Points = slices.Delete(w.cpu.Points, after, after+20)
	w.memory = constant(w.cpu, idleMemory)
	w.memory.Points[after].Amount = 1e6 * mi // Spread over the gap, this would be killed for 100 minutes.
	withGap := replayOurs(w, v1alpha1.ModeOff, nil)[after].kills
	if withGap == 0 || withGap > 30 { // The shortest back-off is 10 seconds.
		t.Errorf("got %d kills in the five minutes after the gap, want 1 to 30", withGap)
	}
}

func TestGardenersHalfLifeFollowsAStepSooner(t *testing.T) {
	const stepAt = 3 * samplesPerDay
	w := apiServer(6)
	w.cpu = constant(w.cpu, 200)
	for i := stepAt; i < len(w.cpu.Points); i++ {
		w.cpu.Points[i].Amount = 1000
	}
	standard, gardener := replayVPA(w, vpa.Default)[stepAt+3].requests.CPU, replayVPA(w, vpa.Gardener)[stepAt+3].requests.CPU
	if standard > 300 || gardener < 1000 {
		t.Errorf("15 minutes after a step from 200m to 1000m, VPA requests %dm by default and %dm with Gardener's settings", standard, gardener)
	}
}
