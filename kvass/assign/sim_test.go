package assign

import (
	"cmp"
	"math"
	"math/rand/v2"
	"os"
	"reflect"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/metapilot/metapilot/internal/testing/testseed"
)

// The test runs small fleets of many seeds and a larger one. FLEET=full runs 200,000 targets on up to 300 shards, which takes minutes.
func TestFleetsWithFaults(t *testing.T) {
	sizes := []fleet{{targets: 40, shards: 5, steps: 400, seeds: 40}, {targets: 400, shards: 12, steps: 300, seeds: 1}, {targets: 6000, shards: 60, steps: 40, seeds: 1}}
	if os.Getenv("FLEET") == "full" {
		sizes = []fleet{{targets: 200_000, shards: 300, steps: 24, seeds: 1}} // to come to rest takes them hours: one shard goes after the other
	}
	for _, size := range sizes {
		seeds := []uint64{0} // a large fleet is too slow for more
		if size.seeds > 1 {
			seeds = testseed.Corpus(t, uint64(size.seeds))
		}
		for _, seed := range seeds {
			for _, view := range []StorageMode{Dedup, Single} {
				size.run(t, seed, view)
			}
			if t.Failed() {
				return
			}
		}
	}
}

// fleet to be simulated: the initial targets, the shards that they need, and the number of passes, one every ten seconds.
type fleet struct{ targets, shards, steps, seeds int }

// sim is a world in which much goes wrong, and what has to be true of it all the same.
type sim struct {
	*world
	*testing.T
	r     *rand.Rand
	fleet fleet
	seed  uint64
	step  int
	keeps time.Duration        // for how long a shard that has no targets is not saved
	other memory               // of a coordinator that believes that it leads, too
	seen  map[uint64]time.Time // when each target last was nobody's for a good reason
	sum   struct{ moves, lost, restarts, most int }
}

const tick = 10 * time.Second

func (size fleet) run(t *testing.T, seed uint64, view StorageMode) {
	s := &sim{world: newWorld(), T: t, r: rand.New(rand.NewPCG(seed, 7)), fleet: size, seed: seed, seen: map[uint64]time.Time{}}
	s.view, s.slow, s.delay, s.trunc = view, true, 2*tick, 5*time.Minute // a shard dies every few minutes, so memory has to be as quick
	s.births = Shard{Cap: Load{Series: 1.2 * 3300 * float64(size.targets) / float64(size.shards), Samples: 1e6}, Saved: true}
	s.policy.Hold, s.policy.Cool, s.policy.Max, s.policy.Moves = 2*time.Minute, 3*time.Minute, 10*size.shards, 1+size.targets/100
	s.keeps = time.Duration(seed%3) * 5 * tick
	if seed%2 == 1 {
		s.policy.Budget = s.births.Cap.Series * 0.8
	}
	s.add(s.births, 1, s.now)
	for range size.targets {
		s.targets = append(s.targets, s.draw())
	}
	slices.SortFunc(s.targets, func(a, b Target) int { return cmp.Compare(a.Key, b.Key) })
	s.restart()
	for s.step = range size.steps {
		if s.step < size.steps/2 {
			s.trouble()
		} else if s.step == size.steps/2 {
			s.calm()
		}
		s.look()
		if t.Failed() {
			t.Fatalf("%+v, %s view, step %d: SEED=%d go test ./kvass/assign -run %s", size, view, s.step, seed, t.Name())
		}
	}
	if size.targets < 200_000 {
		s.atRest()
	}
	t.Logf("seed %d, %s view, %d targets on %d shards (at most %d): %d moves, %d of them from lost shards, %d restarts of the coordinator",
		seed, view, len(s.targets), len(s.shards), s.sum.most, s.sum.moves, s.sum.lost, s.sum.restarts)
}

func (s *sim) discover() {
	one := s.draw()
	i, _ := s.find(one.Key)
	s.targets = slices.Insert(s.targets, i, one)
}

// draw a target, of a tenant that has five or so.
func (s *sim) draw() Target {
	one := Target{Key: s.r.Uint64(), Load: s.load(), Interval: tick, Tenant: strconv.Itoa(s.r.IntN(1 + s.fleet.targets/5)), Zone: []string{"", "a", "b"}[s.r.IntN(3)]}
	s.seen[one.Key] = s.now
	return one
}

// load is log-normal, with a mean of about 3,300 series.
func (s *sim) load() Load {
	series := 2000 * math.Exp(s.r.NormFloat64())
	return Load{Series: series, Samples: series / 15, Bytes: 10 * series}
}

