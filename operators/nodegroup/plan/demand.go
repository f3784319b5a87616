package plan

import (
	"cmp"
	"fmt"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/auxiliary"
	"github.com/metapilot/metapilot/internal/contract/drainapi"
	"github.com/metapilot/metapilot/internal/node/nodefit"
)

// nodeCapacityGuard is the guard of the cluster-scaler that blocks growth beyond the capacity of a pod's node.
const nodeCapacityGuard = "node-capacity"

type demandKind int

// Demand is placed in this order.
const (
	pendingPod demandKind = iota
	blockedGrowth
	displacedPod // on a node that is to be replaced
	headroom
)

// demand is a pod that needs capacity.
type demand struct {
	kind        demandKind
	description string
	pod         *corev1.Pod // as it has to fit
	volumes     []*corev1.PersistentVolume
	running     *corev1.Pod // of blocked growth, as it is now
	target      *target     // of blocked growth
	owner       *group      // of headroom and displaced pods

	node   string // an existing node on which it fits
	group  *group // or the group that needs a node for it
	denied bool   // and cannot request one
}

// target is a component that a ClusterScaler manages.
type target struct {
	scaler    *v1alpha1.ClusterScaler
	component *v1alpha1.ScaledComponent
}

func scalerTargets(scalers []v1alpha1.ClusterScaler) (all []target) {
	for i := range scalers {
		for j := range scalers[i].Status.Components {
			all = append(all, target{&scalers[i], &scalers[i].Status.Components[j]})
		}
	}
	return all
}

func (t *target) name() string {
	return t.scaler.Namespace + "/" + t.scaler.Name + "/" + t.component.Name
}

func (t *target) ownsTenantPod(pod *corev1.Pod) bool {
	tenant := t.scaler.Name
	if ref := t.scaler.Spec.TenantCluster; ref != nil {
		tenant = ref.Name
	}
	ofTenant := pod.Labels[v1alpha1.TenantLabel] == tenant && pod.Labels[v1alpha1.FleetLabel] == t.scaler.Namespace
	if aux, found := auxiliary.Parse(t.component.Name); found {
		return (ofTenant || aux.Backup != "" && pod.Namespace == t.scaler.Namespace) &&
			labels.SelectorFromValidatedSet(aux.Selector(tenant)).Matches(labels.Set(pod.Labels))
	}
	return ofTenant && pod.Labels[v1alpha1.ComponentLabel] == t.component.Name
}

func (t *target) owns(pod *corev1.Pod) bool {
	if len(t.scaler.Spec.Workloads) == 0 {
		return t.ownsTenantPod(pod)
	}
	if pod.Namespace != t.scaler.Namespace {
		return false
	}
	owner := metav1.GetControllerOfNoCopy(pod)
	return owner != nil && (owner.Kind == "StatefulSet" && owner.Name == t.component.Name ||
		owner.Kind == "ReplicaSet" && owner.Name == t.component.Name+"-"+pod.Labels[appsv1.DefaultDeploymentUniqueLabelKey])
}

// blocked reports whether the scaler would grow the component now if its nodes had the capacity.
func (t *target) blocked() bool {
	held := t.component.Held
	return held != nil && held.Guard == nodeCapacityGuard && t.scaler.Status.Mode.Up == v1alpha1.ModeAuto
}

// grown returns the pod with the requests that the scaler wants, or nil if they are no larger.
func (t *target) grown(pod *corev1.Pod, node *corev1.Node) *corev1.Pod {
	has, wants := t.component.Size, t.component.Held.Wants
	memory := wants.Requests.Memory
	if limit := wants.Limits.Memory; limit != nil && limit.Cmp(*node.Status.Allocatable.Memory()) > 0 {
		memory = limit // The scaler grants no limit above the node's size, so only a larger node helps.
	}
	extra := corev1.ResourceList{}
	for name, amounts := range map[corev1.ResourceName][2]*resource.Quantity{
		corev1.ResourceCPU: {has.Requests.CPU, wants.Requests.CPU}, corev1.ResourceMemory: {has.Requests.Memory, memory},
	} {
		if amounts[1] == nil {
			continue
		}
		difference := amounts[1].DeepCopy()
		if amounts[0] != nil {
			difference.Sub(*amounts[0])
		}
		if difference.Sign() > 0 {
			extra[name] = difference
		}
	}
	if len(extra) == 0 {
		return nil
	}
	larger := pod.DeepCopy()
	larger.Spec.Containers = append(larger.Spec.Containers,
		corev1.Container{Name: "growth", Resources: corev1.ResourceRequirements{Requests: extra}})
	return larger
}

// collectDemand lists all demand, the most urgent first.
func (d *decision) collectDemand(groups []*group) {
	for _, pod := range d.podsOn[""] {
		managed := func(t target) bool { return t.owns(pod) }
		if unschedulable(pod) && !needsNoNode(pod) && (isControlPlane(pod) || slices.ContainsFunc(d.targets, managed)) {
			d.demand = append(d.demand,
				&demand{kind: pendingPod, description: "unschedulable pod " + podName(pod), pod: pod, volumes: d.volumesOf(pod)})
		}
	}
	for i := range d.targets {
		if t := &d.targets[i]; t.blocked() {
			d.collectGrowth(t)
		}
	}
	for _, g := range groups {
		d.collectDisplaced(g)
		for i, pod := range g.headroomPods() {
			d.demand = append(d.demand,
				&demand{kind: headroom, description: fmt.Sprintf("headroom %d of %s", i+1, g.Name), pod: pod, owner: g})
		}
	}
	slices.SortFunc(d.demand, func(a, b *demand) int {
		return cmp.Or(cmp.Compare(a.kind, b.kind), largerFirst(a.pod, b.pod))
	})
}

func (d *decision) collectGrowth(t *target) {
	for _, pod := range d.Cluster.Pods {
		node := d.nodes[pod.Spec.NodeName]
		if node == nil || nodefit.IsFinished(pod) || pod.DeletionTimestamp != nil || !t.owns(pod) {
			continue
		}
		if larger := t.grown(pod, node); larger != nil {
			d.demand = append(d.demand, &demand{
				kind: blockedGrowth, description: "scale-up of pod " + podName(pod), pod: larger, running: pod, target: t,
				volumes: d.volumesAfterMove(pod),
			})
		}
	}
}

func (d *decision) collectDisplaced(g *group) {
	if g.replace == nil {
		return
	}
	pods := d.movablePods(g.replace.Name)
	if op := g.operations[g.replaceFor]; op == nil || op.Status.Phase == v1alpha1.NodeOperationPlanning {
		for _, m := range d.planDrain(g.replace.Name).Moves { // A single etcd member has company while it moves.
			for i := 1; m.Strategy == v1alpha1.GrowAndMoveStrategy && i < drainapi.GrownMembers; i++ {
				extra := *m.Pod
				extra.Name = fmt.Sprintf("%s+%d", extra.Name, i)
				pods = append(pods, &extra)
			}
		}
	}
	for _, pod := range pods {
		d.demand = append(d.demand, &demand{
			kind: displacedPod, description: "pod " + podName(pod) + " of node " + g.replace.Name, pod: pod, owner: g,
			volumes: d.volumesAfterMove(pod),
		})
	}
}
