package main

import (
	"slices"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/model"
)

// profileCache records the recommender's results in the first replay of a workload, and returns them in the same order
// in later replays. Those give it the same input, unless different memory limits lead to different OOM kills.
type profileCache struct {
	*profile

	calls    []profileCall
	next     int  // index in calls
	diverged bool // the current replay's input differed from the recorded one
}

type profileCall struct {
	used   model.Sample
	kills  []model.Kill
	result model.Profile
}

// replay returns the same as replayOurs. It falls back to that if the recommender's input differs from the cached one.
func (c *profileCache) replay(w *workload, down v1alpha1.ModeType) []sample {
	c.profile, c.next, c.diverged = newProfile(), 0, false
	if samples := replayWith(c, c.profile, w, down, nil); !c.diverged {
		return samples
	}
	return replayOurs(w, down, nil)
}

// Profile implements replay.Recommender.
func (c *profileCache) Profile(now time.Time, used *model.Sample, kills []model.Kill) *model.Profile {
	var input model.Sample
	if used != nil {
		input = *used
	}
	if c.next == len(c.calls) {
		c.calls = append(c.calls, profileCall{input, slices.Clone(kills), *c.profile.Profile(now, used, kills)})
	}
	call := &c.calls[c.next]
	c.next++
	c.diverged = c.diverged || call.used != input || !slices.Equal(call.kills, kills)
	c.status = call.result
	return &c.status
}
