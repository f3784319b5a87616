package estimator

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/metapilot/metapilot/internal/format/timeutil"
	"github.com/metapilot/metapilot/scaler/model"
)

// scalable lists the resources that a scale-down can lower.
var scalable = [...]model.Resource{model.CPU, model.Memory, model.MemoryRequest, model.Replicas}

// Rollback proposes the previous size if the last scale-down (o.Lowered) is still being monitored and has caused
// trouble, such as an OOM kill or high usage. The proposals set Back, which restores that size in a single step.
func Rollback(o *model.Observed, p *model.Policy, periods *model.IdlePeriods) (all []model.Proposal) {
	if _, inWindow := RollbackWindow(o, p); !inWindow {
		return nil
	}
	s := findSymptom(o, p, periods)
	if s.message == "" {
		return nil
	}
	before := &o.Lowered.From
	for _, r := range scalable {
		if value := before.Amount(r); o.Lowered.Reduced(r, o.Size) {
			all = append(all, model.Proposal{
				Estimator: "regret", Resource: r, Value: value, Proven: before.Requests.Of(r), Urgent: true, Back: true,
				Source: s.source, Signal: s.at, Pod: s.pod,
				Says: fmt.Sprintf("rollback: %s, after the scale-down at %s", s.message, o.Lowered.At.UTC().Format(time.TimeOnly)),
			})
		}
	}
	return all
}

// RollbackWindow reports whether the last scale-down can still be rolled back, and until when. The time is zero while
// the pods do not have the smaller size yet.
func RollbackWindow(o *model.Observed, p *model.Policy) (until time.Time, inWindow bool) {
	down := &o.Lowered
	since := down.EffectiveAt()
	switch {
	case down.At.IsZero() || !slices.ContainsFunc(scalable[:], func(r model.Resource) bool { return down.Reduced(r, o.Size) }):
		return time.Time{}, false
	case since.IsZero() && down.To != o.Size: // An unrelated change came before the scale-down took effect.
		since = o.LastChange().At
	case since.IsZero():
		return time.Time{}, true
	}
	until = since.Add(p.Watch)
	return until, o.Now.Before(until)
}

// symptom is evidence that a scale-down did harm. The zero value means none.
type symptom struct {
	message, source, pod string
	at                   time.Time
}

// findSymptom returns the most serious symptom.
func findSymptom(o *model.Observed, p *model.Policy, periods *model.IdlePeriods) symptom {
	// Removing a replica moves its load to the others.
	reduced := func(r model.Resource) bool {
		return o.Lowered.Reduced(r, o.Size) || o.Lowered.Reduced(model.Replicas, o.Size)
	}
	var memory, cpu, throttling symptom
	if reduced(model.Memory) {
		memory = highUsage(o, p, model.Memory, p.Memory)
	}
	// CPU usage also counts after a memory scale-down, which makes the garbage collector work harder.
	if !CPUFollowsLoad(o, p) && !absorbsRemoval(o, p) {
		cpu = highUsage(o, p, model.CPU, p.CPU)
	}
	if reduced(model.CPU) {
		throttling = throttledPod(o, p)
	}
	return cmp.Or(killedPod(o), memory, cpu, throttling, queuedRequests(o, p, periods), unreadyPod(o), failingProbe(o, p))
}

func killedPod(o *model.Observed) symptom {
	for _, k := range slices.Backward(o.Kills) {
		if k.Cause != model.NodeOOM && !k.At.Before(o.Lowered.At.Truncate(time.Second)) { // kill times are in whole seconds
			return symptom{k.Pod + " " + k.Describe(), sourceOf(&k), k.Pod, k.At}
		}
	}
	return symptom{}
}

// queuedRequests detects a lack of APF seats after a replica was removed.
func queuedRequests(o *model.Observed, p *model.Policy, periods *model.IdlePeriods) symptom {
	since := timeutil.Later(periods.Crowded, o.Lowered.At) // Crowded is since when requests have lacked seats.
	if periods.Crowded.IsZero() || !o.Lowered.Reduced(model.Replicas, o.Size) || o.Now.Sub(since) < p.CPU.For {
		return symptom{}
	}
	return symptom{"requests have been queued or rejected with 429 since " + since.UTC().Format(time.TimeOnly), Seats, "",
		since}
}

// highUsage detects a pod whose usage has been above the scale-up threshold since the scale-down.
func highUsage(o *model.Observed, p *model.Policy, r model.Resource, trigger model.Utilization) symptom {
	current := o.Size.Amount(r)
	if !trigger.Enabled || current == 0 || o.Metrics != "" {
		return symptom{}
	}
	pod, need := busiestPod(o, p, r)
	if need.used == 0 {
		return symptom{}
	}
	need.since = timeutil.Later(need.since, o.Lowered.At) // usage before the scale-down does not count
	if pod.Usage[len(pod.Usage)-1].At.Sub(need.since) < trigger.For && need.projected == 0 {
		return symptom{}
	}
	return symptom{fmt.Sprintf("%s %s with a size of %s%s", pod.Name, need.describe(r), model.FormatAmount(r, current), need.evidence),
		string(r), pod.Name, need.since}
}

func throttledPod(o *model.Observed, p *model.Policy) symptom {
	pod, percent, since := mostThrottled(o, p)
	if pod == nil || !p.Throttling.Enabled || o.Size.Limits.CPU == 0 || since.Before(o.Lowered.At) {
		return symptom{}
	}
	return symptom{fmt.Sprintf("%s is CPU-throttled %d%% of the time", pod.Name, percent), "throttling", pod.Name, since}
}

const (
	// failureGrace is how long a pod may be unready, or the probe may fail, before that causes a rollback.
	failureGrace = time.Minute
	// rolloutGrace applies instead while new pods are starting.
	rolloutGrace = 10 * time.Minute
)

func unreadyPod(o *model.Observed) symptom {
	wait := failureGrace
	if o.Replaced || o.Restarting || o.Added.At.After(o.Lowered.At) { // A rollout or a new replica is starting pods.
		wait = rolloutGrace
	}
	for i := range o.Pods {
		pod := &o.Pods[i]
		since := timeutil.Later(pod.Turned, o.Lowered.At) // Turned is the last transition of the Ready condition.
		if !pod.Ready && !pod.Terminating && o.Now.Sub(since) >= wait {
			return symptom{pod.Name + " has not been ready since " + since.UTC().Format(time.TimeOnly), "ready", pod.Name, since}
		}
	}
	return symptom{}
}

// failingProbe detects a lasting probe failure that began right after the scale-down.
func failingProbe(o *model.Observed, p *model.Policy) symptom {
	probe, appliedAt := &o.Probe, timeutil.Later(o.Lowered.At, o.Lowered.EffectiveAt())
	beganAfterChange := p.Probe && probe.Failing && !probe.Since.Before(o.Lowered.At) && probe.Since.Sub(appliedAt) <= failureGrace
	if !beganAfterChange || probe.At.Sub(probe.Since) < failureGrace {
		return symptom{}
	}
	return symptom{"the tenant's API probe has been failing since " + probe.Since.UTC().Format(time.TimeOnly) +
		": " + probe.Says, "probe", "", probe.Since}
}
