package main

import (
	"math"
	"slices"
	"time"

	"github.com/metapilot/metapilot/recommender/estimator"
	learned "github.com/metapilot/metapilot/recommender/model"
	"github.com/metapilot/metapilot/scaler/model"
)

// profile is the WorkloadProfile of a component, by the workload-recommender's own algorithms and limits. They see every step, and are reckoned as often as
// VPA's are (-recommend-every), and after each kill.
type profile struct {
	*learned.Container
	before [learned.Resources]float64
	now    model.Profile
	every  time.Duration
	due    time.Time
}

func newProfile(every time.Duration) *profile {
	return &profile{Container: learned.NewContainer(), now: model.Profile{Name: "it", Algorithm: "auto"}, every: every}
}

// only is the replica that stands for all.
const only = "a"

// Profile of now, after so much was used and these were killed.
func (p *profile) Profile(now time.Time, used *model.Sample, kills []model.Kill) *model.Profile {
	if used != nil {
		p.Add(now, learned.CPU, learned.Sample{Replica: only, At: now, Amount: float64(used.CPU)})
		p.Add(now, learned.Memory, learned.Sample{Replica: only, At: now, Amount: float64(used.Memory)})
	}
	for _, k := range kills {
		p.OOM(now, learned.Kill{Replica: only, At: k.At, Limit: k.Limit})
	}
	if now.Before(p.due) && len(kills) == 0 {
		return &p.now
	}
	p.due = now.Add(p.every)
	settings := estimator.DefaultSettings()
	settings.SkipBacktest = true
	settings.Learn(p.Container)
	p.recommend(now, learned.CPU, &p.now.CPU)
	p.recommend(now, learned.Memory, &p.now.Memory)
	return &p.now
}

func (p *profile) recommend(now time.Time, r learned.Resource, into *model.Recommendation) {
	u := p.Usage(r)
	got := estimator.Limit(p.Container, r, now, estimator.Published{Target: p.before[r]}, estimator.Bounds{}, estimator.Auto(p.Container, r))
	p.before[r] = got.Target
	*into = model.Recommendation{
		Target: int64(got.Target), Lower: int64(got.Lower), Upper: int64(got.Upper), Uncapped: int64(got.Uncapped),
		Since: time.Unix(u.First(), 0).UTC(), Gaps: int64(math.Ceil(100 * u.Gaps(now))), Peak: int64(peak(u, r)),
	}
}

// peak of a week, as scaler/profile.go takes it from a WorkloadProfile: the most of memory; of CPU all but the highest twentieth.
func peak(u *learned.Usage, r learned.Resource) float64 {
	var room [learned.Week]float64
	peaks := slices.DeleteFunc(u.Weekly(learned.Week, room[:0]), func(p float64) bool { return p < 0 })
	switch {
	case len(peaks) == 0:
		return 0
	case r == learned.Memory:
		return slices.Max(peaks)
	}
	slices.Sort(peaks)
	return peaks[int(math.Ceil(0.95*float64(len(peaks))))-1]
}
