package convert

import (
	"time"

	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/model"
)

// TimeToAPI truncates a time to the whole seconds that the API stores. The zero time becomes nil.
func TimeToAPI(t time.Time) *metav1.Time {
	if t.IsZero() {
		return nil
	}
	return &metav1.Time{Time: t.Truncate(time.Second)}
}

// TimeFromAPI returns the zero time for nil.
func TimeFromAPI(t *metav1.Time) time.Time {
	if t == nil {
		return time.Time{}
	}
	return t.Time
}

// KillsToAPI converts OOM kills.
func KillsToAPI(kills []model.Kill) (out []v1alpha1.OOMKill) {
	for _, k := range kills {
		out = append(out, v1alpha1.OOMKill{
			Pod: k.Pod, Container: k.Container, Time: metav1.NewTime(k.At), Limit: k.Limit, Cause: string(k.Cause), Used: k.Used,
			RequestAtKill: k.Request, Unlabeled: k.Unlabeled,
		})
	}
	return out
}

// KillFromAPI converts one OOM kill.
func KillFromAPI(k v1alpha1.OOMKill) model.Kill {
	return model.Kill{
		Pod: k.Pod, Container: k.Container, At: k.Time.Time, Limit: k.Limit, Cause: model.KillCause(k.Cause), Used: k.Used,
		Request: k.RequestAtKill, Unlabeled: k.Unlabeled,
	}
}

// CausesToAPI converts diagnosed causes. The caller sets their start times.
func CausesToAPI(causes []model.Cause) (out []v1alpha1.Cause) {
	for i := range causes {
		c := &causes[i]
		out = append(out, v1alpha1.Cause{
			Type: c.Type, ConfidencePercent: int32(c.Confidence), Says: c.Says, Helps: c.Helps, Evidence: c.Evidence,
			Mends: c.CPU == model.Helps || c.Memory == model.Helps, // whether scaling resolves the cause
		})
	}
	return out
}

// CauseStartTimes returns, by type, since when each cause has been reported.
func CauseStartTimes(causes []v1alpha1.Cause) map[string]time.Time {
	since := make(map[string]time.Time, len(causes))
	for i := range causes {
		since[causes[i].Type] = TimeFromAPI(causes[i].Since)
	}
	return since
}

// IdleToAPI converts the idle periods of a component. It returns nil if no resource is idle.
func IdleToAPI(s *model.IdlePeriods) *v1alpha1.Idle {
	idle := v1alpha1.Idle{
		CPU: idleToAPI(s, model.CPU), Memory: idleToAPI(s, model.Memory), Replicas: idleToAPI(s, model.Replicas),
		MemoryRequest: idleToAPI(s, model.MemoryRequest),
	}
	if idle == (v1alpha1.Idle{}) {
		return nil
	}
	return &idle
}

func idleToAPI(s *model.IdlePeriods, r model.Resource) *v1alpha1.IdleResource {
	idle := s.Of(r)
	if idle.Since.IsZero() {
		return nil
	}
	return &v1alpha1.IdleResource{
		Since: *TimeToAPI(idle.Since), Seen: *TimeToAPI(idle.Seen), Unknown: TimeToAPI(idle.Unknown),
		Highest: *QuantityToAPI(r, idle.Highest),
	}
}

// IdleFromAPI converts the idle periods that an earlier reconcile stored.
func IdleFromAPI(idle *v1alpha1.Idle) model.IdlePeriods {
	if idle == nil {
		return model.IdlePeriods{}
	}
	return model.IdlePeriods{
		CPU:           idleFromAPI(idle.CPU, model.CPU),
		Memory:        idleFromAPI(idle.Memory, model.Memory),
		MemoryRequest: idleFromAPI(idle.MemoryRequest, model.MemoryRequest),
		Replicas:      idleFromAPI(idle.Replicas, model.Replicas),
	}
}

func idleFromAPI(idle *v1alpha1.IdleResource, r model.Resource) model.Idle {
	if idle == nil {
		return model.Idle{}
	}
	return model.Idle{
		Since: idle.Since.Time, Seen: idle.Seen.Time, Unknown: TimeFromAPI(idle.Unknown),
		Highest: QuantityFromAPI(r, &idle.Highest),
	}
}

// ScaleToAPI converts the scale of a tenant's cluster. It returns nil if the scale is unknown.
func ScaleToAPI(s *model.Scale) *v1alpha1.ClusterScale {
	if s.Unknown != "" || s.At.IsZero() {
		return nil
	}
	return &v1alpha1.ClusterScale{
		At: *TimeToAPI(s.At), Nodes: s.Nodes, Pods: s.Pods, Objects: s.Objects,
		Bytes: *resource.NewQuantity(s.Bytes, resource.BinarySI), Requests: s.Requests,
	}
}

// ScaleFromAPI converts the scale of a tenant's cluster. It returns the zero value for nil.
func ScaleFromAPI(s *v1alpha1.ClusterScale) model.Scale {
	if s == nil {
		return model.Scale{}
	}
	return model.Scale{
		At: s.At.Time, Nodes: s.Nodes, Pods: s.Pods, Objects: s.Objects, Bytes: s.Bytes.Value(), Requests: s.Requests,
	}
}

// ProbeToAPI converts the result of a tenant's API probe.
func ProbeToAPI(p *model.Probe) *v1alpha1.ProbeStatus {
	switch {
	case !p.Asked: // Probes are disabled.
		return &v1alpha1.ProbeStatus{State: v1alpha1.ProbeOff, Says: "API probes are disabled (--probe-period 0)"}
	case p.Unknown != "":
		return &v1alpha1.ProbeStatus{State: v1alpha1.ProbeUnknown, Says: p.Unknown}
	case p.Failing:
		return &v1alpha1.ProbeStatus{State: v1alpha1.ProbeFailing, Since: TimeToAPI(p.Since), Says: p.Says}
	default:
		return &v1alpha1.ProbeStatus{State: v1alpha1.ProbeAnswers, Since: TimeToAPI(p.Since)}
	}
}

// BoostsToAPI converts CPU boosts.
func BoostsToAPI(boosts []model.Boost) (all []v1alpha1.Boost) {
	for _, b := range boosts {
		all = append(all, v1alpha1.Boost{
			Pod: b.Pod, UID: types.UID(b.UID), CPU: *resource.NewMilliQuantity(b.CPU, resource.DecimalSI),
			Source: b.Source, Reason: b.Reason, EndTime: *TimeToAPI(b.Until), DryRun: b.DryRun,
		})
	}
	return all
}

// BoostsFromAPI is the inverse of BoostsToAPI.
func BoostsFromAPI(boosts []v1alpha1.Boost) (all []model.Boost) {
	for _, b := range boosts {
		all = append(all, model.Boost{
			Pod: b.Pod, UID: string(b.UID), CPU: b.CPU.MilliValue(),
			Source: b.Source, Reason: b.Reason, Until: b.EndTime.Time, DryRun: b.DryRun,
		})
	}
	return all
}
