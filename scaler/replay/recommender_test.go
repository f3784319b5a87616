package replay

import (
	"time"

	"github.com/metapilot/metapilot/scaler/model"
)

// dayPeak recommends the peak of the last day and a fifth more, and at least half more than what killed. It is slow and plain.
type dayPeak struct {
	since   time.Time
	seen    []model.Sample
	floor   int64
	kills   int
	profile model.Profile
}

func (d *dayPeak) Profile(now time.Time, used *model.Sample, kills []model.Kill) *model.Profile {
	for _, k := range kills {
		d.floor = max(d.floor, k.Limit*3/2)
	}
	d.kills += len(kills)
	if used != nil {
		if d.since.IsZero() {
			d.since = used.At
		}
		d.seen = append(d.seen, *used)
	}
	for len(d.seen) > 0 && now.Sub(d.seen[0].At) > 24*time.Hour {
		d.seen = d.seen[1:]
	}
	cpu, memory, peak := int64(0), d.floor, int64(0)
	for _, s := range d.seen {
		cpu, memory, peak = max(cpu, s.CPU*6/5), max(memory, s.Memory*6/5), max(peak, s.Memory)
	}
	d.profile = model.Profile{
		Name: "x", CPU: model.Recommendation{Target: cpu, Upper: cpu, Since: d.since},
		Memory: model.Recommendation{Target: memory, Upper: memory, Peak: peak, Since: d.since},
	}
	return &d.profile
}
