package plan

import (
	"cmp"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/auxiliary"
)

// nodeCapacityGuard is the guard of the cluster-scaler that blocks growth beyond the capacity of a pod's node.
const nodeCapacityGuard = "node-capacity"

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

func (t *target) tenant() string {
	if ref := t.scaler.Spec.TenantCluster; ref != nil {
		return ref.Name
	}
	return t.scaler.Name
}

// indexKey returns the key under which targetsOf finds the target: its namespace, its backup, or its tenant.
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
	if d.targetIndex == nil {
		d.targetIndex = map[string][]*target{}
		for i := range d.targets {
			t := &d.targets[i]
			d.targetIndex[t.indexKey()] = append(d.targetIndex[t.indexKey()], t)
		}
	}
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
	owner, workload := metav1.GetControllerOfNoCopy(pod), t.scaler.Spec.WorkloadComponent(t.component.Name).Workload
	return owner != nil && (owner.Kind == "StatefulSet" && owner.Name == workload ||
		owner.Kind == "ReplicaSet" && owner.Name == workload+"-"+pod.Labels[appsv1.DefaultDeploymentUniqueLabelKey])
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
	return withExtra(pod, extra)
}

func withExtra(pod *corev1.Pod, requests corev1.ResourceList) *corev1.Pod {
	larger := *pod
	larger.Spec.Containers = append(slices.Clip(pod.Spec.Containers),
		corev1.Container{Name: "growth", Resources: corev1.ResourceRequirements{Requests: requests}})
	return &larger
}
