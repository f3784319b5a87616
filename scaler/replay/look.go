package replay

import (
	"time"

	"github.com/metapilot/metapilot/internal/timeutil"
	"github.com/metapilot/metapilot/scaler/estimator"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/plan"
)

// What the source of usage keeps: 64 readings, 15 seconds apart (scaler/source/utilization). One a minute says as much of what does not change within a
// step.
const (
	window = 16 * time.Minute
	fresh  = 2 * time.Minute
)

// pass lets time go by, with what is needed now.
func (r *Run) pass(until time.Time) {
	r.count(until.Sub(r.o.Now))
	if !r.need.Unknown {
		r.use(until)
	}
	if r.o.Now = until; r.down.until.Equal(until) {
		r.start()
	}
}

// use what is needed until then, as far as limits let it.
func (r *Run) use(until time.Time) {
	s := model.Sample{CPU: r.need.CPU, Memory: r.need.Memory}
	if limit := r.o.Size.Limits.CPU; limit > 0 && s.CPU > limit {
		s.CPU = limit
	}
	if limit := r.o.Size.Limits.Memory; limit > 0 && s.Memory > limit {
		s.Memory = limit
	}
	at := timeutil.Later(r.o.Now, until.Add(-window))
	for at.Before(until) {
		at = timeutil.Earlier(at.Add(minute), until)
		r.read(at, s)
	}
}

// read is one reading of the metrics API, and of how much a kubelet throttles.
func (r *Run) read(at time.Time, s model.Sample) {
	s.At = at
	r.others = append(r.others[:0], s)
	if !r.down.until.IsZero() {
		return
	}
	if len(r.usage) == cap(r.usage) && len(r.usage) > 0 { // make room by forgetting what is too old, rather than by more room
		r.usage = append(r.usage[:0], recent(r.usage, at)...)
	}
	r.usage = append(r.usage, s)
	if r.o.Size.Limits.CPU == 0 || r.need.CPU <= r.o.Size.Limits.CPU {
		r.throttled = r.throttled[:0]
		return
	}
	if n := len(r.throttled); n >= kept {
		r.throttled = append(r.throttled[:0], r.throttled[n-kept/2:]...)
	}
	r.throttled = append(r.throttled, model.Throttle{At: at, Over: minute, Percent: 100}) // what needs more than its limit all the time uses it up in every period
}

// recent readings are those of the window.
func recent(all []model.Sample, now time.Time) []model.Sample {
	for start := now.Add(-window); len(all) > 0 && !all[0].At.After(start); {
		all = all[1:]
	}
	return all
}

// count what goes by.
func (r *Run) count(d time.Duration) {
	t := &r.totals
	t.Time += d
	t.Requests.add(r.o.Size.Requests, r.component.Replicas, d)
	if r.holding != "" {
		h := t.Holds[r.holding]
		h.For += d
		t.Holds[r.holding] = h
	}
	switch {
	case r.need.Unknown:
		t.Unseen += d
	case !r.down.until.IsZero():
		t.Short.Memory += d
	case r.need.CPU > r.o.Size.Requests.CPU:
		t.Short.CPU += d
	}
}

// recommend asks for the profile.
func (r *Run) recommend() {
	if r.config.Profile == nil {
		return
	}
	var used *model.Sample
	last := r.o.Profile.LastSample
	if n := len(r.others); n > 0 && !r.need.Unknown {
		used, last = &r.others[n-1], r.o.Now
		r.peaks.see(r.o.Now, used.CPU)
	}
	r.o.Profile = *r.config.Profile.Profile(r.o.Now, used, r.o.Kills[r.told:])
	r.o.Profile.LastSample, r.o.Profile.CPU.Recent, r.told = last, r.peaks.all, len(r.o.Kills)
}

// look is what the cluster-scaler does now: it observes, decides, and carries out what was decided.
func (r *Run) look() {
	given := r.observe()
	now := mood{}
	if !r.config.Thorough && r.calm() {
		now = r.feel(given)
		if now.rests() || now == r.mood && r.o.Now.Before(r.stands) {
			r.again(now)
			return
		}
	}
	r.surround()
	p := plan.Decide(&r.o, &r.policy)
	r.o.Idle = p.Idle
	r.tell(&p)
	if p.Acts() {
		r.act(&p)
	}
	r.mood, r.stands = now, r.until(&p)
}

