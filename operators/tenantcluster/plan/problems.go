package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/podstate"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/sizing"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// CreateFailure is why a workload's controller cannot create a pod. The zero value means that it can.
type CreateFailure struct {
	Message string
	Since   time.Time
}

// controlPlaneStartFault goes through the components in starting order, so it finds the root cause. Nothing can start
// while etcd is stopped.
func controlPlaneStartFault(o Observed) (first tenant.Fault) {
	if restoreLock(o) == nil {
		for _, component := range Components {
			first = cmp.Or(first, startFault(o, component))
		}
	}
	return first
}

// startFault is the first problem that needs a user. A refused size explains a refused pod or a lack of memory, but must
// not hide any other problem.
func startFault(o Observed, component string) tenant.Fault {
	for _, p := range problems(o, component) {
		if !p.NeedsUser(o.Now) {
			continue
		}
		own := tenant.Stall(p.Reason, p.Cause+"; "+p.Remedy)
		if p.Capacity || p.Reason == v1alpha1.FailedCreateReason {
			return cmp.Or(sizing.Refusal(o.Sizing), own)
		}
		return own
	}
	return tenant.Fault{}
}

// problems lists what keeps pods of a component from starting. A crash is left out if a missing dependency explains it.
func problems(o Observed, component string) (all []podstate.Problem) {
	if f := createFailure(o, component); f.Message != "" {
		all = append(all, podstate.Problem{
			Reason: v1alpha1.FailedCreateReason, Cause: component + " cannot create a pod: " + f.Message,
			Remedy: podstate.AdmissionRemedy(f.Message), Since: f.Since,
		})
	}
	for _, pod := range activePods(o, component) {
		p, failing := podstate.ProblemOf(pod, kindOf(component))
		if !failing {
			p, failing = readinessProblem(o, pod)
		}
		if failing && (p.Reason != v1alpha1.CrashLoopReason || dependencyReady(o, component, pod.LastExit.StartedAt)) {
			all = append(all, p)
		}
	}
	return all
}

// pendingCrashLoop describes a crash loop that does not stall the tenant yet, as the end of a message.
func pendingCrashLoop(o Observed, components []string) string {
	for _, component := range components {
		for _, p := range problems(o, component) {
			if p.Reason == v1alpha1.CrashLoopReason && !p.NeedsUser(o.Now) && slices.Contains(Components, component) {
				return "; " + p.Cause + "; " + p.Remedy
			}
		}
	}
	return ""
}

// readinessProblem recognizes an updated pod that runs but is not ready, while a pod of another template is. It may
// only be slow, so it gets as much time as a pod that lacks capacity.
func readinessProblem(o Observed, pod Pod) (podstate.Problem, bool) {
	olderWorks := slices.ContainsFunc(activePods(o, pod.Component), func(p Pod) bool { return p.Ready && p.Hash != pod.Hash })
	updated := !IsEtcd(pod.Component) && pod.Hash == o.Deployments[pod.Component].Hash // etcd is rolled back instead.
	return podstate.Problem{
		Reason: v1alpha1.NeverReadyReason, Cause: pod.Name + ": " + pod.Why, Since: pod.Since, Capacity: true,
		Remedy: "the previous pods keep serving; check the last change of the spec, and the pod's events and logs",
	}, updated && olderWorks && pod.Running && !pod.Ready
}

func createFailure(o Observed, component string) CreateFailure {
	if e, isEtcd := etcdComponent(o, component); isEtcd && e.Workload().Reason == v1alpha1.FailedCreateReason {
		return CreateFailure{Message: e.Workload().Message, Since: e.Workload().LastTransitionTime.Time}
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
	if IsEtcd(component) {
		return true
	}
	dependency, needed := APIServer, int32(1)
	if component == APIServer {
		dependency, needed = Etcd, mainEtcd(o).Quorum()
	}
	for _, pod := range activePods(o, dependency) {
		if pod.Ready && !pod.Since.After(since) {
			needed--
		}
	}
	return needed <= 0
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
