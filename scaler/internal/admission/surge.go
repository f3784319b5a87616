package admission

import (
	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
)

// NeedsSurge reports whether a Deployment's rollout cannot proceed without an additional pod. A rollout that may delete
// a pod first can proceed even if the quota is used up.
func NeedsSurge(d *appsv1.Deployment, replicas int) bool {
	rolling := d.Spec.Strategy.RollingUpdate
	if d.Spec.Strategy.Type == appsv1.RecreateDeploymentStrategyType || rolling == nil {
		return false
	}
	// The API server has validated both values. The controller rounds them in the same way.
	unavailable, _ := intstr.GetScaledValueFromIntOrPercent(rolling.MaxUnavailable, replicas, false)
	surge, _ := intstr.GetScaledValueFromIntOrPercent(rolling.MaxSurge, replicas, true)
	return unavailable == 0 && surge > 0
}
