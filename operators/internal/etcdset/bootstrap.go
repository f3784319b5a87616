// Package etcdset renders the objects of every etcd that Metapilot runs: a tenant's main and dedicated ones, standalone
// clusters and learners. It also has the rules of their life cycle, from bootstrap to rollback. It does no I/O.
package etcdset

import (
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
)

// InitialClusterKey is the variable that the kubelet expands in --initial-cluster.
const InitialClusterKey = etcdnames.InitialClusterKey

// Cluster locates the members of an etcd cluster.
type Cluster etcdnames.Cluster

// EnvFrom returns the sources of the initial cluster, both optional. etcd reads --initial-cluster only if it has no
// data. With neither ConfigMap, a member with data starts, and an empty one exits because the unexpanded flag does not
// parse. So no cluster starts empty by accident, even while the operator is down.
func (c Cluster) EnvFrom() []corev1.EnvFromSource {
	names := etcdnames.Cluster(c)
	var sources []corev1.EnvFromSource
	for _, name := range []string{names.BootstrapConfigMap(), names.JoinConfigMap()} {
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
	names := etcdnames.Cluster(c)
	return &corev1.ConfigMap{
		TypeMeta:   metav1.TypeMeta{APIVersion: "v1", Kind: "ConfigMap"},
		ObjectMeta: metav1.ObjectMeta{Namespace: c.Namespace, Name: names.BootstrapConfigMap(), Labels: labels},
		Data:       map[string]string{InitialClusterKey: names.InitialCluster(members), etcdnames.InitialClusterStateKey: "new"},
	}
}

// RefusedEmptyStart reports whether a termination message is that of a member that has no data, and was permitted
// neither to bootstrap nor to join.
func RefusedEmptyStart(message string) bool {
	return strings.Contains(message, "error setting up initial cluster") ||
		strings.Contains(message, "couldn't find local name")
}

// KeepEnvFromCached also mounts the ConfigMaps of EnvFrom, so that a member can restart while the meta cluster's API is
// down. A kubelet forgets a ConfigMap, and that it is absent, five minutes after it last read it, and rereads only those
// of mounted volumes. It stops that while it cannot read the pod's claim, so this covers an outage's first minutes.
func KeepEnvFromCached(pod *corev1.PodSpec) {
	c := &pod.Containers[0]
	for i, source := range c.EnvFrom {
		name := "env-" + strconv.Itoa(i)
		pod.Volumes = append(pod.Volumes, corev1.Volume{Name: name, VolumeSource: corev1.VolumeSource{
			ConfigMap: &corev1.ConfigMapVolumeSource{
				LocalObjectReference: source.ConfigMapRef.LocalObjectReference, Optional: new(true), DefaultMode: new(int32(0o440)),
			},
		}})
		c.VolumeMounts = append(c.VolumeMounts, corev1.VolumeMount{Name: name, MountPath: "/etc/metapilot/" + name, ReadOnly: true})
	}
}
