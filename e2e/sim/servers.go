package sim

import (
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/plan"
)

// replicaSim simulates the horizontal scaling of one tenant's API servers, under a periodic load that halves after ten
// days. It checks that replicas change one at a time within their bounds, do not flap, and that requests do not queue
// for long while more replicas are allowed.
type replicaSim struct {
	*fleet
	apiServer       *component
	seats           load    // demand for API Priority and Fairness seats
	cpuPerSeat      int64   // millicores
	queued          float64 // requests that wait for a seat
	queuedAtScaleUp float64
	queuedSince     time.Time
	lastScaleDown   time.Time
}

const seatsPerServer = 10

// RunServers simulates the replica count of one tenant's API servers.
func RunServers(config Config) *Report {
	f := &fleet{
		config: config, random: rand.New(rand.NewPCG(config.Seed, 12)), now: startTime,
		end: startTime.Add(time.Duration(config.Days) * 24 * time.Hour), report: &Report{Holds: map[string]int{}},
	}
	s := &replicaSim{fleet: f, apiServer: &component{name: "kube-apiserver", policy: plan.Defaults()}, cpuPerSeat: []int64{10, 100}[f.random.IntN(2)]}
	s.seats = newSeasonalLoad(f.random, f.end, 2+10*f.random.Float64())
	p := &s.apiServer.policy
	p.Down, p.Replicas, p.Max.CPU = model.Auto, model.ReplicaRange{Min: 1 + f.random.Int64N(2), Max: 9}, 1000
	s.apiServer.size = model.Size{Requests: model.Amounts{CPU: 500, Memory: 512 << 20}, Limits: model.Amounts{Memory: 1 << 30}}
	s.apiServer.size.Replicas = 1 + f.random.Int64N(4)
	s.apiServer.status.Windows.Says = "there is none" // no maintenance window
	for ; f.now.Before(f.end); f.now = f.now.Add(config.Step) {
		s.syncPods()
		s.serve()
		if s.apiServer.recommender.observe(f, s.apiServer) {
			s.apiServer.status.Profile = s.apiServer.recommender.profile(f)
		}
		s.verifyLastChange()
		s.decide()
	}
	return f.report
}

// syncPods adds or removes one pod per step.
func (s *replicaSim) syncPods() {
	switch n := int64(len(s.apiServer.pods)); {
	case n < s.apiServer.size.Replicas:
		s.apiServer.pods = append(s.apiServer.pods, &pod{name: fmt.Sprintf("kube-apiserver-%d", s.apiServer.podsCreated), started: s.now, running: true})
		s.apiServer.podsCreated++
	case n > s.apiServer.size.Replicas:
		s.apiServer.pods = s.apiServer.pods[:n-1]
	}
}

func (s *replicaSim) seatDemand(noise float64) float64 {
	need := s.seats.at(s.now, startTime, 0, noise)
	if s.now.Sub(startTime) > loadHalvesAfter {
		return need / 2
	}
	return need
}

const loadHalvesAfter = 10 * 24 * time.Hour

// serve spreads the demand evenly over the pods, and reports a queue that lasts three hours below the maximum replicas.
func (s *replicaSim) serve() {
	need := s.seatDemand(s.noise())
	s.queued = max(0, need-seatsPerServer*float64(len(s.apiServer.pods)))
	used := int64((need - s.queued) * float64(s.cpuPerSeat) / float64(len(s.apiServer.pods)))
	for _, p := range s.apiServer.pods {
		p.addSample(model.Sample{At: s.now, CPU: used, Memory: 600 << 20}, int(sampleRetention/s.config.Step))
	}
	if s.queued == 0 || s.apiServer.size.Replicas == s.apiServer.policy.Replicas.Max {
		s.queuedSince = time.Time{}
	} else if s.queuedSince.IsZero() {
		s.queuedSince = s.now
	}
	if !s.queuedSince.IsZero() && s.now.Sub(s.queuedSince) == 3*time.Hour {
		s.report.violation("%s: since %s requests wait before %d servers", s.timestamp(), s.queuedSince, len(s.apiServer.pods))
	}
}

