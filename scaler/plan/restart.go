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
		if pod.GoMemLimit > 0 && pod.Running && !pod.Terminating && pod.Size.Limits.Memory > 0 && misled(pod, p) {
			return pod.Name + " still runs with GOMEMLIMIT " + model.Short(model.Memory, pod.GoMemLimit) +
				" from its old memory limit; a restart updates it"
		}
	}
	return ""
}

// misled: the program was told of more memory than there is, or of less. Where limits have room to spare, less matters only to a program that uses much of
// what it was told: it collects garbage for want of memory that it has.
func misled(pod *model.Pod, p *model.Policy) bool {
	right := units.GoMemLimit(pod.Size.Limits.Memory)
	if p.Follow && pod.GoMemLimit < right && len(pod.Usage) > 0 {
		return estimator.Peak(pod, model.Memory)*100 > pod.GoMemLimit*hardUp
	}
	return pod.GoMemLimit != right
}

// hardUp is from how much use of what it was told, in percent, a Go program collects garbage more often than otherwise: with GOGC at 100 its heap doubles
// between two collections (go.dev/doc/gc-guide).
const hardUp = 50
