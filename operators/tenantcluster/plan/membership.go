package plan

import (
	"cmp"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/drainapi"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// claimSettle is how long after the newest of too few claims a stopped etcd waits for the others. A restore creates them
// one by one, and the StatefulSet would put empty ones in their place.
const claimSettle = 10 * time.Second

// learnerRole is the role of an EtcdMember that does not vote yet.
const learnerRole = "Learner"

// missingEtcdCluster returns the EtcdCluster to create; nil if there is one. It has no owner reference, which would
// have it garbage-collected after a restore with new UIDs.
func missingEtcdCluster(o Observed) *v1alpha1.EtcdCluster {
	if o.EtcdCluster != nil {
		return nil
	}
	t := o.Tenant
	return &v1alpha1.EtcdCluster{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: t.Namespace, Name: etcdClusterName(o), Labels: Labels(t), Annotations: KeepAnnotations(),
		},
		Spec: v1alpha1.EtcdClusterSpec{Tenant: &v1alpha1.TenantEtcd{Resource: o.DedicatedEtcd.viewed}},
	}
}

// ownsEtcdCluster is false if the name is taken by a standalone cluster or by an etcd of another tenant.
func ownsEtcdCluster(o Observed) bool {
	c := o.EtcdCluster
	return c != nil && c.Spec.Tenant != nil && c.Spec.Tenant.Resource == o.DedicatedEtcd.viewed
}

func ownEtcdCluster(o Observed) *v1alpha1.EtcdCluster {
	if ownsEtcdCluster(o) {
		return o.EtcdCluster
	}
	return nil
}

// etcdClusterStatus is empty unless the tenant has its EtcdCluster.
func etcdClusterStatus(o Observed) v1alpha1.EtcdClusterStatus {
	return cmp.Or(ownEtcdCluster(o), &v1alpha1.EtcdCluster{}).Status
}

func restoreLock(o Observed) *v1alpha1.EtcdLock { return servingStatus(o).Lock }

// etcdClusterFault passes on why the tenant's EtcdCluster is stalled.
func etcdClusterFault(o Observed) tenant.Fault {
	if c := o.EtcdCluster; c != nil && c.Spec.Tenant == nil {
		return tenant.Stall(v1alpha1.EtcdClusterConflictReason, "EtcdCluster "+c.Name+" is a managed or imported one, so "+
			"the tenant's etcd is neither repaired nor backed up; recreate that EtcdCluster under another name")
	}
	if c := o.EtcdCluster; c != nil && !ownsEtcdCluster(o) {
		return tenant.Stall(v1alpha1.EtcdClusterConflictReason, "EtcdCluster "+c.Name+" belongs to TenantCluster "+
			c.TenantName()+", so this etcd is neither repaired nor backed up; recreate one tenant under another name")
	}
	stalled := tenant.FindCondition(etcdClusterStatus(o).Conditions, v1alpha1.StalledCondition)
	if stalled == nil || stalled.Status != metav1.ConditionTrue {
		return tenant.Fault{}
	}
	if stalled.Reason == v1alpha1.DataLostReason && movedTo(o) != "" {
		return unusedEtcdLost(o)
	}
	return tenant.Stall(stalled.Reason, "EtcdCluster "+etcdClusterName(o)+": "+stalled.Message)
}

// EtcdReplicas is the number of pods that etcd's StatefulSet needs now. The membership controller sets the pace.
func EtcdReplicas(o Observed) int32 {
	deployed, wanted := deployedEtcdReplicas(o), o.Tenant.Spec.Etcd.Members
	if o.Claims != nil {
		wanted = max(wanted, o.Claims.Span)
	}
	wanted = cmp.Or(deployed, wanted)
	switch status := etcdClusterStatus(o); {
	case status.Replicas != nil:
		wanted = *status.Replicas
	case status.Lock != nil:
		wanted = deployed
	}
	if deployed == 0 && awaitsClaims(o, wanted) {
		return 0
	}
	return wanted
}

func deployedEtcdReplicas(o Observed) int32 {
	if s := o.Etcd.Spec; s != nil && s.Replicas != nil {
		return *s.Replicas
	}
	return 0
}

// awaitsClaims reports whether starting pods now would create empty claims where a restore may yet bring the real ones.
func awaitsClaims(o Observed, replicas int32) bool {
	c := o.Claims
	if c == nil || !etcdHadData(o) || len(activePods(o, Etcd)) > 0 {
		return false
	}
	return c.Count == 0 || c.Count < replicas && o.Now.Sub(c.Newest) < claimSettle
}

// voters is the number of voting members, as far as it is known.
func voters(o Observed) int32 {
	var n int32
	for _, m := range etcdClusterStatus(o).Members {
		if m.ID != "" && m.Role != learnerRole {
			n++
		}
	}
	return cmp.Or(n, EtcdReplicas(o), o.Tenant.Spec.Etcd.Members)
}

func quorum(o Observed) int32 { return voters(o)/2 + 1 }

// scaling reports whether etcd or its clients have yet to reach the desired number of members.
func scaling(o Observed) bool {
	members := o.Tenant.Spec.Etcd.Members
	return EtcdReplicas(o) != members || etcdServers(o) != members
}

// etcdServers is the number of members that API servers should connect to. They leave members before those are removed,
// and get new ones in one rollout, once all of them vote.
func etcdServers(o Observed) int32 {
	wanted, deployed := drainapi.Members(o.EtcdCluster, o.Tenant.Spec.Etcd.Members), o.Deployments[APIServer].EtcdServers
	if deployed == 0 || wanted <= deployed {
		return wanted
	}
	for i := range wanted {
		if !member(o, EtcdNames(o).PodName(i)).Healthy {
			return deployed
		}
	}
	return wanted
}

// membersInUse is the highest number of members that an API server connects to, also one that is still draining.
func membersInUse(o Observed) int32 {
	n := o.Deployments[APIServer].EtcdServers
	for _, pod := range o.Pods {
		if !pod.Finished {
			n = max(n, pod.EtcdServers)
		}
	}
	return n
}

// CountEtcdServers returns the number of members in the --etcd-servers of an API server's pod; 0 for other pods.
func CountEtcdServers(spec corev1.PodSpec) int32 {
	for _, c := range spec.Containers {
		for _, arg := range c.Args {
			if servers, found := strings.CutPrefix(arg, "--etcd-servers="); found && c.Name == APIServer {
				return int32(strings.Count(servers, ",") + 1)
			}
		}
	}
	return 0
}

// MemberURLs are the client URLs of all etcd members, by pod.
func MemberURLs(t *v1alpha1.TenantCluster) map[string]string {
	names, urls := etcdnames.ForTenant(Namespace(t)), map[string]string{}
	for i := range t.Spec.Etcd.Members {
		urls[names.PodName(i)] = names.ClientURL(i)
	}
	return urls
}
