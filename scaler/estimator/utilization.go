package estimator

import (
	"fmt"
	"math"
	"time"

	"github.com/metapilot/metapilot/scaler/internal/boost"
	"github.com/metapilot/metapilot/scaler/model"
)

// CPU proposes the request that brings the busiest pod back to its target utilization (see boost.Trigger). The proposal
// is normally a temporary boost. It changes the size if the request follows the load, or if no boost is possible and
// the user has set a CPU limit or a threshold.
func CPU(o *model.Observed, p *model.Policy) model.Proposal {
	trigger, target := CPUSource(o, p)
	proposal := byUtilization(o, p, model.CPU, trigger, target)
	userConfigured := o.Size.Limits.CPU > 0 || p.CPU.Above > 0
	proposal.Temporary = !CPUFollowsLoad(o, p) && (boost.Possible(o) || !userConfigured)
	return proposal
}

// triggerOf returns the scale-up threshold for one pod, and any evidence of CPU contention.
func triggerOf(o *model.Observed, p *model.Policy, r model.Resource, pod *model.Pod) (model.Utilization, string) {
	switch {
	case r != model.CPU:
		return p.Memory, ""
	case CPUFollowsLoad(o, p):
		trigger, _ := CPUSource(o, p)
		return trigger, ""
	}
	return boost.Trigger(o, p, pod)
}

// Memory proposes the limit that brings the fullest pod back to its target utilization. It also reacts to growth that
// would reach the limit soon.
func Memory(o *model.Observed, p *model.Policy) model.Proposal {
	return byUtilization(o, p, model.Memory, p.Memory, p.MemoryTarget)
}

// ScaleUpThresholds returns the thresholds, in millicores and bytes, above which a pod's usage triggers a scale-up.
func ScaleUpThresholds(o *model.Observed, p *model.Policy) model.Amounts {
	threshold := func(r model.Resource, u model.Utilization) int64 {
		if current := o.Size.Amount(r); p.Estimate && u.Enabled && current > 0 {
			return current * u.Above / 100
		}
		return math.MaxInt64
	}
	cpu, _ := CPUSource(o, p)
	return model.Amounts{CPU: threshold(model.CPU, cpu), Memory: threshold(model.Memory, p.Memory)}
}

func byUtilization(
	o *model.Observed, p *model.Policy, r model.Resource, trigger model.Utilization, target int64,
) model.Proposal {
	current := o.Size.Amount(r)
	switch {
	case !p.Estimate: // estimators.utilization.enabled
		return abstain(r, disabled("estimators.utilization"))
	case !trigger.Enabled:
		return abstain(r, disabled("sources."+string(r)))
	case current == 0:
		return abstain(r, "the container has no request or limit for this resource")
	case o.Metrics != "":
		return abstain(r, "usage metrics are unavailable")
	}
	pod, need := busiestPod(o, p, r)
	switch {
	case need.used > 0: // A pod needs more, so there is no reason to abstain.
	case r == model.CPU && p.CPU.Above == 0 && peak(o.Pods, r) > current:
		return abstain(r, "no pod is above its request for long enough while it waits for CPU or its node is busy")
	default:
		return abstain(r, "no pod is above the utilization threshold for long enough")
	}
	return model.Proposal{
		Resource: r, Value: need.used * 100 / target, Proven: need.now, Source: string(r), Signal: need.since, Pod: pod.Name,
		Says: fmt.Sprintf("%s %s, %d%% of %s%s: scaling to %d%% utilization", pod.Name, need.describe(r), need.used*100/current,
			model.FormatAmount(r, current), need.evidence, target),
	}
}

// demand is the usage of a pod that triggers a scale-up.
type demand struct {
	used      int64 // current or projected usage; zero if the pod triggers nothing
	now       int64 // current usage
	since     time.Time
	projected time.Duration // how far ahead used is projected, or zero
	evidence  string        // evidence of CPU contention, as a clause that starts with a comma; may be empty
}

func (d demand) describe(r model.Resource) string {
	if d.projected > 0 {
		return fmt.Sprintf("uses %s and is projected to use %s in %s", model.FormatAmount(r, d.now), model.FormatAmount(r, d.used),
			model.ShortDuration(d.projected))
	}
	return fmt.Sprintf("uses %s (above the threshold since %s)",
		model.FormatAmount(r, d.used), d.since.UTC().Format(time.TimeOnly))
}

