package pressure

import (
	"regexp"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/metapilot/metapilot/internal/sizing/podresize"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/source"
)

// eviction records a pod that the kubelet evicted because its node was short of memory. The Source keeps this record
// because the StatefulSet controller deletes an evicted pod at once, often before the next reconcile.
type eviction struct {
	pod              *corev1.Pod
	at               time.Time
	usageByContainer map[string]int64 // memory usage in bytes of each container that exceeded its request
}

// usagePattern extracts a container's name and memory usage from the kubelet's eviction message. The format is
// containerMessageFmt in k8s.io/kubernetes/pkg/kubelet/eviction.
var usagePattern = regexp.MustCompile(`Container (\S+) was using (\S+), request is \S+, has larger consumption of memory\.`)

// disruptionCondition returns the pod's DisruptionTarget condition if it is true, and nil otherwise.
func disruptionCondition(pod *corev1.Pod) *corev1.PodCondition {
	for i := range pod.Status.Conditions {
		if c := &pod.Status.Conditions[i]; c.Type == corev1.DisruptionTarget && c.Status == corev1.ConditionTrue {
			return c
		}
	}
	return nil
}

// parseEviction reads a memory eviction from the pod's DisruptionTarget condition. It returns false unless the kubelet
// evicted the pod and named a container that used more memory than it requested.
func parseEviction(pod *corev1.Pod) (eviction, bool) {
	condition := disruptionCondition(pod)
	if condition == nil || condition.Reason != corev1.PodReasonTerminationByKubelet {
		return eviction{}, false
	}
	e := eviction{pod: pod, at: condition.LastTransitionTime.Time, usageByContainer: map[string]int64{}}
	for _, match := range usagePattern.FindAllStringSubmatch(condition.Message, -1) {
		if used, err := resource.ParseQuantity(match[2]); err == nil {
			e.usageByContainer[match[1]] = used.Value()
		}
	}
	return e, len(e.usageByContainer) > 0
}

// asKill converts the eviction to a model.Kill, so that it is handled like an OOM kill. It returns false unless the pod
// belongs to the component and the component's container exceeded its memory request.
func (e *eviction) asKill(component *source.Component) (model.Kill, bool) {
	used, container := e.usageByContainer[component.Container], podresize.Container(e.pod, component.Container)
	ownsPod := component.Selector != nil && component.Selector.Matches(labels.Set(e.pod.Labels))
	if !ownsPod || container == nil || used <= 0 {
		return model.Kill{}, false
	}
	// Kills are deduplicated by container ID. An eviction ends the whole pod, so the pod's UID stands in for the ID.
	return model.Kill{
		Pod: e.pod.Name, Container: "evicted://" + string(e.pod.UID), At: e.at,
		Limit: container.Resources.Limits.Memory().Value(), Cause: model.Evicted, Used: used,
	}, true
}
