package plan

import (
	"fmt"
	"slices"
	"time"

	"github.com/metapilot/metapilot/scaler/estimator"
	"github.com/metapilot/metapilot/scaler/model"
)

// guardCooldown delays a change until the effect of the previous one can be seen.
func guardCooldown(d *draft) model.Verdict {
	if d.immediate() {
		return passed
	}
	if v := d.replicaCooldown(); v.Held {
		return v
	}
	wait, why := d.p.UpCooldown, "the last scale-up was less than %s ago (cooldown.up)"
	switch {
	case d.repeatsRevertedScaleDown():
		wait, why = retryRevertedAfter, "an earlier scale-down to this size or a larger one was reverted because the kubelet did "+
			"not apply it; the retry waits %s"
	case d.decision == model.Down:
		wait, why = d.p.DownCooldown, "the last scale-up, OOM kill or rollback was less than %s ago (cooldown.down)"
	case d.decision == model.Follow:
		wait, why = d.p.FollowWindow, "the last request change, scale-up, OOM kill or rollback was less than %s ago "+
			"(follow.window)"
	case d.decision == model.Restart:
		wait, why = d.p.QuietBeforeDebts, "the last resize, OOM kill or restart was less than %s ago (restarts.quietFor)"
	}
	since := d.cooldownStart()
	if end := since.Add(wait); !since.IsZero() && d.o.Now.Before(end) {
		return model.Verdict{Held: true, Says: fmt.Sprintf(why, model.ShortDuration(wait)), Until: end}
	}
	return passed
}

// cooldownStart returns the time of the last event that starts the draft's cooldown.
func (d *draft) cooldownStart() time.Time {
	switch d.decision {
	case model.Restart:
		return latest(d.o.Grown, d.o.Shrunk, d.o.LastKill(), d.o.Restarted)
	case model.Follow:
		return latest(d.o.Grown, d.o.Reverted.At, d.o.LastKill(), d.lastFollow())
	case model.Down:
		return latest(d.o.Grown, d.o.Reverted.At, d.o.LastKill())
	case model.Up, model.Revert, model.Stay, model.Hold:
	}
	if d.unrelatedToLastScaleUp() {
		return time.Time{}
	}
	return d.o.Grown
}

// unrelatedToLastScaleUp reports whether the last scale-up cannot affect the reason for the draft: a memory request
// changes no usage, and CPU does nothing for a memory limit that is running out.
func (d *draft) unrelatedToLastScaleUp() bool {
	last := d.o.LastChange()
	if last.Decision != model.Up || d.o.Grown.After(last.At) || d.resource == model.MemoryRequest {
		return false
	}
	sameLimit := last.From.Limits.Memory == last.To.Limits.Memory && last.From.Replicas == last.To.Replicas
	return onlyRequestGrows(last.From, last.To) || d.resource == model.Memory && sameLimit
}

// lastFollow returns the time of the last change if it was a Follow of the same resource, and otherwise zero.
func (d *draft) lastFollow() time.Time {
	if last := &d.o.Carried; last.Decision == model.Follow && last.From.Amount(d.resource) != last.To.Amount(d.resource) {
		return last.At
	}
	return time.Time{}
}

// replicaCooldown delays another API server until the last added one has passed its outcome check. That takes time,
// because clients keep their connections.
func (d *draft) replicaCooldown() model.Verdict {
	if d.resource != model.Replicas || d.decision != model.Up || d.belowMinReplicas() {
		return passed
	}
	if v := d.backoffAfterRemoval(); v.Held {
		return v
	}
	last := &d.o.Added
	end := last.At.Add(d.p.LateCheck)
	switch checked := last.EffectiveAt().Add(d.p.EarlyCheck); {
	case last.At.IsZero() || !d.o.Now.Before(end) || last.Checked && (last.Good || d.source != estimator.Seats):
		return passed
	case last.Checked:
		return model.Verdict{Held: true, Until: end, Says: "the API server added at " +
			last.At.UTC().Format(time.DateTime) + " did not help, so no other is added until outcome.late has passed"}
	case d.o.Now.Before(checked):
		return model.Verdict{Held: true, Until: checked, Says: "waiting to see whether the last added API server helps " +
			"(outcome.early)"}
	}
	return block("waiting for the outcome check of the last added API server")
}

// backoffAfterRemoval blocks another API server for APF seats after one did not help and was removed.
func (d *draft) backoffAfterRemoval() model.Verdict {
	removedAt, overloadedSince := d.o.Useless, d.o.Idle.Crowded
	end := removedAt.Add(d.p.LateCheck)
	expired := !d.o.Now.Before(end)
	overloadEnded := overloadedSince.IsZero() || overloadedSince.After(removedAt)
	if removedAt.IsZero() || d.source != estimator.Seats || expired && overloadEnded {
		return passed
	}
	v := block("the API server added for queued or rejected requests did not help and was removed at " +
		removedAt.UTC().Format(time.DateTime) + "; no other is added until outcome.late has passed and this overload has ended")
	if !expired {
		v.Until = end
	}
	return v
}

func (d *draft) belowMinReplicas() bool {
	return d.resource == model.Replicas && d.o.Size.Replicas < d.p.Replicas.Min
}

// retryRevertedAfter is long, because memory that the kubelet could not take back tends to stay in use.
const retryRevertedAfter = 24 * time.Hour

// repeatsRevertedScaleDown reports whether a scale-down to this amount or a larger one was reverted recently. If that
// also lowered memory, CPU is assumed not to be the reason.
func (d *draft) repeatsRevertedScaleDown() bool {
	reverted := &d.o.Reverted
	restoredMemory := reverted.From.Amount(model.Memory) < reverted.To.Amount(model.Memory)
	if d.decision != model.Down || reverted.At.IsZero() || d.resource == model.CPU && restoredMemory {
		return false
	}
	tried, step := reverted.From.Amount(d.resource), d.o.Size.Amount(d.resource)*(100-d.p.DownStep)/100
	return tried < reverted.To.Amount(d.resource) && max(d.value, step) <= tried &&
		d.o.Now.Before(reverted.At.Add(retryRevertedAfter))
}

func latest(times ...time.Time) time.Time {
	return slices.MaxFunc(times, time.Time.Compare)
}

// guardWatch delays a scale-down until the observation period of the previous one has ended.
func guardWatch(d *draft) model.Verdict {
	if !d.isScaleDown() {
		return passed
	}
	until, watched := estimator.Watched(d.o, d.p)
	last := d.o.Shrunk // in case the record is pruned or not in the cache yet
	if end := last.Add(d.p.Watch); !watched && !last.IsZero() && d.o.Now.Before(end) {
		until, watched = end, true
	}
	if !watched {
		return passed
	}
	return model.Verdict{Held: true, Until: until, Says: "the previous scale-down is still in its " +
		model.ShortDuration(d.p.Watch) + " observation period (scaleDown.watch)"}
}
