package kubelettest

import (
	"context"
	"errors"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// heartbeatInterval is the kubelet's default.
const heartbeatInterval = 10 * time.Second

// AddNode registers a large node that stays ready. No scheduler runs, so it gets only the pods that a test binds to it.
func (k *Kubelet) AddNode(ctx context.Context, name string) error {
	capacity := corev1.ResourceList{
		corev1.ResourceCPU: resource.MustParse("64"), corev1.ResourceMemory: resource.MustParse("256Gi"),
		corev1.ResourcePods: resource.MustParse("110"),
	}
	ready := corev1.NodeCondition{Type: corev1.NodeReady, Status: corev1.ConditionTrue, LastHeartbeatTime: metav1.Now()}
	node := &corev1.Node{Name: name, Labels: map[string]string{corev1.LabelHostname: name}}
	node.Status = corev1.NodeStatus{Capacity: capacity, Allocatable: capacity, Conditions: []corev1.NodeCondition{ready}}
	lease := &coordinationv1.Lease{Namespace: corev1.NamespaceNodeLease, Name: name}
	lease.Spec.RenewTime = new(metav1.NowMicro())
	return errors.Join(k.client.Create(ctx, node), k.client.Create(ctx, lease))
}

// renewLeases keeps the controller manager from reporting the nodes as down. The next heartbeat repeats a failed one.
func (k *Kubelet) renewLeases(ctx context.Context) {
	var leases coordinationv1.LeaseList
	_ = k.client.List(ctx, &leases, client.InNamespace(corev1.NamespaceNodeLease))
	for i := range leases.Items {
		leases.Items[i].Spec.RenewTime = new(metav1.NowMicro())
		_ = k.client.Update(ctx, &leases.Items[i])
	}
}

// finishDeletion removes a terminating pod. The API server does that by itself only for a pod without a node.
func (k *Kubelet) finishDeletion(ctx context.Context, pod *corev1.Pod) {
	if pod.DeletionTimestamp != nil && pod.Spec.NodeName != "" {
		_ = k.client.Delete(ctx, pod, client.GracePeriodSeconds(0), client.Preconditions{UID: &pod.UID}) // The next sync retries.
	}
}
