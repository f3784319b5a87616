package model

import "time"

// Observed is the state of one component, and the input of a decision about it.
type Observed struct {
	Now       time.Time
	Component string
	Target    string    // UID of its TenantCluster or workload
	Born      time.Time // creation time of that object; zero if unknown
	Quorum    bool      // its pods are members of a quorum
	Replaced  bool      // changing its size replaces its pods
	PodsOnly  bool      // another operator owns its pod template, whose size is Initial
	Resizable bool      // its running pods can get a CPU boost in place even if Replaced is set
	Packed    bool      // all pods run on packed nodes, whose NodeGroup relieves them when they are overloaded
	Replicas  int       // desired number of pods; zero if unknown
	Asked     int       // spec.replicas, the minimum for replica autoscaling
	Extra     bool      // it has more replicas than both Asked and Policy.Replicas.Min
	Size      Size      // desired size, which the pods may not have yet
	Initial   Size      // size without autoscaling; for a plain workload, only the CPU request is known

	// Measurements.
	Pods    []Pod
	Beside  map[string][]Pod // pods of the target's other components, by component
	Kills   []Kill           // recent OOM kills and evictions, oldest first
	Metrics string           // why usage metrics are unavailable, or ""
	Profile Profile
	Probe   Probe
	Scale   Scale  // how large the tenant's cluster is
	BySize  BySize // what the component typically needs in such a cluster
	Peer    Peer

	// State from the previous reconcile.
	Idle   IdlePeriods
	Causes map[string]time.Time // start time of each diagnosed cause, by type
	Boosts []Boost

	// Earlier decisions and their times; see Remember.
	Last            PastDecision // last recorded decision other than a scale-down
	LastDown        PastDecision // last recorded scale-down, including dry runs
	Carried         PastDecision // last applied change of the size
	Lowered         PastDecision // last applied scale-down
	Added           PastDecision // last added replica
	Reverted        PastDecision // last revert
	Grown           time.Time    // last scale-up
	Shrunk          time.Time    // last scale-down or revert
	Useless         time.Time    // last removal of an added replica that did not help
	Regretted       time.Time    // last rollback of a scale-down
	Rescued         time.Time    // last increase of the memory limit after an OOM kill or for memory pressure
	PressureRescues []time.Time  // the last MaxPressureRescues scale-ups for memory pressure, oldest first
	StormRecorded   time.Time    // last list storm that the tenant's API gateway reported
	Restarted       time.Time    // last request for a rolling restart
	Restarting      bool         // that restart is in progress

	// Constraints on changing the size.
	Foreign   string    // another field manager that writes the size, or ""
	Yields    time.Time // until when that manager's size is kept; zero means for as long as it owns the field
	Stuck     string    // why the target cannot be changed, or ""
	Drift     Drift
	Override  Override
	HPA       Autoscalers
	Admission Admission
	Nodes     []Node
	Windows   Maintenance
	Freeze    Freeze

	// The fleet and its budgets.
	Fleet        Fleet
	Group        string      // the target's budget group
	Moves        []time.Time // changes that replaced pods in the whole fleet, oldest first
	GroupMoves   []time.Time // changes that replaced pods in the group, oldest first
	Turn         QueueState  // the component's state in the fleet's scale-down queue
	Owed         string      // why the fleet's budget delays a replica that only Policy.Replicas.Min requires, or ""
	RequestsWait string      // why the budget delays a larger request, or ""

	// Deprecated: these are neither set nor read.
	Boosted, Released time.Time
	// Deprecated: use Packed.
	OnPackingGroup bool
}

// Peer is the component that shares a component's LIST load: for an API server the etcd that has grown most, and for
// the main etcd the API server. It is zero unless the peer got an emergency memory scale-up.
type Peer struct {
	Name         string
	Rescued      time.Time // when it got that scale-up
	LimitPercent int64     // its memory limit in percent of its initial one
}

// Live returns the number of pods that are not terminating.
func (o *Observed) Live() (n int) {
	for i := range o.Pods {
		if !o.Pods[i].Terminating {
			n++
		}
	}
	return n
}

// LastKill returns the time of the last kill, or zero.
func (o *Observed) LastKill() time.Time {
	if n := len(o.Kills); n > 0 {
		return o.Kills[n-1].At
	}
	return time.Time{}
}

// Pod is one pod of the component.
type Pod struct {
	Name, Node  string
	UID         string
	Size        Size // in the pod's spec
	Actual      Size // as reported by the kubelet
	Running     bool
	Ready       bool
	Turned      time.Time // last transition of the Ready condition
	Terminating bool
	Placed      bool       // it has been scheduled
	Pending     string     // why it lacks its size: Deferred, Infeasible, InProgress or Unschedulable; or ""
	Says        string     // the kubelet's or the scheduler's message for Pending
	Refused     bool       // Pending is Infeasible because admission refuses the decided size
	GoMemLimit  int64      // GOMEMLIMIT in bytes; zero if unset
	Usage       []Sample   // oldest first
	Reading     Reading    // scraped from its /metrics endpoint
	Throttled   int64      // percent of CFS periods in which it was throttled; negative if unknown
	Throttling  []Throttle // oldest first

	EarlierUsage []Sample // of the pod's containers before the running one
	Reclaim      Reclaim

	Started time.Time // of the running container; zero if it is not known
	CPUWait int64     // percent of the time in which a task waited for a CPU (PSI); zero if that is not known
	NodeCPU NodeCPU
	// BoostRoom is the spare CPU that its node has for a boost. It is loaded only for pods that have or need one.
	BoostRoom int64
}

// NodeCPU is the CPU of a pod's node in millicores. Each amount is zero if it is not known.
type NodeCPU struct{ Used, Allocatable int64 }

// Throttle is a container's CPU throttling during one interval.
type Throttle struct {
	At      time.Time     // end of the interval
	Over    time.Duration // its length
	Percent int64
}

// Sample is a container's usage at one time.
type Sample struct {
	At     time.Time
	CPU    int64 // millicores, averaged over the source's window
	Memory int64 // working set in bytes
}

// Kill is the termination of a container for lack of memory.
type Kill struct {
	Pod       string
	Container string // container ID, which identifies the kill
	At        time.Time
	Limit     int64 // memory limit at that time
	Cause     KillCause
	Used      int64 // last sampled usage, if Cause depends on it
	Request   int64 // bytes that it requested, if it had no limit
	Unlabeled bool  // the runtime reported only exit code 137
}

// Node is the capacity of a node of the meta cluster.
type Node struct {
	Name        string
	Allocatable Amounts
	Free        Amounts // unrequested capacity, ignoring boosts
	Closed      bool    // cordoned or not ready
}
