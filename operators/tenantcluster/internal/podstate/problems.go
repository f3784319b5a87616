// Package podstate explains why a pod does not start.
package podstate

import (
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// Pod is one pod of a component.
type Pod struct {
	Name, Component string
	UID             string
	Hash            string // of the template that it was made from
	Running         bool   // its container runs now
	Started         bool   // that container has passed its startup probe
	Ready           bool
	Terminating     bool
	Why             string // why the pod is not ready, if its status has a reason
	Unsized         string // why the pod does not have the desired size; empty if it does

	Since     time.Time // when it last became ready or unready, or else was created
	Waiting   string    // the kubelet's or the scheduler's reason why its container does not run
	Restarts  int32
	LastExit  Exit
	Completed bool // its container has exited with code 0
	Finished  bool // it is in phase Failed or Succeeded, and will not run again

	Empty       bool  // an etcd member that exited because it has no data
	StartsEmpty bool  // an etcd member that would create a new cluster on an empty volume
	EtcdServers int32 // number of members in an API server's --etcd-servers

	// Guarded and Surge are what a NodeOperation asks for on behalf of a single API server: a budget, and a second pod.
	Guarded, Surge bool
}

// How long a problem may last before the tenant is Stalled. Its cause is reported at once.
const (
	// startGrace covers a registry or a webhook that fails once.
	startGrace = 30 * time.Second
	// CapacityGrace leaves the cluster-scaler or a node autoscaler time to act.
	CapacityGrace = 5 * time.Minute
)

// ExitKilled is the exit code after SIGKILL: an OOM kill, or a hung container that failed its liveness probe.
const ExitKilled = 137

// exitTerminated is the exit code after an unhandled SIGTERM.
const exitTerminated = 143

// Exit is how a container last terminated. The zero value means that it never has.
type Exit struct {
	Reason    string
	Code      int32
	Message   string // the line of the termination message that names the error
	StartedAt time.Time
}

// String describes the exit for a status message.
func (e Exit) String() string {
	return strings.TrimSuffix(fmt.Sprintf("%s (exit code %d): %s", e.Reason, e.Code, e.Message), ": ")
}

// Problem keeps a pod from starting.
type Problem struct {
	Reason, Cause, Remedy string
	Since                 time.Time
	Capacity              bool // more memory or another node may resolve it without a user
}

// NeedsUser reports whether the problem has lasted too long to end by itself.
func (p Problem) NeedsUser(now time.Time) bool {
	if p.Capacity {
		return now.Sub(p.Since) >= CapacityGrace
	}
	return now.Sub(p.Since) >= startGrace
}

// placementMismatch matches the scheduler's reasons that a node selector, a toleration or a spread can cause.
var placementMismatch = regexp.MustCompile(`node affinity/selector|untolerated taint|topology spread`)

// ProblemOf explains why a pod does not become ready.
func ProblemOf(pod Pod, component string) (p Problem, failing bool) {
	p = Problem{Cause: pod.Name + ": " + pod.Why, Since: pod.Since}
	switch pod.Waiting {
	case "ErrImagePull", "ImagePullBackOff", "InvalidImageName", "ErrImageNeverPull", "RegistryUnavailable",
		"SignatureValidationFailed", "ImageInspectError":
		p.Reason = v1alpha1.ImagePullFailedReason
		p.Remedy = fmt.Sprintf("check the version, spec.%s.image, spec.imageRepository and spec.imagePullSecrets", tenant.SpecField[component])
	case "CreateContainerConfigError", "CreateContainerError":
		p.Reason = v1alpha1.ContainerCreateFailedReason
		p.Remedy = "check the pod's events; outside OpenShift the operator needs --fixed-user-ids=true"
	case "Unschedulable":
		p.Reason, p.Capacity = v1alpha1.UnschedulableReason, true
		p.Remedy = "add node capacity, or provision the pod's volume"
		if placementMismatch.MatchString(pod.Why) {
			p.Remedy = "check spec.placement against the nodes' labels and taints, " + p.Remedy
		}
	default:
		return crashProblem(pod, component, p)
	}
	return p, true
}

// crashProblem recognizes a crash loop, also in the moments in which the container runs again.
func crashProblem(pod Pod, component string, p Problem) (Problem, bool) {
	neverReady := pod.LastExit.Reason != "" && !pod.LastExit.StartedAt.Before(pod.Since)
	if pod.Ready || pod.Restarts < 2 || pod.Waiting != "CrashLoopBackOff" && !neverReady {
		return p, false
	}
	p.Reason = v1alpha1.CrashLoopReason
	p.Remedy = fmt.Sprintf("check spec.%s.extraArgs, the image, and kubectl logs --previous of the pod", tenant.SpecField[component])
	if pod.Empty { // Its replacement gets as much time as a new node would.
		p.Capacity = true
		p.Remedy = "the member has no data and has not been replaced; check the status of the tenant's EtcdCluster"
	}
	if pod.LastExit.Reason == "OOMKilled" || pod.LastExit.Code == ExitKilled {
		p.Capacity = true
		p.Remedy = "it probably needs more memory: see metapilot explain, or add a ClusterScaler if the tenant has none"
	}
	if field := tenant.SpecField[component]; mayHaveFailedProbe(pod) && field != "" {
		p.Remedy = fmt.Sprintf("if the pod's events show a failed startup or liveness probe, check spec.%s.probes; otherwise %s",
			field, p.Remedy)
	}
	return p, true
}

// mayHaveFailedProbe judges by the last exit, because a pod's status does not record that the kubelet stopped a
// container for a probe.
func mayHaveFailedProbe(pod Pod) bool {
	exit := pod.LastExit
	return exit.Reason == "Completed" || exit.Reason == "Error" && (exit.Code == ExitKilled || exit.Code == exitTerminated)
}

// AdmissionRemedy recognizes the refusals of ResourceQuota, LimitRange, OpenShift's SCCs and Pod Security.
func AdmissionRemedy(refusal string) string {
	for _, known := range []struct{ text, remedy string }{
		{"no PriorityClass", "create the PriorityClass, or correct spec.placement.priorityClassName"},
		{"RuntimeClass", "check the RuntimeClass, or correct spec.placement.runtimeClassName"},
		{"quota", "raise the ResourceQuota of the tenant's namespace, or lower the size"},
		{" per Container ", "widen the LimitRange of the tenant's namespace, or change the size"},
		{" per Pod ", "widen the LimitRange of the tenant's namespace, or change the size"},
		{"security context constraint", "on OpenShift, install the chart with pods.fixedUserIDs=false"},
		{"PodSecurity", "check what a mutating webhook adds to pods: the namespace enforces the restricted profile"},
	} {
		if strings.Contains(refusal, known.text) {
			return known.remedy
		}
	}
	return "change the admission webhook or policy that refuses it, or exempt the tenant's namespace"
}

// Named finds a pod by its name.
func Named(pods []Pod, name string) (Pod, bool) {
	return tenant.Find(pods, func(p Pod) bool { return p.Name == name })
}
