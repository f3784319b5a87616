// Package etcdset is the life cycle of every etcd that Metapilot runs. Decide takes a Spec from a tenant or from a
// standalone cluster, and returns the objects and the next step, from bootstrap to rollback. It does no I/O.
package etcdset

import (
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/operators/internal/podspec"
)

// Cluster locates the members of an etcd cluster.
type Cluster etcdnames.Cluster

// EnvFrom returns the sources of the initial cluster, both optional. etcd reads --initial-cluster only if it has no
// data. With neither ConfigMap, a member with data starts, and an empty one exits because the unexpanded flag does not
// parse. So no cluster starts empty by accident, even while the operator is down.
func (c Cluster) EnvFrom() []corev1.EnvFromSource {
	names := etcdnames.Cluster(c)
	var sources []corev1.EnvFromSource
	for _, name := range []string{names.BootstrapConfigMap(), names.JoinConfigMap()} {
		sources = append(sources, corev1.EnvFromSource{ConfigMapRef: &corev1.ConfigMapEnvSource{
			Name: name, Optional: new(true),
		}})
	}
	return sources
}

func (w Workload) bootstrapConfigMap() *corev1.ConfigMap {
	names := w.Spec.names()
	data := map[string]string{etcdnames.InitialClusterKey: names.InitialCluster(w.Replicas()), etcdnames.InitialClusterStateKey: "new"}
	if w.ClusterToken != "" {
		data[etcdnames.ClusterTokenKey] = w.ClusterToken
	}
	return w.Spec.configMap(names.BootstrapConfigMap(), data)
}

// ForbidEmptyStart makes a member without data start only while the bootstrap or the join ConfigMap permits it. The
// templates of the first release had a fixed member list instead.
func (c Cluster) ForbidEmptyStart(pod *corev1.PodSpec) {
	etcd := etcdContainer(pod)
	if etcd == nil {
		return
	}
	etcd.Args = slices.DeleteFunc(etcd.Args, func(arg string) bool { return strings.HasPrefix(arg, "--initial-cluster-state=") })
	for i, arg := range etcd.Args {
		if strings.HasPrefix(arg, "--initial-cluster=") {
			etcd.Args[i] = "--initial-cluster=$(" + etcdnames.InitialClusterKey + ")"
		}
	}
	etcd.EnvFrom = c.EnvFrom()
	etcd.TerminationMessagePolicy = corev1.TerminationMessageFallbackToLogsOnError // The log shows that data is missing.
}

// KnownIdentity returns ec's status.identity. It prefers copied, the tenant's copy of it, if that shows a later revision
// of the same cluster and no user has accepted the data loss. Both arguments may be nil.
func KnownIdentity(ec *v1alpha1.EtcdCluster, copied *v1alpha1.EtcdIdentity) *v1alpha1.EtcdIdentity {
	if ec == nil || ec.Status.Identity == nil {
		return copied
	}
	own, accepted := ec.Status.Identity, ec.Annotations[v1alpha1.AcceptDataLossAnnotation] != ""
	if !accepted && copied != nil && copied.ClusterID == own.ClusterID && copied.Revision > own.Revision {
		return copied
	}
	return own
}

// RefusedEmptyStart reports whether a termination message is that of a member that has no data, and was permitted
// neither to bootstrap nor to join.
func RefusedEmptyStart(message string) bool {
	return strings.Contains(message, "error setting up initial cluster") ||
		strings.Contains(message, "couldn't find local name")
}

// MountEnvFromConfigMaps also mounts the ConfigMaps of EnvFrom, so that a member can restart while the meta cluster's API is
// down. A kubelet forgets a ConfigMap, and that it is absent, five minutes after it last read it, and rereads only those
// of mounted volumes. It stops that while it cannot read the pod's claim, so this covers an outage's first minutes.
func MountEnvFromConfigMaps(pod *corev1.PodSpec) {
	for i, source := range pod.Containers[0].EnvFrom {
		podspec.MountConfigMap(pod, "env-"+strconv.Itoa(i), source.ConfigMapRef.Name)
	}
}
