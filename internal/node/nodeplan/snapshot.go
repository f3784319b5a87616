// Package nodeplan selects nodes and plans how their pods leave them. The NodeOperation controller and the CLI's dry run
// both use it. It does no I/O.
package nodeplan

import (
	"cmp"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	storagev1 "k8s.io/api/storage/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/internal/node/nodefit"
)

// Snapshot holds the objects of the whole meta cluster, in any order. They are never modified.
type Snapshot struct {
	Nodes        []*corev1.Node
	Pods         []*corev1.Pod
	Budgets      []*policyv1.PodDisruptionBudget
	Claims       []*corev1.PersistentVolumeClaim
	Volumes      []*corev1.PersistentVolume
	Tenants      []*v1alpha1.TenantCluster
	EtcdClusters []*v1alpha1.EtcdCluster
	// CSINodes are needed only by NodeGroups, and to measure usage.
	CSINodes []*storagev1.CSINode
}

// Planner plans drains on one snapshot. It is not safe for concurrent use.
type Planner struct {
	now time.Time
	fit *nodefit.Cluster

	// nodes are sorted by name.
	nodes      []*corev1.Node
	nodeByName map[string]*corev1.Node
	// residents has, by node, the pods that a drain has to move.
	residents map[string][]*corev1.Pod
	// pods and budgets are indexed by namespace.
	pods    map[string][]*corev1.Pod
	budgets map[string][]*policyv1.PodDisruptionBudget
	claims  map[types.NamespacedName]*corev1.PersistentVolumeClaim
	volumes map[string]*corev1.PersistentVolume
	tenants map[types.NamespacedName]*v1alpha1.TenantCluster
	etcds   map[types.NamespacedName]*v1alpha1.EtcdCluster
	// held are the nodes that operations are draining, with the name of each operation.
	held map[string]string
}

// New returns a planner.
func New(s Snapshot, now time.Time) *Planner {
	nodes := slices.SortedFunc(slices.Values(s.Nodes), func(a, b *corev1.Node) int { return cmp.Compare(a.Name, b.Name) })
	p := &Planner{
		now: now, fit: nodefit.New(nodes, s.Pods), nodes: nodes, nodeByName: byName(nodes), volumes: byName(s.Volumes),
		pods: byNamespace(s.Pods), budgets: byNamespace(s.Budgets), claims: byKey(s.Claims), tenants: byKey(s.Tenants),
		etcds: byKey(s.EtcdClusters), residents: map[string][]*corev1.Pod{}, held: map[string]string{},
	}
	for _, pod := range s.Pods {
		if name := pod.Spec.NodeName; name != "" && !StaysOnNode(pod) && !p.IsGone(pod) {
			p.residents[name] = append(p.residents[name], pod)
		}
	}
	for _, claim := range s.Claims {
		p.addStrandedMember(claim)
	}
	return p
}

func byName[T metav1.Object](objects []T) map[string]T {
	index := make(map[string]T, len(objects))
	for _, o := range objects {
		index[o.GetName()] = o
	}
	return index
}

func byKey[T metav1.Object](objects []T) map[types.NamespacedName]T {
	index := make(map[types.NamespacedName]T, len(objects))
	for _, o := range objects {
		index[types.NamespacedName{Namespace: o.GetNamespace(), Name: o.GetName()}] = o
	}
	return index
}

func byNamespace[T metav1.Object](objects []T) map[string][]T {
	index := map[string][]T{}
	for _, o := range objects {
		index[o.GetNamespace()] = append(index[o.GetNamespace()], o)
	}
	return index
}

// StaysOnNode is true for the pods of DaemonSets and for static pods.
func StaysOnNode(pod *corev1.Pod) bool {
	owner := metav1.GetControllerOfNoCopy(pod)
	_, mirror := pod.Annotations[corev1.MirrorPodAnnotationKey]
	return mirror || (owner != nil && owner.Kind == "DaemonSet")
}

// IsGone reports whether a pod has finished, or is past its grace period on a node that cannot confirm its end.
func (p *Planner) IsGone(pod *corev1.Pod) bool {
	if nodefit.IsFinished(pod) {
		return true
	}
	node := p.nodeByName[pod.Spec.NodeName]
	return pod.DeletionTimestamp != nil && p.now.After(pod.DeletionTimestamp.Time) && (node == nil || !nodefit.IsReady(node))
}

