package replay

import (
	"cmp"
	"time"

	"github.com/metapilot/metapilot/scaler/estimator"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/plan"
)

// Like the real utilization source, a replay keeps 16 minutes of samples. Usage is constant within a step, so one
// sample a minute is enough.
const (
	usageWindow  = 16 * time.Minute
	maxSampleAge = 2 * time.Minute
)

// advanceClock moves the clock forward under the current demand.
func (r *Run) advanceClock(until time.Time) {
	r.accumulate(until.Sub(r.observed.Now))
	if !r.demand.Unknown {
		r.sampleUsage(until)
	}
	r.observed.Now = until
	if r.crash.restartAt.Equal(until) {
		r.startContainer()
	}
}

// sampleUsage records the demand, capped by the limits, once a minute.
func (r *Run) sampleUsage(until time.Time) {
	limits, s := r.observed.Size.Limits, model.Sample{CPU: r.demand.CPU, Memory: r.demand.Memory}
	s.CPU, s.Memory = min(s.CPU, cmp.Or(limits.CPU, s.CPU)), min(s.Memory, cmp.Or(limits.Memory, s.Memory))
	for left := min(until.Sub(r.observed.Now), usageWindow); left > 0; {
		left = max(left-reconcileInterval, 0)
		s.At = until.Add(-left)
		r.addSample(s)
	}
	r.latest = append(r.latest[:0], s)
}

// addSample records one sample of usage and of CPU throttling.
func (r *Run) addSample(s model.Sample) {
	if !r.crash.restartAt.IsZero() {
		return
	}
	if len(r.usage) == cap(r.usage) {
		r.usage = append(r.usageBuffer[:0], r.usage...)
	}
	r.usage = append(r.usage, s)
	if s.CPU == r.demand.CPU { // The limit did not cap the demand, so there is no throttling.
		r.throttled = r.throttled[:0]
		return
	}
	if n := len(r.throttled); n >= maxHistory {
		r.throttled = append(r.throttled[:0], r.throttled[n-maxHistory/2:]...)
	}
	r.throttled = append(r.throttled, model.Throttle{At: s.At, Over: reconcileInterval, Percent: 100})
}

// inWindow drops the samples that are older than the usage window.
func inWindow(all []model.Sample, now time.Time) []model.Sample {
	for start := now.Add(-usageWindow); len(all) > 0 && !all[0].At.After(start); {
		all = all[1:]
	}
	return all
}

// accumulate adds a period to the totals.
func (r *Run) accumulate(d time.Duration) {
	t := &r.totals
	t.Time += d
	t.Requests.add(r.observed.Size.Requests, r.component.Replicas, d)
	if r.blockedBy != "" {
		blocked := t.Holds[r.blockedBy]
		blocked.For += d
		t.Holds[r.blockedBy] = blocked
	}
	switch {
	case r.demand.Unknown:
		t.Unseen += d // time without usage data
	case !r.crash.restartAt.IsZero(): // The container is down after an OOM kill.
		t.Short.Memory += d
	case r.demand.CPU > r.observed.Size.Requests.CPU: // Short is the time for which a resource was lacking.
		t.Short.CPU += d
	}
}

// updateProfile passes the step's usage and OOM kills to the recommender.
func (r *Run) updateProfile() {
	if r.config.Profile == nil {
		return
	}
	var used *model.Sample
	last := r.observed.Profile.LastSample
	if n := len(r.latest); n > 0 && !r.demand.Unknown {
		used, last = &r.latest[n-1], r.observed.Now
		r.peaks.add(r.observed.Now, used.CPU)
	}
	r.observed.Profile = *r.config.Profile.Profile(r.observed.Now, used, r.observed.Kills[r.reportedKills:])
	r.observed.Profile.LastSample, r.observed.Profile.CPU.Recent, r.reportedKills = last, r.peaks.slots, len(r.observed.Kills)
}

// reconcile observes, decides and acts, as the cluster-scaler does.
func (r *Run) reconcile() {
	r.observe()
	key := r.steadyKey()
	if key.isNoop() || key.steady && key == r.lastKey && r.observed.Now.Before(r.expiry) {
		r.reuseDecision(&key)
		return
	}
	r.observeSchedules()
	p := plan.Decide(&r.observed, &r.policy)
	r.observed.Idle = p.Idle
	r.recordDecision(&p)
	if p.Acts() { // There is a change, and it is neither a dry run nor blocked.
		r.apply(&p)
	}
	r.lastKey, r.expiry = key, r.expiryOf(&p)
}

