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

// eviction is a pod that the kubelet evicted for memory. It is remembered because a StatefulSet deletes it at once.
type eviction struct {
	pod  *corev1.Pod
	at   time.Time
	used map[string]int64 // bytes, by container that exceeded its request
}

// exceeded matches the kubelet's sentence about one container (k8s.io/kubernetes/pkg/kubelet/eviction, containerMessageFmt).
var exceeded = regexp.MustCompile(`Container (\S+) was using (\S+), request is \S+, has larger consumption of memory\.`)

// disruption is the condition that announces the end of the whole pod; nil if there is none.
func disruption(pod *corev1.Pod) *corev1.PodCondition {
	for i := range pod.Status.Conditions {
		if c := &pod.Status.Conditions[i]; c.Type == corev1.DisruptionTarget && c.Status == corev1.ConditionTrue {
			return c
		}
	}
	return nil
}

// evictionOf reads a memory eviction from the pod's DisruptionTarget condition.
func evictionOf(pod *corev1.Pod) (eviction, bool) {
	c := disruption(pod)
	if c == nil || c.Reason != corev1.PodReasonTerminationByKubelet {
		return eviction{}, false
	}
	e := eviction{pod: pod, at: c.LastTransitionTime.Time, used: map[string]int64{}}
	for _, match := range exceeded.FindAllStringSubmatch(c.Message, -1) {
		if used, err := resource.ParseQuantity(match[2]); err == nil {
			e.used[match[1]] = used.Value()
		}
	}
	return e, len(e.used) > 0
}

// killOf is the eviction as a kill of the component, if the pod is one of its own and its container exceeded its request.
func (e *eviction) killOf(c *source.Component) (model.Kill, bool) {
	used, container := e.used[c.Container], podresize.Container(e.pod, c.Container)
	if used <= 0 || container == nil || c.Selector == nil || !c.Selector.Matches(labels.Set(e.pod.Labels)) {
		return model.Kill{}, false
	}
	return model.Kill{
		Pod: e.pod.Name, Container: "evicted://" + string(e.pod.UID), At: e.at,
		Limit: container.Resources.Limits.Memory().Value(), Cause: model.Evicted, Used: used,
	}, true
}
