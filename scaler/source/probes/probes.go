package probes

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/timeutil"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/source"
)

const (
	limit = 10 * time.Second // of all questions to one tenant together
	// recount is how often it is reckoned how many fail.
	recount = 5 * time.Second
	// relist is how often the fleet is looked through for tenants that came or went: after so long, and so much for each tenant.
	relist     = 5 * time.Second
	relistEach = 5 * time.Millisecond
	// ahead is for how long tenants are lined up at once: going through 10,000 for each probe was 6 % of all CPU.
	ahead = time.Second
	// lately a tenant was made smaller: it is asked before the others, and twice as often.
	lately = 10 * time.Minute
	// A large fleet takes longer to ask than an outage may go unseen: if so many were asked in so short a time, the others are taken to fail as often as they do.
	recent = 2 * time.Minute
	enough = 50
)

// Config says how often is asked.
type Config struct {
	Period time.Duration // between two times that a tenant is asked
	Rate   int           // questions in a second to the whole fleet; tenants wait longer than Period where that is too few
}

// Check tells what is wrong with it.
func (c Config) Check() error {
	switch {
	case c.Period != 0 && c.Period < time.Second:
		return fmt.Errorf("--probe-period %s: must be at least 1s, or 0 to disable probes", c.Period)
	case c.Rate < 1 || c.Rate > mostRate:
		return fmt.Errorf("--probe-rate %d: must be between 1 and %d", c.Rate, mostRate)
	}
	return nil
}

// mostRate keeps the gap between two tenants above what a clock tells well, and what is asked at the same time within what a machine has ports for.
const mostRate = 1000

// gap is the time between two tenants.
func (c Config) gap() time.Duration {
	return time.Second * time.Duration(len(questions)) / time.Duration(c.Rate)
}

// parallel is how many tenants may be asked at the same time: as many as it takes to keep the rate if none of them answers.
func (c Config) parallel() int { return int(limit/c.gap()) + 1 }

// stale is how old an answer may be when there are so many tenants: of three times in a row one is enough.
func (c Config) stale(tenants int) time.Duration {
	return 3*max(c.Period, time.Duration(tenants)*c.gap()) + limit
}

// Source asks all tenants that have been usable once.
type Source struct {
	tenants Tenants
	secrets client.Reader
	clock   clock.WithTicker
	config  Config
	outage  func(model.Fleet)

	mu    sync.Mutex
	known map[types.NamespacedName]*tenant
	order []*tenant
	line  []*tenant // that are asked next
	fleet model.Fleet
	heard model.Fleet // as people know it: until it is known to be well they may have heard of an outage from the scaler before
}

var (
	_ source.Source = (*Source)(nil)
	_ source.Alarm  = (*Source)(nil)
)

// Tenants gives all TenantClusters one after the other.
type Tenants func(ctx context.Context, take func(*v1alpha1.TenantCluster)) error

// New makes the source. It reads Secrets from no cache. Outage is called when one begins or ends.
func New(tenants Tenants, secrets client.Reader, clock clock.WithTicker, config Config, outage func(model.Fleet)) *Source {
	return &Source{
		tenants: tenants, secrets: secrets, clock: clock, config: config, outage: outage, known: map[types.NamespacedName]*tenant{},
		fleet: model.Fleet{Asked: true, New: true, Tenants: 1, Unknown: 1}, // until they are counted
		heard: model.Fleet{Outage: true},
	}
}

// Start asks until the context ends, one tenant after the other at an even pace, so that ten thousand of them are never asked at once. Nobody is woken:
// what is new is looked at with the next reading of usage (Pressing).
func (s *Source) Start(ctx context.Context, _ func()) error {
	var work sync.WaitGroup
	defer work.Wait()
	slots := make(chan struct{}, s.config.parallel())
	ticker := s.clock.NewTicker(s.config.gap())
	defer ticker.Stop()
	for counted, listed := (time.Time{}), (time.Time{}); ; {
		now := s.clock.Now()
		if now.Sub(listed) >= relist+time.Duration(len(s.order))*relistEach {
			s.discover(ctx)
			counted, listed = time.Time{}, now
		}
		if now.Sub(counted) >= recount {
			s.reckon()
			counted = now
		}
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C():
		}
		select {
		case slots <- struct{}{}:
		default:
			continue // none of them answers
		}
		if t := s.next(); t == nil {
			<-slots
		} else {
			work.Go(func() {
				defer func() { <-slots }()
				s.ask(ctx, t)
			})
		}
	}
}

// next takes the tenant that has waited longest of those whose time has come, first of all of those that were made smaller lately.
func (s *Source) next() *tenant {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.line) == 0 {
		s.line = s.first(int(ahead/s.config.gap())+1, s.clock.Now())
	}
	if len(s.line) == 0 {
		return nil
	}
	t := s.line[0]
	t.asking, s.line = true, s.line[1:]
	return t
}

