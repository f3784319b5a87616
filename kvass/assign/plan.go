package assign

import "time"

// Policy is what users set.
type Policy struct {
	Min, Max int // shards
	// High is the share of its cap above which a shard is relieved, and Low that down to which it is, or to the mean of all if that is more.
	High, Low float64
	// Moves is how many targets may be given to another shard in one plan, and Cool for how long one stays then. Targets of shards that are lost, and of shards
	// over their caps, are moved all the same.
	Moves int
	Cool  time.Duration
	// Shrink is the share of all caps but the last shard's below which there is one shard too many, when that was so for Hold.
	Shrink float64
	Hold   time.Duration
	// Budget is how many series a tenant may have. What goes beyond is scraped by quarantine shards alone, so that it is nobody else's trouble; 0 is no budget.
	Budget float64
}

// Defaults of a policy. Tenants have no budgets.
func Defaults() Policy {
	return Policy{Min: 1, Max: 1000, High: 1, Low: 0.85, Moves: 100, Cool: 10 * time.Minute, Shrink: 0.8, Hold: time.Hour}
}

// Plan is where each target is scraped, and why.
type Plan struct {
	On     []int  // by place in Fleet.Targets: number of the shard. None if no shard answers, or all are full and others are about to come
	Moves  []Move // targets that had a shard, and get another one
	Shards int    // how many there should be. Those that are new are not in On yet
	Spare  Spare  // the caller gives it back with the next look
	Notes  []Note // what people should know
}

// Spare says since when so many shards would do; zero if all are needed.
type Spare struct {
	Shards int
	Since  time.Time
}

// Move of a target.
type Move struct {
	Target   int // place in Fleet.Targets
	From, To int // shards
	Why      Why
}

// Why a target moves or a note is made.
type Why string

// Reasons.
const (
	ShardLost  Why = "ShardLost"  // its shard does not answer any more
	ShardFull  Why = "ShardFull"  // its shard has more than Policy.High of its cap
	Uneven     Why = "Uneven"     // its shard has much more than the mean
	ShardSpare Why = "ShardSpare" // there is a shard too many
	Oversized  Why = "Oversized"  // a target is more than a shard can bear with others
	OverBudget Why = "OverBudget" // a tenant has more series than it may
	Waiting    Why = "Waiting"    // targets that no shard has yet
	MoveFailed Why = "MoveFailed" // a shard could not scrape what it was given as well as the one before
	Isolated   Why = "Isolated"   // a target is suspected of crashing shards
	MaxShards  Why = "MaxShards"  // more shards are needed than there may be
)

// Note is something that people should know about a shard, a target or a tenant.
type Note struct {
	Why    Why
	Shard  int    // None if it is about none
	Target int    // None if it is about none
	Tenant string // empty if it is about none
	Says   string
}