// addStrandedMember assigns a stopped etcd member to the only node that can reach its volume, so that a drain of that
// node accounts for it. A member without a pod is represented by a placeholder pod without a UID.
func (p *Planner) addStrandedMember(claim *corev1.PersistentVolumeClaim) {
	name, isMember := memberOfClaim(claim)
	if !isMember || claim.DeletionTimestamp != nil {
		return
	}
	pod := p.Pod(claim.Namespace, name)
	if pod != nil && pod.Spec.NodeName != "" && !p.IsGone(pod) {
		return
	}
	if pod == nil {
		pod = &corev1.Pod{Namespace: claim.Namespace, Name: name, Labels: claim.Labels}
	}
	if node := p.onlyNodeOf(p.volumes[claim.Spec.VolumeName]); node != "" {
		p.residents[node] = append(p.residents[node], pod)
	}
}

// memberOfClaim returns the name of the etcd member whose data a claim holds.
func memberOfClaim(claim *corev1.PersistentVolumeClaim) (name string, found bool) {
	name, isData := strings.CutPrefix(claim.Name, etcdnames.DataVolume+"-")
	_, labeled := etcdClusterKey(claim)
	return name, isData && labeled
}

func (p *Planner) onlyNodeOf(volume *corev1.PersistentVolume) (name string) {
	if volume == nil || volume.Spec.NodeAffinity == nil || volume.Spec.NodeAffinity.Required == nil {
		return ""
	}
	selector := nodeaffinity.NewLazyErrorNodeSelector(volume.Spec.NodeAffinity.Required)
	for _, node := range p.nodes {
		if matches, _ := selector.Match(node); !matches {
			continue
		}
		if name != "" {
			return ""
		}
		name = node.Name
	}
	return name
}

// Pod returns a pod, or nil.
func (p *Planner) Pod(namespace, name string) *corev1.Pod {
	if i := slices.IndexFunc(p.pods[namespace], func(pod *corev1.Pod) bool { return pod.Name == name }); i >= 0 {
		return p.pods[namespace][i]
	}
	return nil
}

// EtcdCluster returns the EtcdCluster with a key of the form namespace/name, or nil.
func (p *Planner) EtcdCluster(key string) *v1alpha1.EtcdCluster { return p.etcds[parseKey(key)] }

// Tenant returns the TenantCluster with a key of the form namespace/name, or nil.
func (p *Planner) Tenant(key string) *v1alpha1.TenantCluster { return p.tenants[parseKey(key)] }

func parseKey(key string) types.NamespacedName {
	namespace, name, _ := strings.Cut(key, "/")
	return types.NamespacedName{Namespace: namespace, Name: name}
}

// ComponentPods returns the pods of a tenant's component that are neither terminating nor finished.
func (p *Planner) ComponentPods(namespace, component string) (pods []*corev1.Pod) {
	for _, pod := range p.pods[namespace] {
		if component != "" && pod.Labels[v1alpha1.ComponentLabel] == component && pod.DeletionTimestamp == nil &&
			!nodefit.IsFinished(pod) {
			pods = append(pods, pod)
		}
	}
	return pods
}

// IsReady reports whether a pod is ready and not terminating.
func IsReady(pod *corev1.Pod) bool {
	return pod.DeletionTimestamp == nil && nodefit.IsPodReady(pod)
}

// volumesOf returns the bound volumes that a pod's replacement will use too.
func (p *Planner) volumesOf(pod *corev1.Pod) (volumes []*corev1.PersistentVolume) {
	for i := range pod.Spec.Volumes {
		source := pod.Spec.Volumes[i].PersistentVolumeClaim
		if source == nil {
			continue
		}
		claim := p.claims[types.NamespacedName{Namespace: pod.Namespace, Name: source.ClaimName}]
		if claim != nil && p.volumes[claim.Spec.VolumeName] != nil {
			volumes = append(volumes, p.volumes[claim.Spec.VolumeName])
		}
	}
	return volumes
}
