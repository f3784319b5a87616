package replay

import (
	"testing"
	"time"

	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/plan"
)

func TestScaleDownWindowCountsTimeAwake(t *testing.T) {
	from := time.Date(2027, 1, 4, 0, 0, 0, 0, time.UTC)
	policy := plan.Defaults()
	policy.Down = model.Auto
	profile := &spikyProfile{model.Profile{
		Memory: model.Recommendation{Target: 300 << 20, Usual: 200 << 20, Since: from.AddDate(0, 0, -7)},
	}}
	size := model.Size{Requests: model.Amounts{Memory: 800 << 20}, Limits: model.Amounts{Memory: 2 << 30}}
	r := New(Component{Name: "kube-apiserver", Size: size}, Config{From: from, Policy: Always(policy), Profile: profile})
	awake := func(hours int) model.Size {
		for range hours * 12 {
			r.Advance(5*time.Minute, Demand{Memory: 200 << 20})
		}
		return r.Size()
	}
	awake(8)
	requested := r.Totals().Requests
	r.Advance(16*time.Hour, Demand{Asleep: true})
	if got := r.Totals().Requests; got != requested {
		t.Errorf("while asleep, the total of requests goes from %+v to %+v", requested, got)
	}
	if got := awake(3); got != size {
		t.Errorf("after 11 hours awake, the size is %+v", got)
	}
	if got := awake(2); got.Requests.Memory >= size.Requests.Memory {
		t.Errorf("after 13 hours awake, the size is still %+v", got)
	}
}
