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

func TestPackedComponentRequestsMeanAndDeviationUntilPackingEnds(t *testing.T) {
	from := time.Date(2027, 1, 4, 0, 0, 0, 0, time.UTC)
	policy := plan.Defaults()
	policy.Down = model.Auto
	profile := &spikyProfile{model.Profile{
		CPU: model.Recommendation{Target: 900, Upper: 1200, Peak: 900, Mean: 200, StdDev: 210, Since: from},
	}}
	r := New(Component{Name: "kube-apiserver", Packed: true, Size: model.Size{Requests: model.Amounts{CPU: 900}}},
		Config{From: from, Policy: Always(policy), Profile: profile})
	run := func(days int) (request int64) {
		for step := range days * 288 {
			r.Advance(5*time.Minute, Demand{CPU: 130 + int64(step%10/9*700)})
		}
		return r.Size().Requests.CPU
	}
	for i := range r.observed.Pods {
		r.observed.Pods[i].NodeCPU = model.NodeCPU{Used: 900, Allocatable: 1000} // Busy, as a packed node is at its peak.
	}
	packed := run(4)
	if packed < 300 || packed > 550 || r.Totals().Up > 0 {
		t.Fatalf("packed, it requests %dm after %d scale-ups", packed, r.Totals().Up)
	}
	profile.status.Frozen = "the metrics API fails"
	if request := run(1); request != packed {
		t.Errorf("with a stale profile, the request goes from %dm to %dm", packed, request)
	}
	profile.status.Frozen, r.observed.Packed = "", false
	if request := run(1); request*(100+policy.Tolerance)/100 < 900 {
		t.Errorf("without packing, it requests %dm", request)
	}
}
