package plan

import (
	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/disruption"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
)

// This file has the released API around Decide. The operator itself calls DecideTenant, which does not use it.

// Claims summarizes etcd's PersistentVolumeClaims.
type Claims = etcdset.Claims

// Member is the status that an etcd member reports.
type Member struct {
	Pod     string
	Healthy bool // it answers and has a leader
	Leader  bool
	Alarm   string // such as NOSPACE; etcd raises it for the whole cluster
	DBSize  int64  // bytes

	ClusterID uint64
	Revision  int64
}

// Restart replaces one etcd pod.
type Restart struct {
	Pod        string
	UID        string // of the pod that was seen
	MoveLeader bool   // the member leads: another has to take over first
	Reason     string
}

// Preflight holds back a new etcd template until a pod has shown that the image can be pulled and accepts the flags.
type Preflight struct {
	Pod    *corev1.Pod
	Create bool // the pod is to be created now
}

// DedicatedEtcdSteps are the actions for the dedicated etcds.
type DedicatedEtcdSteps struct {
	Clusters []EtcdSteps
}

// EtcdSteps are for a dedicated etcd what the fields of the same names in Plan are for the main one.
type EtcdSteps struct {
	Resource     v1alpha1.DedicatedResource
	EtcdCluster  *v1alpha1.EtcdCluster
	Bootstrap    *corev1.ConfigMap
	EndBootstrap bool
	Restart      *Restart
}

// EtcdView returns o with a dedicated etcd in the main etcd's fields. EtcdNames and EtcdReplicas then describe it.
func EtcdView(o Observed, resource v1alpha1.DedicatedResource) Observed {
	seen := o.DedicatedEtcd.Clusters[resource]
	o.DedicatedEtcd.viewed = resource
	o.Etcd, o.EtcdHash, o.EtcdPods, o.EtcdCluster = seen.StatefulSet, seen.Hash, seen.Pods, seen.Cluster
	o.BootstrapExists, o.Claims, o.Function.Members = seen.BootstrapExists, seen.Claims, seen.Members
	return o
}

// EtcdNames names the objects of the main etcd, or of the one in a view.
func EtcdNames(o Observed) etcdnames.Cluster { return etcdOf(o, o.DedicatedEtcd.viewed).Names() }

// EtcdReplicas is the number of pods that the StatefulSet of the main etcd, or of the one in a view, needs now.
func EtcdReplicas(o Observed) int32 {
	e := etcdOf(o, o.DedicatedEtcd.viewed)
	return workloadOf(o, e, e.Spec()).Replicas()
}

// MemberURLs are the client URLs of all etcd members, by pod.
func MemberURLs(t *v1alpha1.TenantCluster) map[string]string {
	names, urls := etcdnames.ForTenant(Namespace(t)), map[string]string{}
	for i := range t.Spec.Etcd.Members {
		urls[names.PodName(i)] = names.ClientURL(i)
	}
	return urls
}

// MayRestartMember reports whether an etcd pod may be deleted without getting in the way of another operation. A broken
// member serves no clients, and may need a new pod to finish joining. The cluster may be nil.
func MayRestartMember(t *v1alpha1.TenantCluster, c *v1alpha1.EtcdCluster, broken bool) bool {
	m := disruption.Member{Name: Etcd, Outdated: true, Broken: broken}
	return c == nil || c.Spec.Tenant == nil || disruption.Of(t, c).Next(disruption.Rollout, []disruption.Member{m}).Wait == ""
}
