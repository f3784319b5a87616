// Package nodetest builds snapshots of a meta cluster for tests of node planning.
package nodetest

import (
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/intstr"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/node/nodeplan"
)

// Now is the time of the snapshots. Their objects are a day older.
var Now = time.Date(2030, 1, 2, 0, 0, 0, 0, time.UTC)

// Cluster is a snapshot under construction.
type Cluster struct {
	nodeplan.Snapshot
	lastUID int
}

// New returns a cluster with nodes of 4 cores and 8Gi. The first letter of a node's name is its zone.
func New(nodes ...string) *Cluster {
	c := &Cluster{}
	for _, name := range nodes {
		c.AddNode(name)
	}
	return c
}

// Meta returns metadata with a new UID.
func (c *Cluster) Meta(namespace, name string, labels map[string]string) metav1.ObjectMeta {
	c.lastUID++
	return metav1.ObjectMeta{
		Namespace: namespace, Name: name, UID: types.UID(fmt.Sprint("uid-", c.lastUID)), Labels: labels,
		Annotations: map[string]string{}, CreationTimestamp: metav1.NewTime(Now.Add(-24 * time.Hour)),
	}
}

// AddNode adds a ready node.
func (c *Cluster) AddNode(name string) *corev1.Node {
	n := &corev1.Node{
		ObjectMeta: c.Meta("", name, map[string]string{corev1.LabelHostname: name, corev1.LabelTopologyZone: name[:1]}),
		Status: corev1.NodeStatus{
			Allocatable: corev1.ResourceList{
				"cpu": resource.MustParse("4"), "memory": resource.MustParse("8Gi"), "pods": resource.MustParse("110"),
			},
			Conditions: []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionTrue}},
		},
	}
	c.Nodes = append(c.Nodes, n)
	return n
}

// Node returns a node that exists.
func (c *Cluster) Node(name string) *corev1.Node {
	return c.Nodes[slices.IndexFunc(c.Nodes, func(n *corev1.Node) bool { return n.Name == name })]
}

// AddPod adds a ready pod of a ReplicaSet to namespace default.
func (c *Cluster) AddPod(name, node, memory string) *corev1.Pod {
	pod := &corev1.Pod{
		ObjectMeta: c.Meta("default", name, map[string]string{"app": name}),
		Spec: corev1.PodSpec{NodeName: node, Containers: []corev1.Container{{
			Name: "main", Image: "example.org/main",
			Resources: corev1.ResourceRequirements{Requests: corev1.ResourceList{"memory": resource.MustParse(memory)}},
		}}},
		Status: corev1.PodStatus{
			Phase: corev1.PodRunning, Conditions: []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}},
		},
	}
	pod.OwnerReferences = []metav1.OwnerReference{{APIVersion: "apps/v1", Kind: "ReplicaSet", Name: name, UID: "owner", Controller: new(true)}}
	c.Pods = append(c.Pods, pod)
	return pod
}

// AddBudget adds a PodDisruptionBudget for the pods with the labels of the given one, all of which are healthy.
func (c *Cluster) AddBudget(name string, pod *corev1.Pod, pods, minAvailable int32) *policyv1.PodDisruptionBudget {
	b := &policyv1.PodDisruptionBudget{
		ObjectMeta: c.Meta(pod.Namespace, name, nil),
		Spec: policyv1.PodDisruptionBudgetSpec{
			MinAvailable: new(intstr.FromInt32(minAvailable)), Selector: &metav1.LabelSelector{MatchLabels: pod.Labels},
		},
		Status: policyv1.PodDisruptionBudgetStatus{
			ExpectedPods: pods, CurrentHealthy: pods, DesiredHealthy: minAvailable, DisruptionsAllowed: pods - minAvailable,
		},
	}
	c.Budgets = append(c.Budgets, b)
	return b
}

