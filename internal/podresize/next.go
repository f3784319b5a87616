package podresize

import (
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
)

// Step is what brings a pod closer to its size.
type Step string

// Steps.
const (
	Done     Step = ""
	InPlace  Step = "InPlace"
	Recreate Step = "Recreate" // whoever makes the pod again gives it its size
	Settle   Step = "Settle"   // it has its size, which is to be remembered
	Held     Step = "Held"     // it waits for something, or never comes
)

// Next is the step that a pod needs, and why.
//
// A running container is resized where it is, and so is one that was killed and is being started again as it was. One that was killed and waits in
// back-off is recreated: in place, it would start with its new limit in a pod whose cgroup keeps the old one (kubernetes/kubernetes#138760), and
// the back-off would go on. If it was killed once more while it was resized, nobody knows what its cgroup says, and it is recreated.
//
// Only the amounts that want sets are compared. A recorded refusal holds the pod whatever its age; Assess knows when to retry.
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
	if c == nil || !pod.DeletionTimestamp.IsZero() || Finished(pod) {
		return Done, ""
	}
	want = Complete(want, pod, container)
	differs := !same(c.Resources, want)
	if why := hopeless(pod, container, belowLimit(pod, container, want), differs); why != "" {
		return Recreate, why
	}
	if why := killedInBackOff(pod, container, want); why != "" {
		return Recreate, why
	}
	if differs {
		return resizable(pod, c, status, want)
	}
	if last := remembered(pod, container); last != nil && !last.Settled && last.To == limit(pod, container) && got(status, want) {
		return Settle, ""
	}
	return held(pod, container)
}

// held is Held if the kubelet defers a resize that is not that of another container, and otherwise Done.
func held(pod *corev1.Pod, container string) (Step, string) {
	if step, why := pending(pod); step == Held && !ResizesOthers(pod, container) {
		return step, why
	}
	return Done, ""
}

// hopeless is why a pod cannot get its size where it is: it waits in back-off, or was killed in a way that leaves its cgroup in doubt.
func hopeless(pod *corev1.Pod, container string, kill *Kill, differs bool) string {
	status := Status(pod, container)
	waits := status != nil && status.State.Waiting != nil && status.State.Waiting.Reason == backOff
	switch {
	case kill != nil && waits:
		return fmt.Sprintf("it was OOM-killed at %d MiB and is in CrashLoopBackOff", kill.Limit>>20)
	case differs && waits:
		return "it is in CrashLoopBackOff with its old size"
	case kill != nil && doubtful(pod, container, kill):
		return "it was OOM-killed again during the resize, so its cgroup may never get the new limit"
	case missed(pod, container):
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

// got: a container runs, and the kubelet says that it has the size. Of a container that does not run it says so, too, and is wrong.
func got(status *corev1.ContainerStatus, want corev1.ResourceRequirements) bool {
	return status != nil && status.State.Running != nil && status.Resources != nil && same(*status.Resources, want)
}

// belowLimit is the last kill at a lower limit than is wanted.
func belowLimit(pod *corev1.Pod, container string, want corev1.ResourceRequirements) *Kill {
	kills := Kills(pod, container)
	if len(kills) == 0 {
		return nil
	}
	if last := kills[len(kills)-1]; last.Limit < want.Limits.Memory().Value() {
		return &last
	}
	return nil
}

// doubtful: the kill came after the last resize of memory, at the limit from before it, and was not what the resize was made for.
func doubtful(pod *corev1.Pod, container string, kill *Kill) bool {
	last := remembered(pod, container)
	return last != nil && !last.Settled && last.From != last.To && kill.Container != last.Ended && kill.At.After(last.At.Add(-2*time.Second))
}

// missed: the kubelet has looked at the pod with its new size and found the container not running, so that it starts it with that
// (kubernetes/kubernetes#138760). Kubelets from 1.34 on say up to which generation they have looked.
func missed(pod *corev1.Pod, container string) bool {
	last, status := remembered(pod, container), Status(pod, container)
	step, _ := pending(pod)
	return last != nil && !last.Settled && last.Asked > 0 && pod.Status.ObservedGeneration >= last.Asked && step != Held &&
		status != nil && status.State.Running == nil
}

// resizable is how a pod gets a size that differs from its own.
func resizable(pod *corev1.Pod, c *corev1.Container, status *corev1.ContainerStatus, want corev1.ResourceRequirements) (Step, string) {
	switch why := notInPlace(pod, c, want); {
	case pod.Spec.NodeName == "":
		return Recreate, "it was never scheduled with its old size"
	case why != "":
		return Held, why + "; the new size applies when the pod is replaced"
	case status == nil || status.State.Running == nil && !startsAsItWas(pod, status):
		return Held, "waiting for the container to start"
	}
	return InPlace, ""
}

// forgiven is how long after an end the kubelet has surely forgotten it: twice its longest back-off of 5 minutes, and as long again to be sure
// (flowcontrol.Backoff, hasExpired).
const forgiven = 20 * time.Minute

// startsAsItWas: the kubelet tells of a kill from within the sync that starts the container again, with the size from before it told. A resize that
// comes now is what the next sync does, at once; one that comes when the container is said to run waits for the kubelet to look at its pods again,
// up to a second. It holds only without back-off, which counts ends of the same container with the same size (kuberuntime, GetBackoffKey).
func startsAsItWas(pod *corev1.Pod, status *corev1.ContainerStatus) bool {
	end, before := status.State.Terminated, status.LastTerminationState.Terminated
	if end == nil || end.Reason != oomKilled {
		return false
	}
	if before == nil {
		return status.RestartCount == 0
	}
	last := remembered(pod, status.Name)
	return end.FinishedAt.Sub(before.FinishedAt.Time) > forgiven || last != nil && last.Ended == before.ContainerID
}

// notInPlace returns why the API server would reject a resize of a container, or "".
func notInPlace(pod *corev1.Pod, c *corev1.Container, want corev1.ResourceRequirements) string {
	for _, inClass := range [...]func(corev1.ResourceRequirements) bool{guaranteed, bestEffort} {
		keepsPodOut := func(other corev1.Container) bool { return other.Name != c.Name && !inClass(other.Resources) }
		if inClass(c.Resources) != inClass(want) && !slices.ContainsFunc(slices.Concat(pod.Spec.Containers, pod.Spec.InitContainers), keepsPodOut) {
			return "an in-place resize would change the pod's QoS class"
		}
	}
	return ""
}

// guaranteed: requests and limits are the same and complete.
func guaranteed(r corev1.ResourceRequirements) bool {
	return equal(r.Requests, r.Limits) && !r.Requests.Cpu().IsZero() && !r.Requests.Memory().IsZero()
}

// bestEffort: neither requests nor limits.
func bestEffort(r corev1.ResourceRequirements) bool {
	return equal(r.Requests, nil) && equal(r.Limits, nil)
}

func same(a, b corev1.ResourceRequirements) bool {
	return equal(a.Requests, b.Requests) && equal(a.Limits, b.Limits)
}

func equal(a, b corev1.ResourceList) bool {
	return a.Cpu().MilliValue() == b.Cpu().MilliValue() && a.Memory().Cmp(*b.Memory()) == 0
}

// pending says whether the kubelet makes a resize wait.
func pending(pod *corev1.Pod) (Step, string) {
	for _, c := range pod.Status.Conditions {
		if c.Type == corev1.PodResizePending && c.Status == corev1.ConditionTrue {
			return Held, "the kubelet reports the resize as " + c.Reason + ": " + c.Message
		}
	}
	return Done, ""
}
