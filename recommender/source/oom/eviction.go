package oom

import (
	"regexp"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
)

// The kubelet's eviction texts, from k8s.io/kubernetes/pkg/kubelet/eviction/helpers.go in 1.36. offenderPattern also
// matches the wording before 1.26.
const (
	evictedReason = "Evicted"
	lowOnMemory   = "The node was low on resource: memory. "

	offendersKey = "offending_containers"
	usagesKey    = "offending_containers_usage"
	starvedKey   = "starved_resource"

	maxBytes = 1 << 50
)

var offenderPattern = regexp.MustCompile(`Container ([a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?) was using ([0-9.]+[A-Za-z]{0,2}), (request is|which exceeds its request of) `)

// evictionKills returns a kill for each container that exceeded its request in a pod evicted for memory pressure.
func evictionKills(pod *corev1.Pod) []Kill {
	if pod.Status.Phase != corev1.PodFailed || pod.Status.Reason != evictedReason {
		return nil
	}
	ref := corev1.ObjectReference{Namespace: pod.Namespace, Name: pod.Name, UID: pod.UID}
	return killsFromUsage(ref, evictedAt(pod), usageFromMessage(pod.Status.Message))
}

// OfEvent returns the kills in an eviction event, which often outlives its pod.
func OfEvent(event *corev1.Event) []Kill {
	o := event.InvolvedObject
	if event.Reason != evictedReason || o.Kind != "Pod" || o.UID == "" {
		return nil
	}
	offenders := usageFromAnnotations(event.Annotations)
	if len(offenders) == 0 {
		offenders = usageFromMessage(event.Message)
	}
	_, at := eventTimeRange(event)
	return killsFromUsage(o, at, offenders)
}

type containerUsage struct {
	container string
	bytes     int64
}

func killsFromUsage(pod corev1.ObjectReference, at time.Time, offenders []containerUsage) []Kill {
	var all []Kill
	for _, u := range offenders {
		all = append(all, Kill{
			Namespace: pod.Namespace, Container: u.container, Cause: Evicted,
			Replica: pod.Name, At: at, Limit: u.bytes,
		})
	}
	return all
}

// evictedAt returns the time of the DisruptionTarget condition or, before Kubernetes 1.26, of the last termination.
func evictedAt(pod *corev1.Pod) time.Time {
	for _, c := range pod.Status.Conditions {
		if c.Type == corev1.DisruptionTarget && c.Reason == corev1.PodReasonTerminationByKubelet {
			return c.LastTransitionTime.Time
		}
	}
	var latest time.Time
	for _, s := range pod.Status.ContainerStatuses {
		if end := s.State.Terminated; end != nil && end.FinishedAt.After(latest) {
			latest = end.FinishedAt.Time
		}
	}
	return latest
}

// usageFromAnnotations parses an eviction event's annotations: two lists of equal length, and a single resource name.
func usageFromAnnotations(annotations map[string]string) []containerUsage {
	containers, amounts := strings.Split(annotations[offendersKey], ","), strings.Split(annotations[usagesKey], ",")
	if annotations[starvedKey] != string(corev1.ResourceMemory) || len(containers) != len(amounts) {
		return nil
	}
	var all []containerUsage
	for i := range containers {
		all = appendUsage(all, containers[i], amounts[i])
	}
	return all
}

func usageFromMessage(message string) []containerUsage {
	if !strings.HasPrefix(message, lowOnMemory) {
		return nil
	}
	var all []containerUsage
	for _, match := range offenderPattern.FindAllStringSubmatch(message, -1) {
		all = appendUsage(all, match[1], match[3])
	}
	return all
}

// appendUsage skips entries that are malformed or implausible.
func appendUsage(all []containerUsage, container, amount string) []containerUsage {
	q, err := resource.ParseQuantity(amount)
	if err != nil || q.Value() <= 0 || q.Value() > maxBytes || container == "" {
		return all
	}
	return append(all, containerUsage{container, q.Value()})
}
