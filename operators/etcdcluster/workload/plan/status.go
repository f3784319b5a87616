package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/disruption"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
)

const (
	// failureGrace is how long a pod of a new cluster may fail before a user has to act.
	failureGrace = 30 * time.Second
	// startTimeout is the same for a pod that shows no failure, such as one that waits for a node.
	startTimeout = 5 * time.Minute
)

var waitingForRestore = problem{
	WaitingForRestoreReason, "spec.managed.initialData is Restore, so the cluster does not start empty; " +
		"create an EtcdRestore with metapilot etcd restore",
}

func awaitsRestore(o Observed) bool {
	return o.Cluster.Spec.Managed.InitialData == v1alpha1.InitialDataRestore && o.Cluster.Status.Identity == nil
}

func rollbackProblem(h etcdset.History) problem {
	if h.Rejected == nil {
		return problem{}
	}
	return problem{RolledBackReason, "the members keep their previous settings, because one did not start with the new " +
		"ones: " + h.Rejected.Message + "; correct spec.managed, or set the annotation reconcile.fluxcd.io/requestedAt to retry"}
}

func admissionProblem(o Observed, hash string) problem {
	if o.Refusal == "" || deployedHash(o) != hash {
		return problem{}
	}
	return problem{v1alpha1.FailedCreateReason, "admission rejects new member pods: " + o.Refusal +
		"; change spec.managed, or the quota or policy that rejects them"}
}

// startProblem explains a cluster that does not serve yet. Single failed members are the membership controller's job.
func startProblem(o Observed, w etcdset.Workload) problem {
	_, hasClientSecret := o.Certificates[ClientSecret(o.Cluster)]
	switch lock := o.Cluster.Status.Lock; {
	case lock != nil:
		return problem{ProgressingReason, fmt.Sprintf("%s %s has stopped the cluster", lock.Kind, lock.Name)}
	case w.Ready() > 0 && hasClientSecret, o.Cluster.Status.Hibernated:
		return problem{}
	case w.Ready() > 0 && w.HadData:
		return problem{ProgressingReason, "creating Secret " + ClientSecret(o.Cluster)}
	case !w.HadData || w.MissingData() == "":
	case awaitsRestore(o):
		return waitingForRestore
	default:
		return problem{v1alpha1.DataLostReason,
			"the cluster has had data, but " + w.MissingData() + "; restore the volumes, or create an EtcdRestore"}
	}
	return cmp.Or(failedStart(o), problem{ProgressingReason, "waiting for the members to start" + unreadyPods(o)})
}

func failedStart(o Observed) problem {
	if o.Cluster.Status.Identity != nil {
		return problem{}
	}
	for _, pod := range o.Pods {
		age := o.Now.Sub(pod.Since)
		if !pod.Ready && !pod.Empty && (pod.Failing && age >= failureGrace || age >= startTimeout && (!pod.Running || age >= 2*startTimeout)) {
			return problem{StartFailedReason, fmt.Sprintf(
				"pod %s does not start: %s; check spec.managed and the pod's events", pod.Name, pod.Problem)}
		}
	}
	return problem{}
}

func unreadyPods(o Observed) string {
	var details strings.Builder
	for _, pod := range o.Pods {
		if !pod.Ready {
			details.WriteString("; " + pod.Name + ": " + pod.Problem)
		}
	}
	return details.String()
}

func rolloutProblem(o Observed, hash string, h etcdset.History, next disruption.Step) problem {
	outdated := slices.ContainsFunc(o.Pods, func(p etcdset.Pod) bool { return p.Hash != hash || p.NeedsResize })
	switch {
	case next.Restart != "":
		return problem{RollingOutReason, "restarting " + next.Restart}
	case outdated:
		return problem{RollingOutReason, cmp.Or(next.Wait, "updating the StatefulSet") + unreadyPods(o)}
	case !o.Cluster.Status.Hibernated && h.Good != nil && h.Good.Annotations[etcdset.HashAnnotation] != hash:
		return problem{RollingOutReason, "waiting for all members to be ready" + unreadyPods(o)}
	}
	return problem{}
}
