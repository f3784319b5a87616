package enqueue

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strconv"
	"testing"
	"testing/synctest"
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
	"github.com/metapilot/metapilot/scaler/internal/target"
	"github.com/metapilot/metapilot/scaler/source"
)

func request(name string) reconcile.Request {
	return reconcile.Request{Namespace: "fleet", Name: name}
}

func newQueue(t *testing.T) priorityqueue.PriorityQueue[reconcile.Request] {
	queue := priorityqueue.New[reconcile.Request]("")
	t.Cleanup(queue.ShutDown)
	return queue
}

// mapperOf returns a Mapper that knows ClusterScalers with the given names.
func mapperOf(t *testing.T, now clock.PassiveClock, names ...string) *Mapper {
	t.Helper()
	store := toolscache.NewIndexer(toolscache.MetaNamespaceKeyFunc, toolscache.Indexers{})
	index, err := target.NewIndex(store)
	for _, name := range names {
		err = errors.Join(err, store.Add(&v1alpha1.ClusterScaler{Namespace: "fleet", Name: name}))
	}
	if err != nil {
		t.Fatal(err)
	}
	return NewMapper(nil, index, now)
}

func TestBatchesAreSpreadAndCanBeOvertaken(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		queue := priorityqueue.New[reconcile.Request]("")
		defer queue.ShutDown()
		requests := make([]reconcile.Request, 2*batchSize+1)
		for i := range requests {
			requests[i] = request(strconv.Itoa(i))
		}
		last, start := requests[2*batchSize], time.Now()
		addInBatches(queue, requests)
		queue.Add(last)
		seen := map[reconcile.Request]bool{}
		for i := range requests {
			next, _ := queue.Get()
			if i == 0 && next != last {
				t.Errorf("%s came first, want %s", next.Name, last.Name)
			}
			seen[next] = true
			queue.Done(next)
		}
		if elapsed := time.Since(start); len(seen) != len(requests) || elapsed < batchInterval { // on the fake clock
			t.Errorf("got %d of %d within %s, want all after at least %s", len(seen), len(requests), elapsed, batchInterval)
		}
	})
}

func TestWatchEventDoesNotWaitForTheCPUOfAResync(t *testing.T) {
	limiter := NewCPULimiter(2)
	rateLimiter := workqueue.DefaultTypedControllerRateLimiter[reconcile.Request]()
	queue := limiter.NewQueue("", rateLimiter).(priorityqueue.PriorityQueue[reconcile.Request])
	defer queue.ShutDown()
	nextAcquires := func() bool {
		next, _, _ := queue.GetWithPriority()
		defer queue.Done(next)
		select {
		case limiter.semaphoreFor(next) <- struct{}{}:
			return true
		default:
			return false
		}
	}
	addInBatches(queue, []reconcile.Request{request("a"), request("b")})
	if first, second := nextAcquires(), nextAcquires(); !first || second {
		t.Errorf("low-priority requests acquire: %t, %t; want one at a time on two processors", first, second)
	}
	if queue.Add(request("b")); !nextAcquires() {
		t.Error("a watch event waits for a low-priority request")
	}
}

// alarmSource raises an alarm for one tenant.
type alarmSource struct {
	source.Source
	tenant types.NamespacedName
}

func (s alarmSource) Pressing() (pods, tenants []types.NamespacedName) {
	return nil, []types.NamespacedName{s.tenant}
}

func TestAlarmOvertakesResync(t *testing.T) {
	queue := newQueue(t)
	sources := []source.Source{alarmSource{tenant: request("alarmed").NamespacedName}}
	addInBatches(queue, []reconcile.Request{request("quiet")})
	NewAlarms(mapperOf(t, clock.RealClock{}, "alarmed"), NewChecker(nil, CheckPeriod, nil), sources).run(t.Context(), queue)
	length := queue.Len()
	if first, _ := queue.Get(); first.Name != "alarmed" {
		t.Errorf("the first of %d is %s", length, first)
	}
}

