package etcdset

import (
	"cmp"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/disruption"
	"github.com/metapilot/metapilot/internal/format/timeutil"
)

const (
	// FormationGrace is how long a new cluster that has a quorum waits for its other members. They then join as learners.
	FormationGrace = time.Minute
	// claimSettle is how long after the newest of too few claims a stopped cluster waits for the others. A tool such as
	// Velero restores them one by one, and the StatefulSet would put empty ones in their place.
	claimSettle = 10 * time.Second
)

// Workload is the input of Decide. Before acting on it, the caller reads it from the API server: a stale view could
// bootstrap a cluster twice, or restart two members at once.
type Workload struct {
	Now     time.Time
	Spec    Spec
	Cluster *v1alpha1.EtcdCluster
	// Tenant is nil for a standalone cluster.
	Tenant *v1alpha1.TenantCluster
	// HadData is true if the owner has evidence that the cluster must never start empty.
	HadData bool
	// Bootstrapping and HasBudget report whether the bootstrap ConfigMap and the PodDisruptionBudget exist.
	Bootstrapping, HasBudget bool
	Deployed                 Deployed
	// ClusterToken goes into the bootstrap ConfigMap, unless it is empty.
	ClusterToken string
	// SavedHistory is the headless Service's copy of the history. It counts only if the StatefulSet is gone and it
	// matches status.templateHistoryDigest, so that writing a Service is not enough to choose a pod template.
	SavedHistory History
	Pods         []Pod
	// Claims is nil if they were not read, because all members are ready.
	Claims *Claims
	// DeletedClaims are the pods whose claim is being deleted. Its data is lost when the pod ends.
	DeletedClaims []string
	Preflight     *Preflight
	// Refusal is why a missing pod is not created, or else why admission would reject the replacement of an outdated one.
	Refusal string
	// PreflightRefusal is why admission rejects Plan.Preflight. The caller finds it by a dry run, and decides again.
	PreflightRefusal string
}

// Deployed is the state of the StatefulSet, and the zero value if there is none.
type Deployed struct {
	Spec *appsv1.StatefulSetSpec
	// Hash and StartDigest are those of its template.
	Hash, StartDigest string
	History           History
	ReadyReplicas     int32
	// Unobserved is true until its controller has seen its spec.
	Unobserved bool
}

// ReadDeployed summarizes a StatefulSet, which may be nil.
func ReadDeployed(set *appsv1.StatefulSet) Deployed {
	if set == nil {
		return Deployed{}
	}
	return Deployed{
		Spec: &set.Spec, Hash: set.Spec.Template.Annotations[HashAnnotation], StartDigest: StartDigest(set.Spec.Template.Spec),
		History: ReadHistory(set.Annotations), Unobserved: set.Status.ObservedGeneration < set.Generation,
		ReadyReplicas: set.Status.ReadyReplicas,
	}
}

// Replicas returns the StatefulSet's spec.replicas, or 0 if there is no StatefulSet.
func (d Deployed) Replicas() int32 {
	if d.Spec == nil || d.Spec.Replicas == nil {
		return 0
	}
	return *d.Spec.Replicas
}

// Claims summarizes the members' PersistentVolumeClaims.
type Claims struct {
	Count  int32
	Span   int32     // highest ordinal plus one
	Newest time.Time // creation time
	Locked bool      // one has a SavedLock
}

