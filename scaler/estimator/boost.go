package estimator

import (
	"fmt"
	"slices"
	"time"

	"github.com/metapilot/metapilot/internal/timeutil"
	"github.com/metapilot/metapilot/scaler/internal/boost"
	"github.com/metapilot/metapilot/scaler/model"
)

// startup proposes a CPU boost for a component that starts on a busy node. It does not wait for usage samples: they
// come too late, and a starved container uses little.
func startup(o *model.Observed, p *model.Policy) model.Proposal {
	have, want := o.Size.Requests.CPU, boost.StartupRequest(o)
	switch {
	case !p.CPU.Enabled:
		return abstain(model.CPU, disabled("sources.cpu"))
	case !boost.InPlace(o):
		return abstain(model.CPU, "changing the request would replace the pods")
	case have == 0 || have >= want:
		return abstain(model.CPU, "the request needs no boost for a start")
	case slices.ContainsFunc(o.Pods, resizing(o)):
		return abstain(model.CPU, "another resize is in progress")
	}
	for i := range o.Pods {
		pod := &o.Pods[i]
		if why := boost.SlowStart(pod, o.Now); why != "" && pod.Started.After(o.Boosted) { // once for each start
			return model.Proposal{
				Resource: model.CPU, Value: want, Source: boost.SourceStartup, Signal: pod.Started, Pod: pod.Name,
				Says: fmt.Sprintf("%s is starting and %s", pod.Name, why),
			}
		}
	}
	return abstain(model.CPU, "no pod is starting on a busy node")
}

// saturation proposes a CPU boost that undoes the scale-down of a small request while its node has no idle CPU.
// For a request that is large enough, it is a floor.
func saturation(o *model.Observed, p *model.Policy) model.Proposal {
	have, want := o.Size.Requests.CPU, boost.SaturationRequest(o)
	switch {
	case !p.CPU.Enabled:
		return abstain(model.CPU, disabled("sources.cpu"))
	case !boost.InPlace(o):
		return abstain(model.CPU, "changing the request would replace the pods")
	case have == 0 || want == 0:
		return abstain(model.CPU, "the request needs no boost on a saturated node")
	}
	i := slices.IndexFunc(o.Pods, func(pod model.Pod) bool { return boost.Saturated(&pod) != "" })
	if i < 0 {
		return abstain(model.CPU, "no pod is on a saturated node")
	}
	pod := &o.Pods[i]
	if want*100 < have*(100+p.Tolerance) || slices.ContainsFunc(o.Pods, resizing(o)) {
		return model.Proposal{
			Resource: model.CPU, Value: min(have, want), Floor: true, Source: boost.SourceSaturation,
			Says: boost.Saturated(pod) + ", so the request is not lowered below " + model.Short(model.CPU, min(have, want)),
		}
	}
	return model.Proposal{
		Resource: model.CPU, Value: want, Source: boost.SourceSaturation, Signal: o.Now, Pod: pod.Name,
		Says: boost.Saturated(pod) + ", so " + pod.Name + " would wait too long for its turn",
	}
}

func resizing(o *model.Observed) func(model.Pod) bool {
	return func(pod model.Pod) bool { return pod.Running && !pod.Terminating && pod.Actual != o.Size.Pod() }
}

// release proposes the next step back from a CPU boost: half of the request, but no less than recent usage needs.
// Proven is the request at which the boost is over.
func release(o *model.Observed, p *model.Policy) model.Proposal {
	have, base := o.Size.Requests.CPU, boost.Base(o)
	if base == 0 {
		return abstain(model.CPU, "there is no CPU boost")
	}
	base = max(base, p.Min.CPU, o.Override.Of(model.CPU))
	if p.Profile && premature(o, model.CPU) == "" {
		base = max(base, wanted(o, p, model.CPU))
	}
	if base = wholeCPU(base); base >= have {
		return abstain(model.CPU, "the boosted request is needed")
	}
	wait, field := releaseWait(o, p)
	if o.Now.Sub(timeutil.Later(o.Boosted, o.Released)) < wait || o.Now.Sub(o.Grown) < p.BoostCooldown {
		return abstain(model.CPU, fmt.Sprintf("the CPU boost from %s is reduced %s after the last resize (%s)",
			model.Short(model.CPU, base), model.ShortDuration(wait), field))
	}
	if why := unmeasuredPods(o); why != "" {
		return abstain(model.CPU, why)
	}
	next := wholeCPU(max(base, have/2, stillNeeded(o, p, base)))
	if next > base && (have-next)*100 < have*p.Tolerance {
		return abstain(model.CPU, "the CPU boost is still needed")
	}
	return model.Proposal{
		Resource: model.CPU, Value: next, Proven: base, Less: true, Source: boost.SourceRelease,
		Says: "the CPU boost is no longer needed; returning to " + model.Short(model.CPU, base),
	}
}

// releaseWait keeps a boost longer if it was needed again soon after a reduction, so that it does not flap.
func releaseWait(o *model.Observed, p *model.Policy) (wait time.Duration, field string) {
	if o.Boosted.After(o.Released) && o.Boosted.Sub(o.Released) < p.Watch && p.DownCooldown > p.BoostCooldown {
		return p.DownCooldown, "cooldown.down, because it was needed again"
	}
	return p.BoostCooldown, "cooldown.boost"
}

// stillNeeded is the request that usage within cooldown.boost needs; zero if the base would do.
func stillNeeded(o *model.Observed, p *model.Policy, base int64) (need int64) {
	trigger := boost.UsageTrigger(o, p)
	for i := range o.Pods {
		pod := &o.Pods[i]
		if pod.Throttled > p.Throttling.Above || boost.SlowStart(pod, o.Now) != "" {
			return o.Size.Requests.CPU
		}
		if boost.Saturated(pod) != "" {
			need = max(need, boost.SaturationRequest(o))
		}
		if contended, _ := boost.Trigger(o, p, pod); !contended.Enabled && boost.ReservesMean(o, p) {
			continue // usage is above the mean half of the time
		}
		for j, s := range pod.Usage {
			recent := j == len(pod.Usage)-1 || o.Now.Sub(s.At) < p.BoostCooldown
			if recent && s.CPU*100 > base*trigger.Above {
				need = max(need, ample(s.CPU, trigger, p.CPUTarget))
			}
		}
	}
	return need
}

// wholeCPU rounds up as package plan does.
func wholeCPU(millicores int64) int64 { return up(millicores, coarsest) * coarsest }
