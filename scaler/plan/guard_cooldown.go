package plan

import (
	"fmt"
	"slices"
	"time"

	"github.com/metapilot/metapilot/scaler/estimator"
	"github.com/metapilot/metapilot/scaler/model"
)

// guardCooldown: a change shows only after a while, so the next one waits for it. A kill does not wait.
func guardCooldown(d *draft) model.Verdict {
	if d.prompt() {
		return passed
	}
	if v := d.added(); v.Held {
		return v
	}
	wait, why := d.p.UpCooldown, "the last scale-up was less than %s ago (cooldown.up)"
	switch {
	case d.refused():
		wait, why = dayLater, "an earlier scale-down to this size or a larger one was reverted because the kubelet did "+
			"not apply it; the retry waits %s"
	case d.decision == model.Down:
		wait, why = d.p.DownCooldown, "the last scale-up, OOM kill or rollback was less than %s ago (cooldown.down)"
	case d.decision == model.Follow:
		wait, why = d.p.FollowWindow, "the last request change, scale-up, OOM kill or rollback was less than %s ago "+
			"(follow.window)"
	case d.decision == model.Restart:
		wait, why = d.p.QuietBeforeDebts, "the last resize, OOM kill or restart was less than %s ago (restarts.quietFor)"
	}
	since := d.since()
	if end := since.Add(wait); !since.IsZero() && d.o.Now.Before(end) {
		return model.Verdict{Held: true, Says: fmt.Sprintf(why, model.ShortDuration(wait)), Until: end}
	}
	return passed
}

// since is when the last thing happened that the decision waits for.
func (d *draft) since() time.Time {
	switch d.decision {
	case model.Restart:
		return latest(d.o.Grown, d.o.Shrunk, lastKill(d.o), d.o.Restarted)
	case model.Follow:
		return latest(d.o.Grown, d.o.Reverted.At, lastKill(d.o), d.followed())
	case model.Down:
		return latest(d.o.Grown, d.o.Reverted.At, lastKill(d.o))
	case model.Up, model.Revert, model.Stay, model.Hold:
	}
	if d.unrelatedToLastScaleUp() {
		return time.Time{}
	}
	return d.o.Grown
}

// unrelatedToLastScaleUp reports whether the last scale-up can have no effect on what the draft answers: a memory request
// changes no usage, and CPU does nothing for a memory limit that is running out.
func (d *draft) unrelatedToLastScaleUp() bool {
	last := &d.o.Carried
	if last.Decision != model.Up || d.o.Grown.After(last.At) || d.resource == model.MemoryRequest {
		return false
	}
	sameLimit := last.From.Limits.Memory == last.To.Limits.Memory && last.From.Replicas == last.To.Replicas
	return requestAlone(last.From, last.To) || d.resource == model.Memory && sameLimit
}

// followed is when the same request has followed, if that was the last change: its effect on what is used has to be seen first.
func (d *draft) followed() time.Time {
	if last := &d.o.Carried; last.Decision == model.Follow && last.From.Amount(d.resource) != last.To.Amount(d.resource) {
		return last.At
	}
	return time.Time{}
}

// added: clients keep their connections, so that another API server is given time to show whether it helps; and where it has not, the next one would not
// either. Both for as long as outcomes are looked at.
func (d *draft) added() model.Verdict {
	if d.resource != model.Replicas || d.decision != model.Up || d.owed() {
		return passed
	}
	if v := d.useless(); v.Held {
		return v
	}
	last := &d.o.Added
	end := last.At.Add(d.p.LateCheck)
	switch checked := last.Had.Add(d.p.EarlyCheck); {
	case last.At.IsZero() || !d.o.Now.Before(end) || last.Checked && (last.Good || d.source != estimator.Seats):
		return passed
	case last.Checked:
		return model.Verdict{Held: true, Until: end, Says: "the API server added at " +
			last.At.UTC().Format(time.DateTime) + " did not help, so no other is added until outcome.late has passed"}
	case d.o.Now.Before(checked):
		return model.Verdict{Held: true, Until: checked, Says: "waiting to see whether the last added API server helps " +
			"(outcome.early)"}
	}
	return hold("waiting for the outcome check of the last added API server")
}

// useless: one that was added for requests without a seat did not help and was taken back. Another one is not tried for as long as outcomes are looked at, nor
// while the same crowd goes on.
func (d *draft) useless() model.Verdict {
	back, crowd := d.o.Useless, d.o.Idle.Crowded
	end := back.Add(d.p.LateCheck)
	over := !d.o.Now.Before(end)
	if back.IsZero() || d.source != estimator.Seats || over && (crowd.IsZero() || crowd.After(back)) {
		return passed
	}
	v := hold("the API server added for queued or rejected requests did not help and was removed at " +
		back.UTC().Format(time.DateTime) + "; no other is added until outcome.late has passed and this overload has ended")
	if !over {
		v.Until = end
	}
	return v
}

// owed: there are fewer API servers than the policy asks for, whatever they are needed for.
func (d *draft) owed() bool {
	return d.resource == model.Replicas && d.o.Size.Replicas < d.p.Replicas.Min
}

// dayLater is when a step down that a kubelet did not carry out is tried again: memory that was in use is often in use for good.
const dayLater = 24 * time.Hour

// refused: a step down to so little, or less, was taken back because its pods did not get it. Of a step of both resources memory was to blame.
func (d *draft) refused() bool {
	back := &d.o.Reverted
	if d.decision != model.Down || back.At.IsZero() || d.resource == model.CPU && back.From.Amount(model.Memory) < back.To.Amount(model.Memory) {
		return false
	}
	was, step := back.From.Amount(d.resource), d.o.Size.Amount(d.resource)*(100-d.p.DownStep)/100
	return was < back.To.Amount(d.resource) && max(d.value, step) <= was && d.o.Now.Before(back.At.Add(dayLater))
}

func lastKill(o *model.Observed) time.Time {
	if n := len(o.Kills); n > 0 {
		return o.Kills[n-1].At
	}
	return time.Time{}
}

func latest(times ...time.Time) time.Time {
	return slices.MaxFunc(times, time.Time.Compare)
}