func TestNewLeaderStartsWithUnhandledOOMKills(t *testing.T) {
	queue := newQueue(t)
	limit := func(memory string) *corev1.ResourceRequirements {
		return &corev1.ResourceRequirements{Limits: corev1.ResourceList{corev1.ResourceMemory: resource.MustParse(memory)}}
	}
	for _, tc := range []struct {
		pod, reason, limit string
		age                time.Duration
	}{
		{"crashed", "Error", "1Gi", time.Second},
		{"yesterday", "OOMKilled", "1Gi", 24 * time.Hour},
		{"handled", "OOMKilled", "2Gi", time.Minute},
		{"unhandled", "OOMKilled", "1Gi", time.Minute},
	} {
		terminated := &corev1.ContainerStateTerminated{Reason: tc.reason, FinishedAt: metav1.NewTime(time.Now().Add(-tc.age))}
		pod := &corev1.Pod{Name: tc.pod}
		pod.Spec.Containers = []corev1.Container{{Name: "etcd", Resources: *limit(tc.limit)}}
		pod.Status.ContainerStatuses = []corev1.ContainerStatus{{
			Name: "etcd", Resources: limit("1Gi"), LastTerminationState: corev1.ContainerState{Terminated: terminated},
		}}
		h := oomKillsFirst{&handler.EnqueueRequestForObject{}, clock.RealClock{}}
		h.Create(t.Context(), event.CreateEvent{Object: pod, IsInInitialList: true}, queue)
	}
	length := queue.Len()
	if first, _ := queue.Get(); first.Name != "unhandled" || length != 4 {
		t.Errorf("the first of %d is %s", length, first)
	}
}

func TestOnlyRelevantProfileUpdatesTriggerAReconcile(t *testing.T) {
	type profileStatus = v1alpha1.WorkloadProfileStatus
	old := &v1alpha1.WorkloadProfile{}
	old.Status.Containers = []v1alpha1.ContainerProfile{{Name: "etcd"}}
	old.Status.Containers[0].CPU.Target = new(resource.MustParse("40m"))
	setFalse := func(conditionType string) func(*profileStatus) {
		return func(s *profileStatus) {
			s.Conditions = []metav1.Condition{{Type: conditionType, Status: metav1.ConditionFalse}}
		}
	}
	for name, tc := range map[string]struct {
		change func(*profileStatus)
		want   bool
	}{
		"nothing": {func(*profileStatus) {}, false},
		"new sample": {func(s *profileStatus) {
			s.LastSample = new(metav1.Now())
			s.Containers[0].CPU.Samples++
			s.Containers[0].CPU.Recent = []int64{2}
		}, false},
		"new target":       {func(s *profileStatus) { *s.Containers[0].CPU.Target = resource.MustParse("41m") }, true},
		"more gaps":        {func(s *profileStatus) { s.Containers[0].Memory.GapsPercent = 30 }, true},
		"workload is gone": {setFalse(v1alpha1.TargetFoundCondition), true},
		"a source failed":  {setFalse(v1alpha1.SourcesAnswerCondition), false},
	} {
		updated := old.DeepCopy()
		tc.change(&updated.Status)
		if got := ProfileChanged.Update(event.UpdateEvent{ObjectOld: old, ObjectNew: updated}); got != tc.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
	if !ProfileChanged.Create(event.CreateEvent{Object: old}) || !ProfileChanged.Delete(event.DeleteEvent{Object: old}) {
		t.Error("creating or deleting a profile triggers no reconcile")
	}
}

func TestOnlyWhatIsNotAtRestIsReconciled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		active := map[string]bool{"resting": false, "new": true, "changed": false, "broken": false}
		checks, queue := map[string]int{}, newQueue(t)
		checker := NewChecker(func(_ context.Context, key types.NamespacedName) (bool, bool) {
			checks[key.Name]++
			if key.Name == "broken" {
				panic("a bug")
			}
			return key.Name != "changed", active[key.Name]
		}, CheckPeriod, NewCPULimiter(2))
		if err := checker.Source().Start(t.Context(), queue); err != nil {
			t.Fatal(err)
		}
		for name := range active {
			checker.Schedule(request(name), active[name])
		}
		time.Sleep(2*CheckPeriod + time.Second)
		synctest.Wait()
		if want := map[string]int{"resting": 2, "new": 16, "changed": 1, "broken": 1}; !maps.Equal(checks, want) {
			t.Errorf("got checks %v, want %v", checks, want)
		}
		queue.Add(request("killed"))
		var order []string
		for range queue.Len() {
			next, _ := queue.Get()
			order = append(order, next.Name)
		}
		slices.Sort(order[1:])
		if want := []string{"killed", "broken", "changed"}; !slices.Equal(order, want) {
			t.Errorf("got reconciles %v, want %v", order, want)
		}
	})
}
