package estimator

import (
	"fmt"
	"slices"
	"time"

	"github.com/metapilot/metapilot/internal/timeutil"
	"github.com/metapilot/metapilot/scaler/model"
)

// steered lists the resources that a scale-down can lower.
var steered = [...]model.Resource{model.CPU, model.Memory, model.MemoryRequest, model.Replicas}

// Rollback proposes what a component had before it was made smaller, of all that was taken, at the first sign that it was wrong: an OOM kill, use above a
// source's threshold, a pod that is not ready. It says nothing otherwise, so it is not one of All.
func Rollback(o *model.Observed, p *model.Policy, now *model.IdlePeriods) (all []model.Proposal) {
	if _, watched := Watched(o, p); !watched {
		return nil
	}
	s := signOf(o, p, now)
	if s.says == "" {
		return nil
	}
	before := &o.Lowered.From
	for _, r := range steered {
		if value := before.Amount(r); o.Lowered.Reduced(r, o.Size) {
			all = append(all, model.Proposal{
				Estimator: "regret", Resource: r, Value: value, Proven: before.Requests.Of(r), Urgent: true, Back: true,
				Source: s.source, Signal: s.at, Pod: s.pod,
				Says: fmt.Sprintf("rollback: %s, after the scale-down at %s", s.says, o.Lowered.At.UTC().Format(time.TimeOnly)),
			})
		}
	}
	return all
}

// Watched tells whether the last step down is watched, and until when; until is zero as long as its pods have not got it.
func Watched(o *model.Observed, p *model.Policy) (until time.Time, watched bool) {
	down := &o.Lowered
	since := down.Had
	switch {
	case down.At.IsZero() || !slices.ContainsFunc(steered[:], func(r model.Resource) bool { return down.Reduced(r, o.Size) }):
		return time.Time{}, false
	case since.IsZero() && down.To != o.Size: // something else has come since, for other reasons
		since = o.Carried.At
	case since.IsZero():
		return time.Time{}, true
	}
	until = since.Add(p.Watch)
	return until, o.Now.Before(until)
}

// sign that a step down was wrong.
type sign struct {
	says, source, pod string
	at                time.Time
}

func signOf(o *model.Observed, p *model.Policy, now *model.IdlePeriods) sign {
	if s := killed(o); s.says != "" {
		return s
	}
	if s := strained(o, p, model.Memory, p.Memory); s.says != "" && shared(o, model.Memory) {
		return s
	}
	if s := strainedCPU(o, p); s.says != "" {
		return s
	}
	if s := choked(o, p); s.says != "" && shared(o, model.CPU) {
		return s
	}
	if s := unseated(o, p, now); s.says != "" {
		return s
	}
	if s := unwell(o); s.says != "" || !p.Probe {
		return s
	}
	return unanswered(o)
}

// strainedCPU ignores high usage where that is expected: with follow, much of the request is used every day.
func strainedCPU(o *model.Observed, p *model.Policy) sign {
	if Follows(o, p) || absorbsRemoval(o, p) {
		return sign{}
	}
	return strained(o, p, model.CPU, p.CPU)
}

// shared tells whether the step down left each pod with less of a resource for its clients: with less of it, or with those of a pod that went.
func shared(o *model.Observed, r model.Resource) bool {
	return o.Lowered.Reduced(r, o.Size) || o.Lowered.Reduced(model.Replicas, o.Size)
}

func killed(o *model.Observed) sign {
	for _, k := range slices.Backward(o.Kills) {
		if k.Cause != model.NodeOOM && !k.At.Before(o.Lowered.At.Truncate(time.Second)) { // kubelets tell whole seconds
			return sign{k.Pod + " " + k.Describe(), sourceOf(&k), k.Pod, k.At}
		}
	}
	return sign{}
}

// unseated: one API server fewer leaves requests without a seat.
func unseated(o *model.Observed, p *model.Policy, now *model.IdlePeriods) sign {
	since := timeutil.Later(now.Crowded, o.Lowered.At)
	if now.Crowded.IsZero() || !o.Lowered.Reduced(model.Replicas, o.Size) || o.Now.Sub(since) < p.CPU.For {
		return sign{}
	}
	return sign{"requests have been queued or rejected with 429 since " + since.UTC().Format(time.TimeOnly), Seats, "",
		since}
}

// strained: a pod has begun to use so much that the source calls for more. CPU counts after a step of memory, too: a collector of garbage with less
// memory takes more of it. Memory does not after a step of CPU: nothing needs more of it for that.
func strained(o *model.Observed, p *model.Policy, r model.Resource, source model.Utilization) sign {
	have := o.Size.Amount(r)
	if !source.Enabled || have == 0 || o.Metrics != "" {
		return sign{}
	}
	pod, need := hungriest(o, p, r)
	if need.used == 0 {
		return sign{}
	}
	need.since = timeutil.Later(need.since, o.Lowered.At) // readings are told late, so it may have begun before the step
	if pod.Usage[len(pod.Usage)-1].At.Sub(need.since) < source.For && need.projected == 0 {
		return sign{}
	}
	return sign{fmt.Sprintf("%s %s with a size of %s%s", pod.Name, need.says(r), model.Short(r, have), need.evidence),
		string(r), pod.Name, need.since}
}

// choked: a pod is throttled by its smaller limit so that the source calls for more.
func choked(o *model.Observed, p *model.Policy) sign {
	pod, percent, since := mostThrottled(o, p)
	if pod == nil || !p.Throttling.Enabled || o.Size.Limits.CPU == 0 || since.Before(o.Lowered.At) {
		return sign{}
	}
	return sign{fmt.Sprintf("%s is CPU-throttled %d%% of the time", pod.Name, percent), "throttling", pod.Name, since}
}

const (
	// patience is for how long a pod may not be ready until that is put down to its new size.
	patience = time.Minute
	// replacing is for how long so where pods are replaced, of which each begins by not being ready.
	replacing = 10 * time.Minute
)

// unwell: a pod has not been ready for some time since.
func unwell(o *model.Observed) sign {
	wait := patience
	if o.Replaced || o.Restarting || o.Added.At.After(o.Lowered.At) {
		wait = replacing
	}
	for i := range o.Pods {
		pod := &o.Pods[i]
		since := timeutil.Later(pod.Turned, o.Lowered.At)
		if !pod.Ready && !pod.Terminating && o.Now.Sub(since) >= wait {
			return sign{pod.Name + " has not been ready since " + since.UTC().Format(time.TimeOnly), "ready", pod.Name, since}
		}
	}
	return sign{}
}

// unanswered: the tenant has not answered for some time, since a moment after its pods had the smaller size. What failed before the step, or long
// after it, is not put down to it.
func unanswered(o *model.Observed) sign {
	probe, had := &o.Probe, timeutil.Later(o.Lowered.At, o.Lowered.Had)
	begun := probe.Failing && !probe.Since.Before(o.Lowered.At) && probe.Since.Sub(had) <= patience
	if !begun || probe.At.Sub(probe.Since) < patience {
		return sign{}
	}
	return sign{"the tenant's API probe has been failing since " + probe.Since.UTC().Format(time.TimeOnly) +
		": " + probe.Says, "probe", "", probe.Since}
}
