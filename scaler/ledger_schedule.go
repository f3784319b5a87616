package scaler

import (
	"context"
	"maps"
	"runtime"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/event"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/fleet"
	"github.com/metapilot/metapilot/scaler/model"
)

const (
	// reckoning is how often the schedule is looked at: it is made anew if anything is different. With tens of thousands that wait it takes a tenth of a
	// second, and is made so seldom that it takes no more than a fiftieth of a core.
	reckoning = time.Second
	seldom    = 50
	// unused is for how long a turn waits for its component, which may be looked at only with all others.
	unused = 5 * time.Minute
	// unconfirmed is how long a record may take to come back through the watch; without one nothing was done.
	unconfirmed = 5 * time.Minute
)

// run makes the schedule until the context ends, and wakes those whose turn has come.
func (l *ledger) run(ctx context.Context, now func() time.Time, synced func() bool, turn chan<- event.GenericEvent, stopped func(fleet.Stop)) error {
	tick := time.NewTicker(reckoning)
	defer tick.Stop()
	for {
		if synced() {
			begun := time.Now()
			open, began := l.reckon(now())
			l.forgetPlaces()
			tick.Reset(max(reckoning, seldom*time.Since(begun)))
			for _, s := range began {
				stopped(s)
			}
			for _, k := range open {
				select {
				case turn <- event.GenericEvent{Object: &v1alpha1.ClusterScaler{ObjectMeta: metav1.ObjectMeta{Namespace: k.Namespace, Name: k.Name}}}:
				case <-ctx.Done():
				}
			}
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return nil
		}
	}
}

// reckon makes the schedule anew if it has to be, and tells whose turn has come with it and what it stops. Others go on to read and decide meanwhile, for a
// kill must not wait for it; what they use up makes it void.
func (l *ledger) reckon(now time.Time) (open []fleet.Key, began []fleet.Stop) {
	l.mu.Lock()
	l.expire(now)
	if l.began && !l.dirty && (l.schedule.Next.IsZero() || now.Before(l.schedule.Next)) {
		l.mu.Unlock()
		return nil, nil
	}
	past, taken, about, policy, uses := l.past(now), slices.Clone(l.taken), len(l.candidates), l.policy, l.uses
	l.dirty = false
	l.mu.Unlock()

	s := fleet.Plan(now, &policy, &past, l.waiting(now, taken, about))
	turns, admitted := turnsOf(&s)

	l.mu.Lock()
	if l.uses != uses || l.policy.GroupBy != policy.GroupBy { // or candidates may be of other groups than the past
		l.dirty = true
		l.mu.Unlock()
		return nil, nil
	}
	open, began = l.grant(now, admitted), l.begins(s.Stops, now)
	l.schedule, l.turns, l.began = s, turns, true
	l.mu.Unlock()

	countFleet(&s)
	return open, began
}

// forgetPlaces that have become turns: of tens of thousands they take as much memory as those.
func (l *ledger) forgetPlaces() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.schedule.Places = nil
}

// expire drops what counts no longer.
func (l *ledger) expire(now time.Time) {
	l.expired = now
	old := func(d deed) bool { return now.Sub(d.at) > counted && now.Sub(d.regret) > counted }
	maps.DeleteFunc(l.downs, func(_ types.NamespacedName, d deed) bool { return old(d) })
	maps.DeleteFunc(l.moves, func(_ types.NamespacedName, d deed) bool { return old(d) })
	maps.DeleteFunc(l.servers, func(_ types.NamespacedName, d deed) bool { return old(d) })
	maps.DeleteFunc(l.dry, func(_ fleet.Key, t rehearsal) bool { return now.Sub(t.last) > counted })
	maps.DeleteFunc(l.missed, func(_ fleet.Key, at time.Time) bool { return now.Sub(at) > counted })
	long := func(gone time.Time) bool { return !gone.IsZero() && now.Sub(gone) > counted } // so that no budget counts what was done to it
	maps.DeleteFunc(l.scalers, func(_ types.NamespacedName, m member) bool { return long(m.gone) })
	maps.DeleteFunc(l.tenants, func(_ types.NamespacedName, h home) bool { return long(h.gone) })
	n, over := len(l.taken)+len(l.failed), func(d deed) bool { return now.Sub(d.at) > unconfirmed }
	l.taken, l.failed = slices.DeleteFunc(l.taken, over), slices.DeleteFunc(l.failed, over)
	l.dirty = l.dirty || len(l.taken)+len(l.failed) < n
	for k, at := range l.opened {
		if now.Sub(at) > unused {
			l.missed[k], l.dirty = now, true
			delete(l.opened, k)
		}
	}
}

