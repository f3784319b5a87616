package model

import (
	"slices"
	"time"

	"github.com/metapilot/metapilot/internal/timeutil"
)

// Observed is all that a decision about one component rests on.
type Observed struct {
	Now        time.Time
	Component  string
	Target     string // identifies what the component belongs to
	Quorum     bool   // its pods are members of a quorum
	Replaced   bool   // writing its size replaces its pods
	PodsOnly   bool   // another operator owns its pod template, whose size is Initial
	Resizable  bool   // although Replaced, its running pods can get a CPU boost that is not written
	Replicas   int    // how many pods it should have; 0 if that is not known
	Asked      int    // how many the user asks for at least, where their number is decided
	Extra      bool   // it has more than anybody asks for, of which one may go
	Size       Size   // that was decided for its containers
	Initial    Size   // without any decision of the scaler; of a plain workload, only the CPU request is known
	Pods       []Pod
	Profile    Profile
	Idle       IdlePeriods // as they were at the last look
	Kills      []Kill      // the last ones, oldest first
	Metrics    string      // why usage is not known; empty if it is
	Grown      time.Time
	Shrunk     time.Time
	Last       Decided   // the newest record about this component, but for those of steps down
	LastDown   Decided   // the newest of those, dry runs as well
	Carried    Decided   // the newest that changed its size
	Lowered    Decided   // the newest that made it smaller
	Added      Decided   // the newest that gave it another pod
	Useless    time.Time // when one that ran and did not help was taken back last
	Regretted  time.Time // when such a step was taken back last
	Reverted   Decided   // the newest that took a size back
	Restarted  time.Time // when it was asked last that its pods be replaced
	Restarting bool      // and that is not over yet
	Foreign    string    // somebody else who writes the component's size; empty if nobody does
	Yields     time.Time // until when they are given way to; zero for as long as they do
	Stuck      string    // why the target as a whole cannot be changed; empty if it can
	Drift      Drift
	Override   Override
	HPA        Autoscalers
	Admission  Admission
	Nodes      []Node
	Moves      []time.Time // disruptive moves of the whole fleet, oldest first
	Group      string      // of the fleet that its target belongs to
	GroupMoves []time.Time // of that group, oldest first
	Turn       Turn        // to be made smaller
	Owed       string      // why another pod that nothing but Policy.Replicas.Min asks for has to wait; empty if it has not
	Windows    Maintenance
	Freeze     Freeze
	Probe      Probe
	Fleet      Fleet
	Scale      Scale // of the tenant's cluster
	BySize     BySize
	Born       time.Time            // when what the component belongs to was created; zero if that is not known
	Beside     map[string][]Pod     // pods of the target's other components, by component
	Causes     map[string]time.Time // types of those that were told at the last look, and since when

	StormRecorded time.Time // of the tenant's newest list storm, by its API gateway; zero if there was none
	Boosts        []Boost   // as of the last reconcile
	Rescued       time.Time // when the memory limit was last raised after an OOM kill or for memory pressure
	Peer          Peer
	RequestsWait  string // why the fleet's budget allows no larger memory request now; empty if it does

	Packed bool // all pods run on nodes that a NodeGroup relieves when they get hot

	PressureRescues []time.Time // of the last MaxPressureRescues scale-ups for memory pressure, oldest first

	// Deprecated: these are neither set nor read.
	Boosted, Released time.Time
	// Deprecated: use Packed.
	OnPackingGroup bool
}

// Peer is the component at the other end of a component's lists: the most enlarged etcd for an API server, and the API
// server for the main etcd. It is zero unless that component was rescued.
type Peer struct {
	Name         string
	Rescued      time.Time
	LimitPercent int64 // its memory limit in percent of its initial one
}

// Live is how many pods the component has, without those that are ending.
func (o *Observed) Live() (n int) {
	for i := range o.Pods {
		if !o.Pods[i].Terminating {
			n++
		}
	}
	return n
}

// Decided is what the newest record about a component says.
type Decided struct {
	Decision Decision
	DryRun   bool
	To       Size
	From     Size
	Guard    string // that held it
	Source   string // that called for it
	Reason   string // of a revert
	At       time.Time
	Stored   bool      // it is known to have been carried out
	Had      time.Time // when all containers were seen with it; zero if they were not
	Checked  bool      // what came of it was looked at
	Good     bool      // and that was good
	Unserved int64     // of another API server for requests without a seat: how many there were in a second, in thousandths
	Regret   time.Time // when it was taken back; zero if that is not known

	BoostedFrom int64 // To's CPU request without its boost; only in records of release 0.2
}

func (o *Observed) rememberUp(d Decided) {
	if d.Source == PressureSource {
		o.PressureRescues = append(slices.Clip(o.PressureRescues[max(0, len(o.PressureRescues)-MaxPressureRescues+1):]), d.At)
	}
	if IsRescue(d.Source) && d.To.Limits.Memory > d.From.Limits.Memory {
		o.Rescued = d.At
	}
	if o.Carried = d; d.AddsPod() {
		o.Added = d
	}
}

