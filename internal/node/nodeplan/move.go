package nodeplan

import (
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/node/nodefit"
)

// Annotations by which a pod permits or forbids its eviction to cluster-autoscaler and Karpenter.
const (
	safeToEvictAnnotation  = "cluster-autoscaler.kubernetes.io/safe-to-evict"
	doNotDisruptAnnotation = "karpenter.sh/do-not-disrupt"
)

// Move is the plan for one pod.
type Move struct {
	v1alpha1.PlannedMove

	Pod  *corev1.Pod
	Zone string
	// Etcd is the cluster of an etcd member.
	Etcd *v1alpha1.EtcdCluster
	// DisruptionBudget covers the pod. It may be nil.
	DisruptionBudget *policyv1.PodDisruptionBudget
	// Guard is true for a single pod that needs Metapilot's PodDisruptionBudget until it has moved.
	Guard bool
	// Leaving is true for a pod that is terminating, and needs nothing more.
	Leaving bool

	volumes []*corev1.PersistentVolume
}

// block marks the move as blocked, unless it already is.
func (m *Move) block(reason, format string, args ...any) {
	if m.BlockedBy == "" {
		m.BlockedBy, m.Message, m.Destination = reason, fmt.Sprintf(format, args...), ""
	}
}

func (p *Planner) move(spec v1alpha1.NodeOperationSpec, pod *corev1.Pod, node *corev1.Node) Move {
	m := Move{
		Namespace: pod.Namespace, Name: pod.Name, Node: node.Name, Strategy: v1alpha1.EvictStrategy,
		Pod: pod, Zone: node.Labels[corev1.LabelTopologyZone], volumes: p.volumesOf(pod),
	}
	if key, ours := tenantKey(pod); ours {
		m.Tenant = key.String()
	}
	switch {
	case pod.DeletionTimestamp != nil && (!isMember(pod) || !p.IsGone(pod)):
		m.Leaving, m.Message = true, "it is terminating"
		return m
	case isMember(pod):
		p.chooseMemberStrategy(&m, node)
	case pod.Labels[v1alpha1.ComponentLabel] == apiServer && p.replicasOf(pod) == 1:
		m.Strategy = v1alpha1.SurgeStrategy
	}
	checkPermission(spec, &m)
	p.checkBudget(&m)
	if m.BlockedBy == "" && !nodefit.IsExpendable(pod) {
		p.place(&m)
	}
	return m
}

func checkPermission(spec v1alpha1.NodeOperationSpec, m *Move) {
	annotations := m.Pod.Annotations
	switch {
	case annotations[doNotDisruptAnnotation] == "true":
		m.block(v1alpha1.DoNotDisruptReason, "it has the annotation %s=true; remove that first", doNotDisruptAnnotation)
	case annotations[safeToEvictAnnotation] == "false":
		m.block(v1alpha1.DoNotDisruptReason, "it has the annotation %s=false; remove that first", safeToEvictAnnotation)
	case m.Tenant != "" && nodefit.ReplacementToleratesCordon(m.Pod):
		m.block(v1alpha1.ToleratesCordonReason, "it tolerates the taint %s, so it could return to the node; narrow the "+
			"tenant's spec.placement.tolerations", corev1.TaintNodeUnschedulable)
	case m.Tenant != "" || annotations[safeToEvictAnnotation] == "true":
	case metav1.GetControllerOfNoCopy(m.Pod) == nil && !spec.EvictUnmanagedPods:
		m.block(v1alpha1.UnmanagedPodReason, "no controller would recreate it; delete it, or set evictUnmanagedPods "+
			"(--evict-unmanaged-pods)")
	case !spec.DeleteEmptyDirData && slices.ContainsFunc(m.Pod.Spec.Volumes, func(v corev1.Volume) bool {
		return v.EmptyDir != nil && v.EmptyDir.Medium == corev1.StorageMediumDefault
	}):
		m.block(v1alpha1.LocalDataReason, "its emptyDir data would be lost; set deleteEmptyDirData (--delete-emptydir-data)")
	}
}

// place finds the destination, and takes the capacity there.
func (p *Planner) place(m *Move) {
	if m.Strategy == v1alpha1.GrowAndMoveStrategy {
		p.placeSingleMember(m)
		return
	}
	var why string
	m.Destination, why = p.fit.Place(m.Pod, m.volumes...)
	if why == "" {
		return
	}
	if len(m.volumes) > 0 && m.Etcd != nil { // A new member gets a new volume, anywhere.
		m.Strategy, m.volumes = v1alpha1.ReplaceMemberStrategy, nil
		p.place(m)
		return
	}
	for _, volume := range m.volumes {
		if p.onlyNodeOf(volume) != "" {
			m.block(v1alpha1.LocalDataReason, "its volume %s is local to the node; move the data, and delete the claim", volume.Name)
		}
	}
	m.block(v1alpha1.NoCapacityReason, "it fits on no other node (%s); add a node, or select fewer", why)
}
