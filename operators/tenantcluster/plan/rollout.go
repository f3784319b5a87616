package plan

import (
	"math"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/operators/tenantcluster/internal/config"
)

// exitSeconds is the time that an API server gets to exit after its last request.
const exitSeconds = 15

// shutdownSteps are the flags for which a stopping API server waits, one after the other, with their defaults in seconds.
var shutdownSteps = map[string]float64{
	"shutdown-delay-duration": config.ShutdownDelay, "shutdown-watch-termination-grace-period": config.WatchDrain, "request-timeout": 60,
}

// gracePeriod returns how many seconds an API server with these arguments can take to stop.
func gracePeriod(args []string) int64 {
	total := float64(exitSeconds)
	for name, seconds := range shutdownSteps {
		for _, arg := range args {
			value, found := strings.CutPrefix(arg, "--"+name+"=")
			if d, err := time.ParseDuration(value); found && err == nil {
				seconds = max(0, math.Ceil(d.Seconds()))
			}
		}
		total += seconds
	}
	return int64(total)
}

func addReadinessGates(o Observed, pod *corev1.PodSpec) {
	if rollout := o.Tenant.Spec.Expose.Rollout; rollout != nil {
		for _, gate := range rollout.ReadinessGates {
			pod.ReadinessGates = append(pod.ReadinessGates, corev1.PodReadinessGate{ConditionType: corev1.PodConditionType(gate)})
		}
	}
}

// evictableVolumesAnnotation lists the emptyDirs that do not keep cluster-autoscaler from evicting a pod.
const evictableVolumesAnnotation = "cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes"

// allowEviction is for stateless pods. A user's own value stays.
func allowEviction(t *corev1.PodTemplateSpec) {
	var names []string
	for _, volume := range t.Spec.Volumes {
		if volume.EmptyDir != nil {
			names = append(names, volume.Name)
		}
	}
	if _, set := t.Annotations[evictableVolumesAnnotation]; !set {
		t.Annotations[evictableVolumesAnnotation] = strings.Join(slices.Sorted(slices.Values(names)), ",")
	}
}
