package assign

import (
	"cmp"
	"slices"
	"time"
)

// world has shards that follow their orders, and lose state, connections and processes. Only pass advances the time.
type world struct {
	now     time.Time
	policy  Policy
	view    StorageMode
	targets []Target // as discovery finds them, by Key
	shards  []*machine
	births  Shard // what a new shard is like
	delay   time.Duration
	last    memory
	series  map[uint64]float64 // of all targets that there ever were
	blind   map[blindness]bool // that a replica cannot reach a target
	trunc   time.Duration      // until series that have left are out of a shard's memory
	slow    bool               // it takes up to two scrapes until a shard has read what it has to scrape
}

type blindness struct {
	shard, replica int
	key            uint64
}

// machine is a shard with its replicas.
type machine struct {
	Shard
	replicas []*replica
	head     []departed // series in memory of targets that left
	used     time.Time  // when it had targets last
}

type departed struct {
	at     time.Time
	series float64
}

type replica struct {
	holds  []ReplicaTarget
	said   []ReplicaTarget // what the coordinator has heard of that
	off    bool            // it does not run
	cut    bool            // it runs, and nobody can reach it
	mute   bool            // its sidecar exited after applying an order, before it could confirm it
	busy   bool            // it responds, but has not applied its order yet
	idle   bool            // it has just started, and asks what it has to scrape before it goes on with what it had
	starts time.Time       // when it answers for the first time
	heard  time.Time       // by the coordinator
}

// memory of a coordinator, which a new one does not have.
type memory struct {
	began time.Time
	on    map[uint64]Target // where the last plan has them
	spare ScaleDownTimer
}

func newWorld() *world {
	return &world{
		now: time.Date(2026, 12, 1, 0, 0, 0, 0, time.UTC), view: Dedup, blind: map[blindness]bool{}, series: map[uint64]float64{},
		trunc:  3 * time.Hour, // a Prometheus writes a block every two hours, when half of the next one is there
		policy: Defaults(),
	}
}

func (w *world) add(s Shard, replicas int, starts time.Time) {
	m := &machine{Shard: s}
	for range replicas {
		m.replicas = append(m.replicas, &replica{starts: starts})
	}
	w.shards = append(w.shards, m)
}

// pass lets shards scrape what they hold.
func (w *world) pass(d time.Duration) {
	w.now = w.now.Add(d)
	for n, m := range w.shards {
		for at, r := range m.replicas {
			if r.off || r.idle {
				continue
			}
			for i := range r.holds {
				h := &r.holds[i]
				if w.slow && h.Scraped.IsZero() && w.now.Sub(h.Since) <= d && h.Key%3 == 0 {
					continue
				}
				h.Scraped, h.Up = w.now, len(w.blind) == 0 || !w.blind[blindness{n, at, h.Key}]
			}
		}
	}
}

// restart of the coordinator, or another one that takes over.
func (w *world) restart() {
	w.last = memory{began: w.now}
	for _, m := range w.shards {
		for _, r := range m.replicas {
			r.heard = time.Time{}
			if !r.starts.After(w.now) {
				r.heard = w.now
			}
		}
	}
}

func (w *world) reaches(r *replica) bool {
	return !r.off && !r.cut && !r.mute && !r.starts.After(w.now)
}

// observe the fleet as a coordinator sees it.
func (w *world) observe() (*Fleet, [][]Report) {
	f := &Fleet{Now: w.now, Targets: slices.Clone(w.targets), Spare: w.last.spare}
	for i := range f.Targets {
		t := &f.Targets[i]
		w.series[t.Key] = t.Load.Series
		t.On, t.From = None, None
		if last, ok := w.last.on[t.Key]; ok {
			t.On, t.Moved, t.From, t.Up, t.Back = last.On, last.Moved, last.From, last.Up, last.Back
		}
	}
	reports := make([][]Report, len(w.shards))
	for n, m := range w.shards {
		m.head = slices.DeleteFunc(m.head, func(d departed) bool { return w.now.Sub(d.at) > w.trunc })
		s := m.Shard
		for _, d := range m.head {
			s.StaleSeries += d.series
		}
		f.Shards = append(f.Shards, s)
		for _, r := range m.replicas {
			if w.reaches(r) {
				r.heard = w.now
			}
			if !r.mute {
				r.said = r.holds
			}
			reports[n] = append(reports[n], Report{Heard: r.heard, Answers: w.reaches(r), Waits: r.idle, Holds: r.said})
		}
	}
	return f, reports
}

// look runs one pass: it observes, decides and sends the orders.
func (w *world) look() (*Fleet, *Plan, Orders) {
	f, reports := w.observe()
	holdings, notes := Locate(f, reports)
	plan := Decide(f, &w.policy)
	plan.Notes = append(notes, plan.Notes...)
	orders := Handover(&plan, holdings, w.view)
	w.remember(f, &plan)
	for n, m := range w.shards {
		for r := range m.replicas {
			if w.reaches(m.replicas[r]) && !m.replicas[r].busy {
				w.order(m, m.replicas[r], f, orders[n][r])
			}
		}
	}
	return f, &plan, orders
}

func (w *world) remember(f *Fleet, plan *Plan) {
	w.last.spare, w.last.on = plan.Spare, make(map[uint64]Target, len(f.Targets))
	for _, m := range plan.Moves {
		f.Targets[m.Target].Moved = f.Now
	}
	for i, on := range plan.On {
		t := f.Targets[i]
		t.On = on
		w.last.on[t.Key] = t
	}
}

// order a replica to hold these targets, by place in the fleet.
func (w *world) order(m *machine, r *replica, f *Fleet, targets []int) {
	next := make([]ReplicaTarget, 0, len(targets))
	rest := r.holds
	for _, i := range targets {
		key := f.Targets[i].Key
		for len(rest) > 0 && rest[0].Key < key {
			w.leave(m, r, rest[0].Key)
			rest = rest[1:]
		}
		if len(rest) > 0 && rest[0].Key == key {
			next, rest = append(next, rest[0]), rest[1:]
		} else {
			next = append(next, ReplicaTarget{Key: key, Since: w.now})
		}
	}
	for _, h := range rest {
		w.leave(m, r, h.Key)
	}
	r.holds, r.idle = next, false
}

// leave series of a target in the memory of a shard: those of its first replica stand for all.
func (w *world) leave(m *machine, r *replica, key uint64) {
	if r == m.replicas[0] {
		m.head = append(m.head, departed{w.now, w.series[key]})
	}
}

func (w *world) find(key uint64) (int, bool) {
	return slices.BinarySearchFunc(w.targets, key, func(t Target, key uint64) int { return cmp.Compare(t.Key, key) })
}

// scale sets the number of shards to the planned one.
func (w *world) scale(plan *Plan) {
	for len(w.shards) < plan.Shards {
		w.add(w.births, 1, w.now.Add(w.delay))
	}
	w.shards = w.shards[:plan.Shards]
}
