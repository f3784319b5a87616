package model

import (
	"slices"
	"time"

	"github.com/metapilot/metapilot/internal/format/timeutil"
)

// PastDecision is one entry of a component's history, as its ScalingRecord describes it.
type PastDecision struct {
	Decision Decision
	DryRun   bool
	To       Size
	From     Size
	Guard    string // the guard that blocked it
	Source   string // the source that triggered it
	Reason   string // why it was made; set only for a revert
	At       time.Time
	Stored   bool      // the size was written to the target object
	Had      time.Time // when all pods were running with the size; zero until then
	Checked  bool      // its outcome has been checked
	Good     bool      // that check passed
	Unserved int64     // queued and rejected requests before it added a replica; see Observed.Unserved
	Regret   time.Time // when it was rolled back, or zero

	BoostedFrom int64 // To's CPU request without its boost; only in records of release 0.2
}

// EffectiveAt returns when all pods had the decided size, or zero.
func (d *PastDecision) EffectiveAt() time.Time { return d.Had }

// LastChange returns the last applied change of the size. It is never nil.
func (o *Observed) LastChange() *PastDecision { return &o.Carried }

// Remember adds a decision to the history, which keeps the last one of each kind: Carried is the last applied change,
// Lowered the last applied scale-down, and Regretted the time of the last rollback. Call it in chronological order.
func (o *Observed) Remember(d PastDecision) {
	d.From, d.To = d.From.ComparableTo(o.Size), d.To.ComparableTo(o.Size)
	if d.Decision == Down {
		o.LastDown = d
	} else {
		o.Last = d.mergedWith(&o.Last)
	}
	if d.DryRun {
		return
	}
	o.Regretted = timeutil.Later(o.Regretted, d.Regret)
	if d.Undoes(&o.Lowered) {
		o.Regretted = timeutil.Later(o.Regretted, d.At)
	}
	switch d.Decision {
	case Revert:
		o.rememberRevert(d)
	case Down:
		o.Lowered, o.Carried = d, d
	case Up:
		o.rememberUp(d)
	case Follow:
		o.Carried = d
	case Restart, NoChange, Hold:
	}
}

// rememberUp stores a scale-up, and notes whether it was a memory emergency (a rescue) or added a replica.
func (o *Observed) rememberUp(d PastDecision) {
	if d.Source == PressureSource { // Keep the times of the last MaxPressureRescues such scale-ups.
		kept := o.PressureRescues[max(0, len(o.PressureRescues)-MaxPressureRescues+1):]
		o.PressureRescues = append(slices.Clip(kept), d.At)
	}
	if IsRescue(d.Source) && d.To.Limits.Memory > d.From.Limits.Memory {
		o.Rescued = d.At
	}
	o.Carried = d
	if d.AddsPod() {
		o.Added = d
	}
}

// rememberRevert stores a revert, and notes a size that admission refused or a replica that did not help.
func (o *Observed) rememberRevert(d PastDecision) {
	o.Reverted, o.Carried = d, d
	if d.Source == SourceAdmission {
		// Keep every refusal, or two refused resources would be retried in turn without a pause.
		o.Admission.Refusals = append(slices.Clip(o.Admission.Refusals), NewRefusal(d.To, d.From, d.Reason, d.At))
	}
	if d.To.Replicas < d.From.Replicas {
		if o.Added.Checked && !o.Added.Good {
			o.Useless = d.At // Remember when a replica that failed its outcome check was removed.
		}
		o.Added = PastDecision{}
	}
}

// AddsPod reports whether the decision added a replica.
func (d PastDecision) AddsPod() bool {
	return !d.DryRun && d.Decision == Up && d.To.Replicas > d.From.Replicas
}

// RaisesRequest reports whether the decision raised a memory request without its limit, or a CPU request on a packed node.
func (d *PastDecision) RaisesRequest() bool {
	memory := d.From.Limits.Memory == d.To.Limits.Memory && d.From.Requests.Memory < d.To.Requests.Memory
	return d.Decision == Up && !d.DryRun && (memory || d.Source == SourcePacking)
}

// Undoes reports whether d rolls back the given scale-down, for at least one resource.
func (d *PastDecision) Undoes(down *PastDecision) bool {
	if d.Source == SourcePageCache { // only the limit is restored, and not because it was too low
		return false
	}
	// A request that rises with its recommendation, or as a precaution, does not show that the scale-down did harm.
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

// Reduced reports whether d scaled a resource down to the amount that size still has.
func (d *PastDecision) Reduced(r Resource, size Size) bool {
	return d.Decision == Down && d.To.Amount(r) < d.From.Amount(r) && d.To.Amount(r) == size.Amount(r)
}

// RestoreChangeTimes updates the time of the last scale-up (Grown) or decrease (Shrunk) from the last applied change
// (Carried). Both times come from the status, which the scaler may not have written before it stopped.
func (o *Observed) RestoreChangeTimes() {
	if o.Carried.To != o.Size {
		return
	}
	switch at := o.Carried.At; o.Carried.Decision {
	case Up:
		o.Grown = timeutil.Later(o.Grown, at)
	case Down, Revert:
		o.Shrunk = timeutil.Later(o.Shrunk, at)
	case NoChange, Follow, Restart, Hold:
	}
}

// RecordInterval is how often an unchanged dry run or blocked scale-up is recorded.
const RecordInterval = time.Hour

// mergedWith raises a blocked or dry-run scale-up to the amounts of its recent predecessor. Otherwise alternating
// proposals, such as more CPU and more memory, would get a new ScalingRecord at every reconcile.
func (d PastDecision) mergedWith(previous *PastDecision) PastDecision {
	unapplied := d.Decision == Hold || d.Decision == Up && d.DryRun
	sameKind := d.Decision == previous.Decision && d.DryRun == previous.DryRun && d.Guard == previous.Guard
	if unapplied && sameKind && d.From == previous.From && d.At.Sub(previous.At) < RecordInterval {
		d.To.Requests = d.To.Requests.Max(previous.To.Requests)
		d.To.Limits = d.To.Limits.Max(previous.To.Limits)
		d.To.Replicas = max(d.To.Replicas, previous.To.Replicas)
	}
	return d
}
