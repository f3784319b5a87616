package simulate

import (
	"time"

	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/snapshot"
)

// Lessons tell what memory a workload-recommender would not recommend less than after a kill, and the ones before it.
type Lessons func(now time.Time, k model.Kill) int64

// advice of a snapshot as a WorkloadProfile, with what the kills of this run have taught.
type advice struct {
	header  *snapshot.Header
	skipped time.Duration // From the start of the snapshot to that of the replay.
	of      *snapshot.Advice
	begin   func() Lessons
	lessons Lessons
	floor   int64
	told    model.Profile
	at      int // that was told, counted from 1
}

const mi = 1 << 20

// Profile at the end of a step.
func (a *advice) Profile(now time.Time, _ *model.Sample, kills []model.Kill) *model.Profile {
	for _, k := range kills {
		if a.lessons == nil {
			a.lessons = a.begin()
		}
		a.floor = a.lessons(now, k)
	}
	interval := time.Duration(a.header.AdviceSeconds) * time.Second
	at := int(now.Sub(a.header.From) / interval)
	switch {
	case at <= int(a.skipped/interval):
		a.told.Unknown = "its history is too short"
		return &a.told
	case at == a.at && len(kills) == 0:
		return &a.told
	}
	a.at, a.told.Unknown, a.told.Name, a.told.Algorithm = at, "", "(simulated)", a.of.Algorithm
	a.recommend(&a.told.CPU, &a.of.CPU, 1)
	a.recommend(&a.told.Memory, &a.of.Memory, mi)
	if m := &a.told.Memory; m.Target < a.floor {
		m.Target, m.Uncapped, m.Upper = a.floor, max(m.Uncapped, a.floor), max(m.Upper, a.floor*6/5)
	}
	return &a.told
}

func (a *advice) recommend(into *model.Recommendation, from *snapshot.Advised, unit int64) {
	i := a.at - 1
	in := func(all []int32) int64 {
		if i < len(all) {
			return int64(all[i]) * unit
		}
		return 0
	}
	*into = model.Recommendation{
		Target: in(from.Target), Upper: in(from.Upper), Uncapped: in(from.Uncapped), Peak: in(from.Peak),
		Mean: in(from.Mean), StdDev: in(from.StdDev), Usual: in(from.Usual), Since: a.header.From.Add(a.skipped),
	}
	if from.Uncapped == nil {
		into.Uncapped = into.Target
	}
	if i < len(from.Gaps) {
		into.Gaps = int64(from.Gaps[i])
	}
}
