package admission

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/metapilot/metapilot/scaler/model"
)

// One of two API server pods is missing, and the gateway in them is about to grow by 128 MiB.
func TestPodsThatComponentsShareAreCountedOnce(t *testing.T) {
	container := func(name, limit string) corev1.Container {
		return corev1.Container{Name: name, Resources: corev1.ResourceRequirements{
			Limits: corev1.ResourceList{corev1.ResourceMemory: resource.MustParse(limit)},
		}}
	}
	pod := corev1.Pod{Spec: corev1.PodSpec{Containers: []corev1.Container{container("server", "1Gi"), container("gateway", "256Mi")}}}
	n := Namespace{Pods: []corev1.Pod{pod}, Quotas: []corev1.ResourceQuota{{Spec: corev1.ResourceQuotaSpec{
		Hard: corev1.ResourceList{corev1.ResourceLimitsMemory: resource.MustParse("8Gi")},
	}}}}
	limit := func(mebibytes int64) model.Size { return model.Size{Limits: model.Amounts{Memory: mebibytes << 20}} }
	components := []Component{
		{Workload: "etcd", Container: "etcd", Size: limit(512), Replicas: 1},
		{Workload: "server", Container: "server", Size: limit(1024), Replicas: 2, Pods: []*corev1.Pod{&pod}},
		{Workload: "server", Container: "gateway", Size: limit(384), Replicas: 2, Pods: []*corev1.Pod{&pod}},
	}
	for i, want := range []int64{2 * (1024 + 384), 512 + 2*128, 512} {
		if got := n.For(components, i).Constraints[0].Used >> 20; got != want {
			t.Errorf("%s: others use %d MiB, want %d", components[i].Container, got, want)
		}
	}
}
