package etcdset

import (
	"cmp"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/internal/controller/disruption"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
)

// HashAnnotation on a pod template and its pods identifies the template.
const HashAnnotation = "metapilot.io/template-hash"

// ResizeAnnotation on a member's pod requests its replacement, because it cannot get its size in place.
const ResizeAnnotation = "metapilot.io/resize-needs-restart"

// Pod is the state of a member's pod.
type Pod struct {
	Name, Hash, Node            string
	Ready, Running, Terminating bool
	// Since is when Ready last changed, or else when the pod was created.
	Since time.Time
	// Problem explains why the pod is not ready.
	Problem string
	// Failing is true if the container crashes repeatedly or cannot be created, such as for a missing image.
	Failing bool
	// Unschedulable is true if the scheduler has found no node for the pod.
	Unschedulable bool
	// Empty is true if the member exited because it has no data. Its template is not to blame.
	Empty bool
	// OOMKilled is true if the member has not been ready since an OOM kill.
	OOMKilled bool
	// NeedsResize is true if the pod can get its size only by being replaced.
	NeedsResize bool
	// Stuck is set with NeedsResize if the member runs, but stays unready without a larger memory limit.
	Stuck bool
	// Pinned is true if the quorum needs the member, and its replacement could not be scheduled on its drained node.
	Pinned bool
	// Admitted is true if admission has accepted its replacement in a dry run.
	Admitted bool
	// Healthy, Leader and ProbeFailed are what a probe of the member has found.
	Healthy, Leader, ProbeFailed bool
}

// staysReady excludes a terminating pod, which the kubelet reports as ready for a few more seconds.
func (p Pod) staysReady() bool { return p.Ready && !p.Terminating }

// slowMemberGrace is how long a running member may be unready before it counts as broken. Until then it may only be
// slow, and still vote.
const slowMemberGrace = 5 * time.Minute

// member describes the pod to package disruption. A pod that was ready before the CAs were created counts as broken:
// etcd reads CAs only at startup, so it rejects the operator or restarted peers, and would block a rollout for good.
func (p Pod) member(hash string, now, casCreated time.Time) disruption.Member {
	untrusted := p.Ready && !p.Since.IsZero() && p.Since.Before(casCreated)
	return disruption.Member{
		Name: p.Name, Outdated: p.Hash != hash || p.NeedsResize, Ending: p.Terminating, Healthy: p.Ready && p.Healthy, Leader: p.Leader,
		Broken: untrusted || !p.Terminating && !p.Ready && (!p.Running || now.Sub(p.Since) >= slowMemberGrace),
		Ready:  p.Ready, Stuck: p.Stuck,
	}
}

// ReadPod summarizes a member's pod.
func ReadPod(p *corev1.Pod) Pod {
	pod := Pod{
		Name: p.Name, Hash: p.Annotations[HashAnnotation], Node: p.Spec.NodeName, Terminating: !p.DeletionTimestamp.IsZero(),
		Since: p.CreationTimestamp.Time, Problem: "starting", NeedsResize: p.Annotations[ResizeAnnotation] != "",
	}
	for _, c := range p.Status.Conditions {
		switch {
		case c.Type == corev1.PodReady:
			pod.Ready, pod.Since = c.Status == corev1.ConditionTrue, c.LastTransitionTime.Time
		case c.Type == corev1.PodScheduled && c.Status == corev1.ConditionFalse:
			pod.Unschedulable, pod.Problem = true, c.Reason+": "+agentpod.Truncate(c.Message)
		}
	}
	for _, status := range p.Status.ContainerStatuses {
		if etcdnames.IsEtcd(status.Name) {
			pod.readContainer(status)
		}
	}
	if pod.Ready {
		pod.Problem, pod.Failing, pod.Empty, pod.OOMKilled = "", false, false, false
	}
	return pod
}

func (p *Pod) readContainer(status corev1.ContainerStatus) {
	p.Running = status.State.Running != nil
	if p.Running {
		p.Problem = "running, but its readiness probe fails"
	}
	waiting := cmp.Or(status.State.Waiting, &corev1.ContainerStateWaiting{})
	if !slices.Contains([]string{"", "ContainerCreating", "PodInitializing", "CrashLoopBackOff"}, waiting.Reason) {
		p.Failing, p.Problem = true, waiting.Reason+": "+agentpod.Truncate(waiting.Message)
		return
	}
	exit := cmp.Or(status.State.Terminated, status.LastTerminationState.Terminated)
	if exit == nil || p.Running && exit.FinishedAt.Time.Before(p.Since) { // It has been ready since that exit.
		return
	}
	p.Empty, p.OOMKilled = RefusedEmptyStart(exit.Message), exit.Reason == "OOMKilled"
	p.Failing = status.RestartCount >= 2 && !p.Running
	p.Problem = fmt.Sprintf("%s (exit code %d)", exit.Reason, exit.ExitCode)
	if line := ErrorLine(exit.Message); line != "" && !p.OOMKilled {
		p.Problem += ": " + line
	}
}

var looksLikeError = regexp.MustCompile(`(?i)\b(error|fatal|panic|invalid|failed|not defined)\b`)

var (
	panicLine  = regexp.MustCompile(`(?m)^(panic|fatal error): .*`)
	stackFrame = regexp.MustCompile(`(?m)^.*\n\t+\S+\.(go|s):\d+( \+0x.*)?$`) // a function, then its file
)

// ErrorLine picks the cause from a termination message, which is the tail of the log and may end with a usage text.
func ErrorLine(message string) string {
	if RefusedEmptyStart(message) { // etcd's own message is about an invalid flag.
		return "its volume has no data"
	}
	if line := panicLine.FindString(message); line != "" {
		return agentpod.Truncate(line)
	}
	if frames := stackFrame.FindAllStringIndex(message, -1); frames != nil {
		message = message[frames[len(frames)-1][1]:]
		if !looksLikeError.MatchString(message) { // The kubelet keeps only 2 KiB of the log.
			return "the log ends with a stack trace; kubectl logs --previous shows the error above it"
		}
	}
	lines := strings.Split(strings.TrimSpace(message), "\n")
	for _, line := range slices.Backward(lines) {
		if looksLikeError.MatchString(line) {
			return agentpod.Truncate(loggedError(line))
		}
	}
	return agentpod.Truncate(lines[len(lines)-1])
}

// loggedError reduces a line of etcd's JSON log to its message and error. It returns any other line unchanged.
func loggedError(line string) string {
	var entry struct{ Msg, Error string }
	if json.Unmarshal([]byte(line), &entry) != nil || entry.Msg == "" || entry.Error == "" {
		return line
	}
	// etcd logs every error at startup with this message.
	return strings.TrimPrefix(entry.Msg+": "+entry.Error, "discovery failed: ")
}
