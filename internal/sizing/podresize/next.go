package podresize

import (
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/internal/node/nodefit"
)

// Step is the next action that brings a pod to its size.
type Step string

// Steps.
const (
	Done     Step = ""
	InPlace  Step = "InPlace"
	Recreate Step = "Recreate" // delete it, so that its replacement gets the size
	Settle   Step = "Settle"   // it runs with the size, which MarkSettled has to record
	Held     Step = "Held"     // the resize is waiting or impossible
)

// Next returns the step that a pod needs, and why.
//
// A container that runs, or is restarting without back-off, is resized in place. One in CrashLoopBackOff is recreated:
// it would otherwise start with the new limit in a pod cgroup that keeps the old one (kubernetes/kubernetes#138760). So
// is one that was killed during a resize, because the state of its cgroup is unknown.
//
// Only the amounts that want sets are compared. A recorded refusal holds the pod whatever its age; Assess knows when to
// retry.
func Next(pod *corev1.Pod, container string, want corev1.ResourceRequirements) (Step, string) {
	step, why := next(pod, container, want)
	if r := refusalOf(pod, container, want); r != nil && r.blocks(step) {
		return Held, r.reason()
	}
	return step, why
}

// next is the step that a pod needs if admission allows it.
func next(pod *corev1.Pod, container string, want corev1.ResourceRequirements) (Step, string) {
	c, status := Container(pod, container), Status(pod, container)
	if c == nil || !pod.DeletionTimestamp.IsZero() || nodefit.IsFinished(pod) {
		return Done, ""
	}
	want = Complete(want, pod, container)
	differs := !equalRequirements(c.Resources, want)
	if why := mustRecreate(pod, container, killBelow(pod, container, want), differs); why != "" {
		return Recreate, why
	}
	if why := killedInBackOff(pod, container, want); why != "" {
		return Recreate, why
	}
	if differs {
		return resizeStep(pod, c, status, want)
	}
	if last := lastResize(pod, container); last != nil && !last.Settled && last.To == specLimit(pod, container) && runsWithSize(status, want) {
		return Settle, ""
	}
	return heldOrDone(pod, container)
}

// heldOrDone returns Held if the kubelet has a pending resize, unless that is for another container.
func heldOrDone(pod *corev1.Pod, container string) (Step, string) {
	if why := pendingReason(pod); why != "" && !ResizesOthers(pod, container) {
		return Held, why
	}
	return Done, ""
}

// mustRecreate returns why an in-place resize would not take effect, or "".
func mustRecreate(pod *corev1.Pod, container string, kill *Kill, differs bool) string {
	status := Status(pod, container)
	inBackOff := status != nil && status.State.Waiting != nil && status.State.Waiting.Reason == backOff
	switch {
	case kill != nil && inBackOff:
		return fmt.Sprintf("it was OOM-killed at %d MiB and is in CrashLoopBackOff", kill.Limit>>20)
	case differs && inBackOff:
		return "it is in CrashLoopBackOff with its old size"
	case kill != nil && killedDuringResize(pod, container, kill):
		return "it was OOM-killed again during the resize, so its cgroup may never get the new limit"
	case stoppedDuringResize(pod, container), startedDuringResize(pod, container):
		return "it restarted during the resize, so its cgroup may never get the new limit"
	}
	return ""
}

// killedInBackOff covers SIGKILL without the reason OOMKilled: after a failed liveness probe, or an OOM kill that the
// runtime did not recognize.
func killedInBackOff(pod *corev1.Pod, container string, want corev1.ResourceRequirements) string {
	const sigkill = 137
	status := Status(pod, container)
	if status == nil || status.State.Waiting == nil || status.State.Waiting.Reason != backOff {
		return ""
	}
	end := status.LastTerminationState.Terminated
	if end == nil || end.ExitCode != sigkill {
		return ""
	}
	if at := LimitAt(pod, container, end); at > 0 && at < want.Limits.Memory().Value() {
		return fmt.Sprintf("it was killed (exit code 137) at %d MiB and is in CrashLoopBackOff", at>>20)
	}
	return ""
}

// runsWithSize reports whether a container runs with a size. The resources in the status of a stopped one are unreliable.
func runsWithSize(status *corev1.ContainerStatus, want corev1.ResourceRequirements) bool {
	return status != nil && status.State.Running != nil && status.Resources != nil && equalRequirements(*status.Resources, want)
}

// killBelow returns the last OOM kill if it happened at a memory limit below the wanted one.
func killBelow(pod *corev1.Pod, container string, want corev1.ResourceRequirements) *Kill {
	kills := Kills(pod, container)
	if len(kills) == 0 {
		return nil
	}
	if last := kills[len(kills)-1]; last.Limit < want.Limits.Memory().Value() {
		return &last
	}
	return nil
}

// clockTolerance allows for container times in whole seconds, taken from the node's clock.
const clockTolerance = 2 * time.Second

