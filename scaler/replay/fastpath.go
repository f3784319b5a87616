package replay

import (
	"cmp"
	"slices"
	"time"

	"github.com/metapilot/metapilot/internal/format/timeutil"
	"github.com/metapilot/metapilot/scaler/estimator"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/plan"
)

// The fast path skips plan.Decide, which is expensive, while its inputs do not change. cheapEstimators are the
// estimators that it still calls, because they allocate nothing when they abstain. needsScaleUp replaces the others.
var cheapEstimators = slices.DeleteFunc(slices.Clone(estimator.All), func(e estimator.Estimator) bool {
	return slices.Contains([]string{
		"cpu-profile", "memory-profile", "cpu-size", "memory-size", "list-room", "memory-request",
		"memory-initial", "memory-peer",
	}, e.Name)
})

// steadyKey returns the inputs of the next decision, or the zero key if plan.Decide must run. It looks only at the
// busiest pod if that has samples, because the other pods have only a copy of its latest sample.
func (r *Run) steadyKey() (key decisionKey) {
	pods := r.observed.Pods
	if len(pods[0].Usage) > 0 {
		r.observed.Pods = pods[:1] // The first pod is the busiest.
	}
	if !r.config.Thorough && r.isSteady() {
		r.fillKey(&key)
	}
	r.observed.Pods = pods
	return key
}

// isSteady reports whether no scale-up, restart or rollback is due, so that at most a scale-down can be decided.
func (r *Run) isSteady() bool {
	o, p := &r.observed, &r.policy
	if o.Metrics != "" || !r.crash.restartAt.IsZero() || r.needsScaleUp() {
		return false
	}
	if _, canRollBack := estimator.RollbackWindow(o, p); canRollBack || plan.RestartReason(o, p) != "" {
		return false // The last scale-down may still be rolled back, or the pods need a restart.
	}
	for i := range cheapEstimators {
		if cheapEstimators[i].Propose(o, p).Value > 0 {
			return false
		}
	}
	return true
}

// needsScaleUp reports whether the profile or the size table calls for a scale-up.
func (r *Run) needsScaleUp() bool {
	o, p := &r.observed, &r.policy
	for _, resource := range [...]model.Resource{model.CPU, model.Memory} {
		if p.BySize && max(o.BySize.Floor.Of(resource), o.BySize.Fleet.Of(resource).Amount) > o.Size.Amount(resource) {
			return true
		}
		if estimator.ProfileRaises(o, p, resource) {
			return true
		}
	}
	return !o.Replaced && estimator.ProfileRaises(o, p, model.MemoryRequest)
}

// decisionKey holds all inputs of a steady decision except the time. Most steps leave it unchanged, so the last
// decision can be reused until it expires, which is much cheaper than plan.Decide.
type decisionKey struct {
	steady      bool
	policy      *model.Policy
	size        model.Size
	killCount   int
	cpu, memory scaleDown
	request     scaleDown // the scale-down of the memory request
	headroom    int64     // lower bound of the memory limit, for LIST requests
	windows     model.Maintenance
	freeze      model.Freeze
	turn        model.QueueState // the state in the fleet's scale-down queue
}

// scaleDown is the proposed reduction of one resource.
type scaleDown struct {
	to          int64  // the target; zero for none, or stepLimited if the maximum step determines it
	missingData string // why there is too little data to apply it
}

const stepLimited = -1

// fillKey computes the decision key, and the idle periods that it is based on.
func (r *Run) fillKey(key *decisionKey) {
	o, p := &r.observed, &r.policy
	for _, resource := range [...]model.Resource{model.CPU, model.Memory, model.MemoryRequest} {
		*r.nextIdle.Of(resource) = estimator.NextIdle(o, p, resource)
	}
	key.steady, key.policy, key.size, key.killCount = true, r.configured, o.Size, r.killCount
	key.cpu, key.memory, key.request = r.scaleDownOf(model.CPU), r.scaleDownOf(model.Memory), r.scaleDownOf(model.MemoryRequest)
	if key.memory.to != 0 {
		key.headroom = estimator.ListHeadroom(o, p).Value
	}
	if !key.isNoop() {
		r.observeSchedules()
		key.windows, key.freeze, key.turn = o.Windows, o.Freeze, o.Turn
	}
}

// isNoop reports whether nothing is proposed at all.
func (key *decisionKey) isNoop() bool {
	return key.steady && key.cpu.to == 0 && key.memory.to == 0 && key.request.to == 0
}

// scaleDownOf returns what the profile estimator would propose for a resource.
func (r *Run) scaleDownOf(resource model.Resource) scaleDown {
	o, p, idle := &r.observed, &r.policy, r.nextIdle.Of(resource)
	if idle.Since.IsZero() {
		return scaleDown{}
	}
	current, rule := o.Size.Amount(resource), estimator.ScaleDownRuleFor(o, p, resource)
	if o.Now.Sub(idle.Since) < rule.Window {
		return scaleDown{}
	}
	to := estimator.ScaleDownTarget(o, p, resource, idle)
	if to >= current || resource == model.Memory && current <= o.Initial.Limits.Memory {
		return scaleDown{}
	}
	if to < current-current*max(rule.Step, p.Tolerance)/100-roundingMargin.Of(resource) {
		to = stepLimited // All targets this low lead to the same size, so they share a key.
	}
	return scaleDown{to, cmp.Or(estimator.MissingUsage(o), o.Profile.HistoryProblem(resource, o.Now, p.History))}
}

// roundingMargin exceeds the amounts by which sizes are rounded.
var roundingMargin = model.Amounts{CPU: 20, Memory: 2 << 20}

// reuseDecision repeats the last decision, or clears it if nothing is proposed.
func (r *Run) reuseDecision(key *decisionKey) {
	r.observed.Idle = r.nextIdle
	if key.isNoop() {
		r.recheck, r.blockedBy, r.dryRun, r.queuedSize, r.expiry = 0, "", model.NoChange, model.Size{}, time.Time{}
		return
	}
	if !r.blockedUntil.IsZero() {
		r.recheck = max(r.blockedUntil.Sub(r.observed.Now), time.Second)
	}
}

// expiryOf returns until when a decision can be reused: until a guard's verdict ends, or a dry run is recorded again.
func (r *Run) expiryOf(p *model.Plan) time.Time {
	if p.Acts() {
		return time.Time{}
	}
	end := r.observed.Now.Add(24 * time.Hour)
	if p.DryRun {
		recorded := r.observed.LastDown.At
		if p.Decision != model.Down {
			recorded = r.observed.Last.At
		}
		end = timeutil.Earlier(end, recorded.Add(plan.DownRecordInterval))
	}
	r.blockedUntil = time.Time{}
	if p.Held != nil {
		r.blockedUntil = p.Held.Until
	}
	for i := range p.Verdicts {
		if v := &p.Verdicts[i]; !v.Until.IsZero() {
			end = timeutil.Earlier(end, v.Until)
		}
	}
	return end
}
