package simulate

import (
	"time"

	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/snapshot"
)

// OOMFloor records an OOM kill, and returns the lowest memory that the workload-recommender would recommend after it.
type OOMFloor func(now time.Time, k model.Kill) int64

// recordedProfile serves a snapshot's recommendations as a WorkloadProfile, raised by the OOM kills of the replay.
type recordedProfile struct {
	header     *snapshot.Header
	skipped    time.Duration    // the time from the start of the snapshot to the start of the replay
	advice     *snapshot.Advice // the recorded recommendations, one for each interval of header.AdviceSeconds
	newFloor   func() OOMFloor  // creates recordKill at the first OOM kill
	recordKill OOMFloor
	floor      int64 // lowest memory recommendation, after the OOM kills so far
	profile    model.Profile
	index      int // position of the current recommendation in the advice series, counted from 1
}

const mi = 1 << 20

// Profile implements replay.Recommender.
func (p *recordedProfile) Profile(now time.Time, _ *model.Sample, kills []model.Kill) *model.Profile {
	for _, k := range kills {
		if p.recordKill == nil {
			p.recordKill = p.newFloor()
		}
		p.floor = p.recordKill(now, k)
	}
	interval := time.Duration(p.header.AdviceSeconds) * time.Second
	index := int(now.Sub(p.header.From) / interval)
	switch {
	case index <= int(p.skipped/interval): // No recommendation has been recorded since the replay began.
		p.profile.Unknown = "its history is too short"
		return &p.profile
	case index == p.index && len(kills) == 0: // Nothing has changed since the last call.
		return &p.profile
	}
	p.index, p.profile.Unknown, p.profile.Name, p.profile.Algorithm = index, "", "(simulated)", p.advice.Algorithm
	p.recommend(&p.profile.CPU, &p.advice.CPU, 1)
	p.recommend(&p.profile.Memory, &p.advice.Memory, mi)
	if m := &p.profile.Memory; m.Target < p.floor {
		m.Target, m.Uncapped, m.Upper = p.floor, max(m.Uncapped, p.floor), max(m.Upper, p.floor*6/5) // floor + 20%
	}
	return &p.profile
}

// recommend copies the current entry of a recorded series, whose values are multiples of unit.
func (p *recordedProfile) recommend(into *model.Recommendation, from *snapshot.AdviceSeries, unit int64) {
	i := p.index - 1
	value := func(all []int32) int64 {
		if i < len(all) {
			return int64(all[i]) * unit
		}
		return 0
	}
	*into = model.Recommendation{
		Target: value(from.Target), Upper: value(from.Upper), Uncapped: value(from.Uncapped), Peak: value(from.Peak),
		Mean: value(from.Mean), StdDev: value(from.StdDev), Usual: value(from.Usual), Since: p.header.From.Add(p.skipped),
	}
	if from.Uncapped == nil {
		into.Uncapped = into.Target
	}
	if i < len(from.Gaps) {
		into.Gaps = int64(from.Gaps[i])
	}
}
