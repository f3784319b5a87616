package sidecar

import (
	"cmp"
	"slices"
	"time"

	"github.com/metapilot/metapilot/kvass/wire"
)

// leaving are targets that are not in the order any more, by where the server shows them. It reads files some seconds late, and scrapes them until then: another
// shard that began meanwhile would spoil their series where both write to one storage.
type leaving map[place]left

type left struct {
	told wire.Status
	at   time.Time
}

// note what was held and is not in the next order any more.
func (l leaving) note(places map[place]wire.Key, was, next *assignment, now time.Time) {
	for at, key := range places {
		if t := was.Targets[key]; next.Targets[key] == nil && t != nil {
			told := t.status(key)
			told.Leaving = true
			l[at] = left{told, now}
		}
	}
	for at, one := range l {
		if next.Targets[one.told.Key] != nil {
			delete(l, at)
		}
	}
}

// forget those that the server did not show any more when it was asked at a time.
func (l leaving) forget(shown map[place]active, asked time.Time) {
	for at, one := range l {
		if _, there := shown[at]; !there && one.at.Before(asked) {
			delete(l, at)
		}
	}
}

// join them to the statuses of what is held.
func (l leaving) join(statuses []wire.Status) []wire.Status {
	for _, one := range l {
		statuses = append(statuses, one.told)
	}
	slices.SortFunc(statuses, func(a, b wire.Status) int { return cmp.Compare(a.Key, b.Key) })
	return statuses
}
