package model

import (
	"strings"
	"time"
)

// Admission is what is known about the sizes that the API server admits for a component's pods. The zero value
// admits everything.
type Admission struct {
	Constraints []Constraint
	Defaults    Size      // what LimitRanges fill in for amounts that the size leaves out
	Surge       bool      // true if a rolling update cannot proceed without one additional pod
	Refusals    []Refusal // sizes that were refused although no constraint predicted it
}

// ConstraintKind is what a Constraint bounds.
type ConstraintKind uint8

// The kinds of constraints.
const (
	MaxRequest ConstraintKind = iota
	MaxLimit
	MinRequest
	MaxRatio // the highest ratio of limit to request, in thousandths
	MaxPods
)

// Constraint is one rule of a ResourceQuota, a LimitRange or a pod's own resources.
type Constraint struct {
	Source   string // the object, such as "ResourceQuota fleet/compute"
	Field    string // its field, such as "limits.memory"
	Kind     ConstraintKind
	Resource Resource // empty for MaxPods
	Amount   int64

	Others Size // the pod's other long-running containers, for rules about whole pods
	Init   Size // the pod's largest init container, for rules about whole pods

	Quota   bool  // Amount is shared by all pods of the namespace
	Used    int64 // the part of the quota that other pods than the component's use
	Reserve int64 // the part of the quota that is kept for a surge pod of the tenant's other components
}

// Refusal is a change of size that admission rejected or rewrote.
type Refusal struct {
	From, To Size
	Granted  Size // To as rewritten by a mutating webhook; zero if To was rejected
	Message  string
	Until    time.Time // when it may be tried again
}

// Values of Plan.Source that are not a source of measurements.
const (
	SourceAdmission = "admission"  // a revert of a size that admission refused
	SourceOverride  = "override"   // spec.overrides
	SourceRestore   = "restore"    // the decided size was removed from a workload's template
	SourcePageCache = "page-cache" // the kubelet cannot lower a memory limit
)

// Override is a manually set minimum for the CPU request and the memory limit. The zero value sets no minimum.
type Override struct {
	Amounts
	Reason string
}

// Autoscalers names the HorizontalPodAutoscalers that scale a workload by the utilization of its requests.
type Autoscalers struct{ CPU, Memory string }

// Of returns the autoscaler that measures against the request of a resource, or "".
func (a Autoscalers) Of(r Resource) string {
	switch r {
	case CPU:
		return a.CPU
	case Memory, MemoryRequest:
		return a.Memory
	case Replicas:
	}
	return ""
}

// Drift describes a plain workload whose template was changed after the scaler had sized it.
type Drift struct {
	Restore Size      // the template's size with the decided amounts that were removed from it; zero if none were
	Backoff time.Time // the scaler does not overwrite the template again before this time
}

// Retry intervals after admission refused a size. ResourceQuotas and LimitRanges are watched, so their interval only
// has to outlast a stale cache. Changes to a webhook cannot be watched, so its interval is longer.
const (
	RetryQuota   = time.Minute
	RetryWebhook = 15 * time.Minute
)

// NewRefusal returns the refusal of a change at the given time, with the API server's message.
func NewRefusal(from, to Size, message string, at time.Time) Refusal {
	r := Refusal{From: from, To: to, Message: message, Until: at.Add(RetryWebhook)}
	// The wording of the ResourceQuota and LimitRanger admission plugins.
	for _, text := range [...]string{"exceeded quota", "status unknown for quota", " usage per ", "limit to request ratio per"} {
		if strings.Contains(message, text) {
			r.Until = at.Add(RetryQuota)
		}
	}
	return r
}