// past is what budgets count.
func (l *ledger) past(now time.Time) (p fleet.Past) {
	for _, d := range l.downs {
		group := l.group(d.key)
		p.Downs = append(p.Downs, fleet.Event{At: d.at, Group: group})
		if !d.regret.IsZero() {
			p.Regrets = append(p.Regrets, fleet.Event{At: d.regret, Group: group})
		}
	}
	for k, t := range l.dry {
		if now.Sub(t.first) <= counted { // a fleet that rehearses for months has one of each component
			p.Dry = append(p.Dry, fleet.Event{At: t.first, Group: l.group(k)})
		}
	}
	for _, d := range l.failed {
		p.Downs = append(p.Downs, fleet.Event{At: d.at, Group: l.group(d.key)})
	}
	for _, d := range l.taken {
		switch one := (fleet.Event{At: d.at, Group: l.group(d.key)}); {
		case d.down && d.dry:
			p.Dry = append(p.Dry, one)
		case d.down:
			p.Downs = append(p.Downs, one)
		}
	}
	return p
}

// batch is how many candidates are copied before others may have the lock.
const batch = 256

// waiting are the candidates, of which there are about so many, but for those that have taken their turn. One that changes meanwhile is in the next schedule.
func (l *ledger) waiting(now time.Time, deeds []deed, about int) []fleet.Candidate {
	taken := map[fleet.Key]deed{}
	for _, d := range deeds {
		taken[d.key] = d
	}
	all := make([]fleet.Candidate, 0, about+batch) // without the lock: who allocates may have to collect garbage first
	l.mu.Lock()
	defer l.mu.Unlock()
	for k, c := range l.candidates {
		d, took := taken[k]
		if took && !d.dry {
			continue
		}
		c.Group, c.Missed = l.group(k), l.missed[k]
		c.Told = c.DryRun && (took || l.toldOf(k, c.size, now))
		if all = append(all, c.Candidate); len(all)%batch == 0 {
			l.mu.Unlock()
			runtime.Gosched()
			l.mu.Lock()
		}
	}
	return all
}

// turnsOf a schedule, and the places whose turn it is.
func turnsOf(s *fleet.Schedule) (turns map[fleet.Key]model.Turn, admitted []*fleet.Place) {
	turns = make(map[fleet.Key]model.Turn, len(s.Places))
	for i := range s.Places {
		p := &s.Places[i]
		if turns[p.Key] = p.Turn; p.Turn.Open {
			admitted = append(admitted, p)
		}
	}
	return turns, admitted
}

// grant notes since when turns are open, and returns the new ones.
func (l *ledger) grant(now time.Time, admitted []*fleet.Place) (open []fleet.Key) {
	opened := map[fleet.Key]time.Time{}
	for _, p := range admitted {
		if !p.Told {
			opened[p.Key] = now
			if at, was := l.opened[p.Key]; was {
				opened[p.Key] = at
			}
		}
		if !l.turns[p.Key].Open {
			open = append(open, p.Key)
		}
	}
	l.opened = opened
	return open
}

// begins are the stops that there were not before. What was so long before the start was told by the scaler that took the last step back.
func (l *ledger) begins(stops []fleet.Stop, now time.Time) (first []fleet.Stop) {
	for _, s := range stops {
		if toldBefore := !l.began && now.Sub(s.Since) > time.Minute; toldBefore {
			continue
		}
		if !slices.ContainsFunc(l.schedule.Stops, func(o fleet.Stop) bool { return o.Fleet == s.Fleet && o.Group == s.Group }) {
			first = append(first, s)
		}
	}
	return first
}
