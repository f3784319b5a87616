package controlplane

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/datastore"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/podstate"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/sizing"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

const (
	// longBackOffRestarts is the number of restarts after which the kubelet waits longer than a new pod needs.
	longBackOffRestarts = 3
	// longOutage is how long a component that used to work must fail to start before it is not expected to recover.
	longOutage = 5 * time.Minute
)

// CreateFailure is why a workload's controller cannot create a pod. The zero value means that it can.
type CreateFailure struct {
	Message string
	Since   time.Time
}

// FirstStartFault returns the first StartFault in the components' starting order, which is the root cause. It returns
// none during a restore, because nothing can start while etcd is stopped.
func (s State) FirstStartFault() (first tenant.Fault) {
	if !s.Restoring() {
		for _, component := range tenant.Components {
			first = cmp.Or(first, s.StartFault(component))
		}
	}
	return first
}

// StartFault returns the component's first startup problem that needs a user. If admission has rejected a new size,
// that is reported in place of a failed pod creation or a lack of capacity, but never in place of another problem.
func (s State) StartFault(component string) tenant.Fault {
	for _, p := range s.Problems(component) {
		if !p.NeedsUser(s.Now) {
			continue
		}
		own := tenant.Stall(p.Reason, p.Cause+"; "+p.Remedy)
		if p.Capacity || p.Reason == v1alpha1.FailedCreateReason {
			return cmp.Or(sizing.Refusal(s.Sizing), own)
		}
		return own
	}
	return tenant.Fault{}
}

// Problems lists what keeps pods of a component from starting. A crash is left out if a missing dependency explains it.
func (s State) Problems(component string) (all []podstate.Problem) {
	if f := s.CreateFailure(component); f.Message != "" {
		all = append(all, podstate.Problem{
			Reason: v1alpha1.FailedCreateReason, Cause: component + " cannot create a pod: " + f.Message,
			Remedy: podstate.AdmissionRemedy(f.Message), Since: f.Since,
		})
	}
	for _, pod := range s.ActivePods(component) {
		p, failing := podstate.ProblemOf(pod, tenant.KindOf(component))
		if !failing {
			p, failing = s.readinessProblem(pod)
		}
		if failing && (p.Reason != v1alpha1.CrashLoopReason || s.dependencyReady(component, pod.LastExit.StartedAt)) {
			all = append(all, p)
		}
	}
	return all
}

// pendingCrashLoop describes a crash loop that does not stall the tenant yet, as the end of a message.
func (s State) pendingCrashLoop(components []string) string {
	for _, component := range components {
		for _, p := range s.Problems(component) {
			if p.Reason == v1alpha1.CrashLoopReason && !p.NeedsUser(s.Now) && slices.Contains(tenant.Components, tenant.KindOf(component)) {
				return "; " + p.Cause + "; " + p.Remedy
			}
		}
	}
	return ""
}

// readinessProblem detects an updated pod that runs but is not ready, while a pod of an older template is ready. The
// pod may only be slow, so it gets the longer grace period of a capacity problem.
func (s State) readinessProblem(pod podstate.Pod) (podstate.Problem, bool) {
	olderWorks := slices.ContainsFunc(s.ActivePods(pod.Component), func(p podstate.Pod) bool { return p.Ready && p.Hash != pod.Hash })
	updated := !tenant.IsEtcd(pod.Component) && pod.Hash == s.Deployments[pod.Component].Hash // etcd is rolled back instead.
	return podstate.Problem{
		Reason: v1alpha1.NeverReadyReason, Cause: pod.Name + ": " + pod.Why, Since: pod.Since, Capacity: true,
		Remedy: "the previous pods keep serving; check the last change of the spec, and the pod's events and logs",
	}, updated && olderWorks && pod.Running && !pod.Ready
}

// CreateFailure is why the workload of a component cannot create a pod.
func (s State) CreateFailure(component string) CreateFailure {
	if e, isEtcd := s.Etcd(component); isEtcd && e.WorkloadCondition().Reason == v1alpha1.FailedCreateReason {
		return CreateFailure{Message: e.WorkloadCondition().Message, Since: e.WorkloadCondition().LastTransitionTime.Time}
	}
	return s.Deployments[component].CreateFailure
}

// dependencyReady reports whether what a component needs in order to start has been ready since the given time.
func (s State) dependencyReady(component string, since time.Time) bool {
	readyPods := func(dependency string) int32 {
		return int32(len(slices.DeleteFunc(s.ActivePods(dependency), func(p podstate.Pod) bool { return !p.Ready || p.Since.After(since) })))
	}
	wasDown := func(e datastore.Etcd) bool {
		hasQuorum := readyPods(e.Name()) >= e.Quorum()
		if e.MovedTo() != "" {
			hasQuorum = tenant.IsTrue(e.ServingStatus().Conditions, v1alpha1.AvailableCondition)
		}
		return e.Routed() && (!hasQuorum || !e.ReachableSince(since))
	}
	switch {
	case tenant.IsEtcd(component):
		return true
	case component == tenant.APIServer: // It exits at its start if any of its etcds is down.
		return !slices.ContainsFunc(s.Etcds, wasDown)
	}
	return readyPods(tenant.APIServer) > 0 && s.MainEtcd().ReachableSince(since)
}

// NotReady explains why the pods of a component are not ready.
func (s State) NotReady(component string) string {
	var why []string
	pods := 0
	for _, pod := range s.Pods {
		if pod.Component != component {
			continue
		}
		pods++
		if !pod.Ready && !pod.Terminating {
			why = append(why, strings.TrimSuffix(pod.Name+": "+pod.Why, ": "))
		}
	}
	if f := s.CreateFailure(component); f.Message != "" {
		why = append(why, component+" cannot create a pod: "+f.Message)
	}
	slices.Sort(why)
	switch d, deployed := s.Deployments[component]; {
	case len(why) > 0:
		return strings.Join(why, "; ")
	case deployed && d.Replicas == 0:
		return component + " is scaled to 0"
	case pods == 0:
		return component + " has no pod yet"
	}
	return fmt.Sprintf("%s has %d pod(s) and has not been probed yet", component, pods)
}

// CannotStart reports whether a component serves nothing and will not recover with its deployed template.
func (s State) CannotStart(component string) bool {
	if s.ReadyPods(component) > 0 {
		return false
	}
	if !s.Tenant.Status.Initialization.ControlPlaneInitialized {
		return true
	}
	return slices.ContainsFunc(s.Problems(component), func(p podstate.Problem) bool {
		return !p.Capacity && s.Now.Sub(p.Since) >= longOutage
	})
}

// BackedOffPods lists pods to delete: they crashed while etcd or the API server was down, and the kubelet's backoff
// would delay them for up to five more minutes. OOM-killed pods are left out, because the sizer resizes them in place.
func (s State) BackedOffPods() (pods []metav1.Object) {
	for _, component := range append([]string{tenant.APIServer}, s.APIClients()...) {
		for _, pod := range s.ActivePods(component) {
			waitsLong := pod.Waiting == "CrashLoopBackOff" && pod.Restarts >= longBackOffRestarts && !pod.LastExit.StartedAt.IsZero()
			killed := pod.LastExit.Reason == "OOMKilled" || pod.LastExit.Code == podstate.ExitKilled
			if waitsLong && !killed && s.dependencyReady(component, s.Now) && !s.dependencyReady(component, pod.LastExit.StartedAt) {
				pods = append(pods, &corev1.Pod{TypeMeta: tenant.TypeMeta("v1", "Pod"), ObjectMeta: tenant.Meta(s.Tenant, pod.Name, "")})
			}
		}
	}
	return pods
}
