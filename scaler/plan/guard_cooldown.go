package plan

import (
	"fmt"
	"slices"
	"time"

	"github.com/metapilot/metapilot/scaler/estimator"
	"github.com/metapilot/metapilot/scaler/model"
)

// guardCooldown blocks (Held) a draft, which is a tentative change, until the effect of the last change can be seen.
func guardCooldown(d *draft) model.Verdict {
	if d.immediate() {
		return passed
	}
	if v := d.replicaCooldown(); v.Held {
		return v
	}
	wait, why := d.policy.UpCooldown, "the last scale-up was less than %s ago (cooldown.up)"
	switch {
	case d.repeatsRevertedScaleDown():
		wait, why = retryRevertedAfter, "an earlier scale-down to this size or a larger one was reverted because the kubelet did "+
			"not apply it; the retry waits %s"
	case d.decision == model.Down:
		wait, why = d.policy.DownCooldown, "the last scale-up, OOM kill or rollback was less than %s ago (cooldown.down)"
	case d.decision == model.Follow: // lowers a request that tracks the daily load
		wait, why = d.policy.FollowWindow, "the last request change, scale-up, OOM kill or rollback was less than %s ago "+
			"(follow.window)"
	case d.decision == model.Restart:
		wait, why = d.policy.QuietBeforeDebts, "the last resize, OOM kill or restart was less than %s ago (restarts.quietFor)"
	}
	since := d.cooldownStart()
	if end := since.Add(wait); !since.IsZero() && d.obs.Now.Before(end) {
		return model.Verdict{Held: true, Says: fmt.Sprintf(why, model.ShortDuration(wait)), Until: end}
	}
	return passed
}

// cooldownStart returns the time of the last event that starts the draft's cooldown.
func (d *draft) cooldownStart() time.Time {
	lastScaleUp, lastDecrease, lastRevert := d.obs.Grown, d.obs.Shrunk, d.obs.Reverted.At
	switch {
	case d.decision == model.Restart:
		return latest(lastScaleUp, lastDecrease, d.obs.LastKill(), d.obs.Restarted)
	case d.decision == model.Follow:
		return latest(lastScaleUp, lastRevert, d.obs.LastKill(), d.lastFollow())
	case d.decision == model.Down:
		return latest(lastScaleUp, lastRevert, d.obs.LastKill())
	case d.unrelatedToLastScaleUp():
		return time.Time{}
	}
	return lastScaleUp
}

// unrelatedToLastScaleUp reports whether the last scale-up cannot have relieved what the draft responds to. A larger
// memory request changes no usage, and more CPU does not help a container that is close to its memory limit.
func (d *draft) unrelatedToLastScaleUp() bool {
	last := d.obs.LastChange()
	if last.Decision != model.Up || d.obs.Grown.After(last.At) || d.resource == model.MemoryRequest {
		return false
	}
	sameLimit := last.From.Limits.Memory == last.To.Limits.Memory && last.From.Replicas == last.To.Replicas
	return onlyRequestGrows(last.From, last.To) || d.resource == model.Memory && sameLimit
}

// lastFollow returns when the follow policy last lowered this resource, if that was the last change, and else zero.
func (d *draft) lastFollow() time.Time {
	last := d.obs.LastChange()
	if last.Decision == model.Follow && last.From.Amount(d.resource) != last.To.Amount(d.resource) {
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
	added := &d.obs.Added // the last decision that added a replica; Checked and Good are the result of its outcome check
	end := added.At.Add(d.policy.LateCheck)
	switch checkDue := added.EffectiveAt().Add(d.policy.EarlyCheck); {
	case added.At.IsZero() || !d.obs.Now.Before(end) || added.Checked && (added.Good || d.source != estimator.Seats):
		return passed
	case added.Checked:
		return model.Verdict{Held: true, Until: end, Says: "the API server added at " +
			added.At.UTC().Format(time.DateTime) + " did not help, so no other is added until outcome.late has passed"}
	case d.obs.Now.Before(checkDue):
		return model.Verdict{Held: true, Until: checkDue, Says: "waiting to see whether the last added API server helps " +
			"(outcome.early)"}
	}
	return block("waiting for the outcome check of the last added API server")
}

// backoffAfterRemoval blocks adding an API server for queued or rejected requests, if the last one did not help and was
// removed. The block lasts until outcome.late has passed and that overload has ended.
func (d *draft) backoffAfterRemoval() model.Verdict {
	removedAt, overloadedSince := d.obs.Useless, d.obs.Idle.Crowded // Each is zero if it has not happened.
	end := removedAt.Add(d.policy.LateCheck)
	expired := !d.obs.Now.Before(end)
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
	return d.resource == model.Replicas && d.obs.Size.Replicas < d.policy.Replicas.Min
}

// retryRevertedAfter is the wait before a reverted scale-down is retried. Memory that was in use tends to stay in use.
const retryRevertedAfter = 24 * time.Hour

// repeatsRevertedScaleDown reports whether a scale-down to this amount or a larger one was reverted recently. If the
// reverted change also lowered memory, memory is taken to be the reason, and CPU may be lowered again.
func (d *draft) repeatsRevertedScaleDown() bool {
	reverted := &d.obs.Reverted
	restoredMemory := reverted.From.Amount(model.Memory) < reverted.To.Amount(model.Memory)
	if d.decision != model.Down || reverted.At.IsZero() || d.resource == model.CPU && restoredMemory {
		return false
	}
	tried, afterMaxStep := reverted.From.Amount(d.resource), d.obs.Size.Amount(d.resource)*(100-d.policy.DownStep)/100
	return tried < reverted.To.Amount(d.resource) && max(d.value, afterMaxStep) <= tried &&
		d.obs.Now.Before(reverted.At.Add(retryRevertedAfter))
}

func latest(times ...time.Time) time.Time {
	return slices.MaxFunc(times, time.Time.Compare)
}

// guardWatch delays a scale-down until the previous one can no longer be rolled back (scaleDown.watch).
func guardWatch(d *draft) model.Verdict {
	if !d.isScaleDown() {
		return passed
	}
	until, inWindow := estimator.RollbackWindow(d.obs, d.policy)
	lastDecrease := d.obs.Shrunk // The status has this time even if the ScalingRecord is pruned or not in the cache yet.
	if end := lastDecrease.Add(d.policy.Watch); !inWindow && !lastDecrease.IsZero() && d.obs.Now.Before(end) {
		until, inWindow = end, true
	}
	if !inWindow {
		return passed
	}
	return model.Verdict{Held: true, Until: until, Says: "the previous scale-down is still in its " +
		model.ShortDuration(d.policy.Watch) + " observation period (scaleDown.watch)"}
}
