package simulate

import (
	"time"

	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/snapshot"
)

// OOMFloor records an OOM kill, and returns the least memory that the workload-recommender would recommend from then
// on.
type OOMFloor func(now time.Time, k model.Kill) int64

// recordedProfile serves a snapshot's recommendations as a WorkloadProfile, raised by the OOM kills of the replay.
type recordedProfile struct {
	header     *snapshot.Header
	skipped    time.Duration // From the start of the snapshot to that of the replay.
	advice     *snapshot.Advice
	newFloor   func() OOMFloor
	recordKill OOMFloor
	floor      int64
	profile    model.Profile
	index      int // of the current recommendation, counted from 1
}

const mi = 1 << 20

// Profile implements replay.Recommender.
func (a *recordedProfile) Profile(now time.Time, _ *model.Sample, kills []model.Kill) *model.Profile {
	for _, k := range kills {
		if a.recordKill == nil {
			a.recordKill = a.newFloor()
		}
		a.floor = a.recordKill(now, k)
	}
	interval := time.Duration(a.header.AdviceSeconds) * time.Second
	index := int(now.Sub(a.header.From) / interval)
	switch {
	case index <= int(a.skipped/interval):
		a.profile.Unknown = "its history is too short"
		return &a.profile
	case index == a.index && len(kills) == 0:
		return &a.profile
	}
	a.index, a.profile.Unknown, a.profile.Name, a.profile.Algorithm = index, "", "(simulated)", a.advice.Algorithm
	a.recommend(&a.profile.CPU, &a.advice.CPU, 1)
	a.recommend(&a.profile.Memory, &a.advice.Memory, mi)
	if m := &a.profile.Memory; m.Target < a.floor {
		m.Target, m.Uncapped, m.Upper = a.floor, max(m.Uncapped, a.floor), max(m.Upper, a.floor*6/5)
	}
	return &a.profile
}

func (a *recordedProfile) recommend(into *model.Recommendation, from *snapshot.AdviceSeries, unit int64) {
	i := a.index - 1
	value := func(all []int32) int64 {
		if i < len(all) {
			return int64(all[i]) * unit
		}
		return 0
	}
	*into = model.Recommendation{
		Target: value(from.Target), Upper: value(from.Upper), Uncapped: value(from.Uncapped), Peak: value(from.Peak),
		Mean: value(from.Mean), StdDev: value(from.StdDev), Usual: value(from.Usual), Since: a.header.From.Add(a.skipped),
	}
	if from.Uncapped == nil {
		into.Uncapped = into.Target
	}
	if i < len(from.Gaps) {
		into.Gaps = int64(from.Gaps[i])
	}
}