// trouble of this step: targets come, go and grow, shards die, are cut off and heal, the coordinator starts anew or there are two.
func (s *sim) trouble() {
	for range 1 + s.fleet.targets/200 {
		s.change(s.r.IntN(len(s.targets)))
	}
	for _, m := range s.shards {
		s.hurt(m.replicas[0])
	}
	s.blind[blindness{s.r.IntN(len(s.shards)), 0, s.targets[s.r.IntN(len(s.targets))].Key}] = true
	switch x := s.r.Float64(); {
	case x < 0.05:
		s.restart()
		s.sum.restarts++
	case x < 0.1:
		s.last, s.other = s.other, s.last
	}
}

func (s *sim) change(i int) {
	switch s.r.IntN(4) {
	case 0:
		s.discover()
	case 1:
		s.targets = slices.Delete(s.targets, i, i+1)
	case 2:
		s.targets[i].Load = s.load()
	case 3:
		l := &s.targets[i].Load
		l.Series, l.Samples = l.Series*1.3, l.Samples*1.3
	}
}

func (s *sim) hurt(r *replica) {
	switch x := s.r.Float64(); {
	case x < 0.3 && (r.off || r.cut):
		r.off, r.cut, r.idle = false, false, r.off && s.view == Single
	case x < 0.005:
		r.off = true
	case x < 0.01:
		r.cut = s.view == Dedup // such a shard is not known to have stopped, so a single view has two scrapers until it is reachable again
	}
}

func (s *sim) calm() {
	clear(s.blind)
	for _, m := range s.shards {
		m.replicas[0].off, m.replicas[0].cut = false, false
	}
}

// look runs one pass, and checks the invariants of its plan.
func (s *sim) look() {
	for _, m := range s.shards {
		if len(m.replicas[0].holds) > 0 {
			m.used = s.now
		}
		m.Saved = s.now.Sub(m.used) >= s.keeps
	}
	f, reports := s.observe()
	holdings, _ := Locate(f, reports)
	plan := Decide(f, &s.policy)
	if again := Decide(f, &s.policy); !reflect.DeepEqual(plan, again) {
		s.Error("two replicas have two plans")
	}
	s.checkPlan(f, &plan)
	orders := Handover(&plan, holdings, s.view)
	s.remember(f, &plan)
	missed, troubled := make([]bool, len(s.shards)), s.step < s.fleet.steps/2
	for n, m := range s.shards {
		r := m.replicas[0]
		missed[n] = troubled && s.r.IntN(20) == 0
		had, follows := r.holds, s.reaches(r) && !missed[n]
		if follows {
			s.order(m, r, f, orders[n][0])
		}
		r.mute = follows && troubled && s.r.IntN(20) == 0
		if r.mute { // until after the next pass
			r.said = Join(had, r.holds)
		}
	}
	s.excuse(f, &plan, holdings, missed)
	s.scale(&plan)
	s.sum.most = max(s.sum.most, len(s.shards))
	s.pass(tick)
	s.checkScrapes()
}

// excuse targets that nobody may scrape now: their shard has died or missed that it gets them, none has room yet, or another one that may have them still has died, or has
// to end first.
func (s *sim) excuse(f *Fleet, plan *Plan, h *ReplicaIndex, missed []bool) {
	for i, on := range plan.On {
		if on == None || f.Shards[on].State != Responding || missed[on] && (h.held(i, on, 0) == nil || s.shards[on].replicas[0].idle) {
			s.seen[f.Targets[i].Key] = s.now
		} else if before := h.previousHolder(i, on); before != nil && (s.view == Single || f.Shards[before.shard].State != Responding) {
			s.seen[f.Targets[i].Key] = s.now
		}
	}
	for _, m := range plan.Moves {
		if f.Shards[m.From].State != Responding {
			s.seen[f.Targets[m.Target].Key] = s.now
		}
	}
}

func (s *sim) checkPlan(f *Fleet, plan *Plan) {
	before, after := make([]shard, len(f.Shards)), make([]shard, len(f.Shards))
	for n := range f.Shards {
		before[n], after[n] = newShard(&f.Shards[n]), newShard(&f.Shards[n])
	}
	got := make([]bool, len(f.Shards))
	calm := !slices.ContainsFunc(f.Shards, func(s Shard) bool { return s.State != Responding })
	for i, on := range plan.On {
		t := &f.Targets[i]
		if t.On != None {
			before[t.On].add(t.Load)
		}
		if on != None {
			after[on].add(t.Load)
			got[on] = got[on] || t.On != on
		} else if calm && plan.Shards <= len(f.Shards) {
			s.Errorf("target %d has no shard, though all answer and no more are to come", i)
		}
	}
	s.checkLoads(f, plan, after, got)
	s.checkMoves(f, plan, before)
}

