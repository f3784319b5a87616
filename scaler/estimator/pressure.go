package estimator

import (
	"fmt"
	"slices"
	"time"

	"github.com/metapilot/metapilot/scaler/model"
)

// MemoryPressure proposes a larger limit for a container that is at its memory limit and suffers from it without being
// OOM-killed. The kernel kills only when reclaim makes no progress at all, so thrashing can last for minutes.
func MemoryPressure(o *model.Observed, p *model.Policy) model.Proposal {
	limit := o.Size.Limits.Memory
	switch {
	case !p.Pressure.Enabled:
		return abstain(model.Memory, disabled("sources.pressure"))
	case limit == 0:
		return abstain(model.Memory, "the container has no memory limit")
	case len(o.PressureRescues) >= model.MaxPressureRescues && o.Now.Sub(o.PressureRescues[0]) < p.RepeatWithin:
		return abstain(model.Memory, fmt.Sprintf("the limit was already raised %d times for memory pressure within %s",
			len(o.PressureRescues), model.ShortDuration(p.RepeatWithin)))
	}
	for i := range o.Pods {
		pod := &o.Pods[i]
		if pod.Actual.Limits.Memory < limit {
			continue // this pod's resize to the larger limit is still pending
		}
		if symptom, at := Pressure(o, p, pod); symptom != "" {
			return model.Proposal{
				Resource: model.Memory, Value: limit / 100 * p.Pressure.Factor, Proven: limit, Urgent: true,
				Source: model.PressureSource, Signal: at, Pod: pod.Name,
				Says: fmt.Sprintf("%s: scaling to %d%% of %s", symptom, p.Pressure.Factor, model.FormatAmount(model.Memory, limit)),
			}
		}
	}
	return abstain(model.Memory, "no container is under memory pressure")
}

// UnderPressure describes the first pod that is under memory pressure at the limit it has now; empty if none is.
func UnderPressure(o *model.Observed, p *model.Policy) string {
	for i := range o.Pods {
		if symptom, _ := Pressure(o, p, &o.Pods[i]); symptom != "" {
			return symptom
		}
	}
	return ""
}

// Pressure describes a pod's symptom of memory pressure and when it was measured, or returns "" if there is none. High
// usage alone is not a symptom, because the page cache fills any limit.
func Pressure(o *model.Observed, p *model.Policy, pod *model.Pod) (symptom string, at time.Time) {
	used, at := workingSet(pod)
	limit := pod.Actual.Limits.Memory
	if !pod.Running || pod.Terminating || !model.NearLimit(used, limit, p.Pressure.Threshold()) {
		return "", time.Time{}
	}
	symptom = symptomOf(o, p, pod)
	if symptom == "" {
		return "", time.Time{}
	}
	return fmt.Sprintf("%s uses %s of its %s limit and %s",
		pod.Name, model.FormatAmount(model.Memory, used), model.FormatAmount(model.Memory, limit), symptom), at
}

// workingSet returns the pod's memory usage from the kubelet or from the metrics API, whichever sample is newer.
func workingSet(pod *model.Pod) (int64, time.Time) {
	if n := len(pod.Usage); n > 0 && pod.Usage[n-1].At.After(pod.Reclaim.At) {
		return pod.Usage[n-1].Memory, pod.Usage[n-1].At
	}
	return pod.Reclaim.WorkingSet, pod.Reclaim.At
}

func symptomOf(o *model.Observed, p *model.Policy, pod *model.Pod) string {
	r := &pod.Reclaim
	switch servesRequests := o.Quorum || o.Component == "kube-apiserver"; {
	case r.Thrashing():
		return fmt.Sprintf("is thrashing (%d major page faults/s, %d limit hits/s, stalled %d%% of the time)",
			r.MajorFaults, r.LimitHits, r.StalledPercent)
	case !pod.Ready:
		return "is not ready"
	case !p.Probe || !servesRequests: // The tenant's probe is disabled, or says nothing about this component.
	case o.Probe.Failing:
		return "the tenant's API probe is failing"
	case o.Probe.Slow:
		return "the tenant's API latency is high"
	}
	return ""
}

// Eviction proposes a memory request that covers what an evicted container used. The kubelet evicts pods that exceed
// their request first, and the scheduler places pods by it. The limit grows only if the request would not fit below it.
func Eviction(o *model.Observed, p *model.Policy) model.Proposal {
	if !p.Pressure.Enabled {
		return abstain(model.Memory, disabled("sources.pressure"))
	}
	for _, k := range slices.Backward(o.Kills) {
		if k.Cause != model.Evicted || o.Now.Sub(k.At) > p.RepeatWithin || k.Used <= o.Size.Requests.Memory {
			continue
		}
		request := k.Used / 100 * model.HeadroomPercent
		proposal := model.Proposal{
			Resource: model.MemoryRequest, Value: request, Proven: request, Urgent: true,
			Source: model.PressureSource, Signal: k.At, Pod: k.Pod,
			Says: fmt.Sprintf("%s %s: raising the request to %d%% of that", k.Pod, k.Describe(), model.HeadroomPercent),
		}
		switch limit := o.Size.Limits.Memory; {
		case limit == 0:
			proposal.Resource = model.Memory
		case request >= limit:
			proposal.Resource, proposal.Value = model.Memory, max(request, k.Used/100*p.Pressure.Factor)
		}
		return proposal
	}
	return abstain(model.Memory, "no pod was evicted for exceeding its memory request")
}

// limitKills returns the kills that show a memory limit to be too low, leaving out those of disabled sources.
func limitKills(o *model.Observed, p *model.Policy) []model.Kill {
	ignored := func(k model.Kill) bool {
		counts := k.Cause == "" && p.OOM || k.Cause == model.ExitAtLimit && p.Pressure.Enabled // An OOM kill has no Cause.
		return !counts
	}
	if !slices.ContainsFunc(o.Kills, ignored) {
		return o.Kills
	}
	return slices.DeleteFunc(slices.Clone(o.Kills), ignored)
}

// sourceOf returns the source for a kill: oom for a plain OOM kill, and pressure for any other termination.
func sourceOf(k *model.Kill) string {
	if k.Cause == "" {
		return model.OOMSource
	}
	return model.PressureSource
}

// killedByNode reports whether the last kill at the current limit happened because the node ran out of memory.
func killedByNode(o *model.Observed) bool {
	last := lastKillAt(o.Kills, o.Size.Limits.Memory)
	return last >= 0 && o.Kills[last].Cause == model.NodeOOM
}
