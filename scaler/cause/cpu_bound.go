package cause

import (
	"fmt"

	"github.com/metapilot/metapilot/scaler/estimator"
	"github.com/metapilot/metapilot/scaler/internal/boost"
	"github.com/metapilot/metapilot/scaler/model"
)

// cpuBound detects a pod that keeps using up its CPU request, or is throttled at its limit.
func cpuBound(d *detector) model.Cause {
	c := model.Cause{
		Says: "the container is using up its CPU request or is throttled at its CPU limit", Helps: "more CPU",
		CPU: model.Helps, // More CPU would help. Says and Helps above are the finding and the remedy, as text.
	}
	for i := range d.obs.Pods {
		pod := &d.obs.Pods[i]
		used, throttled := d.cpuUsage(pod), d.exceeds(float64(pod.Throttled), throttledPercent-1)
		busy := d.needsBoost(pod, used)
		if !busy && !throttled || pod.Terminating {
			continue
		}
		c.Confidence = max(c.Confidence, mediumConfidence-5)
		if throttled || used.low >= 100 {
			c.Confidence = highConfidence - 5
		}
		if busy {
			c.Evidence = append(c.Evidence, fmt.Sprintf("%s uses %d%% to %d%% of its request of %s",
				pod.Name, used.low, used.high, model.FormatAmount(model.CPU, pod.Actual.Requests.CPU)))
		}
		if throttled {
			c.Evidence = append(c.Evidence, fmt.Sprintf("%s is throttled in %d%% of CFS periods", pod.Name, pod.Throttled))
		}
	}
	return c
}

// needsBoost reports whether a pod's CPU usage is above the threshold that triggers a temporary CPU boost.
func (d *detector) needsBoost(pod *model.Pod, used cpuRange) bool {
	trigger, _ := boost.Trigger(d.obs, d.policy, pod)
	switch {
	case d.policy.CPU.Enabled && !trigger.Enabled: // the node has idle CPU
		return false
	case estimator.CPUFollowsLoad(d.obs, d.policy): // the CPU request tracks the daily load (follow.enabled)
		return d.aboveCPUThreshold(used)
	}
	return used.known && d.exceeds(float64(used.low), float64(trigger.Above))
}
