package placement

import (
	"fmt"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/node/nodeplan"
)

const (
	namespace    = "fleet"
	csiDriver    = "disk.example.com"
	architecture = "amd64"
)

var unschedulable = []corev1.PodCondition{
	{Type: corev1.PodScheduled, Status: corev1.ConditionFalse, Reason: corev1.PodReasonUnschedulable},
}

// snapshot returns the cluster as the NodeGroup controller reads it. It is valid until the next call.
func (c *cluster) snapshot() nodeplan.Snapshot {
	s := c.static
	drivers := []storagev1.CSINodeDriver{
		{Name: csiDriver, Allocatable: &storagev1.VolumeNodeResources{Count: new(int32(c.capacity[Volumes]))}},
	}
	for _, n := range c.nodes {
		s.Nodes = append(s.Nodes, n.object)
		s.CSINodes = append(s.CSINodes, &storagev1.CSINode{
			Name: n.object.Name, Spec: storagev1.CSINodeSpec{Drivers: drivers},
		})
	}
	for _, p := range c.pods {
		if !p.exists {
			continue
		}
		spec, status := &p.object.Spec, &p.object.Status
		setQuantities(spec.Containers[0].Resources.Requests, &p.requests)
		spec.NodeName, status.Phase, status.Conditions = "", corev1.PodPending, nil
		if p.node != nil {
			spec.NodeName, status.Phase = p.node.object.Name, corev1.PodRunning
		} else if p.unschedulable {
			status.Conditions = unschedulable
		}
		s.Pods = append(s.Pods, p.object)
	}
	return s
}

func setQuantities(list corev1.ResourceList, amounts *Resources) {
	list[corev1.ResourceCPU] = *resource.NewMilliQuantity(amounts[CPU], resource.DecimalSI)
	list[corev1.ResourceMemory] = *resource.NewQuantity(amounts[Memory], resource.BinarySI)
}

func (c *cluster) nodeObject(name string) *corev1.Node {
	allocatable := corev1.ResourceList{corev1.ResourcePods: *resource.NewQuantity(c.capacity[Pods], resource.DecimalSI)}
	setQuantities(allocatable, &c.capacity)
	return &corev1.Node{
		Name: name, UID: types.UID(name), CreationTimestamp: metav1.NewTime(c.now),
		Labels: map[string]string{corev1.LabelHostname: name, corev1.LabelArchStable: architecture},
		Spec:   corev1.NodeSpec{ProviderID: name},
		Status: corev1.NodeStatus{
			Allocatable: allocatable, Conditions: []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionTrue}},
		},
	}
}

func podObject(c *Component, ordinal int) *corev1.Pod {
	name := fmt.Sprintf("%s-%d", c.Name, ordinal)
	object := &corev1.Pod{
		Namespace: c.Tenant, Name: name, UID: types.UID(c.Tenant + "/" + name),
		Labels:          map[string]string{v1alpha1.FleetLabel: namespace, v1alpha1.TenantLabel: c.Tenant, v1alpha1.ComponentLabel: c.Name},
		OwnerReferences: []metav1.OwnerReference{{Kind: "ReplicaSet", Name: c.Name, Controller: new(true)}}}
	object.Spec.Containers = []corev1.Container{{Name: c.Name, Resources: corev1.ResourceRequirements{Requests: corev1.ResourceList{}}}}
	if c.Replicas > 1 {
		object.Spec.TopologySpreadConstraints = []corev1.TopologySpreadConstraint{{ // as with nodeSpread: Required
			TopologyKey: corev1.LabelHostname, MaxSkew: 1, MinDomains: new(int32(c.Replicas)),
			WhenUnsatisfiable: corev1.DoNotSchedule, NodeTaintsPolicy: new(corev1.NodeInclusionPolicyHonor),
			LabelSelector: &metav1.LabelSelector{MatchLabels: map[string]string{v1alpha1.ComponentLabel: c.Name}},
		}}
	}
	return object
}

// addEtcdObjects makes pods the members of an available EtcdCluster, with volumes that any node can attach.
func (c *cluster) addEtcdObjects(tenant string, members []*pod) {
	etcd := &v1alpha1.EtcdCluster{Namespace: namespace, Name: tenant}
	etcd.Status.Namespace, etcd.Status.DesiredMembers = tenant, int32(len(members))
	etcd.Status.Conditions = []metav1.Condition{{Type: v1alpha1.AvailableCondition, Status: metav1.ConditionTrue}}
	c.static.EtcdClusters = append(c.static.EtcdClusters, etcd)
	for _, member := range members {
		claim := &corev1.PersistentVolumeClaim{Namespace: tenant, Name: "data-" + member.object.Name}
		volume := &corev1.PersistentVolume{Name: tenant + "-" + claim.Name}
		volume.Spec.CSI = &corev1.CSIPersistentVolumeSource{Driver: csiDriver, VolumeHandle: volume.Name}
		volume.Spec.ClaimRef = &corev1.ObjectReference{Namespace: tenant, Name: claim.Name}
		volume.Status.Phase, claim.Spec.VolumeName = corev1.VolumeBound, volume.Name
		c.static.Claims, c.static.Volumes = append(c.static.Claims, claim), append(c.static.Volumes, volume)
		member.object.OwnerReferences[0].Kind = "StatefulSet"
		member.object.Spec.Volumes = []corev1.Volume{{Name: "data",
			PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: claim.Name}}}
	}
}
