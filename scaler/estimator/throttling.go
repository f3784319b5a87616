package estimator

import (
	"fmt"
	"slices"
	"time"

	"github.com/metapilot/metapilot/internal/format/timeutil"
	"github.com/metapilot/metapilot/scaler/model"
)

// minIncreasePercent is the smallest increase, because the limit hides how much CPU a throttled container would use.
const minIncreasePercent = 25

// Throttling raises the CPU request of a throttled container by the share of time that it is throttled; the limit
// grows with the request. It abstains for a container without a CPU limit.
func Throttling(o *model.Observed, p *model.Policy) model.Proposal {
	request := o.Size.Requests.CPU
	switch {
	case !p.Throttling.Enabled:
		return abstain(model.CPU, disabled("sources.throttling"))
	case o.Size.Limits.CPU == 0:
		return abstain(model.CPU, "the container has no CPU limit, so it cannot be throttled")
	case request == 0:
		return abstain(model.CPU, "the container has no CPU request to scale its limit with")
	}
	pod, percent, since := mostThrottled(o, p)
	if i := slices.IndexFunc(o.Pods, func(pod model.Pod) bool { return pod.Running && pod.Throttled < 0 }); pod == nil && i >= 0 {
		return abstain(model.CPU, "the kubelet has reported no throttling metrics for "+o.Pods[i].Name)
	}
	if pod == nil {
		return abstain(model.CPU, "no pod is throttled above sources.throttling.abovePercent for long enough")
	}
	return model.Proposal{
		Resource: model.CPU, Value: request * (100 + max(percent, minIncreasePercent)) / 100,
		Source: "throttling", Signal: since, Pod: pod.Name,
		Says: fmt.Sprintf("%s has been throttled at its CPU limit of %s since %s, now for %d%% of the time",
			pod.Name, model.FormatAmount(model.CPU, o.Size.Limits.CPU), since.UTC().Format(time.TimeOnly), percent),
	}
}

// mostThrottled returns the most throttled pod among those that have been throttled for long enough.
func mostThrottled(o *model.Observed, p *model.Policy) (pod *model.Pod, percent int64, since time.Time) {
	for i := range o.Pods {
		n := len(o.Pods[i].Throttling)
		if n == 0 || o.Pods[i].Terminating {
			continue
		}
		last := o.Pods[i].Throttling[n-1]
		began := throttledSince(o, &o.Pods[i], p.Throttling.Above)
		if !began.IsZero() && last.At.Sub(began) >= p.Throttling.For && last.Percent > percent {
			pod, percent, since = &o.Pods[i], last.Percent, began
		}
	}
	return pod, percent, since
}

// throttledSince returns when uninterrupted throttling above the given percentage began, or zero. Samples from before
// the last resize are ignored, because they were taken under another limit.
func throttledSince(o *model.Observed, pod *model.Pod, above int64) (since time.Time) {
	changed := timeutil.Later(o.Grown, o.Shrunk) // the last scale-up or scale-down
	for i := len(pod.Throttling) - 1; i >= 0; i-- {
		t := &pod.Throttling[i]
		began := t.At.Add(-t.Over)
		if t.Percent <= above || began.Before(changed) {
			break
		}
		since = began
	}
	return since
}
