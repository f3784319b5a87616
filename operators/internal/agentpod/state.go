// Package agentpod interprets the state of etcd-agent pods for the backup and restore plans. It does no I/O.
package agentpod

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/node/nodefit"
	"github.com/metapilot/metapilot/operators/internal/phase"
	"github.com/metapilot/metapilot/operators/internal/podspec"
)

// Container is the name of the agent's container.
const Container = "agent"

// Condition reasons for problems of an agent pod or of what it needs, besides those in package v1alpha1.
const (
	// SecretInvalidReason means that a Secret is missing or lacks a key.
	SecretInvalidReason = "SecretInvalid"
	// VolumeInvalidReason means that the volume that holds the backups cannot be used.
	VolumeInvalidReason = "VolumeInvalid"
	// PodNotStartingReason means that a scheduled pod does not start, usually because a volume cannot be mounted.
	PodNotStartingReason = "PodNotStarting"
	// AgentFailedReason means that the agent has exited without a result.
	AgentFailedReason = "AgentFailed"
	// AgentUnreachableReason means that the operator cannot connect to a running agent.
	AgentUnreachableReason = "AgentUnreachable"
)

const (
	// startGrace covers a registry that fails once.
	startGrace = 30 * time.Second
	// capacityGrace covers the provisioning of a volume or a node, and the pull of an image.
	capacityGrace = 3 * time.Minute
	// overdueAfter is how long a pod may outlast its termination grace period before it counts as stuck.
	overdueAfter = 15 * time.Second
	// exitKilled and exitTerminated are the exit codes after SIGKILL and SIGTERM.
	exitKilled, exitTerminated = 137, 143
	// maxDetail bounds, in bytes, a message of the kubelet or the agent that is quoted in a status.
	maxDetail = 700
)

// Problem is why an agent cannot work. The zero value means that there is none.
type Problem struct {
	Reason string `json:"reason"`
	// Message names the cause and the remedy.
	Message string `json:"message"`
	// Transient is true while the problem may still end without a user.
	Transient bool `json:"transient"`
}

// State is what a plan needs to know about a pod. The zero value means that the pod does not exist.
type State struct {
	Exists      bool `json:"exists"`
	Terminating bool `json:"terminating"`
	// Overdue is true if the pod should have terminated by now, which usually means that its node is down.
	Overdue bool `json:"overdue"`
	Running bool `json:"running"`
	// Finished is true if the pod has stopped for good.
	Finished bool `json:"finished"`
	// Node is empty until the pod is scheduled.
	Node string `json:"node"`
	// Since is when the pod's container entered its current state, or else when the pod was created.
	Since time.Time `json:"since"`
	// Problem is why the pod does not start, or why it has failed. A pod that was killed has none.
	Problem Problem `json:"problem"`
}

// StateOf interprets a pod, which may be nil.
func StateOf(pod *corev1.Pod, now time.Time) State {
	if pod == nil {
		return State{}
	}
	s := State{
		Exists: true, Terminating: pod.DeletionTimestamp != nil, Node: pod.Spec.NodeName, Since: pod.CreationTimestamp.Time,
		Finished: nodefit.IsFinished(pod),
	}
	s.Overdue = s.Terminating && now.Sub(pod.DeletionTimestamp.Time) >= overdueAfter
	status := agentStatus(pod)
	switch end := status.State.Terminated; {
	case pod.Status.Reason == "Evicted":
		s.Problem = Problem{Reason: AgentFailedReason, Message: fmt.Sprintf("pod %s was evicted: %s; it needs ephemeral "+
			"storage for up to four copies of the database", pod.Name, Truncate(pod.Status.Message))}
	case status.State.Running != nil:
		s.Running, s.Since = !s.Finished, status.State.Running.StartedAt.Time
	case end != nil:
		s.Finished = s.Finished || pod.Spec.RestartPolicy == corev1.RestartPolicyNever
		s.Since, s.Problem = end.FinishedAt.Time, exitProblem(pod.Name, end)
	case status.LastTerminationState.Terminated != nil:
		s.Problem = exitProblem(pod.Name, status.LastTerminationState.Terminated)
	case !s.Finished && !s.Terminating:
		s.Problem = startProblem(pod, status, now.Sub(s.Since))
	}
	return s
}

// TerminationMessage returns what the agent wrote when it last exited.
func TerminationMessage(pod *corev1.Pod) string {
	if pod == nil {
		return ""
	}
	status := agentStatus(pod)
	end := cmp.Or(status.State.Terminated, status.LastTerminationState.Terminated)
	if end == nil || status.State.Running != nil {
		return ""
	}
	return end.Message
}

func agentStatus(pod *corev1.Pod) corev1.ContainerStatus {
	for _, status := range pod.Status.ContainerStatuses {
		if status.Name == Container {
			return status
		}
	}
	return corev1.ContainerStatus{}
}