// AddVolume gives a pod a volume that only the nodes with the label's value can reach.
func (c *Cluster) AddVolume(pod *corev1.Pod, label, value string) {
	volume := &corev1.PersistentVolume{ObjectMeta: c.Meta("", "pv-"+pod.Namespace+"-"+pod.Name, nil)}
	volume.Spec.NodeAffinity = &corev1.VolumeNodeAffinity{Required: &corev1.NodeSelector{
		NodeSelectorTerms: []corev1.NodeSelectorTerm{{MatchExpressions: []corev1.NodeSelectorRequirement{
			{Key: label, Operator: corev1.NodeSelectorOpIn, Values: []string{value}},
		}}},
	}}
	claim := &corev1.PersistentVolumeClaim{ObjectMeta: c.Meta(pod.Namespace, "data-"+pod.Name, pod.Labels)}
	claim.Spec.VolumeName = volume.Name
	pod.Spec.Volumes = append(pod.Spec.Volumes, corev1.Volume{Name: "data",
		PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: claim.Name}})
	c.Volumes, c.Claims = append(c.Volumes, volume), append(c.Claims, claim)
}

// AddTenantPod adds a pod of 1Gi to the tenant fleet/name, which runs in namespace tc-name.
func (c *Cluster) AddTenantPod(tenant, component, name, node string) *corev1.Pod {
	pod := c.AddPod(name, node, "1Gi")
	pod.Namespace = "tc-" + tenant
	pod.Labels = map[string]string{v1alpha1.TenantLabel: tenant, v1alpha1.FleetLabel: "fleet", v1alpha1.ComponentLabel: component}
	return pod
}

// AddAPIServers adds a TenantCluster with an API server on each of the nodes, and with a budget if there are several.
func (c *Cluster) AddAPIServers(tenant string, nodes ...string) (pods []*corev1.Pod) {
	tc, count := &v1alpha1.TenantCluster{ObjectMeta: c.Meta("fleet", tenant, nil)}, int32(len(nodes))
	tc.Spec.Sizing.APIServer, tc.Spec.Etcd.Members = &v1alpha1.ComponentSizing{Replicas: &count}, 1
	tc.Status.Namespace, c.Tenants = "tc-"+tenant, append(c.Tenants, tc)
	for i, node := range nodes {
		pods = append(pods, c.AddTenantPod(tenant, "kube-apiserver", fmt.Sprint("api-", i), node))
	}
	if count > 1 {
		c.AddBudget("kube-apiserver", pods[0], count, count-1)
	}
	return pods
}

// AddEtcd adds a tenant's healthy etcd with a member on each of the nodes, and with a budget if there are several. The
// volumes are bound to each node's value of the label. The first member leads.
func (c *Cluster) AddEtcd(tenant, volumeLabel string, nodes ...string) (ec *v1alpha1.EtcdCluster, pods []*corev1.Pod) {
	ec = &v1alpha1.EtcdCluster{ObjectMeta: c.Meta("fleet", tenant, nil), Status: v1alpha1.EtcdClusterStatus{
		Namespace: "tc-" + tenant, Leader: "etcd-0", ReadyMembers: fmt.Sprintf("%d/%[1]d", len(nodes)),
		Conditions: []metav1.Condition{{Type: v1alpha1.AvailableCondition, Status: metav1.ConditionTrue}},
	}}
	ec.Spec.Tenant, c.EtcdClusters = &v1alpha1.TenantEtcd{}, append(c.EtcdClusters, ec)
	for i, node := range nodes {
		pod := c.AddTenantPod(tenant, "etcd", fmt.Sprint("etcd-", i), node)
		pod.OwnerReferences[0].Kind, pods = "StatefulSet", append(pods, pod)
		c.AddVolume(pod, volumeLabel, c.Node(node).Labels[volumeLabel])
		ec.Status.Members = append(ec.Status.Members, v1alpha1.EtcdMember{Name: pod.Name, ID: fmt.Sprint("a", i), Healthy: true, Node: node})
	}
	if count := int32(len(nodes)); count > 1 {
		c.AddBudget("etcd", pods[0], count, count/2+1)
	}
	return ec, pods
}

// RemovePod removes a pod.
func (c *Cluster) RemovePod(pod *corev1.Pod) {
	c.Pods = slices.DeleteFunc(c.Pods, func(other *corev1.Pod) bool { return other == pod })
}
