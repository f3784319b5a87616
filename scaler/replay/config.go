package replay

import (
	"time"

	"github.com/metapilot/metapilot/scaler/model"
)

// Component is what is taken through time, as it is at the beginning.
type Component struct {
	Name       string
	Quorum     bool // its pods are members of a quorum
	Replaced   bool // writing its size replaces its pods, as of a plain Deployment
	GoMemLimit bool // its program is told its memory limit when a pod starts, so that a new limit leaves a restart to be made
	Packed     bool // its pods run on packed nodes
	Replicas   int  // at least one
	Size       model.Size
	Initial    model.Size   // without any decision of the scaler; Size if it is zero
	Scale      model.Scale  // of the tenant's cluster, if it is known
	BySize     model.BySize // what others of its scale need; nothing if it is empty
}

// Config is what the component lives with. Only From and Policy have to be given.
type Config struct {
	From    time.Time
	Policy  func(now time.Time) *model.Policy // asked at each look; what it has returned stays as it is. Root causes are not looked for, whatever it says
	Profile Recommender                       // nil if there is no WorkloadProfile: then nothing shrinks
	Windows func(now time.Time) model.Maintenance
	Freeze  func(now time.Time) model.Freeze
	Turn    func(now time.Time) model.Turn // of the fleet's steps down; nil if it is always open
	Tell    func(now time.Time, p *model.Plan)
	// Thorough decides also where nothing calls for anything. The results are the same, and take ten times as long.
	Thorough bool
}

// Recommender says what a WorkloadProfile would.
type Recommender interface {
	// Profile is asked once a step, at its end. Used is what the hungriest replica used, nil if nobody knows; kills are those since the last call. Neither
	// may be kept. What it returns is read until the next call; its LastSample and the recent peaks of
	// CPU are set by the run.
	Profile(now time.Time, used *model.Sample, kills []model.Kill) *model.Profile
}

// Always is a policy that does not change.
func Always(p model.Policy) func(time.Time) *model.Policy {
	return func(time.Time) *model.Policy { return &p }
}

// Need is what the hungriest replica needs during a step.
type Need struct {
	Unknown bool  // nobody has seen it: nothing is used, killed or missed
	Asleep  bool  // the tenant hibernates: it has no pods, and the time does not count
	CPU     int64 // thousandths of a core that it uses if there is enough
	Memory  int64 // bytes, the highest working set
}

// Step is what happened in one step.
type Step struct {
	At       time.Time  // when it ended
	Size     model.Size // from then on
	Kills    int
	Up, Down int // changes that were carried out; to and fro in one step are both
	Restarts int // of all pods, one after the other
	Regrets  int // of the changes, those that took a step down back while it was watched
	Would    model.Decision
	Held     string     // by which guard something is held at the end
	Lower    model.Size // that it would have if its turn came; zero if something else keeps it from being smaller
}