// killedDuringResize reports whether a new kill happened after the memory limit was changed, but before that settled.
func killedDuringResize(pod *corev1.Pod, container string, kill *Kill) bool {
	last := lastResize(pod, container)
	return last != nil && !last.Settled && last.From != last.To &&
		kill.Container != last.LastExitID && kill.At.After(last.At.Add(-clockTolerance))
}

// stoppedDuringResize reports whether the kubelet observed the resize while the container was not running
// (kubernetes/kubernetes#138760). That needs status.observedGeneration, which kubelets set since 1.34.
func stoppedDuringResize(pod *corev1.Pod, container string) bool {
	last, status := lastResize(pod, container), Status(pod, container)
	return last != nil && !last.Settled && last.Generation > 0 && pod.Status.ObservedGeneration >= last.Generation &&
		pendingReason(pod) == "" && status != nil && status.State.Running == nil
}

// startedDuringResize reports whether the running container may have started with its larger memory limit, after an exit
// that was unknown at the resize. A busy kubelet reports exits late, and skips the status that stoppedDuringResize needs.
func startedDuringResize(pod *corev1.Pod, container string) bool {
	last, status := lastResize(pod, container), Status(pod, container)
	if last == nil || last.Settled || last.From == 0 || status == nil || actualLimit(pod, container) <= last.From {
		return false
	}
	running, previous := status.State.Running, status.LastTerminationState.Terminated
	if running == nil || previous == nil || previous.ContainerID == last.LastExitID {
		return false
	}
	delay := running.StartedAt.Sub(last.At)
	return delay > -clockTolerance && delay < time.Minute // A later restart is unrelated to the resize.
}

// resizeStep returns the step for a container whose spec differs from the wanted size.
func resizeStep(pod *corev1.Pod, c *corev1.Container, status *corev1.ContainerStatus, want corev1.ResourceRequirements) (Step, string) {
	switch why := notInPlace(pod, c, want); {
	case pod.Spec.NodeName == "":
		return Recreate, "it was never scheduled with its old size"
	case why != "":
		return Held, why + "; the new size applies when the pod is replaced"
	case status == nil || status.State.Running == nil && !restartsImmediately(pod, status):
		return Held, "waiting for the container to start"
	}
	return InPlace, ""
}

// backOffReset is safely above the 10 minutes after which the kubelet resets a container's back-off.
const backOffReset = 20 * time.Minute

// restartsImmediately reports whether an OOM-killed container is being restarted without back-off. The kubelet reports
// the kill from the sync that restarts it with the old size, so a resize is safe now, and up to a second faster than
// after the restart. Back-off counts only exits with the same size (GetBackoffKey in kuberuntime).
func restartsImmediately(pod *corev1.Pod, status *corev1.ContainerStatus) bool {
	end, before := status.State.Terminated, status.LastTerminationState.Terminated
	if end == nil || end.Reason != oomKilled {
		return false
	}
	if before == nil {
		return status.RestartCount == 0
	}
	last := lastResize(pod, status.Name)
	return end.FinishedAt.Sub(before.FinishedAt.Time) > backOffReset || last != nil && last.LastExitID == before.ContainerID
}

// notInPlace returns why the API server would reject a resize of a container, or "".
func notInPlace(pod *corev1.Pod, c *corev1.Container, want corev1.ResourceRequirements) string {
	for _, inClass := range [...]func(corev1.ResourceRequirements) bool{guaranteed, bestEffort} {
		isOutsideClass := func(other corev1.Container) bool { return other.Name != c.Name && !inClass(other.Resources) }
		if inClass(c.Resources) != inClass(want) &&
			!slices.ContainsFunc(slices.Concat(pod.Spec.Containers, pod.Spec.InitContainers), isOutsideClass) {
			return "an in-place resize would change the pod's QoS class"
		}
	}
	return ""
}

func guaranteed(r corev1.ResourceRequirements) bool {
	return equal(r.Requests, r.Limits) && !r.Requests.Cpu().IsZero() && !r.Requests.Memory().IsZero()
}

func bestEffort(r corev1.ResourceRequirements) bool {
	return equal(r.Requests, nil) && equal(r.Limits, nil)
}

func equalRequirements(a, b corev1.ResourceRequirements) bool {
	return equal(a.Requests, b.Requests) && equal(a.Limits, b.Limits)
}

func equal(a, b corev1.ResourceList) bool {
	return a.Cpu().MilliValue() == b.Cpu().MilliValue() && a.Memory().Cmp(*b.Memory()) == 0
}

// pendingReason describes the pod's PodResizePending condition, or returns "" if that is not true.
func pendingReason(pod *corev1.Pod) string {
	for _, c := range pod.Status.Conditions {
		if c.Type == corev1.PodResizePending && c.Status == corev1.ConditionTrue {
			return "the kubelet reports the resize as " + c.Reason + ": " + c.Message
		}
	}
	return ""
}
