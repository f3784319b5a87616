package cache

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/sizing/podresize"
	"github.com/metapilot/metapilot/scaler/internal/admission"
)

// GoMemLimitEnv is the only environment variable of a container that the cache keeps.
const GoMemLimitEnv = "GOMEMLIMIT"

// trimPod keeps what decisions, quota accounting and in-place resizes read.
func trimPod(pod *corev1.Pod) *corev1.Pod {
	trimmed := &corev1.Pod{
		TypeMeta: pod.TypeMeta,
		Name:     pod.Name, Namespace: pod.Namespace, UID: pod.UID,
		ResourceVersion: pod.ResourceVersion, Generation: pod.Generation,
		Labels: pod.Labels, Annotations: trimAnnotations(pod.Annotations),
		CreationTimestamp: pod.CreationTimestamp, DeletionTimestamp: pod.DeletionTimestamp,
		DeletionGracePeriodSeconds: pod.DeletionGracePeriodSeconds,
		Spec:                       trimPodSpec(&pod.Spec),
		Status: corev1.PodStatus{
			Phase: pod.Status.Phase, ObservedGeneration: pod.Status.ObservedGeneration, PodIP: pod.Status.PodIP,
			Conditions:        filter(pod.Status.Conditions, isRelevantCondition),
			ContainerStatuses: trimContainerStatuses(pod.Status.ContainerStatuses),
		},
	}
	if slices.ContainsFunc(pod.Spec.InitContainers, func(c corev1.Container) bool { return admission.IsSidecar(&c) }) {
		trimmed.Status.InitContainerStatuses = trimContainerStatuses(pod.Status.InitContainerStatuses)
	}
	return trimmed
}

func trimPodSpec(spec *corev1.PodSpec) corev1.PodSpec {
	trimmed := corev1.PodSpec{
		NodeName: spec.NodeName, Priority: spec.Priority, Overhead: spec.Overhead, Resources: spec.Resources,
		Containers: make([]corev1.Container, len(spec.Containers)),
		// Quota scopes select by these two, and by cross-namespace affinity.
		PriorityClassName: spec.PriorityClassName, ActiveDeadlineSeconds: spec.ActiveDeadlineSeconds,
	}
	if podresize.CrossesNamespaces(spec.Affinity) {
		trimmed.Affinity = spec.Affinity
	}
	for i := range spec.Containers {
		c := &spec.Containers[i]
		trimmed.Containers[i] = corev1.Container{Name: c.Name, Resources: c.Resources, Env: trimEnv(c.Env)}
	}
	for i := range spec.InitContainers {
		// Init containers with requests count against the node, and sidecars can be scaled.
		if c := &spec.InitContainers[i]; len(c.Resources.Requests) > 0 || admission.IsSidecar(c) {
			kept := corev1.Container{Name: c.Name, Resources: c.Resources, RestartPolicy: c.RestartPolicy, Env: trimEnv(c.Env)}
			trimmed.InitContainers = append(trimmed.InitContainers, kept)
		}
	}
	return trimmed
}

func trimEnv(env []corev1.EnvVar) []corev1.EnvVar {
	return filter(env, func(e corev1.EnvVar) bool { return e.Name == GoMemLimitEnv })
}

// trimAnnotations keeps the annotations about restarts, and those of internal/sizing/podresize.
func trimAnnotations(annotations map[string]string) map[string]string {
	kept := map[string]string{}
	for key, value := range annotations {
		if key == v1alpha1.RestartedAnnotation || strings.HasPrefix(key, "metapilot.io/resize") {
			kept[key] = value
		}
	}
	if len(kept) == 0 {
		return nil
	}
	return kept
}

func isRelevantCondition(c corev1.PodCondition) bool {
	switch c.Type {
	case corev1.PodInitialized, corev1.ContainersReady, corev1.PodReadyToStartContainers:
		return false
	case corev1.PodScheduled:
		return c.Status != corev1.ConditionTrue
	default:
		return true
	}
}

// trimContainerStatuses drops images, mounts and allocated resources.
func trimContainerStatuses(statuses []corev1.ContainerStatus) []corev1.ContainerStatus {
	trimmed := make([]corev1.ContainerStatus, len(statuses))
	for i := range statuses {
		s := &statuses[i]
		trimmed[i] = corev1.ContainerStatus{
			Name: s.Name, State: s.State, LastTerminationState: s.LastTerminationState, Ready: s.Ready,
			RestartCount: s.RestartCount, ContainerID: s.ContainerID, Started: s.Started, Resources: s.Resources,
		}
	}
	return trimmed
}
