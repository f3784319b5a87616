// Package datastore works out which etcds a tenant has, the workload that each EtcdCluster should run, and what the
// EtcdClusters' status means for the tenant's API servers. It does no I/O.
package datastore

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/podstate"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// Etcd is the main etcd of a tenant, or a dedicated one.
type Etcd struct {
	Tenant *v1alpha1.TenantCluster
	// Resource is empty for the main etcd.
	Resource v1alpha1.DedicatedResource
	// Cluster is the EtcdCluster with this etcd's name, whoever it belongs to, or nil.
	Cluster *v1alpha1.EtcdCluster
	// Target is the EtcdCluster to which all of this etcd's data was migrated (see MovedTo), or nil.
	Target *v1alpha1.EtcdCluster
	// Deployed and Version describe the pod template that the EtcdCluster's controller has applied.
	Deployed etcdset.Deployed
	Version  string
	Pods     []podstate.Pod
	Gateway  Gateway
	Clients  Clients
}

// Clients describes the API servers' connections to an etcd.
type Clients struct {
	// Deployed is true if the API servers have a Deployment, and Settled if that has no pod of an older template.
	Deployed, Settled bool
	// InTemplate is the number of etcd URLs in the pod template, and InPods the highest number in an unfinished pod.
	InTemplate, InPods int32
}

// Name returns the component name, such as etcd-events.
func (e Etcd) Name() string { return e.Resource.Component() }

// Names names the objects in the tenant's namespace.
func (e Etcd) Names() etcdnames.Cluster {
	return etcdnames.ForTenantComponent(tenant.Namespace(e.Tenant), e.Name())
}

// ClusterName is the name of the EtcdCluster.
func (e Etcd) ClusterName() string { return e.Resource.ClusterName(e.Tenant.Name) }

// Own returns this etcd's EtcdCluster; nil if it is missing, or is a standalone cluster or another tenant's.
func (e Etcd) Own() *v1alpha1.EtcdCluster {
	if c := e.Cluster; c != nil && c.Spec.Tenant != nil && c.Spec.Tenant.Resource == e.Resource {
		return c
	}
	return nil
}

// Status returns the status of Own, or the zero value.
func (e Etcd) Status() v1alpha1.EtcdClusterStatus {
	if own := e.Own(); own != nil {
		return own.Status
	}
	return v1alpha1.EtcdClusterStatus{}
}

// Recorded returns this etcd's entry in the TenantCluster's stored status.
func (e Etcd) Recorded() v1alpha1.EtcdStatus {
	if e.Resource == "" {
		return e.Tenant.Status.Etcd
	}
	return e.Tenant.DedicatedEtcdStatus(e.Resource).EtcdStatus
}

// Routed reports whether API servers use this etcd.
func (e Etcd) Routed() bool {
	return e.Resource == "" || e.Tenant.DedicatedEtcdStatus(e.Resource).Routed
}

// HasData reports whether this etcd has data of the tenant. The target of a split has none until the cutover.
func (e Etcd) HasData() bool { return e.Routed() || e.Tenant.DedicatedEtcdStatus(e.Resource).Moved }

// Initialized reports whether clients may have written to this etcd.
func (e Etcd) Initialized() bool {
	if e.Resource != "" {
		return e.Tenant.DedicatedEtcdStatus(e.Resource).Initialized
	}
	return tenant.HasHadData(e.Tenant) || e.Clients.Deployed || e.Status().Bootstrapped
}

// Replicas is the number of pods that the EtcdCluster needs now.
func (e Etcd) Replicas() int32 {
	if replicas := e.Status().Replicas; replicas != nil {
		return *replicas
	}
	return cmp.Or(e.Deployed.Replicas(), e.Tenant.Spec.Etcd.Members)
}

// Quorum is the majority of the voting members.
func (e Etcd) Quorum() int32 {
	return cmp.Or(etcdset.Voters(e.Status()), e.Replicas(), e.Tenant.Spec.Etcd.Members)/2 + 1
}

// pod returns a member's pod, or the zero value if it is missing, terminating or finished.
func (e Etcd) pod(member string) podstate.Pod {
	pod, _ := tenant.Find(e.Pods, func(p podstate.Pod) bool { return p.Name == member && !p.Terminating && !p.Finished })
	return pod
}

// isHealthy requires a running pod as well as a healthy member status, because the status may predate a restart.
func (e Etcd) isHealthy(member string) bool {
	return e.pod(member).Running &&
		slices.ContainsFunc(e.Status().Members, func(m v1alpha1.EtcdMember) bool { return m.Name == member && m.Healthy })
}

// Unready names the members with an ordinal below members that are not both healthy and ready.
func (e Etcd) Unready(members int32) (names []string) {
	for ordinal := range members {
		if name := e.Names().PodName(ordinal); !e.isHealthy(name) || !e.pod(name).Ready {
			names = append(names, name)
		}
	}
	return names
}

// HasOutdatedPod reports whether a pod predates the deployed template.
func (e Etcd) HasOutdatedPod() bool {
	return slices.ContainsFunc(e.Pods, func(p podstate.Pod) bool { return p.Hash != e.Deployed.Hash })
}

// HasPendingChange reports whether the template or the number of members is changing. A restore's scale to zero is no change.
func (e Etcd) HasPendingChange() bool {
	return e.HasOutdatedPod() || e.Scaling() && e.Status().Lock == nil
}

// RolledOut reports whether every member has a pod of the deployed template.
func (e Etcd) RolledOut() bool {
	for ordinal := range e.Replicas() {
		if e.pod(e.Names().PodName(ordinal)).Name == "" {
			return false
		}
	}
	return !e.HasOutdatedPod()
}

// Summary is this etcd's part of the tenant's status.
func (e Etcd) Summary() v1alpha1.EtcdStatus {
	members := e.Tenant.Spec.Etcd.Members
	s := v1alpha1.EtcdStatus{
		Version: cmp.Or(e.Version, e.Recorded().Version), Members: members,
		ReadyMembers: fmt.Sprintf("%d/%d", e.healthyMembers(), members), MembersInUse: e.membersInUse(),
		Identity: e.identityCopy(), RollingOut: e.HasOutdatedPod(), ServedBy: e.ServedBy(),
	}
	if s.ServedBy != "" {
		target := cmp.Or(e.Target, &v1alpha1.EtcdCluster{}).Status
		s.ReadyMembers, s.Leader = target.ReadyMembers, target.Leader
	} else if leader := e.Status().Leader; e.isHealthy(leader) {
		s.Leader = leader
	}
	return s
}

func (e Etcd) healthyMembers() (n int32) {
	for _, m := range e.Status().Members {
		if m.Role != "Learner" && e.isHealthy(m.Name) {
			n++
		}
	}
	return n
}

// Named prefixes a message with the name of a dedicated etcd. Messages about the main etcd stay as they are.
func (e Etcd) Named(message string) string {
	if e.Resource == "" || message == "" {
		return message
	}
	return e.Name() + ": " + message
}
