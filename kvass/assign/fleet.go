package assign

import "time"

// Load of a target, or what a shard can bear.
type Load struct {
	Series  float64 // that the shard keeps in memory
	Samples float64 // a second
	Bytes   float64 // a second, as the target sends them
}

// None is where a target is that no shard has.
const None = -1

// Fleet is what was observed.
type Fleet struct {
	Now     time.Time
	Shards  []Shard
	Targets []Target
	Spare   Spare // as the last plan says; zero if there is none
}

// Shard is one Prometheus, or several replicas of it that hold the same targets. Its place in Fleet.Shards is its number, also as a pod of a StatefulSet.
type Shard struct {
	Name string
	Zone string // empty if that does not matter
	Cap  Load   // by which loads are measured; 0 is no cap
	// StaleSeries belong to targets that have left, and stay in memory until the head block is truncated.
	StaleSeries float64
	// Debt is the former name of StaleSeries. The larger of the two counts.
	Debt  float64
	State State
	// Saved says that nothing is lost when it goes: no samples that wait, no blocks that are nowhere else, and nothing for so long that retention has passed.
	Saved bool
}

// State of a shard, as Locate finds it.
type State int

// States.
const (
	Answers   State = iota // it does what it is told
	Suspected              // it does not answer, and may be scraping: it keeps what it has, and gets nothing
	Lost                   // it has not answered for so long that its targets are somebody else's
	Starting               // it was asked for, and has never answered: it will take targets
)

// Target to be scraped. Targets are sorted by Key, and no two have the same.
type Target struct {
	Key      uint64
	Load     Load
	Interval time.Duration // between two scrapes
	Tenant   string        // whose budget it counts against; empty for nobody's
	Zone     string        // where it would best be scraped; empty for anywhere
	On       int           // shard that has it by the last plan; None if it is new, or nobody knows. Locate corrects it
	Moved    time.Time     // when it was last given to another shard; zero if never. Locate corrects it
	// From is the shard that scraped it last, or that did before it moved, and Up whether it was up there: if the new one cannot do as well, it goes back. None if nobody
	// knows. Locate corrects both.
	From int
	Up   bool
	Back time.Time // when it came back from a shard that could not scrape it as well; zero if it never did. Locate corrects it
	// Isolated keeps the target on the shard On even if that is lost, and moves all other targets off that shard. The
	// caller sets both after Locate, for a target that is suspected of crashing shards.
	Isolated bool
}

// state of a shard by its number. One that is not there is lost.
func (f *Fleet) state(n int) State {
	if n < 0 || n >= len(f.Shards) {
		return Lost
	}
	return f.Shards[n].State
}

// has says whether a shard is there, and may be scraping.
func (f *Fleet) has(n int) bool {
	state := f.state(n)
	return state != Lost && state != Starting
}
