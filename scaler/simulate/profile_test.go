package simulate

import (
	"testing"
	"time"

	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/snapshot"
)

// What a kill has taught holds from that moment on, and what is recommended by the usage where it is more.
func TestAdviceLearnsFromKills(t *testing.T) {
	h := &snapshot.Header{From: monday, To: monday.Add(2 * time.Hour), StepSeconds: 300, AdviceSeconds: 1800}
	of := snapshot.AdviceSeries{Target: []int32{100, 100, 900}, Upper: []int32{120, 120, 950}, Peak: []int32{90, 90, 800}}
	a := &recordedProfile{header: h, advice: &snapshot.Advice{CPU: of, Memory: of}, newFloor: func() OOMFloor {
		return func(_ time.Time, k model.Kill) int64 { return 3 * k.Limit / 2 }
	}}
	for _, step := range []struct {
		after  time.Duration
		kills  []model.Kill
		memory int64 // MiB
	}{
		{5 * time.Minute, nil, 0}, {30 * time.Minute, nil, 100}, {35 * time.Minute, []model.Kill{{Limit: 400 * mi}}, 600}, {40 * time.Minute, nil, 600},
		{time.Hour, nil, 600}, {90 * time.Minute, nil, 900},
	} {
		got := a.Profile(monday.Add(step.after), nil, step.kills)
		if got.Memory.Target != step.memory*mi || got.Memory.Uncapped != got.Memory.Target || (got.Unknown == "") != (step.memory > 0) {
			t.Errorf("after %s: %+v, want %d MiB", step.after, got, step.memory)
		}
	}
}
