package replay

import (
	"syscall"
	"testing"
	"time"

	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/plan"
)

var start = time.Date(2026, 1, 5, 0, 0, 0, 0, time.UTC) // a Monday

// steady recommends the same for ever.
type steady model.Profile

func (s *steady) Profile(time.Time, *model.Sample, []model.Kill) *model.Profile {
	return (*model.Profile)(s)
}

func recommending(cpu, memory int64) *steady {
	known := func(target int64) model.Recommendation {
		return model.Recommendation{Target: target, Upper: target * 6 / 5, Since: start.Add(-72 * time.Hour)}
	}
	return &steady{Name: "etcd", CPU: known(cpu), Memory: known(memory)}
}

// A year in steps of five minutes, of a component that goes up and down by a third each day.
func BenchmarkYear(b *testing.B) {
	for name, tc := range map[string]struct {
		mode        model.Mode
		cpu, memory int64
	}{
		"right size":               {model.Auto, 600, 700 << 20},
		"too large, and a dry run": {model.DryRun, 100, 100 << 20},
	} {
		b.Run(name, func(b *testing.B) {
			p := plan.Defaults()
			p.Down = tc.mode
			steps, before := 0, worked(b)
			for b.Loop() {
				run := New(Component{
					Name: "etcd", Quorum: true, Replicas: 3, Size: model.Size{Requests: model.Amounts{CPU: 1000, Memory: 512 << 20}, Limits: model.Amounts{Memory: 1 << 30}},
				}, Config{From: start, Policy: Always(p), Profile: recommending(tc.cpu, tc.memory)})
				for i := range 365 * 288 {
					wave := int64(i%288-144) * int64(i%288-144) // 0 to 20736
					run.Advance(5*time.Minute, Demand{CPU: tc.cpu * (60000 + wave) / 90000, Memory: tc.memory * (60000 + wave) / 90000})
					steps++
				}
			}
			b.ReportMetric(float64(worked(b)-before)/float64(steps), "cpu-ns/step")
		})
	}
}

// worked is the time that processors have spent on this program: others may work beside it.
func worked(b *testing.B) time.Duration {
	var used syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &used); err != nil {
		b.Fatal(err)
	}
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}
