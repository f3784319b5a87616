package plan

import (
	"cmp"
	"time"

	"github.com/metapilot/metapilot/scaler/model"
)

// DownRecordInterval is how often an unchanged dry-run scale-down gets a new ScalingRecord. It is long because most
// components have one, but shorter than the day for which the scale-down queue remembers dry runs.
const DownRecordInterval = 20 * time.Hour

// transientGuards block only briefly, which is not worth a record.
var transientGuards = map[string]bool{"cooldown": true, inProgressGuard: true}

// needsRecord reports whether a plan needs a ScalingRecord: it differs from the last record, or that record is old.
func needsRecord(o *model.Observed, plan *model.Plan) bool {
	last, guard, to, interval := o.Last, "", plan.To, model.RecordInterval
	switch plan.Decision {
	case model.Hold: // a blocked change; Wants is the size that was asked for
		guard, to = plan.Held.Guard, plan.Wants
		if transientGuards[guard] || plan.Wants == plan.From {
			return false
		}
	case model.Down:
		last, interval = o.LastDown, DownRecordInterval
		last.DryRun = plan.DryRun // Switching between DryRun and Auto does not make the plan new.
	case model.Follow: // a lower request that tracks the daily load
		interval = DownRecordInterval
	case model.Up, model.Restart, model.Revert, model.NoChange: // use the values above
	}
	if onlyRequestGrows(plan.From, to) { // as common as dry-run scale-downs, so recorded as rarely
		interval = DownRecordInterval
	}
	same := last.Decision == plan.Decision && last.DryRun == plan.DryRun && last.Guard == guard &&
		alreadyRecorded(last.To, to, plan.From)
	return !same || o.Now.Sub(last.At) >= interval
}

// onlyRequestGrows reports whether only the memory request grows.
func onlyRequestGrows(from, to model.Size) bool {
	grows := from.Requests.Memory < to.Requests.Memory
	from.Requests.Memory = to.Requests.Memory
	return grows && from == to
}

// alreadyRecorded reports whether a recorded size covers the wanted one. A part of the recorded change counts as
// covered, because noise makes proposals come and go.
func alreadyRecorded(recorded, wanted, current model.Size) bool {
	for _, r := range resources {
		old, want, have := recorded.Amount(r), wanted.Amount(r), current.Amount(r)
		partOfRecorded := want == have && wanted != current || have < want && want <= old
		newlyChanged := old == have && want != have
		if !partOfRecorded && (newlyChanged || !withinNoise(old, want, r)) {
			return false
		}
	}
	return true
}

// SimilarSizes reports whether two sizes change the current one in the same directions, and differ only by noise.
func SimilarSizes(a, b, current model.Size) bool {
	for _, r := range resources {
		x, y, have := a.Amount(r), b.Amount(r), current.Amount(r)
		if cmp.Compare(x, have) != cmp.Compare(y, have) || !withinNoise(x, y, r) {
			return false
		}
	}
	return true
}

// withinNoise reports whether x and y differ by at most a rounding unit, 10% for memory, or a factor of two for CPU.
func withinNoise(x, y int64, r model.Resource) bool {
	if r == model.Replicas {
		return x == y
	}
	high, low := max(x, y), min(x, y)
	if r == model.CPU {
		return high < 2*low || high-low <= unitOf(r)
	}
	return high*9 <= low*10 || high-low <= unitOf(r)
}
