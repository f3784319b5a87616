// Package oom detects OOM kills and memory evictions in pod statuses and events.
//
// It is stateless, so it returns the same kill repeatedly. The model recognizes duplicates by their time.
package oom

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/internal/sizing/podresize"
	"github.com/metapilot/metapilot/recommender/model"
)

// Cause is the evidence for a kill.
type Cause string

// The causes.
const (
	OOMKilled Cause = "OOMKilled" // reported by the container runtime
	PassedOn  Cause = "PassedOn"  // a child process was killed, and the main process exited with its status
	Evicted   Cause = "Evicted"   // evicted for node memory pressure while using more than its request
)

// Kill is an OOM kill or memory eviction of one container.
type Kill struct {
	Namespace, Container string
	Cause                Cause
	model.Kill
}

const exitCodeSIGKILL = 137

const (
	// An unexplained SIGKILL counts as an OOM kill only after a recent sample close to the memory limit.
	nearLimitShare = 0.9
	maxSampleAge   = 5 * time.Minute
)

// OfPod returns the kills in a pod's status, oldest first. lastMemory returns a container's last memory sample, or the zero
// Sample. events are the pod's events, if available.
func OfPod(pod *corev1.Pod, lastMemory func(container string) model.Sample, events []*corev1.Event) (all []Kill) {
	for i := range pod.Status.ContainerStatuses {
		status := &pod.Status.ContainerStatuses[i]
		for _, terminated := range []*corev1.ContainerStateTerminated{status.LastTerminationState.Terminated, status.State.Terminated} {
			if terminated == nil {
				continue
			}
			if cause := causeOf(pod, status.Name, terminated, lastMemory, events); cause != "" {
				all = append(all, killFromTermination(pod, status.Name, terminated, cause))
			}
		}
	}
	all = append(all, evictionKills(pod)...)
	slices.SortStableFunc(all, func(a, b Kill) int { return cmp.Or(a.At.Compare(b.At), cmp.Compare(a.Container, b.Container)) })
	return all
}

// killFromTermination returns a Kill with the memory limit at the time of the kill, which may have been raised since.
func killFromTermination(pod *corev1.Pod, container string, terminated *corev1.ContainerStateTerminated, cause Cause) Kill {
	return Kill{
		Namespace: pod.Namespace, Container: container, Cause: cause,
		Replica: pod.Name, At: terminated.FinishedAt.Time, Limit: podresize.LimitAt(pod, container, terminated),
	}
}

// causeOf returns "" unless there is evidence that memory caused the termination.
func causeOf(
	pod *corev1.Pod, container string, terminated *corev1.ContainerStateTerminated, lastMemory func(string) model.Sample, events []*corev1.Event,
) Cause {
	switch {
	case terminated.Reason == string(OOMKilled):
		return OOMKilled
	case terminated.ExitCode != exitCodeSIGKILL || terminated.Reason != "Error" && terminated.Reason != "": // not a plain SIGKILL
	case pod.DeletionTimestamp != nil, pod.Status.Reason != "", isDisruptionTarget(pod): // the whole pod is being stopped
	case stoppedByKubelet(pod, container, terminated, events):
	case childWasOOMKilled(podresize.LimitAt(pod, container, terminated), terminated, lastMemory(container)):
		return PassedOn
	}
	return ""
}

// childWasOOMKilled detects an OOM kill that the runtime missed because it watches only the main process. A shell then
// exits with its child's status 137. That code has other causes too, so memory must have been nearly exhausted.
func childWasOOMKilled(limit int64, terminated *corev1.ContainerStateTerminated, lastMemory model.Sample) bool {
	recent := !lastMemory.At.Before(terminated.StartedAt.Time) && !lastMemory.At.After(terminated.FinishedAt.Time) &&
		terminated.FinishedAt.Sub(lastMemory.At) <= maxSampleAge
	return limit > 0 && recent && lastMemory.Amount >= nearLimitShare*float64(limit)
}

// isDisruptionTarget reports whether the pod is being preempted or evicted.
func isDisruptionTarget(pod *corev1.Pod) bool {
	return slices.ContainsFunc(pod.Status.Conditions, func(c corev1.PodCondition) bool {
		return c.Type == corev1.DisruptionTarget && c.Status == corev1.ConditionTrue
	})
}

// stoppedByKubelet reports whether the kubelet killed this run of the container, for example after a failed probe.
func stoppedByKubelet(pod *corev1.Pod, container string, terminated *corev1.ContainerStateTerminated, events []*corev1.Event) bool {
	paths := []string{fmt.Sprintf("spec.containers{%s}", container), fmt.Sprintf("spec.initContainers{%s}", container)}
	return slices.ContainsFunc(events, func(e *corev1.Event) bool {
		first, latest := eventTimeRange(e)
		return e.Reason == "Killing" && e.InvolvedObject.UID == pod.UID && slices.Contains(paths, e.InvolvedObject.FieldPath) &&
			!latest.Before(terminated.StartedAt.Time) && !first.After(terminated.FinishedAt.Add(time.Second)) // whole seconds
	})
}

// eventTimeRange returns the first and the last occurrence of an event.
func eventTimeRange(e *corev1.Event) (first, latest time.Time) {
	first = cmp.Or(e.FirstTimestamp, metav1.Time(e.EventTime), e.CreationTimestamp).Time
	latest = e.LastTimestamp.Time
	if latest.IsZero() {
		latest = first
	}
	return first, latest
}