// surround asks for what lies around the component.
func (r *Run) surround() {
	if r.config.Windows != nil {
		r.o.Windows = r.config.Windows(r.o.Now)
	} else {
		r.o.Windows.Says = "spec.maintenance has none"
	}
	if r.config.Freeze != nil {
		r.o.Freeze = r.config.Freeze(r.o.Now)
	}
	if r.o.Turn.Open = true; r.config.Turn != nil {
		r.o.Turn = r.config.Turn(r.o.Now)
	}
}

// observe what sources and the profile tell now. It returns the policy as it was given.
func (r *Run) observe() *model.Policy {
	o, given := &r.o, r.config.Policy(r.o.Now)
	r.policy = *given
	r.policy.Causes = false
	o.Metrics = "no pod metrics yet"
	for i := range o.Pods {
		pod := &o.Pods[i]
		if pod.Usage, pod.Throttling = r.others, nil; i == 0 {
			pod.Usage, pod.Throttling = recent(r.usage, o.Now), r.throttled
		}
		if n := len(pod.Usage); n == 0 || o.Now.Sub(pod.Usage[n-1].At) > fresh {
			pod.Usage, pod.Throttling = nil, nil
			continue
		}
		o.Metrics = ""
	}
	if o.Metrics != "" {
		return given
	}
	if r.config.Profile != nil && !o.Profile.LastSample.IsZero() {
		o.Profile.LastSample = o.Now
	}
	for _, spell := range [...]*model.Idle{&o.Idle.CPU, &o.Idle.Memory, &o.Idle.MemoryRequest} { // the cluster-scaler has looked since the last step, and seen the same
		if before := o.Now.Add(-minute); !spell.Since.IsZero() && before.After(spell.Seen) {
			spell.Seen = before
		}
	}
	return given
}

// tell remembers the decision as its record would.
func (r *Run) tell(p *model.Plan) {
	r.wait = p.Recheck
	r.lower, r.would = p.Lower, model.Stay
	r.hold(p.Held)
	if p.DryRun {
		r.would = p.Decision
	}
	if !p.Record() {
		return
	}
	d := p.Decided(r.o.Now)
	if d.Stored = true; p.DryRun {
		r.totals.Would++
	} else if _, watched := estimator.Watched(&r.o, &r.policy); watched && d.Undoes(&r.o.Lowered) {
		r.step.Regrets++
		r.totals.Regrets++
	}
	r.o.Remember(d)
	if r.config.Tell != nil {
		r.config.Tell(r.o.Now, p)
	}
}

func (r *Run) hold(held *model.Verdict) {
	guard := ""
	if held != nil {
		guard = held.Guard
	}
	if guard != "" && guard != r.holding {
		if r.totals.Holds == nil {
			r.totals.Holds = map[string]Hold{}
		}
		h := r.totals.Holds[guard]
		h.Times++
		r.totals.Holds[guard] = h
	}
	r.holding = guard
}

// act is the controller, the master-operator and the kubelets.
func (r *Run) act(p *model.Plan) {
	o := &r.o
	r.wait = minute
	replacesPods := p.Decision == model.Restart || o.Replaced
	switch p.Decision {
	case model.Up:
		o.Grown = o.Now
		r.step.Up++
		r.totals.Up++
	case model.Down, model.Revert:
		o.Shrunk = o.Now
		r.step.Down++
		r.totals.Down++
	case model.Restart:
		o.Restarted = o.Now
		r.restart()
	case model.Follow:
		r.step.Down++
		r.totals.Down++
	case model.Stay, model.Hold:
	}
	r.resize(p.To)
	if p.Decision == model.Down {
		o.Lowered.Had = o.Now
	}
	if replacesPods {
		o.Moves = append(o.Moves[max(0, len(o.Moves)-kept):], o.Now)
		r.step.Restarts++
		r.totals.Restarts++
	}
}
