package nodeplan

import (
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

const (
	apiServer = "kube-apiserver"
	nameLabel = "app.kubernetes.io/name"
)

// tenantKey returns the TenantCluster or standalone EtcdCluster that an object's labels name.
func tenantKey(o metav1.Object) (types.NamespacedName, bool) {
	labels := o.GetLabels()
	if name := labels[v1alpha1.TenantLabel]; name != "" {
		return types.NamespacedName{Namespace: labels[v1alpha1.FleetLabel], Name: name}, true
	}
	name := labels[v1alpha1.EtcdClusterLabel]
	return types.NamespacedName{Namespace: o.GetNamespace(), Name: name}, name != ""
}

// etcdClusterKey returns the EtcdCluster of a member's pod or claim.
func etcdClusterKey(o metav1.Object) (types.NamespacedName, bool) {
	key, found := tenantKey(o)
	labels := o.GetLabels()
	if labels[v1alpha1.TenantLabel] == "" {
		return key, found && labels[nameLabel] == "etcd"
	}
	resource, isEtcd := v1alpha1.EtcdComponent(labels[v1alpha1.ComponentLabel])
	key.Name = resource.ClusterName(key.Name)
	return key, isEtcd
}

// isMember reports whether a pod is an etcd member. A preflight pod has the same labels, but no StatefulSet.
func isMember(pod *corev1.Pod) bool {
	_, labeled := etcdClusterKey(pod)
	owner := metav1.GetControllerOfNoCopy(pod)
	return labeled && (pod.UID == "" || (owner != nil && owner.Kind == "StatefulSet")) // No UID: see addStrandedMember.
}

// etcdOf returns a member's EtcdCluster, or nil. Anyone can set labels, so the cluster has to confirm the namespace.
func (p *Planner) etcdOf(pod *corev1.Pod) *v1alpha1.EtcdCluster {
	key, _ := etcdClusterKey(pod)
	if ec := p.etcds[key]; ec != nil && ec.Status.Namespace == pod.Namespace {
		return ec
	}
	return nil
}

// replicasOf returns the number of pods that a tenant's stateless component should have, or 0 for any other pod.
func (p *Planner) replicasOf(pod *corev1.Pod) int32 {
	key, _ := tenantKey(pod)
	tenant := p.tenants[key]
	if tenant == nil || tenant.Status.Namespace != pod.Namespace {
		return 0
	}
	var size *v1alpha1.ComponentSizing
	switch pod.Labels[v1alpha1.ComponentLabel] {
	case apiServer:
		return tenant.APIServers()
	case "kube-controller-manager":
		size = tenant.Spec.Sizing.ControllerManager
	case "kube-scheduler":
		size = tenant.Spec.Sizing.Scheduler
	default:
		return 0
	}
	if size == nil || size.Replicas == nil {
		return 1
	}
	return *size.Replicas
}
