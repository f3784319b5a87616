package sim

import (
	"time"

	"github.com/metapilot/metapilot/scaler/model"
)

// sampleRetention matches scaler/source/utilization.
const sampleRetention = 16 * time.Minute

// runMetricsAPI samples each container's usage. Until the loads settle, it randomly drops samples.
func runMetricsAPI(f *fleet, t *tenant) {
	if f.now.Before(f.metricsDownUntil) {
		return
	}
	for _, c := range t.components {
		for _, p := range c.pods {
			if !p.running || f.now.Before(f.settled) && f.oneIn(20) {
				continue
			}
			cpu, memory := f.demand(c, p)
			cpu = p.grantCPU(cpu)
			p.addSample(model.Sample{At: f.now, CPU: cpu, Memory: min(memory, p.actual.Limits.Memory)}, int(sampleRetention/f.config.Step))
		}
	}
}

// addSample appends a sample, and retains at least the newest n samples. It never overwrites a sample, because
// cached pods share the slice.
func (p *pod) addSample(s model.Sample, n int) {
	if len(p.usage) == cap(p.usage) {
		p.usage = append(make([]model.Sample, 0, 4*n), p.usage[max(0, len(p.usage)-n):]...)
	}
	p.usage = append(p.usage, s)
}
