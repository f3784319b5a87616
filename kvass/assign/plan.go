package assign

import "time"

// Policy holds the user's settings.
type Policy struct {
	Min, Max int // number of shards
	// A shard above the utilization High sheds targets until it reaches Low, or a higher level if all shards are busy.
	High, Low float64
	// Moves limits the moves per plan. Cool is a target's cooldown after a move. Lost and overloaded shards are exempt.
	Moves int
	Cool  time.Duration
	// A shard is removed once the others could have stayed below the utilization Shrink for the duration Hold.
	Shrink float64
	Hold   time.Duration
	// Budget is the number of series per tenant; 0 is unlimited. Targets over it go to separate quarantine shards.
	Budget float64
}

// Defaults returns the default policy, which has no tenant budget.
func Defaults() Policy {
	return Policy{Min: 1, Max: 1000, High: 1, Low: 0.85, Moves: 100, Cool: 10 * time.Minute, Shrink: 0.8, Hold: time.Hour}
}

// Plan is the result of Decide.
type Plan struct {
	On     []int          // the shard of each target, or None if no reachable shard has capacity
	Moves  []Move         // targets that change their shard
	Shards int            // desired number of shards; new ones have no targets yet
	Spare  ScaleDownTimer // to be passed to the next Decide in Fleet.Spare
	Notes  []Note         // warnings for the user
}

// ScaleDownTimer records since when a smaller number of shards would suffice. It is zero if all are needed.
type ScaleDownTimer struct {
	Shards int
	Since  time.Time
}

// Move is the reassignment of a target.
type Move struct {
	Target   int // index in Fleet.Targets
	From, To int // shards
	Why      Reason
}

// Reason is the cause of a Move or a Note.
type Reason string

// Reasons.
const (
	ShardLost  Reason = "ShardLost"  // the shard is unreachable
	ShardFull  Reason = "ShardFull"  // the shard's utilization is above Policy.High
	Uneven     Reason = "Uneven"     // the shard's utilization is well above the mean
	ShardSpare Reason = "ShardSpare" // the shard is being drained
	Oversized  Reason = "Oversized"  // the target needs a dedicated shard
	OverBudget Reason = "OverBudget" // the tenant exceeds Policy.Budget
	Waiting    Reason = "Waiting"    // some targets are unassigned
	MoveFailed Reason = "MoveFailed" // the new shard could not scrape the target
	Isolated   Reason = "Isolated"   // a target is suspected of crashing shards
	MaxShards  Reason = "MaxShards"  // more than Policy.Max shards are needed
)

// Note is a warning about a shard, a target or a tenant.
type Note struct {
	Why    Reason
	Shard  int    // or None
	Target int    // or None
	Tenant string // or empty
	Says   string // the message for the user
}
