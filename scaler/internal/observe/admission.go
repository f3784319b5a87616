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
	components := make([]admission.Component, len(all))
	for j := range all {
		components[j] = admissionComponent(&all[j], sizes[j])
	}
	return namespace.For(components, i), nil
}

func admissionComponent(obs *Observation, size model.Size) admission.Component {
	c := obs.Component
	a := admission.Component{Container: c.Container, Size: size, Replicas: obs.Observed.Replicas, Pods: c.Pods}
	if c.Workload == nil {
		a.Surge = c.Kind == "Deployment" // the master-operator rolls with maxSurge 1 and maxUnavailable 0
		return a
	}
	a.Template = &actuator.Template(c.Workload).Spec
	if d, ok := c.Workload.(*appsv1.Deployment); ok {
		a.Surge = admission.NeedsSurge(d, a.Replicas)
	}
	return a
}

// RememberRefusal adds a size that admission rejected to later observations of a component, until it may be retried.
func (r *Observer) RememberRefusal(c *target.Component, refusal model.Refusal, now time.Time) {
	r.refusals.Add(c.UID, refusal, now)
}
