package etcdset

import (
	"cmp"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/disruption"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
)

const (
	// FormationGrace is how long a new cluster that has a quorum waits for its other members. They then join as learners.
	FormationGrace = time.Minute
	// claimSettle is how long after the newest of too few claims a stopped cluster waits for the others. A tool such as
	// Velero restores them one by one, and the StatefulSet would put empty ones in their place.
	claimSettle = 10 * time.Second
)

// Workload is the observed state of one etcd cluster of any kind. Its methods are the rules of the life cycle.
type Workload struct {
	Now   time.Time
	Names etcdnames.Cluster
	// Desired is the number of members in the spec.
	Desired int32
	// Status is that of the EtcdCluster, or empty if there is none.
	Status v1alpha1.EtcdClusterStatus
	// HadData is true if the cluster must never start empty.
	HadData bool
	// Bootstrapping is true while the bootstrap ConfigMap exists.
	Bootstrapping bool
	// Deployed is the spec of the StatefulSet, or nil.
	Deployed *appsv1.StatefulSetSpec
	Pods     []Pod
	// Claims is nil if they were not read.
	Claims *Claims
}

// Claims summarizes the members' PersistentVolumeClaims.
type Claims struct {
	Count  int32
	Span   int32     // highest ordinal plus one
	Newest time.Time // creation time
}

// Add counts one claim.
func (c *Claims) Add(ordinal int32, created time.Time) {
	c.Count, c.Span = c.Count+1, max(c.Span, ordinal+1)
	if created.After(c.Newest) {
		c.Newest = created
	}
}

func (w Workload) count(match func(Pod) bool) (n int32) {
	for _, pod := range w.Pods {
		if match(pod) {
			n++
		}
	}
	return n
}

func (w Workload) active() int32 { return w.count(func(p Pod) bool { return !p.Terminating }) }

// Ready is the number of ready pods.
func (w Workload) Ready() int32 { return w.count(func(p Pod) bool { return p.Ready }) }

// Serving is the number of members that serve clients. A probe of a member shows that up to a readiness period before the
// kubelet does, so that clients can start meanwhile.
func (w Workload) Serving() int32 {
	return w.count(func(p Pod) bool { return p.Ready || p.Healthy && p.Running && !p.Terminating })
}

// DeployedReplicas is 0 without a StatefulSet.
func (w Workload) DeployedReplicas() int32 {
	if w.Deployed == nil || w.Deployed.Replicas == nil {
		return 0
	}
	return *w.Deployed.Replicas
}

// Replicas is the number of pods that the cluster needs unless it hibernates. The membership controller sets the pace.
func (w Workload) Replicas() int32 {
	deployed := w.DeployedReplicas()
	wanted := cmp.Or(deployed, max(w.Desired, cmp.Or(w.Claims, &Claims{}).Span))
	switch {
	case w.Status.Replicas != nil:
		wanted = *w.Status.Replicas
	case w.Status.Lock != nil:
		wanted = deployed
	}
	if deployed == 0 && w.awaitsClaims(wanted) {
		return 0
	}
	return wanted
}

// awaitsClaims reports whether starting pods now would create empty claims where a restore may yet bring the real ones.
func (w Workload) awaitsClaims(replicas int32) bool {
	c := w.Claims
	return c != nil && w.HadData && w.active() == 0 && (c.Count == 0 || c.Count < replicas && w.Now.Sub(c.Newest) < claimSettle)
}

// Voters is the number of voting members, as far as it is known.
func (w Workload) Voters() (n int32) {
	for _, m := range w.Status.Members {
		if m.ID != "" && m.Role != "Learner" {
			n++
		}
	}
	return cmp.Or(n, w.Replicas(), w.Desired)
}

// Formed reports whether the members have formed a cluster, so that none of them has to bootstrap any more.
func (w Workload) Formed() bool {
	settled := w.count(func(p Pod) bool {
		return p.Ready && !p.Terminating && (!w.Bootstrapping || w.Now.Sub(p.Since) >= FormationGrace)
	})
	return w.Serving() > 0 && (w.Serving() >= w.Replicas() || settled > w.Voters()/2)
}

// MissingData describes a cluster that cannot start for lack of data; "" for any other.
func (w Workload) MissingData() string {
	empty := w.count(func(p Pod) bool { return p.Empty && !p.Terminating })
	switch {
	case w.Ready() > 0:
	case w.Claims != nil && w.Claims.Count == 0:
		return "etcd has no PersistentVolumeClaim in namespace " + w.Names.Namespace
	case empty >= max(1, w.active(), w.Replicas()):
		return "the volumes of all etcd members are empty"
	}
	return ""
}

// Members describes the first ordinals to package disruption, for a rollout of the template with this hash.
func (w Workload) Members(count int32, hash string) (all []disruption.Member) {
	for ordinal := range count {
		m := disruption.Member{Name: w.Names.PodName(ordinal), Ending: true}
		if i := slices.IndexFunc(w.Pods, func(p Pod) bool { return p.Name == m.Name }); i >= 0 {
			m = w.Pods[i].member(hash, w.Now)
		}
		all = append(all, m)
	}
	return all
}
