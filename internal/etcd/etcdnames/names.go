// Package etcdnames names the objects, hosts and files of an etcd cluster that Metapilot runs. It does no I/O.
package etcdnames

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// Ports of a member.
const (
	ClientPort  = 2379
	PeerPort    = 2380
	MetricsPort = 2381
)

// Names and paths that are the same in every cluster.
const (
	// TenantName is the name of a tenant's cluster within the tenant's namespace.
	TenantName = "etcd"
	// Container is the name of the etcd container.
	Container = "etcd"
	// DataVolume is the name of the volume claim template.
	DataVolume = "data"
	// MountPath is where the volume is mounted.
	MountPath = "/var/lib/etcd"
	// DataDir is etcd's data directory.
	DataDir = MountPath + "/data"
	// MinWALBytes is the space that a new data directory needs for its current and next WAL file, with a margin.
	MinWALBytes = 160 << 20
	// MaxMembers is the largest supported cluster.
	MaxMembers = 5
)

// Keys of the bootstrap and join ConfigMaps, which members read as environment variables.
const (
	// InitialClusterKey is expanded by the kubelet in the --initial-cluster flag.
	InitialClusterKey = "INITIAL_CLUSTER"
	// InitialClusterStateKey is read by etcd itself: "new" or "existing".
	InitialClusterStateKey = "ETCD_INITIAL_CLUSTER_STATE"
	// ClusterTokenKey is expanded by the kubelet in a standalone cluster's --initial-cluster-token flag.
	ClusterTokenKey = "CLUSTER_TOKEN"
)

// Cluster locates the members of a cluster.
type Cluster struct {
	// Namespace is where the members run.
	Namespace string
	// Name is the name of the StatefulSet, the headless Service and the PodDisruptionBudget.
	Name string

	// dedicated is true for a tenant's dedicated etcd, which shares the CAs and certificates of its main etcd.
	dedicated bool
}

// ForTenant returns the cluster in a tenant's own namespace.
func ForTenant(namespace string) Cluster { return Cluster{Namespace: namespace, Name: TenantName} }

// ForTenantComponent returns a tenant's main cluster or a dedicated one, such as etcd-events.
func ForTenantComponent(namespace, component string) Cluster {
	return Cluster{Namespace: namespace, Name: component, dedicated: component != TenantName}
}

// ForTenantPod returns the cluster of a tenant to which a member belongs.
func ForTenantPod(namespace, podName string) Cluster {
	return ForTenantComponent(namespace, podName[:max(0, strings.LastIndex(podName, "-"))])
}

// IsEtcd reports whether a component or container name is "etcd", or a dedicated etcd's such as "etcd-events".
func IsEtcd(name string) bool {
	_, isEtcd := v1alpha1.EtcdComponent(name)
	return isEtcd
}

// PodName returns the name of a member and of its pod.
func (c Cluster) PodName(ordinal int32) string { return fmt.Sprintf("%s-%d", c.Name, ordinal) }

// Ordinal is the inverse of PodName. It returns false for any other name.
func (c Cluster) Ordinal(podName string) (int32, bool) {
	n, err := strconv.ParseInt(strings.TrimPrefix(podName, c.Name+"-"), 10, 32)
	if err != nil || n < 0 || c.PodName(int32(n)) != podName {
		return 0, false
	}
	return int32(n), true
}

// ClaimName returns the name of a member's PersistentVolumeClaim.
func (c Cluster) ClaimName(ordinal int32) string { return DataVolume + "-" + c.PodName(ordinal) }

// ServiceHost returns the DNS name of the headless Service.
func (c Cluster) ServiceHost() string { return c.Name + "." + c.Namespace + ".svc" }

// Host returns the DNS name of a member.
func (c Cluster) Host(ordinal int32) string { return c.PodName(ordinal) + "." + c.ServiceHost() }

// ClientURL returns the URL at which a member serves clients.
func (c Cluster) ClientURL(ordinal int32) string { return c.url("https", ordinal, ClientPort) }

// PeerURL returns the URL at which a member serves its peers.
func (c Cluster) PeerURL(ordinal int32) string { return c.url("https", ordinal, PeerPort) }

// MetricsURL returns the base URL of a member's /metrics, /livez and /readyz.
func (c Cluster) MetricsURL(ordinal int32) string { return c.url("http", ordinal, MetricsPort) }

func (c Cluster) url(scheme string, ordinal int32, port int) string {
	return fmt.Sprintf("%s://%s:%d", scheme, c.Host(ordinal), port)
}

// ClientURLs returns the client URLs of the first members.
func (c Cluster) ClientURLs(members int32) []string {
	urls := make([]string, 0, members)
	for i := range members {
		urls = append(urls, c.ClientURL(i))
	}
	return urls
}

// InitialCluster returns the value of --initial-cluster that bootstraps a cluster of the given size.
func (c Cluster) InitialCluster(members int32) string {
	peers := make([]string, 0, members)
	for i := range members {
		peers = append(peers, c.PodName(i)+"="+c.PeerURL(i))
	}
	return strings.Join(peers, ",")
}

// ClusterToken returns the --initial-cluster-token of a tenant's cluster, which is also the identity's ID.
func (c Cluster) ClusterToken() string {
	if c.Name == TenantName {
		return c.Namespace
	}
	return c.Namespace + "." + c.Name
}

// PreflightPod returns the name of the pod that tests a new pod template before a rollout.
func (c Cluster) PreflightPod() string { return c.Name + "-preflight" }

// WorkloadConfigMap returns the name of the ConfigMap with the pod template and the settings of a tenant's etcd.
func (c Cluster) WorkloadConfigMap() string { return c.Name + "-workload" }

// BootstrapConfigMap returns the name of the ConfigMap that lets empty members form a new cluster.
func (c Cluster) BootstrapConfigMap() string { return c.Name + "-bootstrap" }

// JoinConfigMap returns the name of the ConfigMap that lets one empty member join as a learner.
func (c Cluster) JoinConfigMap() string { return c.Name + "-join" }

// ClientCASecret returns the name of the Secret with the CA of client and server certificates.
func (c Cluster) ClientCASecret() string { return c.secret("client-ca") }

// PeerCASecret returns the name of the Secret with the CA of peer certificates.
func (c Cluster) PeerCASecret() string { return c.secret("peer-ca") }

// ServerSecret returns the name of the Secret with the members' server certificate.
func (c Cluster) ServerSecret() string { return c.secret("server") }

// PeerSecret returns the name of the Secret with the members' peer certificate.
func (c Cluster) PeerSecret() string { return c.secret("peer") }

func (c Cluster) secret(suffix string) string {
	if c.dedicated {
		return TenantName + "-" + suffix
	}
	return c.Name + "-" + suffix
}
