package scaler

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	toolscache "k8s.io/client-go/tools/cache"
	"k8s.io/client-go/util/workqueue"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/controller/priorityqueue"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/source"
)

func TestAKillDoesNotWaitInTheLaneOfASweep(t *testing.T) {
	l := newLanes(2)
	queue := l.queue("", workqueue.DefaultTypedControllerRateLimiter[reconcile.Request]()).(priorityqueue.PriorityQueue[reconcile.Request])
	defer queue.ShutDown()
	enters := func() bool {
		request, _, _ := queue.GetWithPriority()
		defer queue.Done(request)
		select {
		case l.of(request) <- struct{}{}:
			return true
		default:
			return false
		}
	}
	all := []reconcile.Request{{NamespacedName: nameOf("fleet/a")}, {NamespacedName: nameOf("fleet/b")}}
	spread(queue, all)
	if first, second := enters(), enters(); !first || second {
		t.Errorf("looks of a sweep enter: %t, %t; want one at a time on two processors", first, second)
	}
	if queue.Add(all[1]); !enters() {
		t.Error("a tenant whose pod has changed waits for the sweep")
	}
}

// ringing is a source that calls for a look at one tenant.
type ringing struct {
	source.Source
	tenant types.NamespacedName
}

func (r ringing) Pressing() (pods, tenants []types.NamespacedName) {
	return nil, []types.NamespacedName{r.tenant}
}

func TestAlarmsComeBeforeASweep(t *testing.T) {
	all := toolscache.NewIndexer(toolscache.MetaNamespaceKeyFunc, toolscache.Indexers{byName: called})
	if err := all.Add(&v1alpha1.ClusterScaler{ObjectMeta: metav1.ObjectMeta{Namespace: "fleet", Name: "pressed"}}); err != nil {
		t.Fatal(err)
	}
	r := &Reconciler{Clock: clock.RealClock{}, names: names{all}, Sources: []source.Source{ringing{tenant: nameOf("fleet/pressed")}}}
	queue := priorityqueue.New[reconcile.Request]("")
	defer queue.ShutDown()
	spread(queue, []reconcile.Request{{NamespacedName: nameOf("fleet/calm")}})
	r.sweep(t.Context(), event.GenericEvent{}, queue)
	waiting := queue.Len()
	if first, _ := queue.Get(); first.Name != "pressed" {
		t.Errorf("the first of %d is %s", waiting, first)
	}
}

func TestANewLeaderBeginsWithKillsThatWaitForAnAnswer(t *testing.T) {
	queue := priorityqueue.New[reconcile.Request]("")
	defer queue.ShutDown()
	limited := func(to string) *corev1.ResourceRequirements {
		return &corev1.ResourceRequirements{Limits: corev1.ResourceList{corev1.ResourceMemory: resource.MustParse(to)}}
	}
	for _, end := range []struct {
		pod, reason, limit string
		ago                time.Duration
	}{
		{"crashed", "Error", "1Gi", time.Second},
		{"yesterday", "OOMKilled", "1Gi", 24 * time.Hour},
		{"answered", "OOMKilled", "2Gi", time.Minute},
		{"waits", "OOMKilled", "1Gi", time.Minute},
	} {
		pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Name: end.pod}, Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: etcd, Resources: *limited(end.limit)}}}}
		pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: etcd, Resources: limited("1Gi"), LastTerminationState: corev1.ContainerState{
			Terminated: &corev1.ContainerStateTerminated{Reason: end.reason, FinishedAt: metav1.NewTime(time.Now().Add(-end.ago))},
		}}}
		killsFirst{&handler.EnqueueRequestForObject{}, clock.RealClock{}}.Create(t.Context(), event.CreateEvent{Object: pod, IsInInitialList: true}, queue)
	}
	waiting := queue.Len()
	if first, _ := queue.Get(); first.Name != "waits" || waiting != 4 {
		t.Errorf("the first of %d is %s", waiting, first)
	}
}
