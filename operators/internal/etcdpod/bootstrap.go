// Package etcdpod holds what the pods of tenants' and standalone etcd clusters have in common: their flags, the
// environment that keeps an empty member from starting, and the rollback of a pod template that does not start.
package etcdpod

import (
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Keys of the bootstrap and join ConfigMaps. The kubelet expands the first in a flag; etcd reads the second itself.
const (
	InitialClusterKey = "INITIAL_CLUSTER"
	ClusterStateKey   = "ETCD_INITIAL_CLUSTER_STATE"
)

// Cluster locates the members of an etcd cluster.
type Cluster struct {
	// Namespace is where the members run.
	Namespace string
	// Name is the name of the StatefulSet and of its headless Service.
	Name string
}

func (c Cluster) bootstrapName() string { return c.Name + "-bootstrap" }
func (c Cluster) joinName() string      { return c.Name + "-join" }

func (c Cluster) url(pod string, port int) string {
	return fmt.Sprintf("https://%s.%s.%s.svc:%d", pod, c.Name, c.Namespace, port)
}

// EnvFrom returns the sources of the initial cluster, both optional. etcd reads --initial-cluster only if it has no
// data. With neither ConfigMap, a member with data starts, and an empty one exits because the unexpanded flag does not
// parse. So no cluster starts empty by accident, even while the operator is down.
func (c Cluster) EnvFrom() []corev1.EnvFromSource {
	var sources []corev1.EnvFromSource
	for _, name := range []string{c.bootstrapName(), c.joinName()} {
		optional := true
		sources = append(sources, corev1.EnvFromSource{ConfigMapRef: &corev1.ConfigMapEnvSource{
			LocalObjectReference: corev1.LocalObjectReference{Name: name}, Optional: &optional,
		}})
	}
	return sources
}

// BootstrapConfigMap lets empty members form a new cluster. The caller creates it only for a cluster that has never
// been initialized, and deletes it before any client can write.
func (c Cluster) BootstrapConfigMap(members int32, labels map[string]string) *corev1.ConfigMap {
	var peers []string
	for i := range members {
		pod := fmt.Sprintf("%s-%d", c.Name, i)
		peers = append(peers, pod+"="+c.url(pod, PeerPort))
	}
	return c.configMap(c.bootstrapName(), labels, peers, "new")
}

// JoinConfigMap lets one learner join. peerURLs are those of etcd's member list, with or without the learner's. The
// other members get placeholder names: etcd then refuses to start any of them empty, which would let a voter return
// without the entries that it has acknowledged. The caller deletes the ConfigMap before it promotes the learner.
func (c Cluster) JoinConfigMap(learnerPod string, peerURLs []string, labels map[string]string) *corev1.ConfigMap {
	own := c.url(learnerPod, PeerPort)
	peers := []string{learnerPod + "=" + own}
	for _, url := range slices.Sorted(slices.Values(peerURLs)) {
		if url != own {
			peers = append(peers, fmt.Sprintf("peer_%d=%s", len(peers), url)) // No pod name has an underscore.
		}
	}
	return c.configMap(c.joinName(), labels, peers, "existing")
}

func (c Cluster) configMap(name string, labels map[string]string, peers []string, state string) *corev1.ConfigMap {
	return &corev1.ConfigMap{
		TypeMeta:   metav1.TypeMeta{APIVersion: "v1", Kind: "ConfigMap"},
		ObjectMeta: metav1.ObjectMeta{Namespace: c.Namespace, Name: name, Labels: labels},
		Data:       map[string]string{InitialClusterKey: strings.Join(peers, ","), ClusterStateKey: state},
	}
}

// RefusedEmptyStart reports whether a termination message is that of a member that has no data, and was permitted
// neither to bootstrap nor to join.
func RefusedEmptyStart(message string) bool {
	return strings.Contains(message, "error setting up initial cluster") ||
		strings.Contains(message, "couldn't find local name")
}
