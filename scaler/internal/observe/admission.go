package observe

import (
	"context"
	"time"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/metapilot/metapilot/scaler/actuator"
	"github.com/metapilot/metapilot/scaler/internal/admission"
	"github.com/metapilot/metapilot/scaler/internal/target"
	"github.com/metapilot/metapilot/scaler/model"
)

// Admission returns the constraints that ResourceQuotas and LimitRanges put on component i. The other components count
// with the given sizes, so that scale-ups planned in the same reconcile share the quota.
func (r *Observer) Admission(ctx context.Context, all []Observation, sizes []model.Size, i int) (model.Admission, error) {
	namespace, err := admission.Read(ctx, r.cache, all[i].Component.Namespace)
	if err != nil {
		return model.Admission{}, err
	}
	components := []admission.Component{admissionComponent(&all[i], sizes[i])}
	for j := range all {
		if j != i && all[j].Component.Namespace == all[i].Component.Namespace {
			components = append(components, admissionComponent(&all[j], sizes[j]))
		}
	}
	return namespace.For(components, 0), nil
}

func admissionComponent(obs *Observation, size model.Size) admission.Component {
	c := obs.Component
	a := admission.Component{
		Workload: c.WorkloadName, Container: c.Container, Size: size, Replicas: obs.Observed.Replicas, Pods: c.Pods,
	}
	if c.Workload == nil {
		// The master-operator rolls with maxSurge 1 and maxUnavailable 0, but recreates a backup agent.
		a.Surge = c.Kind == "Deployment" && (c.Auxiliary == nil || c.Auxiliary.Backup == "")
		return a
	}
	a.Template = &actuator.Template(c.SizedWorkload()).Spec
	if d, ok := c.Workload.(*appsv1.Deployment); ok {
		a.Surge = admission.NeedsSurge(d, a.Replicas)
	}
	return a
}

// RememberRefusal adds a size that admission rejected to later observations of a component, until it may be retried.
func (r *Observer) RememberRefusal(c *target.Component, refusal model.Refusal, now time.Time) {
	r.refusals.Add(c.UID, refusal, now)
}
