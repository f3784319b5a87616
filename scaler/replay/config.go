package replay

import (
	"time"

	"github.com/metapilot/metapilot/scaler/model"
)

// Component describes a component at the start of a replay.
type Component struct {
	Name       string
	Quorum     bool // its pods are members of a quorum
	Replaced   bool // a resize replaces its pods, as for a plain Deployment
	GoMemLimit bool // GOMEMLIMIT is set when a pod starts, so a new limit needs a restart
	Packed     bool // its pods run on packed nodes
	Replicas   int  // at least one
	Size       model.Size
	Initial    model.Size   // the size without autoscaling; defaults to Size
	Scale      model.Scale  // the scale of the tenant's cluster, if it is known
	BySize     model.BySize // the usual size for this scale; may be empty
}

// Config holds the inputs of a replay. Only From and Policy are required.
type Config struct {
	From    time.Time
	Policy  func(now time.Time) *model.Policy // called at each reconcile; a returned policy must not change
	Profile Recommender                       // nil if there is no WorkloadProfile, which prevents scale-downs
	Windows func(now time.Time) model.Maintenance
	Freeze  func(now time.Time) model.Freeze
	Turn    func(now time.Time) model.QueueState // the fleet's scale-down queue; nil never blocks
	Tell    func(now time.Time, p *model.Plan)   // called for each decision that would get a ScalingRecord
	// Thorough disables the fast path, so that every reconcile calls plan.Decide. It is slower, with the same results.
	Thorough bool
}

// Recommender simulates a WorkloadProfile.
type Recommender interface {
	// Profile is called at the end of each step. Used is the busiest replica's usage, or nil if that is unknown, and
	// kills are those since the last call; neither may be retained. The result is read until the next call. The replay
	// sets its LastSample and recent CPU peaks.
	Profile(now time.Time, used *model.Sample, kills []model.Kill) *model.Profile
}

// Always returns a Config.Policy for a policy that never changes.
func Always(p model.Policy) func(time.Time) *model.Policy {
	return func(time.Time) *model.Policy { return &p }
}

// Demand is what the busiest replica would use during a step if it had no limits.
type Demand struct {
	Unknown bool  // there is no data, so no usage, OOM kill or shortage is counted
	Asleep  bool  // the tenant hibernates: it has no pods, and the time does not count
	CPU     int64 // millicores
	Memory  int64 // bytes, the highest working set
}

// Step is the result of one replay interval.
type Step struct {
	At       time.Time  // when it ended
	Size     model.Size // the size at the end of the step
	Kills    int
	Up, Down int            // applied scale-ups and scale-downs
	Restarts int            // rolling restarts
	Regrets  int            // rollbacks of a scale-down
	Would    model.Decision // the dry-run decision at the end
	Held     string         // the guard that blocks a change at the end
	Lower    model.Size     // the size that waits in the fleet's scale-down queue, or zero
}
