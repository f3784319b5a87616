package profile

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/recommender/model"
	"github.com/metapilot/metapilot/recommender/source"
)

// matchesVPA reports whether the profile's algorithm must give VPA's results, and so needs the history that VPA has.
func (r *Recommender) matchesVPA(p *v1alpha1.WorkloadProfile, t target) bool {
	return r.chooseAlgorithm(p, t).algorithm.Name == "vpa"
}

// countsStartup reports whether CPU usage during startup is history. For a Job it is part of the work, or all of it.
func (r *Recommender) countsStartup(p *v1alpha1.WorkloadProfile, t target) bool {
	for _, pod := range t.pods {
		if owner := metav1.GetControllerOf(pod); owner != nil && owner.Kind == "Job" {
			return true
		}
	}
	return p.Spec.TargetRef.Kind == "Job" || r.matchesVPA(p, t)
}

// duringStartup reports whether a reading may include the CPU usage of its container's startup. That is also so between
// two runs, when a source still reports the last one.
func duringStartup(pod *corev1.Pod, reading source.Reading) bool {
	if reading.Resource != model.CPU {
		return false
	}
	for i := range pod.Status.ContainerStatuses {
		if status := &pod.Status.ContainerStatuses[i]; status.Name == reading.Container {
			running := status.State.Running
			return running == nil || model.DuringStartup(running.StartedAt.Time, reading.At, reading.Window)
		}
	}
	return false
}