// Remember takes a decision that is newer than those before.
func (o *Observed) Remember(d Decided) {
	if d.From, d.To = d.From.ComparableTo(o.Size), d.To.ComparableTo(o.Size); d.Decision == Down {
		o.LastDown = d
	} else {
		o.Last = d.including(&o.Last)
	}
	if d.DryRun {
		return
	}
	if o.Regretted = timeutil.Later(o.Regretted, d.Regret); d.Undoes(&o.Lowered) {
		o.Regretted = timeutil.Later(o.Regretted, d.At)
	}
	switch d.Decision {
	case Revert:
		o.revert(d)
	case Down:
		o.Lowered, o.Carried = d, d
	case Up:
		o.rememberUp(d)
	case Follow:
		o.Carried = d
	case Restart, Stay, Hold:
	}
}

func (o *Observed) revert(d Decided) {
	o.rememberRefusal(&d)
	if o.Reverted, o.Carried = d, d; d.To.Replicas >= d.From.Replicas {
		return
	}
	if o.Added.Checked && !o.Added.Good { // so it never helped
		o.Useless = d.At
	}
	o.Added = Decided{}
}

// AddsPod tells whether it gives the component another pod, not in a dry run.
func (d Decided) AddsPod() bool {
	return !d.DryRun && d.Decision == Up && d.To.Replicas > d.From.Replicas
}

// Undoes tells whether a decision took back what a step down had taken of a resource, or of both: what else of it cannot grow now was wrong all the same.
func (d *Decided) Undoes(down *Decided) bool {
	if d.Source == SourcePageCache { // the step down was not wrong, and its requests stay
		return false
	}
	// A request that rises with its recommendation, or as a precaution, shows no harm.
	routine := d.Source == "profile" || d.Source == SourcePacking || d.Source == "startup" || d.Source == "saturation"
	for _, r := range [...]Resource{CPU, Memory, MemoryRequest, Replicas} {
		if routine && (r == CPU || r == MemoryRequest) {
			continue
		}
		if down.Reduced(r, d.From) && d.To.Amount(r) >= down.From.Amount(r) {
			return d.Decision == Up || d.Decision == Revert
		}
	}
	return false
}

// Reduced tells whether it made a resource smaller, which the given size still has of it.
func (d *Decided) Reduced(r Resource, size Size) bool {
	return d.Decision == Down && d.To.Amount(r) < d.From.Amount(r) && d.To.Amount(r) == size.Amount(r)
}

// DateChanges takes the time of the last change from its record: a scaler may end before it has told it otherwise.
func (o *Observed) DateChanges() {
	if o.Carried.To != o.Size {
		return
	}
	switch at := o.Carried.At; o.Carried.Decision {
	case Up:
		o.Grown = timeutil.Later(o.Grown, at)
	case Down, Revert:
		o.Shrunk = timeutil.Later(o.Shrunk, at)
	case Stay, Follow, Restart, Hold:
	}
}

// Pod is one pod of the component.
type Pod struct {
	Name, Node  string
	UID         string
	Size        Size // that its container should have
	Actual      Size // that the kubelet says it has
	Running     bool
	Ready       bool
	Turned      time.Time // when it became ready, or stopped to be; zero if it is not told
	Terminating bool
	Placed      bool   // a node was found for it
	Pending     string // why it has to wait for its size: Deferred, Infeasible, InProgress or Unschedulable; empty if it does not
	Says        string // the kubelet's or the scheduler's words about that
	Refused     bool   // Pending is Infeasible because admission refuses the decided size
	GoMemLimit  int64  // bytes that its Go runtime was told at its start; 0 if it was told nothing
	Usage       []Sample
	Reading     Reading
	Throttled   int64 // percent of the scheduler's periods in which it had used up its CPU limit; negative if that is not known
	Throttling  []Throttle

	EarlierUsage []Sample // of the pod's containers before the running one
	Reclaim      Reclaim

	Started time.Time // of the running container; zero if it is not known
	CPUWait int64     // percent of the time in which a task waited for a CPU (PSI); zero if that is not known
	NodeCPU NodeCPU
	// BoostRoom is the CPU that its node can lend it. It is loaded only for pods that have or need a boost.
	BoostRoom int64
}

// NodeCPU is the CPU of a pod's node in millicores. Each amount is zero if it is not known.
type NodeCPU struct{ Used, Allocatable int64 }

// Throttle is how much a container was throttled for a while. They are ordered by time.
type Throttle struct {
	At      time.Time // when the while ended
	Over    time.Duration
	Percent int64
}

// Sample is what a container used. Samples are ordered by time.
type Sample struct {
	At     time.Time
	CPU    int64 // thousandths of a core, mean over the window of the source
	Memory int64 // working set in bytes
}

// Kill is one container killed for want of memory.
type Kill struct {
	Pod       string
	Container string // its id, by which kills are told apart
	At        time.Time
	Limit     int64 // bytes at which it was killed
	Cause     KillCause
	Used      int64 // bytes that it was last seen to use, where Cause rests on that
	Request   int64 // bytes that it requested, if it had no limit
	Unlabeled bool  // the runtime reported only exit code 137
}

// Node is where pods may run.
type Node struct {
	Name        string
	Allocatable Amounts
	Free        Amounts // what no pod on it has requested, apart from boosts
	Closed      bool    // cordoned or not ready
}
