package plan

import (
	"time"

	"github.com/metapilot/metapilot/internal/format/units"
	"github.com/metapilot/metapilot/scaler/estimator"
	"github.com/metapilot/metapilot/scaler/model"
)

// restart drafts a rolling restart, if there is a reason for one.
func restart(why string) *draft {
	if why == "" {
		return nil
	}
	return &draft{decision: model.Restart, reason: why}
}

// RestartReason returns a message if a pod needs a restart because its GOMEMLIMIT is outdated, and otherwise "".
func RestartReason(o *model.Observed, p *model.Policy) string {
	for i := range o.Pods {
		pod := &o.Pods[i]
		if pod.GoMemLimit > 0 && pod.Running && !pod.Terminating && pod.Size.Limits.Memory > 0 && needsHigherGoMemLimit(o, p, pod) {
			return pod.Name + " still runs with GOMEMLIMIT " + model.FormatAmount(model.Memory, pod.GoMemLimit) +
				" from its old memory limit; a restart updates it"
		}
	}
	return ""
}

// needsHigherGoMemLimit reports whether a process runs with a GOMEMLIMIT that is too low for its limit, and needs more
// memory. A GOMEMLIMIT that is too high is left alone, because saving memory does not justify a restart.
func needsHigherGoMemLimit(o *model.Observed, p *model.Policy, pod *model.Pod) bool {
	if pod.GoMemLimit >= units.GoMemLimit(pod.Size.Limits.Memory) {
		return false
	}
	// The memory is known to be needed if the limit was raised in an emergency (Rescued) or by an override.
	needed := o.Now.Sub(o.Rescued) < 24*time.Hour || o.Override.Of(model.Memory) > 0
	return needed && !p.Follow || len(pod.Usage) == 0 || estimator.Peak(pod, model.Memory)*100 > pod.GoMemLimit*gcPressurePercent
}

// gcPressurePercent is the usage, in percent of GOMEMLIMIT, from which Go collects garbage more often than usual. With
// GOGC=100 the heap doubles between collections.
const gcPressurePercent = 50
