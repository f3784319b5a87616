package main

import (
	"time"

	"github.com/metapilot/metapilot/e2e/bench/year/load"
	"github.com/metapilot/metapilot/scaler/fleet"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/replay"
)

// byOurs is the product: plan.Decide with the recommender's algorithms, taken through time by scaler/replay. That engine has to know what is needed to
// pass a step, and makes all of its decisions then; the judge carries them out at their times, and counts for itself.
type byOurs struct {
	run     *replay.Run
	changes []change // of this step that are still to come
	ended   replay.Step
	had     model.Size
	known   *profile
	seen    model.Observed // of what the risk of a step down is told from
	queue   place
}

type change struct {
	at       time.Time
	size     model.Size
	restarts bool
}

// place is what the whole fleet has to know of a component: whether it waits to be made smaller, what was, and what was taken back.
type place struct {
	key            fleet.Key
	since          time.Time // when it began to wait; zero if it does not
	turn           fleet.Place
	downs, regrets []fleet.Event // since the fleet was told last
}

// weekly is the maintenance window in which etcd's memory may shrink: Sundays at 03:00, for two hours.
func weekly(now time.Time) model.Maintenance {
	midnight := now.Truncate(24 * time.Hour)
	sunday := midnight.AddDate(0, 0, -int(midnight.Weekday())).Add(3 * time.Hour)
	if !now.Before(sunday.Add(2 * time.Hour)) {
		sunday = sunday.AddDate(0, 0, 7)
	}
	return model.Maintenance{Open: !now.Before(sunday), Next: sunday}
}

func newByOurs(now time.Time, c replay.Component, key fleet.Key, policy *model.Policy, every time.Duration) *byOurs {
	o := &byOurs{had: c.Size, known: newProfile(every), queue: place{key: key}, seen: model.Observed{Quorum: c.Quorum, Replicas: c.Replicas}}
	o.run = replay.New(c, replay.Config{
		From: now, Policy: func(time.Time) *model.Policy { return policy }, Profile: o.known, Windows: weekly, Turn: o.turn, Tell: o.tell,
	})
	return o
}

// turn of the fleet, as it was reckoned at the last full hour.
func (o *byOurs) turn(now time.Time) model.Turn {
	turn := o.queue.turn.Turn
	if at := o.queue.turn.At; !at.IsZero() && !now.Before(at) && !o.queue.turn.Stopped {
		return model.Turn{Open: true}
	}
	return turn
}

// tell keeps what is carried out.
func (o *byOurs) tell(now time.Time, p *model.Plan) {
	if !p.Acts() {
		return
	}
	if restarts := p.Decision == model.Restart; restarts || p.To != o.had {
		o.changes, o.had = append(o.changes, change{now, p.To, restarts}), p.To
	}
	if p.Decision == model.Down {
		o.queue.downs = append(o.queue.downs, fleet.Event{At: now})
		o.queue.turn, o.queue.since = fleet.Place{}, time.Time{}
	}
}

func (o *byOurs) begin(from time.Time, need load.Need) {
	o.ended = o.run.Go(load.Step, replay.Need{CPU: need.CPU, Memory: need.Memory})
	if o.ended.Regrets > 0 {
		o.seen.Regretted = from
		o.queue.regrets = append(o.queue.regrets, fleet.Event{At: from})
	}
}

func (o *byOurs) next() time.Time {
	if len(o.changes) == 0 {
		return time.Time{}
	}
	return o.changes[0].at
}

func (o *byOurs) look(time.Time, model.Size) (model.Size, bool) {
	now := o.changes[0]
	o.changes = o.changes[1:]
	return now.size, now.restarts
}

func (o *byOurs) killed(at time.Time, _ model.Size, _ time.Duration) {
	o.seen.Kills = append(o.seen.Kills[:0], model.Kill{At: at})
}

func (o *byOurs) end(time.Time, load.Need, bool) {}

// waits is the component in the fleet's queue, if it could be smaller.
func (o *byOurs) waits(now time.Time) (c fleet.Candidate, waits bool) {
	lower, has := o.ended.Lower, o.run.Size()
	if lower == (model.Size{}) || lower == has {
		o.queue.since = time.Time{}
		return c, false
	}
	if o.queue.since.IsZero() {
		o.queue.since = now
	}
	o.seen.Now, o.seen.Size, o.seen.Profile = now, has, o.known.now
	replicas := int64(o.seen.Replicas)
	saving := model.Amounts{CPU: (has.Requests.CPU - lower.Requests.CPU) * replicas, Memory: (has.Requests.Memory - lower.Requests.Memory) * replicas}
	risk := fleet.RiskOf(&fleet.Step{Observed: &o.seen, To: lower}).Points
	return fleet.Candidate{Key: o.queue.key, Since: o.queue.since, Saving: saving, Risk: risk}, true
}
