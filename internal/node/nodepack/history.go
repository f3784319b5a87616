// Package nodepack predicts the CPU peak of a node whose pods request their mean usage. It does no I/O.
//
// Amounts of CPU are millicores. A node's mean is the sum of the weekly means of the pods that it has at that moment.
package nodepack

import (
	"encoding/json"
	"slices"
	"time"
)

const (
	day = 24 * time.Hour
	// historyDays covers a whole week, and the day that has begun.
	historyDays = 8
	// peakPercent of its mean is what a pod adds to a node's peak when it arrives, until that has been measured, and what
	// it takes along when it leaves.
	peakPercent = 125
	// resolution keeps a node from being written for every small rise.
	resolution = 50
	// maxAmount bounds what is believed of an annotation.
	maxAmount = 1 << 30
)

// History has a node's daily peaks, in a form that remains valid when pods come and go.
type History struct {
	// Since and Sampled are the times of the first and the last sample.
	Since   time.Time `json:"since"`
	Sampled time.Time `json:"sampled"`
	// Excess is, for each day up to that of Sampled, the most by which usage exceeded PeakOf the node's mean.
	Excess []int64 `json:"excess"`
}

// PeakOf returns what pods with this mean are assumed to add to a node's peak.
func PeakOf(mean int64) int64 { return mean * peakPercent / 100 }

// ParseHistory reads what String wrote. Anything else is an empty history.
func ParseHistory(text string) (h History) {
	implausible := func(excess int64) bool { return excess < -maxAmount || excess > maxAmount }
	if json.Unmarshal([]byte(text), &h) != nil || len(h.Excess) == 0 || slices.ContainsFunc(h.Excess, implausible) {
		return History{}
	}
	return h
}

func (h History) String() string {
	text, _ := json.Marshal(h) // Only a time beyond the year 9999 fails.
	return string(text)
}

// With returns the history with a further sample. Days without samples are skipped, so that an outage erases no peak.
func (h History) With(now time.Time, used, mean int64) History {
	now = now.UTC().Truncate(time.Second)
	excess := used - PeakOf(mean) + resolution - 1
	excess -= (excess%resolution + resolution) % resolution
	switch last := len(h.Excess) - 1; {
	case last < 0:
		h.Since, h.Excess = now, []int64{excess}
	case now.Truncate(day).After(h.Sampled.Truncate(day)):
		h.Excess = append(slices.Clone(h.Excess[max(0, len(h.Excess)-historyDays+1):]), excess)
	case excess > h.Excess[last]:
		h.Excess = append(slices.Clone(h.Excess[:last]), excess)
	}
	h.Sampled = now
	return h
}

// CoversADay reports whether the history has seen the busy hours.
func (h History) CoversADay() bool { return h.Sampled.Sub(h.Since) >= day }

// Peak returns the usage to expect of a node with this mean.
func (h History) Peak(mean int64) int64 {
	var excess int64
	if len(h.Excess) > 0 {
		excess = slices.Max(h.Excess)
	}
	if !h.CoversADay() {
		excess = max(excess, 0)
	}
	return max(mean, PeakOf(mean)+excess)
}
