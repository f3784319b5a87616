package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	apimeta "k8s.io/apimachinery/pkg/api/meta"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/rollout"
)

// How often a tenant is looked at when nothing happens, in each state.
const (
	probePeriod  = 30 * time.Second // a usable tenant is used again to see that it still is
	startPeriod  = time.Second      // a tenant that is on its way: its own API tells us nothing until we ask
	repairPeriod = 5 * time.Second  // a tenant that was usable and is not
)

const (
	// diagnosePeriod is how often a tenant is reconciled that has no running component to probe.
	diagnosePeriod = 10 * time.Second
	// slowMemberGrace is how long a running etcd member may be unready before a rollout treats it as broken.
	slowMemberGrace = 5 * time.Minute
)

// Decide says what to do for a tenant that Locate has placed in its namespace.
func Decide(o Observed, c Config) Plan {
	o = withoutChangedCredentials(adjustForFeatures(withEtcdVersion(o, c), c))
	p := Plan{Namespace: Namespace(o.Tenant), Issue: toIssue(o), Endpoint: endpoint(o), Record: record(o)}
	if o.Terminating {
		p.Issue, p.Release = nil, true
		p.Status = status(o, p, terminatingFault(o))
		p.Recheck = repairPeriod
		return p
	}
	p.EtcdCluster, p.Bootstrap, p.EndBootstrap = missingEtcdCluster(o), bootstrap(o), o.BootstrapExists && initialized(o)
	p.WriteBundle, p.DiscardRestored = initialized(o) && credentialsComplete(o), restoredIsSpent(o)
	p.CreateNamespace = o.NamespaceMissing
	var wrong fault
	check := requiredPreflight(o, c)
	p.Preflight = pendingPreflight(o, check)
	p.Objects, wrong = render(o, c, p.Preflight)
	_, unwanted := featureObjects(o, c)
	p.Unwanted = slices.Concat(unwanted,
		unwantedBudgets(o), unwantedPreflights(o, check), unwantedPullSecrets(o, c), backedOffPods(o))
	if p.Preflight == nil { // no restart into a template that is about to change
		p.Restart = restart(o)
	}
	featureFault := finishFeatures(o, c, &p)
	protectFromDrains(o, c, &p)
	p.Status = status(o, p, cmp.Or(
		finalBackupFault(o), credentialsFault(o), dataLoss(o), namespaceConflict(o), wrong, featureFault,
		preflightFault(o, p.Preflight), etcdClusterFault(o), blockedLeasesFirst(startFault(o), findingFault(o)), o.Sizing.fault(), findingFault(o)))
	p.Recheck = cmp.Or(hibernatedRecheck(o, p), featureRecheck(o, p, recheck(o, p)))
	return p
}

// blockedLeasesFirst prefers the cause to its effect: a leader that loses its Lease exits.
func blockedLeasesFirst(start, found fault) fault {
	if start.reason == v1alpha1.CrashLoopReason && found.reason == v1alpha1.LeasesBlockedReason {
		return found
	}
	return start
}

func terminatingFault(o Observed) fault {
	next := "the tenant will be recreated once it is gone"
	if initialized(o) {
		next = "the tenant's data and CAs are deleted with it, and have to be restored from a backup"
	}
	return fault{"NamespaceTerminating", "namespace " + Namespace(o.Tenant) + " is being deleted; " + next}
}

// recheck: while nothing of the tenant can be asked, changes in the meta cluster wake the operator. Events, pull secrets
// and the end of a grace period do not, so a tenant that does not serve is polled as well.
func recheck(o Observed, p Plan) time.Duration {
	wait := nextRenewal(o)
	if o.Function.Asked || len(o.Function.Members) > 0 {
		wait = min(wait, askAgain(p.Status))
	}
	if !Serving(p.Status.Conditions) || AwaitsFinalBackup(o.Tenant) {
		wait = min(wait, diagnosePeriod)
	}
	return wait
}

func askAgain(s v1alpha1.TenantClusterStatus) time.Duration {
	switch {
	case !s.Initialization.ControlPlaneInitialized:
		return startPeriod
	case !Serving(s.Conditions), !isTrue(s.Conditions, v1alpha1.EtcdClusterHealthyCondition),
		isTrue(s.Conditions, v1alpha1.RollingOutCondition):
		return repairPeriod
	}
	return probePeriod
}

// restart replaces outdated etcd pods, one at a time.
func restart(o Observed) *Restart {
	step := rollout.Next(members(o))
	if step.Restart == "" || !MayRestartMember(o.Tenant, o.EtcdCluster, member(o, step.Restart).Broken) {
		return nil
	}
	r := &Restart{Pod: step.Restart, MoveLeader: step.MoveLeader, Reason: "its pod template changed"}
	for _, pod := range o.Pods {
		if pod.Name == r.Pod {
			r.UID = pod.UID
		}
	}
	return r
}

// members joins what Kubernetes says of etcd's pods with what etcd says of its members.
func members(o Observed) []rollout.Member {
	var all []rollout.Member
	for i := range EtcdReplicas(o) {
		all = append(all, member(o, EtcdNames(o).PodName(i)))
	}
	return all
}

func member(o Observed, name string) rollout.Member {
	m := rollout.Member{Name: name, Ending: true} // until its pod is there
	ready := false
	for _, pod := range o.Pods {
		if pod.Name == name {
			m.Ending, m.Outdated, ready = pod.Terminating, pod.Hash != o.EtcdHash, pod.Ready
			// A running member that is unready may only be slow, and still counts towards the quorum.
			m.Broken = !m.Ending && !ready && (!pod.Running || o.Now.Sub(pod.Since) >= slowMemberGrace) || predatesCA(o, pod)
		}
	}
	for _, said := range o.Function.Members {
		if said.Pod == name {
			m.Healthy, m.Leader = said.Healthy && ready, said.Leader
		}
	}
	return m
}

// predatesCA reports whether a member has been ready since before one of etcd's CAs was generated. etcd reads its CAs
// only at startup, so the member rejects the operator or every restarted peer, and a rollout cannot wait for its health.
func predatesCA(o Observed, pod Pod) bool {
	return pod.Ready && !pod.Since.IsZero() &&
		(pod.Since.Before(o.Credentials[EtcdClientCA].NotBefore) || pod.Since.Before(o.Credentials[EtcdPeerCA].NotBefore))
}

var (
	isTrue        = apimeta.IsStatusConditionTrue
	findCondition = apimeta.FindStatusCondition
)

// fault is why the tenant cannot become what its spec says until somebody changes something.
type fault struct{ reason, message string }

// notReady says of the pods of a component that are not ready, why.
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
