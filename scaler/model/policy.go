package model

import "time"

// Mode is what is done with a decision.
type Mode string

// What is done with a decision.
const (
	Off    Mode = "Off"
	DryRun Mode = "DryRun"
	Auto   Mode = "Auto"
)

// Policy is how one component is decided about: all layers merged.
type Policy struct {
	Up, Down    Mode
	Paused      string // why; empty if not
	PausedUntil time.Time

	OOM    bool // whether the source counts
	Probe  bool // whether it counts
	CPU    Utilization
	Memory Utilization

	Throttling Utilization // of periods in which the CPU limit was used up

	Pressure PressurePolicy

	Factors      []int64 // in percent, for the first kill, the second, and so on
	RepeatWithin time.Duration

	TargetExceedance string // for the CPU recommendation, such as 0.25%; empty leaves it to the workload-recommender

	BySize     bool  // whether the scale of the cluster counts
	Profile    bool  // whether its recommendation counts
	Below      int64 // percent of the size: what needs less is too large; zero leaves it to estimator.Shrinks
	DownWindow time.Duration
	CPUWindow  time.Duration // replaces a longer DownWindow for a CPU request that changes in place; zero if it does not
	History    time.Duration // that a profile has to have before anything is taken
	DownStep   int64         // percent of the size that one step takes
	Watch      time.Duration

	Follow       bool          // whether requests are what the next hours need, and limits have room
	FollowBelow  int64         // percent of a request: what needs less is given back
	FollowWindow time.Duration // in which that has to be so, and since the component has grown
	ListRoom     int64         // percent of what is recommended that the memory limit of who answers lists is at least

	Estimate         bool  // by utilisation
	CPUTarget        int64 // percent of the request
	MemoryTarget     int64 // percent of the limit
	MaxStep          int64 // percent of the present size
	Min, Max         Amounts
	Replicas         Count
	UpCooldown       time.Duration
	DownCooldown     time.Duration
	BoostCooldown    time.Duration
	Tolerance        int64 // percent
	EarlyCheck       time.Duration
	LateCheck        time.Duration
	QuietBeforeDebts time.Duration

	Causes bool // whether they are looked for

	ListStorms   Mode          // what is done with a gateway rule against a list storm
	RuleDuration time.Duration // until such a rule expires

	FleetMoves  int // disruptive moves of the whole fleet within FleetWithin
	FleetWithin time.Duration
	GroupMoves  int           // of its group within GroupWithin
	GroupWithin time.Duration // zero if there are no groups
}

// Count is how many pods there may be. The zero value is that nobody decides their number.
type Count struct{ Min, Max int64 }

// Utilization is when a source calls for more.
type Utilization struct {
	Enabled    bool
	Above      int64 // percent; zero for CPU makes it depend on evidence of contention
	For        time.Duration
	Projection time.Duration // growth that reaches the limit within this counts, too; zero for none
}
