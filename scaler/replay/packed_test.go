package replay

import (
	"testing"
	"time"

	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/plan"
)

// spikyProfile is that of a component that uses 200m on average, and for which 900m is recommended.
type spikyProfile struct{ status model.Profile }

func (p *spikyProfile) Profile(time.Time, *model.Sample, []model.Kill) *model.Profile {
	return &p.status
}

func TestPackedComponentRequestsItsMeanUntilPackingEnds(t *testing.T) {
	for name, end := range map[string]func(*Run, *spikyProfile){
		"switched off":  func(r *Run, _ *spikyProfile) { r.o.Packed, r.o.OnPackingGroup = false, false },
		"no node usage": func(r *Run, _ *spikyProfile) { r.o.Packed = false },
		"stale profile": func(_ *Run, p *spikyProfile) { p.status.Frozen = "the metrics API fails" },
	} {
		from := time.Date(2027, 1, 4, 0, 0, 0, 0, time.UTC)
		policy := plan.Defaults()
		policy.Down = model.Auto
		profile := &spikyProfile{model.Profile{CPU: model.Recommendation{Target: 900, Upper: 1200, Peak: 900, Mean: 200, Since: from}}}
		r := New(Component{Name: "kube-apiserver", Packed: true, Size: model.Size{Requests: model.Amounts{CPU: 900}}},
			Config{From: from, Policy: Always(policy), Profile: profile})
		run := func(days int) {
			for step := range days * 288 {
				r.Go(5*time.Minute, Need{CPU: 130 + int64(step%10/9*700)})
			}
		}
		for i := range r.o.Pods {
			r.o.Pods[i].NodeCPU = model.NodeCPU{Used: 900, Allocatable: 1000} // Busy, as a packed node is at its peak.
		}
		if run(4); r.Size().Requests.CPU > 220 || r.Totals().Up > 0 {
			t.Fatalf("packed, it requests %dm after %d scale-ups", r.Size().Requests.CPU, r.Totals().Up)
		}
		end(r, profile)
		if run(1); r.Size().Requests.CPU < 820 {
			t.Errorf("%s: it requests %dm", name, r.Size().Requests.CPU)
		}
	}
}
