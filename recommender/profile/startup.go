package profile

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/recommender/model"
	"github.com/metapilot/metapilot/recommender/source"
)

// matchesVPA reports whether the profile uses the vpa algorithm, whose history must be recorded exactly as VPA does.
func (r *Recommender) matchesVPA(p *v1alpha1.WorkloadProfile, t target) bool {
	return r.chooseAlgorithm(p, t).algorithm.Name == "vpa"
}

// countsStartup reports whether CPU usage during startup is added to the history. That is so for the vpa algorithm, and
// for a Job, where startup may be all of the work.
func (r *Recommender) countsStartup(p *v1alpha1.WorkloadProfile, t target) bool {
	for _, pod := range t.pods {
		if owner := metav1.GetControllerOf(pod); owner != nil && owner.Kind == "Job" {
			return true
		}
	}
	kind := p.Spec.TargetRef.Kind // A CronJob has no pods between its runs.
	return kind == "Job" || kind == "CronJob" || r.matchesVPA(p, t)
}

// duringStartup reports whether a reading may include the CPU usage of its container's startup. That is also assumed
// while the container is not running, because a source may still report its previous run.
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
