package main

import (
	"time"

	"github.com/metapilot/metapilot/e2e/bench/vpa"
	history "github.com/metapilot/metapilot/recommender/model"
	"github.com/metapilot/metapilot/scaler/model"
)

// tunedHalfLives are the CPU half-lives that VPA is tuned over, in addition to its percentile and margin.
var tunedHalfLives = []time.Duration{vpa.Gardener.CPUHalfLife, 3 * time.Hour, vpa.Default.CPUHalfLife, 7 * 24 * time.Hour}

// replayVPA runs a workload through VPA's recommender and updater in their best case: requests are resized in place
// right after each sample, and the pod has no limits, so it is never restarted or OOM-killed. A new pod
// gets the recommendation from the admission controller.
func replayVPA(w *workload, settings vpa.Settings) []sample {
	recommender, interval, requests := vpa.New(settings), w.cpu.Interval(), w.component.Size.Requests
	pod, target := vpa.Pod{}, requests
	samples := make([]sample, len(w.cpu.Points))
	for i, p := range w.cpu.Points {
		if w.starts(i, interval) {
			pod.Started, requests = p.At.Add(-interval), target
		}
		samples[i].requests = requests
		recommender.AddCPUInterval(interval, replica, p.At, p.Amount)
		recommender.AddSample(replica, history.Memory, p.At, w.memory.Points[i].Amount)
		recommended := recommender.Recommended()
		target = model.Amounts{CPU: int64(recommended[history.CPU].Target), Memory: int64(recommended[history.Memory].Target)}
		pod.Requests = [history.Resources]float64{history.CPU: float64(requests.CPU), history.Memory: float64(requests.Memory)}
		if target != requests && pod.NeedsUpdate(p.At, &recommended) {
			requests, samples[i].changes = target, 1
		}
	}
	return samples
}
