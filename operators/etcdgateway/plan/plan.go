// Package plan decides whether an etcd gateway runs, and what its status is. It does no I/O.
package plan

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// MinReplicas is the number of replicas without which the gateway is a single point of failure.
const MinReplicas = 2

const (
	steadyPeriod, problemPeriod, startPeriod = 30 * time.Second, 10 * time.Second, time.Second
	detachPeriod                             = 2 * time.Second
	// startGrace is how long a new pod is polled at startPeriod.
	startGrace = time.Minute
)

// Observed is the cluster state from which the plan is computed.
type Observed struct {
	Now     time.Time
	Cluster *v1alpha1.EtcdCluster
	// Problem is why the gateway's objects cannot be updated, and InvalidRules why its rules cannot.
	Problem, InvalidRules string
	// InUse is true while an API server of the tenant has the gateway in its flags.
	InUse bool
	// Routed is true while the gateway reroutes or pauses clients, which then must not reach the members directly.
	Routed bool

	Endpoint      string
	ConfigVersion int64
	Members       int32
	CADigest      string
	Replicas      []Replica
	// Backends and Routes are those of the stored configuration. They are unknown while ConfigVersion is 0.
	Backends []v1alpha1.EtcdGatewayBackend
	Routes   []v1alpha1.EtcdGatewayRoute
	// Detaching is true while a route waits for the tenant's API servers to connect to its cluster directly.
	Detaching bool
}

// Replica is a pod that may still serve.
type Replica struct {
	Name        string
	Created     time.Time
	Running     bool
	Ready       bool
	Terminating bool
	// ConfigVersion is 0 unless the replica has responded.
	ConfigVersion int64
	// Members is the number of ordinals up to the highest to which the replica sends requests.
	Members int32
	// HasCredentials is true if the replica has loaded the current certificate and CAs.
	HasCredentials bool
	Problem        string
}

// ShouldRemove reports whether the gateway's objects can be deleted.
func ShouldRemove(o Observed) bool { return o.Cluster.Spec.Gateway == nil && !o.InUse && !o.Routed }

// Status returns the status of a gateway that stays, and when to reconcile it again.
func Status(o Observed) (*v1alpha1.EtcdGatewayStatus, time.Duration) {
	s := &v1alpha1.EtcdGatewayStatus{
		ObservedGeneration: o.Cluster.Generation, Endpoint: o.Endpoint, ConfigVersion: o.ConfigVersion,
		MembersInUse: o.Members, CADigest: o.CADigest, Backends: o.Backends, Routes: o.Routes,
	}
	if last := o.Cluster.Status.Gateway; last != nil && o.ConfigVersion == 0 { // A lost configuration is rebuilt from these.
		s.Backends, s.Routes = last.Backends, last.Routes
	}
	recheck := steadyPeriod
	if o.Detaching {
		recheck = detachPeriod
	}
	for _, r := range o.Replicas {
		applied := r.ConfigVersion != 0 && r.ConfigVersion == o.ConfigVersion
		s.Replicas = append(s.Replicas, v1alpha1.EtcdGatewayReplica{
			Name: r.Name, Ready: r.Ready && !r.Terminating, Applied: applied, ConfigVersion: r.ConfigVersion, Message: r.Problem,
		})
		s.MembersInUse = max(s.MembersInUse, membersOf(o, r))
		if r.Running && !r.HasCredentials {
			s.CADigest = ""
		}
		recheck = min(recheck, recheckOf(o, r, applied))
	}
	slices.SortFunc(s.Replicas, func(a, b v1alpha1.EtcdGatewayReplica) int { return cmp.Compare(a.Name, b.Name) })
	s.Phase, s.Message = phase(o, s.Replicas)
	if s.Phase != v1alpha1.EtcdGatewayReady && !o.Cluster.Status.Hibernated {
		recheck = min(recheck, problemPeriod)
	}
	return s, recheck
}

// membersOf returns how many members a replica uses. If it runs but does not respond, the last status is assumed.
func membersOf(o Observed, r Replica) int32 {
	if last := o.Cluster.Status.Gateway; r.Running && r.ConfigVersion == 0 && last != nil {
		return last.MembersInUse
	}
	return r.Members
}

func recheckOf(o Observed, r Replica, applied bool) time.Duration {
	switch {
	case !r.Running || applied && r.HasCredentials && r.Problem == "":
		return steadyPeriod
	case o.Now.Sub(r.Created) < startGrace:
		return startPeriod
	}
	return problemPeriod
}

func phase(o Observed, replicas []v1alpha1.EtcdGatewayReplica) (v1alpha1.EtcdGatewayPhase, string) {
	switch {
	case o.Cluster.Spec.Gateway == nil && o.Routed:
		return v1alpha1.EtcdGatewayDegraded, "the gateway is not removed, because it has routes or fences that its " +
			"clients depend on; set spec.gateway again"
	case o.Cluster.Spec.Gateway == nil:
		return v1alpha1.EtcdGatewayRemoving, "waiting for the tenant's API servers to connect to etcd directly"
	case o.Cluster.Status.Hibernated:
		return v1alpha1.EtcdGatewayStopped, "the tenant hibernates"
	}
	ready, problem := summarize(replicas)
	problem = cmp.Or(o.Problem, o.InvalidRules, problem)
	switch {
	case ready == 0:
		return v1alpha1.EtcdGatewayPending, cmp.Or(problem, "waiting for the gateway's pods to start")
	case problem != "":
		return v1alpha1.EtcdGatewayDegraded, problem
	case ready < MinReplicas:
		return v1alpha1.EtcdGatewayDegraded, "only one replica is ready"
	}
	return v1alpha1.EtcdGatewayReady, ""
}

// summarize counts the ready replicas, and returns the first problem. Problems of unready replicas count only while too
// few are ready, so that a rollout does not make the gateway Degraded.
func summarize(replicas []v1alpha1.EtcdGatewayReplica) (ready int, problem string) {
	other := ""
	for _, r := range replicas {
		switch {
		case r.Ready && (!r.Applied || r.Message != ""):
			problem = cmp.Or(problem, fmt.Sprintf("pod %s: %s", r.Name, cmp.Or(r.Message, "it has earlier rules")))
		case r.Message != "":
			other = cmp.Or(other, fmt.Sprintf("pod %s: %s", r.Name, r.Message))
		}
		if r.Ready {
			ready++
		}
	}
	if ready < MinReplicas {
		problem = cmp.Or(problem, other)
	}
	return ready, problem
}
