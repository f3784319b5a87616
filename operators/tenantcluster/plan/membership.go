package plan

import (
	"cmp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/drainapi"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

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

// etcdOf returns the input of the life cycle's rules for the main etcd, or for that of a view.
func etcdOf(o Observed) etcdset.Workload {
	w := etcdset.Workload{
		Now: o.Now, Names: EtcdNames(o), Desired: o.Tenant.Spec.Etcd.Members, Status: etcdClusterStatus(o),
		HadData: etcdHadData(o), Bootstrapping: o.BootstrapExists, Deployed: o.Etcd.Spec, Claims: o.Claims,
	}
	for _, p := range o.Pods {
		if p.Component != Etcd {
			continue
		}
		pod := etcdset.Pod{
			Name: p.Name, Hash: p.Hash, Ready: p.Ready, Running: p.Running, Terminating: p.Terminating || p.Finished,
			Since: p.Since, Empty: p.Empty, Untrusted: predatesCA(o, p),
		}
		if i := slices.IndexFunc(o.Function.Members, func(m Member) bool { return m.Pod == p.Name }); i >= 0 {
			pod.Healthy, pod.Leader = o.Function.Members[i].Healthy, o.Function.Members[i].Leader
		}
		w.Pods = append(w.Pods, pod)
	}
	return w
}

// EtcdReplicas is the number of pods that etcd's StatefulSet needs now.
func EtcdReplicas(o Observed) int32 { return etcdOf(o).Replicas() }

func voters(o Observed) int32 { return etcdOf(o).Voters() }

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
	for _, m := range etcdOf(o).Members(wanted, o.EtcdHash) {
		if !m.Healthy {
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