// checkLoads of shards that got targets by the plan.
func (s *sim) checkLoads(f *Fleet, plan *Plan, after []shard, got []bool) {
	for n := range after {
		if got[n] && f.Shards[n].State != Responding {
			s.Errorf("shard %d gets targets, and does not answer", n)
		}
		if got[n] && after[n].utilization() > s.policy.High+1e-9 && after[n].count > 1 && !s.short(f, plan) {
			s.Errorf("shard %d gets targets and has %.2f of its cap then, with %d shards of %d", n, after[n].utilization(), plan.Shards, len(f.Shards))
		}
	}
}

// short reports whether fewer shards respond than are needed, and the plan knows that.
func (s *sim) short(f *Fleet, plan *Plan) bool {
	return plan.Shards > len(f.Shards) || plan.Shards >= s.policy.Max || slices.ContainsFunc(f.Shards, func(s Shard) bool { return s.State != Responding })
}

func (s *sim) checkMoves(f *Fleet, plan *Plan, before []shard) {
	bounded := 0
	for _, m := range plan.Moves {
		s.sum.moves++
		t := &f.Targets[m.Target]
		switch {
		case m.Why == ShardLost:
			s.sum.lost++
		case before[m.From].utilization() <= 1:
			if bounded++; f.Now.Sub(t.Moved) < s.policy.Cool {
				s.Errorf("target %d moves again after %s (%s)", m.Target, f.Now.Sub(t.Moved), m.Why)
			}
		}
		if t.On != m.From || plan.On[m.Target] != m.To || m.From == m.To {
			s.Errorf("target %d moves %d -> %d, and was on %d", m.Target, m.From, m.To, t.On)
		}
	}
	if bounded > s.policy.Moves {
		s.Errorf("%d moves from shards that are not over their caps, and %d are allowed", bounded, s.policy.Moves)
	}
}

// checkScrapes of what has passed: no target was missed without a good reason, and in a single view none has two shards.
func (s *sim) checkScrapes() {
	scraped := make([]int, len(s.targets))
	for _, m := range s.shards {
		for _, h := range m.replicas[0].holds {
			if i, ok := s.find(h.Key); ok && h.Scraped.Equal(s.now) {
				scraped[i]++
			}
		}
	}
	for i, n := range scraped {
		if n == 0 && s.now.Sub(s.seen[s.targets[i].Key]) > 3*tick {
			s.Errorf("target %d is not scraped", i)
		}
		if n > 1 && s.view == Single {
			s.Errorf("%d shards scrape target %d", n, i)
		}
	}
}

// atRest the fleet becomes quiet with as few shards as do, and a coordinator that begins then moves nothing.
func (s *sim) atRest() {
	for quiet := 0; quiet < 35; quiet++ { // longer than Hold and Cool together
		moves, shards := s.sum.moves, len(s.shards)
		if s.look(); s.sum.moves != moves || len(s.shards) != shards {
			quiet = 0
		}
		s.step++
		if s.Failed() || s.step > 100*s.fleet.steps {
			s.Fatalf("seed %d, %s view: no rest after %d steps", s.seed, s.view, s.step)
		}
	}
	f, _ := s.observe()
	load, alone, half := 0.0, 0, 0
	for i := range f.Targets {
		if share := f.Targets[i].Load.Series / s.births.Cap.Series; share > 1 {
			alone++
		} else if load += share; share > 0.5 {
			half++ // no two of them share a shard
		}
	}
	// Budgets need a shard or two, and large targets leave gaps.
	if most := alone + max(int(math.Ceil(load/s.policy.Shrink)), half) + 3; len(s.shards) > most {
		s.Errorf("seed %d, %s view: %d shards at rest, and %d should do for %.1f caps and %d that are alone", s.seed, s.view, len(s.shards), most, load, alone)
	}
	s.restart()
	moves := s.sum.moves
	if s.look(); s.sum.moves != moves {
		s.Errorf("seed %d, %s view: a coordinator that begins moves %d targets", s.seed, s.view, s.sum.moves-moves)
	}
}