// Add counts one claim.
func (c *Claims) Add(ordinal int32, created time.Time) {
	c.Count, c.Span = c.Count+1, max(c.Span, ordinal+1)
	c.Newest = timeutil.Later(c.Newest, created)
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

// Initialized reports whether clients may have written to the cluster, or are about to. It never starts empty then.
func (w Workload) Initialized() bool { return w.hadData() || w.formed() }

func (w Workload) hadData() bool {
	s := w.Cluster.Status
	return w.HadData || s.Bootstrapped || s.Identity != nil || s.Lock != nil
}

func (w Workload) hasServed() bool { return w.Cluster.Status.Identity != nil }

// formed reports whether the members have formed a cluster, so that none of them has to bootstrap any more.
func (w Workload) formed() bool {
	settled := w.count(func(p Pod) bool {
		return p.Ready && !p.Terminating && (!w.Bootstrapping || w.Now.Sub(p.Since) >= FormationGrace)
	})
	return w.Ready() > 0 && (w.Ready() >= w.Replicas() || settled > w.voters()/2)
}

// Replicas is the number of pods that the cluster needs unless it is stopped. It follows status.replicas, if set.
func (w Workload) Replicas() int32 {
	deployed, status, claims := w.Deployed.Replicas(), w.Cluster.Status, cmp.Or(w.Claims, &Claims{})
	wanted := cmp.Or(deployed, max(w.Spec.Members, claims.Span))
	switch {
	case status.Replicas != nil:
		wanted = *status.Replicas
	case status.Lock != nil:
		wanted = deployed
	}
	if deployed == 0 && (claims.Locked || w.awaitsClaims(wanted)) {
		return 0
	}
	return wanted
}

// statefulSetReplicas is the StatefulSet's new spec.replicas.
func (w Workload) statefulSetReplicas() int32 {
	if w.isStopped() {
		return 0
	}
	return w.Replicas()
}

// awaitsClaims reports whether starting pods now would create empty claims where a restore may yet bring the real ones.
func (w Workload) awaitsClaims(replicas int32) bool {
	c := w.Claims
	return c != nil && w.hadData() && w.active() == 0 && (c.Count == 0 || c.Count < replicas && w.Now.Sub(c.Newest) < claimSettle)
}

// isStopped reports whether to scale to zero. It waits for status.hibernated from the membership controller, which must
// not take stopped members for failed ones, and knows whether a pod is all that keeps a deleted volume.
func (w Workload) isStopped() bool {
	return w.Spec.Stop && (w.Cluster.Status.Hibernated || w.Deployed.Replicas() == 0)
}

func (w Workload) voters() int32 {
	return cmp.Or(Voters(w.Cluster.Status), w.Replicas(), w.Spec.Members)
}

// Voters is the number of voting members, or 0 if none has been seen.
func Voters(status v1alpha1.EtcdClusterStatus) (n int32) {
	for _, m := range status.Members {
		if m.ID != "" && m.Role != "Learner" {
			n++
		}
	}
	return n
}

// missingData describes a cluster that cannot start for lack of data; "" for any other.
func (w Workload) missingData() string {
	empty := w.count(func(p Pod) bool { return p.Empty && !p.Terminating })
	switch {
	case w.Ready() > 0 || !w.hadData(): // The cluster runs, or is new and may start empty.
	case w.Claims != nil && w.Claims.Count == 0:
		return "etcd has no PersistentVolumeClaim in namespace " + w.Spec.Meta.Namespace
	case empty >= max(1, w.active(), w.Replicas()):
		return "the volumes of all etcd members are empty"
	}
	return ""
}

// Outdated are the pods that have to be replaced.
func (w Workload) Outdated() []Pod {
	return slices.DeleteFunc(slices.Clone(w.Pods), func(p Pod) bool { return !w.IsOutdated(p) })
}

// IsOutdated reports whether a pod has an older template, or needs a restart for its size.
func (w Workload) IsOutdated(p Pod) bool { return p.Hash != w.Deployed.Hash || p.NeedsResize }

// MissingPods names the pods that the StatefulSet should have created.
func (w Workload) MissingPods() (names []string) {
	for ordinal := range w.Deployed.Replicas() {
		name := w.Spec.names().PodName(ordinal)
		if w.pod(name).Name == "" {
			names = append(names, name)
		}
	}
	return names
}

// Members describes the pods to package disruption. A missing one counts as being replaced.
func (w Workload) Members() (all []disruption.Member) {
	for ordinal := range max(w.Replicas(), w.Deployed.Replicas()) {
		m := disruption.Member{Name: w.Spec.names().PodName(ordinal), Ending: true}
		if pod := w.pod(m.Name); pod.Name != "" {
			m = pod.member(w.Deployed.Hash, w.Now, w.Spec.CAsCreated)
		}
		m.Learner = disruption.IsLearner(w.Cluster, m.Name)
		all = append(all, m)
	}
	return all
}
