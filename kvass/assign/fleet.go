package assign

import "time"

// Load is the cost of a target, or the capacity of a shard.
type Load struct {
	Series  float64 // in the head block
	Samples float64 // per second
	Bytes   float64 // scraped per second
}

// None is the index of no shard or target.
const None = -1

// Fleet is the observed state of all shards and targets.
type Fleet struct {
	Now     time.Time
	Shards  []Shard
	Targets []Target
	Spare   ScaleDownTimer // the scale-down timer from the previous plan, if any
}

// Shard is one Prometheus, or several replicas with the same targets. Its index in Fleet.Shards is its ordinal.
type Shard struct {
	Name string
	Zone string // optional
	Cap  Load   // capacity; 0 is unlimited
	// StaleSeries belong to targets that have left, and stay in memory until the head block is truncated.
	StaleSeries float64
	// Debt is the former name of StaleSeries. The larger of the two counts.
	Debt  float64
	State State
	// Saved is true if removing the shard loses no data: its data is uploaded, and its retention has passed.
	Saved bool
}

// State is the reachability of a shard. Locate sets it.
type State int

// The states of a shard.
const (
	Responding State = iota // reachable and ready
	Suspected               // unreachable but possibly scraping; keeps its targets and gets no new ones
	Lost                    // unreachable for so long that its targets are reassigned
	Starting                // has never responded
)

// Target is a scrape target. Fleet.Targets must be sorted by unique keys. Locate updates On, Moved, From, Up and Back.
type Target struct {
	Key      uint64
	Load     Load
	Interval time.Duration // scrape interval
	Tenant   string        // for Policy.Budget; optional
	Zone     string        // preferred zone; optional
	On       int           // its shard in the previous plan, or None
	Moved    time.Time     // time of its last move, if any
	// From is the last shard known to scrape the target, or None. A failed move returns the target to that shard. Up is
	// the target's health there.
	From int
	Up   bool
	Back time.Time // time of its last failed move, if any
	// Isolated keeps the target on the shard On even if that is lost, and moves all other targets off that shard. The
	// caller sets both after Locate, for a target that is suspected of crashing shards.
	Isolated bool
}

// state returns the state of shard n, or Lost if there is no such shard.
func (f *Fleet) state(n int) State {
	if n < 0 || n >= len(f.Shards) {
		return Lost
	}
	return f.Shards[n].State
}

func (f *Fleet) mayBeScraping(n int) bool {
	state := f.state(n)
	return state != Lost && state != Starting
}
