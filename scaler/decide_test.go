package scaler

import (
	"slices"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	toolscache "k8s.io/client-go/tools/cache"
	clocktesting "k8s.io/utils/clock/testing"
	"sigs.k8s.io/controller-runtime/pkg/controller/priorityqueue"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/model"
)

// A kill that comes while all are looked at is answered before those that are left, also that of one which waits among them.
func TestWhatHappenedGoesBeforeTheSweep(t *testing.T) {
	all := toolscache.NewIndexer(toolscache.MetaNamespaceKeyFunc, toolscache.Indexers{byName: called})
	for _, name := range []string{"a", "b", "c"} {
		if err := all.Add(&v1alpha1.ClusterScaler{ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: name}}); err != nil {
			t.Fatal(err)
		}
	}
	queue := priorityqueue.New[reconcile.Request]("test")
	defer queue.ShutDown()
	clock := clocktesting.NewFakePassiveClock(time.Now())
	r := &Reconciler{names: names{all}, Clock: clock}
	for range turns {
		r.sweep(t.Context(), event.GenericEvent{}, queue)
		clock.SetTime(clock.Now().Add(15 * time.Second))
	}
	queue.Add(reconcile.Request{NamespacedName: types.NamespacedName{Namespace: "default", Name: "c"}})
	var order []string
	for range 3 {
		next, _ := queue.Get()
		order = append(order, next.Name)
		queue.Done(next)
	}
	if order[0] != "c" || !slices.Equal(slices.Sorted(slices.Values(order)), []string{"a", "b", "c"}) {
		t.Errorf("they were looked at in the order %v, want c first, and each once", order)
	}
}

// The cache may be behind what was written, but not for ever: restored from a backup, an object has an older generation than it had.
func TestNobodyWaitsForWhatWasRestored(t *testing.T) {
	clock := clocktesting.NewFakePassiveClock(time.Now())
	r := &Reconciler{Clock: clock}
	tc := &v1alpha1.TenantCluster{ObjectMeta: metav1.ObjectMeta{UID: "u", Generation: 3}}
	if r.wrote(tc.UID, 5); !r.behind(tc) {
		t.Error("the cache has generation 3, and 5 was written")
	}
	clock.SetTime(clock.Now().Add(unseen))
	if r.behind(tc) {
		t.Error("it is waited for what never comes")
	}
	if r.wrote(tc.UID, 3); r.behind(tc) {
		t.Error("what was written is there")
	}
}

// Where a fleet has more components than there is room for records, each has fewer.
func TestRecordsOfAFleetHaveRoom(t *testing.T) {
	r := &Reconciler{Records: 100_000}
	for scalers, want := range map[int32]int{0: 25_000, 500: 50, 5000: 5, 10_000: 2} {
		if r.crowd.Store(scalers); r.share() != want {
			t.Errorf("of %d ClusterScalers each component keeps %d records, want %d", scalers, r.share(), want)
		}
	}
}

// A change that reaches many has them looked at in waves, each once; a kill of one in the last wave does not wait for it.
func TestManyAreLookedAtInWaves(t *testing.T) { synctest.Test(t, reconciledInWaves) }

// reconciledInWaves runs on the fake clock of synctest.
func reconciledInWaves(t *testing.T) {
	queue := priorityqueue.New[reconcile.Request]("test")
	defer queue.ShutDown()
	all := make([]reconcile.Request, 2*wave+1)
	for i := range all {
		all[i].Name = strconv.Itoa(i)
	}
	last, begun := all[2*wave], time.Now()
	spread(queue, all)
	queue.Add(last)
	seen := map[reconcile.Request]bool{}
	for i := range all {
		next, _ := queue.Get()
		if i == 0 && next != last {
			t.Errorf("%s was looked at first, want %s, which was killed", next.Name, last.Name)
		}
		seen[next] = true
		queue.Done(next)
	}
	if took := time.Since(begun); len(seen) != len(all) || took < waves {
		t.Errorf("%d of %d were looked at within %s, want all, and no sooner than after %s", len(seen), len(all), took, waves)
	}
}

// Nodes and moves are looked at wherever a guard may ask for them.
func TestDecisionsThatRestOnTheSurroundings(t *testing.T) {
	size := model.Size{Requests: model.Amounts{CPU: 100, Memory: 100}, Limits: model.Amounts{Memory: 200}}
	for name, tc := range map[string]struct {
		change func(*view)
		want   bool
	}{
		"nothing is called for":           {func(*view) {}, false},
		"less is":                         {func(v *view) { v.plan.Decision = model.Down }, false},
		"less is, and held":               {func(v *view) { v.plan.Decision = model.Hold }, false},
		"more is":                         {func(v *view) { v.plan.Decision, v.plan.To.Requests.CPU = model.Up, 200 }, true},
		"another API server is":           {func(v *view) { v.plan.Decision, v.plan.To.Replicas = model.Up, 3 }, false},
		"a size is taken back":            {func(v *view) { v.plan.Decision = model.Revert }, true},
		"a restart is":                    {func(v *view) { v.plan.Decision = model.Restart }, true},
		"a restart would bring something": {func(v *view) { v.plan.Debt = "GOMEMLIMIT" }, true},
		"its pods are replaced":           {func(v *view) { v.observed.Replaced = true }, true},
		"more CPU is proposed, and held": {func(v *view) {
			v.plan.Decision, v.plan.Proposals = model.Hold, []model.Proposal{{Resource: model.CPU, Value: 101}}
		}, true},
		"as much CPU is proposed as it has":   {func(v *view) { v.plan.Proposals = []model.Proposal{{Resource: model.CPU, Value: 100}} }, false},
		"less memory is proposed than it has": {func(v *view) { v.plan.Proposals = []model.Proposal{{Resource: model.Memory, Value: 150}} }, false},
	} {
		v := &view{observed: model.Observed{Size: size}}
		tc.change(v)
		if got := v.rests(); got != tc.want {
			t.Errorf("%s: it rests on them: %v, want %v", name, got, tc.want)
		}
	}
}