// busiestPod returns the pod with the largest demand. The mean would be too low, because clients spread unevenly.
func busiestPod(o *model.Observed, p *model.Policy, r model.Resource) (*model.Pod, demand) {
	var largest demand
	var busiest *model.Pod
	for i := range o.Pods {
		trigger, evidence := triggerOf(o, p, r, &o.Pods[i])
		if d := demandOf(&o.Pods[i], r, trigger, o.Size.Amount(r)); d.used > largest.used {
			if evidence != "" {
				d.evidence = ", and " + evidence
			}
			largest, busiest = d, &o.Pods[i]
		}
	}
	return busiest, largest
}

// demandOf returns a pod's demand if it has been above the threshold for long enough, or will soon reach its limit.
func demandOf(pod *model.Pod, r model.Resource, trigger model.Utilization, current int64) demand {
	if len(pod.Usage) == 0 || !trigger.Enabled {
		return demand{}
	}
	last := pod.Usage[len(pod.Usage)-1]
	d := demand{now: usageOf(last, r), since: last.At}
	if since := aboveSince(pod.Usage, r, current*trigger.Above); !since.IsZero() && last.At.Sub(since) >= trigger.For {
		d.used, d.since = d.now, since
	}
	if trigger.Projection == 0 || d.now*100 < current*trendFloor {
		return d
	}
	if ahead := project(pod.Usage, trigger.Projection); ahead > current && ahead > d.used {
		d.used, d.projected = ahead, trigger.Projection
	}
	return d
}

// aboveSince returns when the current run of samples above threshold/100 began, or zero if the last one is not above.
func aboveSince(usage []model.Sample, r model.Resource, threshold int64) (since time.Time) {
	for i := len(usage) - 1; i >= 0 && usageOf(usage[i], r)*100 > threshold; i-- {
		since = usage[i].At
	}
	return since
}

func usageOf(s model.Sample, r model.Resource) int64 {
	if r == model.CPU {
		return s.CPU
	}
	return s.Memory
}

// Minimums for trusting a memory trend.
const (
	trendSamples = 8
	trendSpan    = 3 * time.Minute
	trendFit     = 0.8 // coefficient of determination
	trendFloor   = 50  // percent of the limit in use; a starting process also grows steadily
)

// project extrapolates memory usage linearly. It returns zero unless there is a clear upward trend.
func project(usage []model.Sample, ahead time.Duration) int64 {
	first, last := usage[0], usage[len(usage)-1]
	if len(usage) < trendSamples || last.At.Sub(first.At) < trendSpan {
		return 0
	}
	slope, fit := LinearFit(usage)
	if slope <= 0 || fit < trendFit {
		return 0
	}
	return last.Memory + int64(slope*ahead.Seconds())
}

// LinearFit returns the least-squares slope of memory usage in bytes per second, and its coefficient of determination.
func LinearFit(usage []model.Sample) (slope, fit float64) {
	var x, y, xx, xy, yy float64
	for _, s := range usage {
		// Time.Sub is avoided because its overflow check would take a tenth of a replay's time.
		t, m := time.Duration(s.At.UnixNano()-usage[0].At.UnixNano()).Seconds(), float64(s.Memory-usage[0].Memory)
		x, y, xx, xy, yy = x+t, y+m, xx+t*t, xy+t*m, yy+m*m
	}
	n := float64(len(usage))
	covariance, varianceX, varianceY := n*xy-x*y, n*xx-x*x, n*yy-y*y
	if varianceX == 0 || varianceY == 0 {
		return 0, 0
	}
	return covariance / varianceX, covariance * covariance / (varianceX * varianceY)
}

// peak returns the highest Peak of the pods.
func peak(pods []model.Pod, r model.Resource) (highest int64) {
	for i := range pods {
		highest = max(highest, Peak(&pods[i], r))
	}
	return highest
}

// Peak returns a pod's highest usage in its samples, which cover the last 15 minutes.
func Peak(pod *model.Pod, r model.Resource) int64 {
	var cpu, memory int64
	for i := range pod.Usage {
		cpu, memory = max(cpu, pod.Usage[i].CPU), max(memory, pod.Usage[i].Memory)
	}
	return usageOf(model.Sample{CPU: cpu, Memory: memory}, r)
}
