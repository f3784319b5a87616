package plan

import (
	"cmp"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/auxiliary"
	"github.com/metapilot/metapilot/internal/node/nodepack"
)

// nodeCapacityGuard is the guard of the cluster-scaler that blocks growth beyond the capacity of a pod's node.
const nodeCapacityGuard = "node-capacity"

// target is a component that a ClusterScaler manages.
type target struct {
	scaler    *v1alpha1.ClusterScaler
	component *v1alpha1.ScaledComponent
}

// indexTargets lists the components of all ClusterScalers.
func (d *decision) indexTargets() {
	d.targetIndex = map[string][]*target{}
	for i := range d.Scalers {
		for j := range d.Scalers[i].Status.Components {
			t := &target{&d.Scalers[i], &d.Scalers[i].Status.Components[j]}
			key := t.indexKey()
			d.targets, d.targetIndex[key] = append(d.targets, t), append(d.targetIndex[key], t)
		}
	}
}

func (t *target) name() string {
	return t.scaler.Namespace + "/" + t.scaler.Name + "/" + t.component.Name
}

func (t *target) tenant() string {
	if ref := t.scaler.Spec.TenantCluster; ref != nil {
		return ref.Name
	}
	return t.scaler.Name
}

// indexKey is the key for targetsOf: "namespace" for plain workloads, else "namespace//backup" or "namespace/tenant".
func (t *target) indexKey() string {
	if len(t.scaler.Spec.Workloads) > 0 {
		return t.scaler.Namespace
	}
	if aux, _ := auxiliary.Parse(t.component.Name); aux.Backup != "" {
		return t.scaler.Namespace + "//" + aux.Backup
	}
	return t.scaler.Namespace + "/" + t.tenant()
}

// targetsOf returns the ClusterScaler components that manage a pod's containers.
func (d *decision) targetsOf(pod *corev1.Pod) (found []*target) {
	fleet := cmp.Or(pod.Labels[v1alpha1.FleetLabel], pod.Namespace)
	for _, key := range [...]string{pod.Namespace, fleet + "//" + auxiliary.BackupOf(pod.Labels), fleet + "/" + pod.Labels[v1alpha1.TenantLabel]} {
		for _, t := range d.targetIndex[key] {
			if t.owns(pod) {
				found = append(found, t)
			}
		}
	}
	return found
}

func (d *decision) isManaged(pod *corev1.Pod) bool {
	return isControlPlane(pod) || len(d.targetsOf(pod)) > 0
}

func (t *target) ownsTenantPod(pod *corev1.Pod) bool {
	tenant := t.tenant()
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
	owner, workload := controllerOf(pod), t.scaler.Spec.WorkloadComponent(t.component.Name).Workload
	return owner.Kind == "StatefulSet" && owner.Name == workload ||
		owner.Kind == "ReplicaSet" && owner.Name == workload+"-"+pod.Labels[appsv1.DefaultDeploymentUniqueLabelKey]
}

// blocked reports whether the scaler would grow the component now if its nodes had the capacity.
func (t *target) blocked() bool {
	held := t.component.Held // The resize that a guard of the scaler is blocking, or nil.
	return held != nil && held.Guard == nodeCapacityGuard && t.scaler.Status.Mode.Up == v1alpha1.ModeAuto
}

// scaledUpPod returns the pod with the requests that the scaler wants, or nil if they are no larger.
func (t *target) scaledUpPod(pod *corev1.Pod, node *corev1.Node) *corev1.Pod {
	desired := t.component.Held.Wants // The size that the blocked scale-up would set.
	current, wanted := amountsOf(t.component.Size.Requests), amountsOf(desired.Requests)
	if limit := amountsOf(desired.Limits).Memory; limit > node.Status.Allocatable.Memory().Value() {
		wanted.Memory = limit // The scaler grants no limit above the node's size, so only a larger node helps.
	}
	return withExtra(pod, wanted.CPU-current.CPU, wanted.Memory-current.Memory)
}

func amountsOf(q v1alpha1.Quantities) nodepack.Sample {
	unset := &resource.Quantity{}
	return nodepack.Sample{CPU: cmp.Or(q.CPU, unset).MilliValue(), Memory: cmp.Or(q.Memory, unset).Value()}
}

// withExtra returns a copy of the pod that requests more millicores or bytes, or nil if neither amount is positive.
func withExtra(pod *corev1.Pod, cpu, memory int64) *corev1.Pod {
	requests := corev1.ResourceList{}
	if cpu > 0 {
		requests[corev1.ResourceCPU] = *resource.NewMilliQuantity(cpu, resource.DecimalSI)
	}
	if memory > 0 {
		requests[corev1.ResourceMemory] = *resource.NewQuantity(memory, resource.BinarySI)
	}
	if len(requests) == 0 {
		return nil
	}
	larger := *pod
	larger.Spec.Containers = append(slices.Clip(pod.Spec.Containers),
		corev1.Container{Name: "growth", Resources: corev1.ResourceRequirements{Requests: requests}})
	return &larger
}
