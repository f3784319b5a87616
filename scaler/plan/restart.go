package plan

import (
	"github.com/metapilot/metapilot/internal/units"
	"github.com/metapilot/metapilot/scaler/estimator"
	"github.com/metapilot/metapilot/scaler/model"
)

// restart drafts the replacement of pods that profit from their size only then.
func restart(debt string) *draft {
	if debt == "" {
		return nil
	}
	return &draft{decision: model.Restart, reason: debt}
}

// Debt says what a restart would bring.
func Debt(o *model.Observed, p *model.Policy) string {
	for i := range o.Pods {
		pod := &o.Pods[i]
		if pod.GoMemLimit > 0 && pod.Running && !pod.Terminating && pod.Size.Limits.Memory > 0 && misled(o, p, pod) {
			return pod.Name + " still runs with GOMEMLIMIT " + model.Short(model.Memory, pod.GoMemLimit) +
				" from its old memory limit; a restart updates it"
		}
	}
	return ""
}

// misled reports whether a process runs with a GOMEMLIMIT that is too low for its limit, and has a use for more. One
// that is too high is left alone: a lower limit is a saving, which is worth no restart.
func misled(o *model.Observed, p *model.Policy, pod *model.Pod) bool {
	if pod.GoMemLimit >= units.GoMemLimit(pod.Size.Limits.Memory) {
		return false
	}
	needed := o.Now.Sub(o.Rescued) < dayLater || o.Override.Of(model.Memory) > 0
	return needed && !p.Follow || len(pod.Usage) == 0 || estimator.Peak(pod, model.Memory)*100 > pod.GoMemLimit*hardUp
}

// hardUp is from how much use of what it was told, in percent, a Go program collects garbage more often than otherwise: with GOGC at 100 its heap doubles
// between two collections (go.dev/doc/gc-guide).
const hardUp = 50
