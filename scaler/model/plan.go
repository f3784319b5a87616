package model

import "time"

// Plan is the decision about one component, with its reasons.
type Plan struct {
	Decision  Decision
	DryRun    bool
	From, To  Size
	Wants     Size     // the size that would result if no guard blocked anything
	Held      *Verdict // the first verdict that blocked a change, or nil
	Reason    string
	Stalled   string      // why admission blocks an emergency scale-up or an override, or ""
	Blocked   string      // why bounds.max or node capacity blocks an emergency scale-up, or ""
	Source    string      // the source that triggered the decision, if any
	Signal    time.Time   // when the triggering event happened
	Smaller   string      // a message about the possible scale-down, or why there is none
	Lower     Size        // target of a scale-down that has passed all guards before the fleet's queue, or zero
	Debt      string      // why the pods need a restart, or ""
	Idle      IdlePeriods // input of the next reconcile
	Proposals []Proposal
	Causes    []Cause       // highest confidence first
	Verdicts  []Verdict     // for each resource, up to the guard that blocked it
	News      bool          // the plan differs from the recently recorded decisions
	Recheck   time.Duration // when the block ends; zero if unknown

	ReturnsCPU bool // Lower only returns CPU that the scaler added, so it applies even if mode.down is DryRun

	// Deprecated: always zero, because a size includes no boost.
	BoostedFrom int64
}

// Acts reports whether the plan is to be applied: it has a change that is neither a dry run nor blocked.
func (p *Plan) Acts() bool { return !p.DryRun && p.Decision != NoChange && p.Decision != Hold }

// Record reports whether the plan needs a ScalingRecord.
func (p *Plan) Record() bool { return p.News || p.Acts() }

// Decided returns the plan as an entry of the history.
func (p *Plan) Decided(at time.Time) PastDecision {
	d := PastDecision{Decision: p.Decision, DryRun: p.DryRun, From: p.From, To: p.To, At: at, Source: p.Source}
	if p.Decision == Revert {
		d.Reason = p.Reason
	}
	if p.Decision == Hold {
		d.To, d.Guard = p.Wants, p.Held.Guard
	}
	return d
}

// Decision is the type of a plan.
type Decision string

// Decisions.
const (
	NoChange Decision = "" // no change is needed
	Up       Decision = "Up"
	Down     Decision = "Down"
	Follow   Decision = "Follow"  // lower a request in place, to what the next hours need
	Revert   Decision = "Revert"  // undo a size that pods cannot get, or a replica that did not help
	Restart  Decision = "Restart" // roll the pods, so that GOMEMLIMIT matches their limit
	Hold     Decision = "Hold"    // a change is needed, but a guard blocks it
)

// Proposal is an estimator's result for one resource. If Value is zero, the estimator abstains and Says has the reason.
type Proposal struct {
	Estimator string
	Resource  Resource
	Value     int64     // see Size.Amount
	Proven    int64     // the amount that was observed to be needed
	Urgent    bool      // an emergency or a rollback, which skips tolerance and cooldowns
	Back      bool      // it restores an earlier size, so the maximum step does not apply
	Less      bool      // Value is a scale-down target
	Floor     bool      // Value is a lower bound for scale-downs
	Temporary bool      // Value is for a CPU boost, and does not change the size
	Says      string    // the explanation for users
	Source    string    // the source of the evidence
	Signal    time.Time // the time of the evidence
	Pod       string    // the pod that the evidence is about
}

// Verdict is the result of one guard.
type Verdict struct {
	Guard    string
	Resource Resource  // empty for a restart or a revert
	Held     bool      // the change is blocked
	Says     string    // why the guard blocked or reduced the change, for users
	Until    time.Time // when the block ends; zero if unknown
}

// Boost is a temporary CPU request for one running pod. It is never part of a Size.
type Boost struct {
	Pod, UID       string
	CPU            int64 // the whole request, in millicores
	Source, Reason string
	Until          time.Time
	DryRun         bool
}

// SourcePacking marks a CPU request that was raised to what a pod needs on a packed node.
const SourcePacking = "packing"
