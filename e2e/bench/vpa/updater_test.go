package vpa

import (
	"math/rand/v2"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	vpav1 "k8s.io/autoscaler/vertical-pod-autoscaler/pkg/apis/autoscaling.k8s.io/v1"
	"k8s.io/autoscaler/vertical-pod-autoscaler/pkg/updater/config"
	"k8s.io/autoscaler/vertical-pod-autoscaler/pkg/updater/priority"

	"github.com/metapilot/metapilot/recommender/model"
)

// asItIs takes what is recommended for what a pod gets.
type asItIs struct{ all vpav1.RecommendedPodResources }

func (a *asItIs) Apply(*vpav1.VerticalPodAutoscaler, *corev1.Pod) (*vpav1.RecommendedPodResources, map[string][]string, error) {
	return &a.all, nil, nil
}

// The rule is that of VPA's own updater, for pods of all ages and sizes.
func TestUpdaterIsVPAsOwn(t *testing.T) {
	random, now := rand.New(rand.NewPCG(5, 7)), time.Date(2026, 3, 2, 0, 0, 0, 0, time.UTC)
	updated := map[bool]int{}
	for range 20_000 {
		var all [model.Resources]Amounts
		pod := &Pod{Started: now.Add(-time.Duration(random.Int64N(int64(30 * time.Hour)))).Truncate(time.Second)}
		for r := range all {
			target := float64(50 + random.IntN(500))
			all[r] = Amounts{Target: target, Lower: float64(int(target * (0.3 + 0.7*random.Float64()))), Upper: float64(int(target * (1 + 2*random.Float64())))}
			pod.Requests[r] = float64(int(target * []float64{1, 0.96, 1.04, 0.5 + random.Float64(), 3 * random.Float64()}[random.IntN(5)]))
		}
		want := theirRule(pod, now, &all)
		if got := pod.NeedsUpdate(now, &all); got != want {
			t.Fatalf("%+v with %+v: got %v, VPA says %v", pod, all, got, want)
		}
		updated[want]++
	}
	if updated[true] < 1000 || updated[false] < 1000 {
		t.Errorf("the cases are too much alike: %v", updated)
	}
}

func theirRule(p *Pod, now time.Time, all *[model.Resources]Amounts) bool {
	list := func(of func(r int) float64) corev1.ResourceList {
		return corev1.ResourceList{
			corev1.ResourceCPU:    *resource.NewMilliQuantity(int64(of(int(model.CPU))), resource.DecimalSI),
			corev1.ResourceMemory: *resource.NewQuantity(int64(of(int(model.Memory))), resource.BinarySI),
		}
	}
	status := corev1.ContainerStatus{Name: "c"}
	started := metav1.NewTime(p.Started)
	pod := &corev1.Pod{
		Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: "c", Resources: corev1.ResourceRequirements{
			Requests: list(func(r int) float64 { return p.Requests[r] }),
		}}}},
		Status: corev1.PodStatus{StartTime: &started, ContainerStatuses: []corev1.ContainerStatus{status}},
	}
	processor := &asItIs{vpav1.RecommendedPodResources{ContainerRecommendations: []vpav1.RecommendedContainerResources{{
		ContainerName: "c",
		Target:        list(func(r int) float64 { return all[r].Target }),
		LowerBound:    list(func(r int) float64 { return all[r].Lower }),
		UpperBound:    list(func(r int) float64 { return all[r].Upper }),
	}}}}
	defaults := config.DefaultUpdaterConfig()
	rule := priority.NewUpdatePriorityCalculator(&vpav1.VerticalPodAutoscaler{}, priority.UpdateConfig{
		MinChangePriority: defaults.DefaultUpdateThreshold, PodLifetimeUpdateThreshold: defaults.PodLifetimeUpdateThreshold,
		EvictAfterOOMThreshold: defaults.EvictAfterOOMThreshold,
	}, processor, priority.NewProcessor())
	rule.AddPod(pod, now, nil)
	return len(rule.GetSortedPods(priority.NewDefaultPodEvictionAdmission())) > 0
}
