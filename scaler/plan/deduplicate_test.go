package plan

import (
	"testing"
	"time"

	"github.com/metapilot/metapilot/scaler/model"
)

func TestAlternatingDryRunsAreRecordedOnceAnHour(t *testing.T) {
	size := func(cpu, memoryMiB int64) model.Size {
		return model.Size{Requests: model.Amounts{CPU: cpu, Memory: 96 << 20}, Limits: model.Amounts{Memory: memoryMiB << 20}}
	}
	start := time.Date(2026, 1, 1, 10, 0, 0, 0, time.UTC)
	o := &model.Observed{Size: size(50, 512)}
	for _, step := range []struct {
		minute   time.Duration
		to       model.Size
		recorded bool
	}{
		{0, size(90, 768), true},
		{5, size(50, 1024), true},
		{10, size(90, 768), false},
		{15, size(50, 1024), false},
		{20, size(200, 768), true},
		{25, size(50, 1024), false},
		{80, size(50, 768), true},
		{85, size(90, 768), true},
	} {
		o.Now = start.Add(step.minute * time.Minute)
		p := &model.Plan{Decision: model.Up, DryRun: true, From: o.Size, To: step.to}
		if got := needsRecord(o, p); got != step.recorded {
			t.Fatalf("minute %d: recorded is %t, want %t", step.minute, got, step.recorded)
		}
		if step.recorded {
			o.Remember(p.Decided(o.Now))
		}
	}
}