// observeSchedules reads the maintenance windows, the freezes and the fleet's scale-down queue.
func (r *Run) observeSchedules() {
	if r.config.Windows != nil {
		r.observed.Windows = r.config.Windows(r.observed.Now)
	} else {
		r.observed.Windows.Says = "spec.maintenance has none"
	}
	if r.config.Freeze != nil {
		r.observed.Freeze = r.config.Freeze(r.observed.Now)
	}
	r.observed.Turn.Open = true // Without a queue, every scale-down is admitted.
	if r.config.Turn != nil {
		r.observed.Turn = r.config.Turn(r.observed.Now)
	}
}

// observe updates the pods' metrics and the profile's age.
func (r *Run) observe() {
	o := &r.observed
	if configured := r.config.Policy(o.Now); configured != r.configured {
		r.configured, r.policy = configured, *configured
		r.policy.Causes = false
	}
	r.usage = inWindow(r.usage, o.Now)
	oldest := o.Now.Add(-maxSampleAge)
	o.Metrics = "no pod metrics yet"
	for i := range o.Pods {
		pod := &o.Pods[i]
		pod.Usage, pod.Throttling = r.latest, nil
		if i == 0 {
			pod.Usage, pod.Throttling = r.usage, r.throttled
		}
		if n := len(pod.Usage); n == 0 || pod.Usage[n-1].At.Before(oldest) {
			pod.Usage, pod.Throttling = nil, nil
			continue
		}
		o.Metrics = ""
	}
	if o.Metrics == "" {
		r.refreshTimestamps()
	}
}

// refreshTimestamps accounts for the reconciles that a real scaler and recommender would have run since the last step.
func (r *Run) refreshTimestamps() {
	o := &r.observed
	if r.config.Profile != nil && !o.Profile.LastSample.IsZero() {
		o.Profile.LastSample = o.Now
	}
	previous := o.Now.Add(-reconcileInterval)
	for _, idle := range [...]*model.Idle{&o.Idle.CPU, &o.Idle.Memory, &o.Idle.MemoryRequest} {
		if !idle.Since.IsZero() && previous.After(idle.Seen) {
			idle.Seen = previous
		}
	}
}

// recordDecision adds a plan to the history and the totals, in place of writing a ScalingRecord.
func (r *Run) recordDecision(p *model.Plan) {
	r.recheck = p.Recheck
	r.queuedSize, r.dryRun = p.Lower, model.NoChange
	r.recordBlock(p.Held)
	if p.DryRun {
		r.dryRun = p.Decision
	}
	if !p.Record() {
		return
	}
	d := p.Decided(r.observed.Now)
	d.Stored = true
	if p.DryRun {
		r.totals.Would++ // counts dry runs
	} else if _, canRollBack := estimator.RollbackWindow(&r.observed, &r.policy); canRollBack && d.Undoes(&r.observed.Lowered) {
		r.totals.Regrets++ // The decision rolls back the last scale-down (Lowered).
	}
	r.observed.Remember(d)
	if r.config.Tell != nil { // the caller's hook for recorded decisions
		r.config.Tell(r.observed.Now, p)
	}
}

func (r *Run) recordBlock(verdict *model.Verdict) {
	guard := ""
	if verdict != nil {
		guard = verdict.Guard
	}
	if guard != "" && guard != r.blockedBy {
		if r.totals.Holds == nil {
			r.totals.Holds = map[string]Hold{}
		}
		blocked := r.totals.Holds[guard]
		blocked.Times++
		r.totals.Holds[guard] = blocked
	}
	r.blockedBy = guard
}

// apply carries out a plan at once, in place of the controllers and kubelets.
func (r *Run) apply(p *model.Plan) {
	o := &r.observed
	r.recheck = reconcileInterval
	replacesPods := p.Decision == model.Restart || o.Replaced
	switch p.Decision {
	case model.Up:
		o.Grown = o.Now // the time of the last scale-up
		r.totals.Up++
	case model.Down, model.Revert:
		o.Shrunk = o.Now // the time of the last scale-down or revert
		r.totals.Down++
	case model.Restart:
		o.Restarted = o.Now
		r.restartPods()
	case model.Follow: // a lower request that tracks the daily load
		r.totals.Down++
	case model.NoChange, model.Hold: // nothing to apply
	}
	r.resize(p.To)
	if p.Decision == model.Down {
		o.Lowered.Had = o.Now // All pods have the smaller size at once.
	}
	if replacesPods {
		o.Moves = append(o.Moves[max(0, len(o.Moves)-maxHistory):], o.Now) // counts against the disruption budget
		r.totals.Restarts++
	}
}
