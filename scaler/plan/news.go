package plan

import (
	"cmp"
	"time"

	"github.com/metapilot/metapilot/scaler/model"
)

// How long the same hold or dry run is no news. Nearly every component could be a little smaller, and a step down that is only rehearsed waits for nothing: by the
// hour, those of ten thousand tenants would be ten records a second.
const (
	sameAgain          = model.RecordInterval
	DownRecordInterval = 20 * time.Hour // of a step down; so that there is always one of the last day, by which the fleet's order knows it (scaler/ledger.go)
)

// passes are guards that only ask for patience; a restart that is held is no news either, for it changes no size.
var passes = map[string]bool{"cooldown": true, underWay: true}

// news: what is held or would be done is, when it has changed or was told long enough ago. Of a step down it makes no difference whether it is a dry run,
// so that a dry run is in all but its name what would be done; and what is done is written down whether it is news or not.
func news(o *model.Observed, plan *model.Plan) bool {
	last, guard, to, again := o.Last, "", plan.To, sameAgain
	switch plan.Decision {
	case model.Hold:
		guard, to = plan.Held.Guard, plan.Wants
		if passes[guard] || plan.Wants == plan.From {
			return false
		}
	case model.Down:
		last, again = o.LastDown, DownRecordInterval
		last.DryRun = plan.DryRun
	case model.Follow:
		again = DownRecordInterval
	case model.Up, model.Restart, model.Revert, model.Stay:
	}
	if requestAlone(plan.From, to) { // most components of a fleet in a dry run would get one
		again = DownRecordInterval
	}
	same := last.Decision == plan.Decision && last.DryRun == plan.DryRun && last.Guard == guard && told(last.To, to, plan.From)
	return !same || o.Now.Sub(last.At) >= again
}

// requestAlone reports whether only the memory request grows.
func requestAlone(from, to model.Size) bool {
	grows := from.Requests.Memory < to.Requests.Memory
	from.Requests.Memory = to.Requests.Memory
	return grows && from == to
}

// told: what is wanted was wanted before. That less of it is left is no news, for noise takes a wish away and brings it back. A restart wants no other
// size, and is told anew for another one.
func told(before, wanted, have model.Size) bool {
	for _, r := range resources {
		was, is, has := before.Amount(r), wanted.Amount(r), have.Amount(r)
		left := is == has && wanted != have || has < is && is <= was
		if !left && (was == has && is != has || !near(was, is, r)) {
			return false
		}
	}
	return true
}

// SimilarSizes tells whether two sizes that were wanted one after the other differ by noise alone: neither wants more of something that the other leaves as it is.
func SimilarSizes(before, now, have model.Size) bool {
	for _, r := range resources {
		was, is, has := before.Amount(r), now.Amount(r), have.Amount(r)
		if cmp.Compare(was, has) != cmp.Compare(is, has) || !near(was, is, r) {
			return false
		}
	}
	return true
}

// near amounts differ by less than a tenth, or by one grain: usage never stands still, and that of CPU is twice as much from one look to the next. A number of pods
// is another one.
func near(x, y int64, r model.Resource) bool {
	if r == model.Replicas {
		return x == y
	}
	most, least := max(x, y), min(x, y)
	if r == model.CPU {
		return most < 2*least || most-least <= grain(r)
	}
	return most*9 <= least*10 || most-least <= grain(r)
}