// first are up to n of those whose time has come, in their order.
func (s *Source) first(n int, now time.Time) (line []*tenant) {
	for _, t := range s.order {
		if t.asking || t.due.After(now) {
			continue
		}
		at := len(line)
		for at > 0 && t.before(line[at-1], now) {
			at--
		}
		if at < n {
			line = slices.Insert(line[:min(len(line), n-1)], at, t)
		}
	}
	return line
}

// ask a tenant, and note what comes of it.
func (s *Source) ask(ctx context.Context, t *tenant) {
	start := s.clock.Now()
	s.mu.Lock()
	due := t.nextQuestions(start)
	s.mu.Unlock()
	a := s.answer(ctx, t, due)
	if ctx.Err() != nil {
		return // it is not the tenant that has ended it
	}
	count(a)
	s.done(t, start, a)
}

// done notes an answer, and when the next one is due.
func (s *Source) done(t *tenant, start time.Time, a answer) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t.note(start, a)
	period := s.config.Period
	if t.watched.After(start) {
		period /= 2
	}
	t.asking, t.due = false, start.Add(period*4/5+rand.N(period*2/5+1)) // tenants that came together do not stay together
}

func (s *Source) answer(ctx context.Context, t *tenant, due []question) answer {
	bounded, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	trust, why := t.trusted(bounded, s.secrets, s.clock.Now())
	if why != "" {
		return answer{unknown: why}
	}
	a := interview(bounded, t.address, trust, due)
	if a.failed+a.unknown != "" {
		t.papers = papers{} // they may be others by now
	}
	return a
}

// unasked is what is known of a tenant at first.
var unasked = model.Probe{Asked: true, Unknown: "not probed yet", New: true}

// Look adds what is known of the component's tenant and of the fleet.
func (s *Source) Look(c source.Component, o *model.Observed) {
	s.mu.Lock()
	defer s.mu.Unlock()
	o.Fleet = s.fleet
	if c.Tenant.Name == "" {
		return // nobody has told how to ask what runs in a plain workload
	}
	t := s.known[c.Tenant]
	if t == nil {
		o.Probe = unasked
		return
	}
	down := o.Lowered.At
	if o.Lowered.Had.After(down) { // one that failed at first is carried out an hour after it was decided
		down = o.Lowered.Had
	}
	if o.Now.Sub(down) < lately && down.Add(lately).After(t.watched) {
		t.watched = down.Add(lately)
		t.due = timeutil.Earlier(t.due, o.Now.Add(s.config.Period/2))
	}
	o.Probe, t.news = t.now(o.Now, s.config.stale(len(s.order))), false
}

// Pressing are the tenants that have begun to fail, or to answer again, since they were looked at.
func (s *Source) Pressing() (pods, tenants []types.NamespacedName) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for name, t := range s.known {
		if t.news {
			tenants = append(tenants, name)
		}
	}
	return nil, tenants
}

// discover tenants that came, and forget those that went.
func (s *Source) discover(ctx context.Context) {
	all, err := s.list(ctx)
	if err != nil {
		ctrl.LoggerFrom(ctx).Error(err, "Reading TenantClusters from the cache failed")
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.replace(all)
}

// reckon how the fleet is now, and tell when an outage begins or ends.
func (s *Source) reckon() {
	s.mu.Lock()
	now := s.clock.Now()
	failing, unknown, fresh := s.count(now)
	before, heard := s.fleet, s.heard
	s.fleet, s.heard = before.Next(now, len(s.order), failing, unknown), heard.Next(now, len(s.order), failing, unknown)
	s.fleet.New = fresh*2 > len(s.order)
	after, over := s.fleet, heard.Outage && !s.heard.Outage && len(s.order) > 0
	s.mu.Unlock()
	measure(&after)
	if over || after.Outage && !before.Outage {
		s.outage(after)
	}
}

// count tenants that fail, of which nobody knows, and which of those are new. Of a large fleet those that were asked lately speak for all.
func (s *Source) count(now time.Time) (failing, unknown, fresh int) {
	var sample struct{ asked, failing int }
	stale := s.config.stale(len(s.order))
	for _, t := range s.order {
		p := t.now(now, stale)
		switch {
		case p.Unknown != "":
			unknown++
			if p.New {
				fresh++
			}
			continue
		case p.Failing:
			failing++
		}
		if now.Sub(p.At) <= recent {
			sample.asked++
			if p.Failing {
				sample.failing++
			}
		}
	}
	if sample.asked >= enough {
		failing = max(failing, len(s.order)*sample.failing/sample.asked)
	}
	return failing, unknown, fresh
}
