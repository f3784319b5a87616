package plan

import (
	"fmt"
	"slices"
	"time"

	"github.com/metapilot/metapilot/scaler/estimator"
	"github.com/metapilot/metapilot/scaler/model"
)

// guardCooldown blocks a proposed change (a draft) that comes too soon after the previous change or OOM kill.
// In the Verdict, Held means blocked, Says is the message for users, and Until is when the block ends.
func guardCooldown(d *draft) model.Verdict {
	if d.isUrgentOrPrecaution() {
		return passed
	}
	if v := d.replicaCooldown(); v.Held {
		return v
	}
	cooldown, format := d.policy.UpCooldown, "the last scale-up was less than %s ago (cooldown.up)"
	switch {
	case d.repeatsRevertedScaleDown():
		cooldown, format = retryRevertedAfter, "an earlier scale-down to this size or a larger one was reverted because the "+
			"kubelet did not apply it; the retry waits %s"
	case d.decision == model.Down:
		cooldown, format = d.policy.DownCooldown, "the last scale-up, OOM kill or rollback was less than %s ago (cooldown.down)"
	case d.decision == model.Follow: // lowers a request that tracks the daily load
		cooldown, format = d.policy.FollowWindow, "the last request change, scale-up, OOM kill or rollback was less "+
			"than %s ago (follow.window)"
	case d.decision == model.Restart:
		cooldown = d.policy.QuietBeforeDebts // how long the component must be stable before a restart
		format = "the last resize, OOM kill or restart was less than %s ago (restarts.quietFor)"
	}
	since := d.cooldownStart()
	if end := since.Add(cooldown); !since.IsZero() && d.obs.Now.Before(end) {
		return model.Verdict{Held: true, Says: fmt.Sprintf(format, model.ShortDuration(cooldown)), Until: end}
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
		return latest(lastScaleUp, lastRevert, d.obs.LastKill(), d.lastLoadTrackingDecrease())
	case d.decision == model.Down:
		return latest(lastScaleUp, lastRevert, d.obs.LastKill())
	case d.unrelatedToLastScaleUp():
		return time.Time{}
	}
	return lastScaleUp
}

// unrelatedToLastScaleUp reports whether there is no point in waiting for the last scale-up to take effect: it raised
// only the memory request, or memory is short now and it raised neither the memory limit nor the replica count.
func (d *draft) unrelatedToLastScaleUp() bool {
	last, lastScaleUp := d.obs.LastChange(), d.obs.Grown
	if last.Decision != model.Up || lastScaleUp.After(last.At) || d.resource == model.MemoryRequest {
		return false
	}
	noMemoryAdded := last.From.Limits.Memory == last.To.Limits.Memory && last.From.Replicas == last.To.Replicas
	return onlyRequestGrows(last.From, last.To) || d.resource == model.Memory && noMemoryAdded
}

// lastLoadTrackingDecrease returns the last change's time if it lowered this request to match the daily load, or zero.
func (d *draft) lastLoadTrackingDecrease() time.Time {
	last := d.obs.LastChange()
	if last.Decision == model.Follow && last.From.Amount(d.resource) != last.To.Amount(d.resource) {
		return last.At
	}
	return time.Time{}
}

// replicaCooldown blocks adding an API server until the previously added one has been evaluated, which happens after
// the policy's outcome.early. If it did not help, API overload adds no further one until outcome.late has passed.
func (d *draft) replicaCooldown() model.Verdict {
	if d.resource != model.Replicas || d.decision != model.Up || d.belowMinReplicas() {
		return passed
	}
	if v := d.backoffAfterRemoval(); v.Held {
		return v
	}
	added := &d.obs.Added // the last decision that added a replica
	evaluated, helped := added.Checked, added.Good
	forOverload := d.source == estimator.Seats // API Priority and Fairness is queuing or rejecting requests.
	cooldownEnd := added.At.Add(d.policy.LateCheck)
	switch checkDue := added.EffectiveAt().Add(d.policy.EarlyCheck); {
	case added.At.IsZero() || !d.obs.Now.Before(cooldownEnd) || evaluated && (helped || !forOverload):
		return passed
	case evaluated:
		return model.Verdict{Held: true, Until: cooldownEnd, Says: "the API server added at " +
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
	removedAt := d.obs.Useless            // when an API server that did not help was last removed, or zero
	overloadedSince := d.obs.Idle.Crowded // since when requests have been queued or rejected, or zero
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

// retryRevertedAfter is the wait before a reverted scale-down is retried. It is long because memory usage falls slowly.
const retryRevertedAfter = 24 * time.Hour

// repeatsRevertedScaleDown reports whether a scale-down to this amount or a larger one was reverted recently. If the
// reverted change also lowered memory, memory is taken to be the reason, and CPU may be lowered again.
func (d *draft) repeatsRevertedScaleDown() bool {
	reverted := &d.obs.Reverted
	restoredMemory := reverted.From.Amount(model.Memory) < reverted.To.Amount(model.Memory)
	if d.decision != model.Down || reverted.At.IsZero() || d.resource == model.CPU && restoredMemory {
		return false
	}
	failedAmount := reverted.From.Amount(d.resource)
	afterMaxStep := d.obs.Size.Amount(d.resource) * (100 - d.policy.DownStep) / 100
	return failedAmount < reverted.To.Amount(d.resource) && max(d.value, afterMaxStep) <= failedAmount &&
		d.obs.Now.Before(reverted.At.Add(retryRevertedAfter))
}

func latest(times ...time.Time) time.Time {
	return slices.MaxFunc(times, time.Time.Compare)
}

// guardRollbackWindow delays a scale-down until the previous one can no longer be rolled back (scaleDown.watch).
func guardRollbackWindow(d *draft) model.Verdict {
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