// verifyLastChange imitates the scaler's check of whether the last added replica helped: it must have
// shortened the queue by at least 10%.
func (s *replicaSim) verifyLastChange() {
	o := &s.apiServer.status
	if int64(len(s.apiServer.pods)) != s.apiServer.size.Replicas {
		return
	}
	for _, d := range [...]*model.PastDecision{&o.Added, &o.Carried, &o.Lowered} { // last added replica, change, scale-down
		if !d.At.IsZero() && d.Had.IsZero() {
			d.Had = s.now // All pods have the decided size from now on.
		}
	}
	if last := &o.Added; !last.Checked && !last.At.IsZero() && s.now.Sub(last.Had) >= s.apiServer.policy.EarlyCheck {
		last.Checked, last.Good = true, s.queued == 0 || s.queued <= s.queuedAtScaleUp*0.9
	}
}

func (s *replicaSim) decide() {
	if s.oneIn(8) { // Skip some reconciles, to simulate delay.
		return
	}
	o := s.observeReplicas()
	p := plan.Decide(o, &s.apiServer.policy)
	s.report.Decisions++
	s.apiServer.status.Idle, s.apiServer.status.Causes = p.Idle, o.CausesNow(p.Causes) // carried to the next decision
	s.apiServer.status.Boosts = plan.Boosts(o, &s.apiServer.policy, p.Causes)
	if !p.Record() { // Nothing new was decided.
		return
	}
	s.apiServer.status.Size = o.Size
	if p.Acts() { // neither blocked nor a dry run
		s.checkReplicas(&p)
		s.apiServer.size, s.apiServer.status.Size = p.To, p.To
	}
	s.apiServer.status.Remember(p.Decided(s.now))
	if p.To.Replicas > p.From.Replicas {
		s.queuedAtScaleUp, s.apiServer.status.Added.Unserved = s.queued, int64(s.queued*1000)
	}
	s.apiServer.status.RestoreChangeTimes() // Sets the time of the last scale-up or scale-down.
}

// observeReplicas builds the input of a decision. The fleet's queue never delays a scale-down here (Turn.Open).
func (s *replicaSim) observeReplicas() *model.Observed {
	o := &s.observed
	pods := o.Pods[:0]
	*o = s.apiServer.status
	o.Now, o.Component, o.Size, o.Replicas, o.Turn.Open = s.now, s.apiServer.name, s.apiServer.size, int(s.apiServer.size.Replicas), true
	o.Pods = pods
	n := float64(len(s.apiServer.pods))
	need := min(s.seatDemand(0), seatsPerServer*n)
	for _, p := range s.apiServer.pods {
		o.Pods = append(o.Pods, model.Pod{
			Name: p.name, Size: o.Size.Pod(), Actual: o.Size.Pod(), Running: true, Ready: true, Placed: true, Usage: p.usage,
			BoostRoom: s.apiServer.policy.Max.CPU,
			Reading: model.Reading{At: s.now, Over: s.config.Step, APIServer: &model.APIServer{
				Levels: []model.PriorityLevel{{Name: "tenants", Seats: seatsPerServer, Executing: need / n, Queued: s.queued / n}},
			}},
		})
	}
	return o
}

// checkReplicas checks a change of the replica count before it is applied.
func (s *replicaSim) checkReplicas(p *model.Plan) {
	from, to, violation := p.From.Replicas, p.To.Replicas, ""
	switch bounds := s.apiServer.policy.Replicas; {
	case from == to:
		return
	case to > from+1 || to < from-1:
		violation = "which is more than one"
	case to > bounds.Max || to < from && to < bounds.Min:
		violation = "beyond the bounds"
	case to > from && s.now.Sub(s.lastScaleDown) < 7*24*time.Hour:
		violation = "within a week after one was taken away"
	}
	if to < from {
		s.lastScaleDown = s.now
		s.report.Downs++
	} else {
		s.report.Ups++
	}
	if violation != "" {
		s.report.violation("%s: from %d servers to %d, %s: %s", s.timestamp(), from, to, violation, p.Reason)
	}
}
