package sidecar

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/metapilot/metapilot/kvass/wire"
)

// leavingTargets are removed targets that the server still scrapes, because it reads target files with a delay. With a
// shared remote storage, their new shard must wait until this one has stopped.
type leavingTargets map[targetID]leavingTarget

type leavingTarget struct {
	status    wire.Status
	removedAt time.Time
}

func (l leavingTargets) recordRemovals(keys map[targetID]wire.Key, previous, next *assignment, now time.Time) {
	for id, key := range keys {
		if t := previous.Targets[key]; next.Targets[key] == nil && t != nil {
			status := t.status(key)
			status.Leaving = true
			l[id] = leavingTarget{status, now}
		}
	}
	maps.DeleteFunc(l, func(_ targetID, t leavingTarget) bool { return next.Targets[t.status.Key] != nil })
}

// prune forgets the targets that are missing from a poll which started after their removal.
func (l leavingTargets) prune(active map[targetID]activeTarget, polledAt time.Time) {
	maps.DeleteFunc(l, func(id targetID, t leavingTarget) bool {
		_, found := active[id]
		return !found && t.removedAt.Before(polledAt)
	})
}

// appendTo adds the leaving targets to statuses, and sorts the result by key.
func (l leavingTargets) appendTo(statuses []wire.Status) []wire.Status {
	for _, t := range l {
		statuses = append(statuses, t.status)
	}
	slices.SortFunc(statuses, func(a, b wire.Status) int { return cmp.Compare(a.Key, b.Key) })
	return statuses
}