func exitProblem(pod string, end *corev1.ContainerStateTerminated) Problem {
	switch {
	case end.Reason == "OOMKilled":
		return Problem{Reason: AgentFailedReason, Message: "pod " + pod + " was OOM-killed; set a higher " +
			"spec.memoryLimit (an EtcdRestore is immutable: delete it and create a new one)"}
	case end.ExitCode == 0, end.ExitCode == exitKilled, end.ExitCode == exitTerminated,
		strings.HasSuffix(strings.TrimSpace(end.Message), "etcd-agent: interrupted"):
		return Problem{}
	}
	lines := strings.Split(strings.TrimSpace(end.Message), "\n")
	return Problem{Reason: AgentFailedReason, Message: fmt.Sprintf("pod %s exited with code %d: %s; see the pod's log",
		pod, end.ExitCode, Truncate(cmp.Or(lines[len(lines)-1], end.Reason)))}
}

func startProblem(pod *corev1.Pod, status corev1.ContainerStatus, age time.Duration) Problem {
	problem := func(reason, cause, remedy string, grace time.Duration) Problem {
		return Problem{reason, fmt.Sprintf("pod %s %s; %s", pod.Name, Truncate(strings.TrimSuffix(cause, ".")), remedy), age < grace}
	}
	if c := podspec.FindCondition(pod, corev1.PodScheduled, corev1.ConditionFalse); c != nil {
		return problem(v1alpha1.UnschedulableReason, "cannot be scheduled: "+c.Message,
			"add node capacity, correct the cluster's placement, or uncordon or repair the node of the pod's volume", capacityGrace)
	}
	for _, sidecar := range pod.Status.InitContainerStatuses {
		if waiting := sidecar.State.Waiting; waiting != nil && waiting.Reason != "PodInitializing" {
			return problem(PodNotStartingReason, "cannot start "+sidecar.Name+" with the image "+sidecar.Image,
				"check the pod's events, and that container's logs", capacityGrace)
		}
	}
	switch waiting := cmp.Or(status.State.Waiting, &corev1.ContainerStateWaiting{}); waiting.Reason {
	case "ErrImagePull", "ImagePullBackOff", "InvalidImageName", "ErrImageNeverPull", "RegistryUnavailable",
		"SignatureValidationFailed", "ImageInspectError":
		// The kubelet alternates between two reasons and messages. Quoting them would rewrite the status each time.
		return problem(v1alpha1.ImagePullFailedReason, "cannot pull the image "+status.Image,
			"check the pod's events, and the operator's --etcd-agent-image and --image-pull-secret", startGrace)
	case "CreateContainerConfigError", "CreateContainerError":
		return problem(v1alpha1.ContainerCreateFailedReason, "cannot start: "+waiting.Message,
			"check the pod's events; outside OpenShift the operator needs --fixed-user-ids=true", startGrace)
	}
	if age < capacityGrace {
		return Problem{}
	}
	return problem(PodNotStartingReason, "has not started",
		"check the pod's events for a volume that cannot be attached or mounted", capacityGrace)
}

// Refused describes an object that admission has rejected.
func Refused(cause string) Problem {
	remedy := "change the quota, policy or webhook that rejects it"
	switch {
	case strings.Contains(cause, "security context constraint"):
		remedy = "on OpenShift, install the chart with pods.fixedUserIDs=false"
	case strings.Contains(cause, "no PriorityClass with name"), strings.Contains(cause, "pod rejected: RuntimeClass"):
		remedy = "create that class, or correct its name in the placement"
	case strings.Contains(cause, "would get no volume"):
		remedy = "create such a StorageClass. A cluster that has no data yet can also be recreated with another storage.class"
	}
	return Problem{Reason: v1alpha1.FailedCreateReason, Message: Truncate(cause) + "; " + remedy}
}

// Unreachable describes a running agent that has not responded to the operator.
func Unreachable(pod string, pending time.Duration) Problem {
	return Problem{
		Reason: AgentUnreachableReason, Transient: pending < time.Minute,
		Message: fmt.Sprintf("the agent in pod %s does not respond; if this persists, check its log and allow the "+
			"master-operator to reach the pod's port api", pod),
	}
}

// Truncate shortens text from another component for use in a status.
func Truncate(text string) string {
	text = strings.TrimSpace(text)
	if len(text) > maxDetail {
		return strings.ToValidUTF8(text[:maxDetail], "") + "..."
	}
	return text
}

// Block keeps an operation in its phase while there is a problem.
func Block(p Problem) phase.Outcome {
	switch {
	case p.Reason == "":
		return phase.Proceed()
	case p.Transient:
		return phase.Wait(p.Reason, p.Message)
	}
	return phase.Stall(p.Reason, p.Message)
}
