package plan

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// How long a problem may last before the tenant is Stalled. Its cause is reported at once.
const (
	// startGrace covers a registry or a webhook that fails once.
	startGrace = 30 * time.Second
	// capacityGrace leaves the cluster-scaler or a node autoscaler time to act.
	capacityGrace = 5 * time.Minute
)

// exitKilled is the exit code after SIGKILL: an OOM kill, or a hung container that failed its liveness probe.
const exitKilled = 137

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

// CreateFailure is why a workload's controller cannot create a pod. The zero value means that it can.
type CreateFailure struct {
	Message string
	Since   time.Time
}

// problem keeps a pod from starting.
type problem struct {
	reason, cause, remedy string
	since                 time.Time
	capacity              bool // more memory or another node may end it without a user
}

func (p problem) needsUser(now time.Time) bool {
	if p.capacity {
		return now.Sub(p.since) >= capacityGrace
	}
	return now.Sub(p.since) >= startGrace
}

// startFault is the first problem that needs a user. Components are in starting order, so it is the root cause.
// A refused size explains a refused pod or a lack of memory, but must not hide any other problem.
func startFault(o Observed) fault {
	if restoreLock(o) != nil { // Nothing can start while etcd is stopped.
		return fault{}
	}
	for _, component := range Components {
		for _, p := range problems(o, component) {
			if !p.needsUser(o.Now) {
				continue
			}
			own := stallWith(p.reason, p.cause+"; "+p.remedy)
			if p.capacity || p.reason == v1alpha1.FailedCreateReason {
				return cmp.Or(sizeRefusal(o.Sizing), own)
			}
			return own
		}
	}
	return fault{}
}

// problems lists what keeps pods of a component from starting. A crash is left out if a missing dependency explains it.
func problems(o Observed, component string) (all []problem) {
	if f := createFailure(o, component); f.Message != "" {
		all = append(all, problem{
			reason: v1alpha1.FailedCreateReason, cause: component + " cannot create a pod: " + f.Message,
			remedy: admissionRemedy(f.Message), since: f.Since,
		})
	}
	for _, pod := range activePods(o, component) {
		p, failing := podProblem(pod, component)
		if !failing {
			p, failing = readinessProblem(o, pod)
		}
		if failing && (p.reason != v1alpha1.CrashLoopReason || dependencyReady(o, component, pod.LastExit.StartedAt)) {
			all = append(all, p)
		}
	}
	return all
}

// readinessProblem recognizes an updated pod that runs but is not ready, while a pod of another template is. It may
// only be slow, so it gets as much time as a pod that lacks capacity.
func readinessProblem(o Observed, pod Pod) (problem, bool) {
	olderWorks := slices.ContainsFunc(activePods(o, pod.Component), func(p Pod) bool { return p.Ready && p.Hash != pod.Hash })
	updated := pod.Component != Etcd && pod.Hash == o.Deployments[pod.Component].Hash // etcd is rolled back instead.
	return problem{
		reason: v1alpha1.NeverReadyReason, cause: pod.Name + ": " + pod.Why, since: pod.Since, capacity: true,
		remedy: "the previous pods keep serving; check the last change of the spec, and the pod's events and logs",
	}, updated && olderWorks && pod.Running && !pod.Ready
}

func createFailure(o Observed, component string) CreateFailure {
	if component == Etcd {
		return o.Etcd.CreateFailure
	}
	return o.Deployments[component].CreateFailure
}

// activePods are the pods of a component that run or are meant to, by name.
func activePods(o Observed, component string) []Pod {
	pods := slices.DeleteFunc(slices.Clone(o.Pods), func(p Pod) bool {
		return p.Component != component || p.Terminating || p.Finished
	})
	slices.SortFunc(pods, func(a, b Pod) int { return strings.Compare(a.Name, b.Name) })
	return pods
}

// dependencyReady reports whether what a component needs in order to start has been ready since the given time.
func dependencyReady(o Observed, component string, since time.Time) bool {
	if component == Etcd {
		return true
	}
	dependency, needed := APIServer, int32(1)
	if component == APIServer {
		dependency, needed = Etcd, quorum(o)
	}
	for _, pod := range activePods(o, dependency) {
		if pod.Ready && !pod.Since.After(since) {
			needed--
		}
	}
	return needed <= 0
}

// placementMismatch matches the scheduler's reasons that a node selector, a toleration or a spread can cause.
var placementMismatch = regexp.MustCompile(`node affinity/selector|untolerated taint|topology spread`)

func podProblem(pod Pod, component string) (p problem, failing bool) {
	p = problem{cause: pod.Name + ": " + pod.Why, since: pod.Since}
	switch pod.Waiting {
	case "ErrImagePull", "ImagePullBackOff", "InvalidImageName", "ErrImageNeverPull", "RegistryUnavailable",
		"SignatureValidationFailed", "ImageInspectError":
		p.reason = v1alpha1.ImagePullFailedReason
		p.remedy = fmt.Sprintf("check the version, spec.%s.image, spec.imageRepository and spec.imagePullSecrets", field[component])
	case "CreateContainerConfigError", "CreateContainerError":
		p.reason = v1alpha1.ContainerCreateFailedReason
		p.remedy = "check the pod's events; outside OpenShift the operator needs --fixed-user-ids=true"
	case "Unschedulable":
		p.reason, p.capacity = v1alpha1.UnschedulableReason, true
		p.remedy = "add node capacity, or provision the pod's volume"
		if placementMismatch.MatchString(pod.Why) {
			p.remedy = "check spec.placement against the nodes' labels and taints, " + p.remedy
		}
	default:
		return crashProblem(pod, component, p)
	}
	return p, true
}

// crashProblem recognizes a crash loop, also in the moments in which the container runs again.
func crashProblem(pod Pod, component string, p problem) (problem, bool) {
	neverReady := pod.LastExit.Reason != "" && !pod.LastExit.StartedAt.Before(pod.Since)
	if pod.Ready || pod.Restarts < 2 || pod.Waiting != "CrashLoopBackOff" && !neverReady {
		return p, false
	}
	p.reason = v1alpha1.CrashLoopReason
	p.remedy = fmt.Sprintf("check spec.%s.extraArgs, the image, and kubectl logs --previous of the pod", field[component])
	if pod.Empty { // Its replacement gets as much time as a new node would.
		p.capacity = true
		p.remedy = "the member has no data and has not been replaced; check the status of the tenant's EtcdCluster"
	}
	if pod.LastExit.Reason == "OOMKilled" || pod.LastExit.Code == exitKilled {
		p.capacity = true
		p.remedy = "it probably needs more memory: see metapilot explain, or add a ClusterScaler if the tenant has none"
	}
	return p, true
}

// admissionRemedy recognizes the refusals of ResourceQuota, LimitRange, OpenShift's SCCs and Pod Security.
func admissionRemedy(refusal string) string {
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

// notReady explains why the pods of a component are not ready.
func notReady(o Observed, component string) string {
	var why []string
	pods := 0
	for _, pod := range o.Pods {
		if pod.Component != component {
			continue
		}
		if pods++; !pod.Ready && !pod.Terminating {
			why = append(why, strings.TrimSuffix(pod.Name+": "+pod.Why, ": "))
		}
	}
	if f := createFailure(o, component); f.Message != "" {
		why = append(why, component+" cannot create a pod: "+f.Message)
	}
	slices.Sort(why)
	switch {
	case len(why) > 0:
		return strings.Join(why, "; ")
	case pods == 0:
		return component + " has no pod yet"
	}
	return fmt.Sprintf("%s has %d pod(s) and has not been probed yet", component, pods)
}
