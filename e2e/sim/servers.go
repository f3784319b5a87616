package sim

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/plan"
)

// servers are the API servers of one tenant, whose number is decided, under a load that comes again by the day or the week and that all of them share. After a
// while it is less for good.
// The promises:
//
//   - there are never more or fewer than the policy says, and they come and go one by one;
//   - what comes again is no reason to take one away and give it back;
//   - requests do not wait for long while there may be more servers.
type servers struct {
	*fleet
	c       *component
	seats   load    // that requests need
	each    int64   // thousandths of a core that a seat needs
	waiting float64 // requests, now
	before  float64 // when the last server was added
	since   time.Time
	gone    time.Time // when one was taken away last
}

// seatsOf a server.
const seatsOf = 10

// RunServers is what happens to the API servers of a seed.
func RunServers(config Config) *Report {
	f := &fleet{config: config, random: rand.New(rand.NewPCG(config.Seed, 12)), now: begin, end: begin.Add(time.Duration(config.Days) * 24 * time.Hour), report: &Report{Holds: map[string]int{}}}
	s := &servers{fleet: f, c: &component{name: "kube-apiserver", policy: plan.Defaults()}, each: []int64{10, 100}[f.random.IntN(2)]}
	s.seats = newSeason(f.random, f.end, 2+10*f.random.Float64())
	p := &s.c.policy
	p.Down, p.Replicas, p.Max.CPU = model.Auto, model.Count{Min: 1 + f.random.Int64N(2), Max: 9}, 1000
	s.c.size = model.Size{Requests: model.Amounts{CPU: 500, Memory: 512 << 20}, Limits: model.Amounts{Memory: 1 << 30}, Replicas: 1 + f.random.Int64N(4)}
	s.c.told.Windows.Says = "there is none"
	for ; f.now.Before(f.end); f.now = f.now.Add(config.Step) {
		s.operate()
		s.serve()
		if s.c.use.see(f, s.c) {
			s.c.told.Profile = s.c.use.profile(f)
		}
		s.check()
		s.decide()
	}
	return f.report
}

// operate makes as many pods as are decided, one in a step.
func (s *servers) operate() {
	switch n := int64(len(s.c.pods)); {
	case n < s.c.size.Replicas:
		s.c.pods = append(s.c.pods, &pod{name: fmt.Sprintf("kube-apiserver-%d", s.c.names), started: s.now, running: true})
		s.c.names++
	case n > s.c.size.Replicas:
		s.c.pods = s.c.pods[:n-1]
	}
}

// need is how many seats requests need now.
func (s *servers) need(noise float64) float64 {
	need := s.seats.at(s.now, begin, 0, noise)
	if s.now.Sub(begin) > lessAfter {
		return need / 2
	}
	return need
}

const lessAfter = 10 * 24 * time.Hour

// serve has all servers share what comes.
func (s *servers) serve() {
	need := s.need(s.noise())
	s.waiting = max(0, need-seatsOf*float64(len(s.c.pods)))
	used := int64((need - s.waiting) * float64(s.each) / float64(len(s.c.pods)))
	for _, p := range s.c.pods {
		p.remember(model.Sample{At: s.now, CPU: used, Memory: 600 << 20}, int(window/s.config.Step))
	}
	if s.waiting == 0 || s.c.size.Replicas == s.c.policy.Replicas.Max {
		s.since = time.Time{}
	} else if s.since.IsZero() {
		s.since = s.now
	}
	if !s.since.IsZero() && s.now.Sub(s.since) == 3*time.Hour {
		s.report.broken("%s: since %s requests wait before %d servers", s.clock(), s.since, len(s.c.pods))
	}
}

// check is what the record of the last server says of it.
func (s *servers) check() {
	o := &s.c.told
	if int64(len(s.c.pods)) != s.c.size.Replicas {
		return
	}
	for _, d := range [...]*model.Decided{&o.Added, &o.Carried, &o.Lowered} {
		if !d.At.IsZero() && d.Had.IsZero() {
			d.Had = s.now
		}
	}
	if last := &o.Added; !last.Checked && !last.At.IsZero() && s.now.Sub(last.Had) >= s.c.policy.EarlyCheck {
		last.Checked, last.Good = true, s.waiting == 0 || s.waiting <= s.before*0.9
	}
}

func (s *servers) decide() {
	if s.chance(8) {
		return
	}
	o := s.observeServers()
	p := plan.Decide(o, &s.c.policy)
	s.report.Decisions++
	s.c.told.Idle, s.c.told.Causes = p.Idle, o.CausesNow(p.Causes)
	s.c.told.Boosts = plan.Boosts(o, &s.c.policy, p.Causes)
	if !p.Record() {
		return
	}
	if s.c.told.Size = o.Size; p.Acts() {
		s.judgeNumber(&p)
		s.c.size, s.c.told.Size = p.To, p.To
	}
	if s.c.told.Remember(p.Decided(s.now)); p.To.Replicas > p.From.Replicas {
		s.before, s.c.told.Added.Unserved = s.waiting, int64(s.waiting*1000)
	}
	s.c.told.DateChanges()
}

func (s *servers) observeServers() *model.Observed {
	o := s.c.told
	o.Now, o.Component, o.Size, o.Replicas, o.Turn.Open = s.now, s.c.name, s.c.size, int(s.c.size.Replicas), true
	o.Pods = nil
	n := float64(len(s.c.pods))
	need := min(s.need(0), seatsOf*n)
	for _, p := range s.c.pods {
		o.Pods = append(o.Pods, model.Pod{
			Name: p.name, Size: o.Size.Pod(), Actual: o.Size.Pod(), Running: true, Ready: true, Placed: true, Usage: slices.Clone(p.usage),
			BoostRoom: s.c.policy.Max.CPU,
			Reading: model.Reading{At: s.now, Over: s.config.Step, APIServer: &model.APIServer{
				Levels: []model.PriorityLevel{{Name: "tenants", Seats: seatsOf, Executing: need / n, Queued: s.waiting / n}},
			}},
		})
	}
	return &o
}

// judgeNumber looks at what is about to be done.
func (s *servers) judgeNumber(p *model.Plan) {
	from, to, fault := p.From.Replicas, p.To.Replicas, ""
	switch bounds := s.c.policy.Replicas; {
	case from == to:
		return
	case to > from+1 || to < from-1:
		fault = "which is more than one"
	case to > bounds.Max || to < from && to < bounds.Min:
		fault = "beyond the bounds"
	case to > from && s.now.Sub(s.gone) < 7*24*time.Hour:
		fault = "within a week after one was taken away"
	}
	if to < from {
		s.gone = s.now
		s.report.Downs++
	} else {
		s.report.Ups++
	}
	if fault != "" {
		s.report.broken("%s: from %d servers to %d, %s: %s", s.clock(), from, to, fault, p.Reason)
	}
}
