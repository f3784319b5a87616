package scaler

import (
	"fmt"
	"sync"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/fleet"
	"github.com/metapilot/metapilot/scaler/model"
)

// single has one API server, and its policy asks for two.
func single(name string, now time.Time) *view {
	v := idle(name, now)
	v.observed.Size.Replicas, v.policy.Replicas, v.policy.Down = 1, model.Count{Min: 2, Max: 3}, model.Off
	return v
}

// One policy asks for another API server of every tenant, and many workers look at them at once: no more come than the budget has, and the others later.
func TestOnePolicyAddsNoServerToAllAtOnce(t *testing.T) {
	const tenants = 60
	l := ledgerOf("", fleet.Budget{Count: 1, Within: time.Hour})
	l.policy.Fleet.Servers = fleet.Budget{Count: 7, Within: 10 * time.Minute}
	if v := l.asks("t0", noon); v.plan.Acts() {
		t.Error("one is added before it is known how many were")
	}
	l.reckon(noon)
	added := map[string]bool{}
	for sweep, want := range []int{7, 7, 14} {
		now := noon.Add(time.Duration(sweep) * 6 * time.Minute)
		var workers sync.WaitGroup
		var mu sync.Mutex
		var records []*v1alpha1.ScalingRecord // which come back later
		for worker := range 4 {
			workers.Go(func() {
				for i := worker; i < tenants; i += 4 {
					name := fmt.Sprint("t", i)
					mu.Lock()
					has := added[name]
					mu.Unlock()
					if has {
						continue
					}
					v := l.asks(name, now)
					if v.plan.Acts() {
						mu.Lock()
						added[name], records = true, append(records, recorded(name, v, v1alpha1.PhaseApplied))
						mu.Unlock()
					} else if v.plan.Record() || v.rests() {
						t.Errorf("who waits is written down (%t), or looks at the nodes", v.plan.Record())
					}
				}
			})
		}
		if workers.Wait(); len(added) != want {
			t.Errorf("at %s %d have another one, want %d", now, len(added), want)
		}
		for _, r := range records {
			l.seesRecord(r, now)
		}
	}
}

func (l *ledger) asks(name string, now time.Time) *view {
	v := single(name, now)
	l.tell(key(name), &v.observed, &v.policy)
	l.decide(name, v)
	return v
}

// A group has a budget of its own, and what failed counts for none.
func TestGroupsHaveTheirServers(t *testing.T) {
	l := ledgerOf("stage", fleet.Budget{Count: 1, Within: time.Hour})
	l.policy.PerGroup.Servers = fleet.Budget{Count: 1, Within: 10 * time.Minute}
	l.reckon(noon)
	for name, stage := range map[string]string{"a": "prod", "b": "prod", "c": "dev"} {
		l.seesScaler(&v1alpha1.ClusterScaler{
			ObjectMeta: metav1.ObjectMeta{Namespace: "default", Name: name, Labels: map[string]string{"stage": stage}},
			Spec:       v1alpha1.ClusterScalerSpec{Workloads: []v1alpha1.WorkloadRef{{Name: "x"}}},
		})
	}
	first := l.asks("a", noon)
	second, other := l.asks("b", noon), l.asks("c", noon)
	if !first.plan.Acts() || second.plan.Acts() || !other.plan.Acts() {
		t.Errorf("a has another one: %t, b: %t, c: %t", first.plan.Acts(), second.plan.Acts(), other.plan.Acts())
	}
	if want := "replicas.min asks for another API server, and its group prod may have 1 more within 10m0s"; second.plan.Reason != want {
		t.Errorf("b says %q, want %q", second.plan.Reason, want)
	}
	l.seesRecord(recorded("a", first, v1alpha1.PhaseFailed), noon)
	if again := l.asks("b", noon); !again.plan.Acts() {
		t.Errorf("what failed counts: %s", again.plan.Reason)
	}
}

// TestRecordsAreForgottenWithoutASchedule: a program that does not lead sees them, too.
func TestRecordsAreForgottenWithoutASchedule(t *testing.T) {
	l := ledgerOf("", fleet.Budget{Count: 1, Within: time.Hour})
	l.waits("a", idle("a", noon))
	l.reckon(noon)
	l.seesRecord(recorded("a", l.decides("a", noon), v1alpha1.PhaseApplied), noon)
	later := noon.Add(3 * counted)
	l.seesRecord(recorded("b", l.decides("b", later), v1alpha1.PhaseApplied), later)
	if len(l.downs) != 1 {
		t.Errorf("three days later %d steps down are known, and one counts", len(l.downs))
	}
}

// TestStepsDownThatCannotBeWritten keep no others waiting, and do not go through the fleet: they count for some minutes, and the next turn is another's.
func TestStepsDownThatCannotBeWritten(t *testing.T) {
	l := ledgerOf("", fleet.Budget{Count: 1, Within: time.Hour})
	for _, name := range []string{"a", "b"} {
		l.waits(name, idle(name, noon))
	}
	l.reckon(noon)
	v := l.decides("a", noon)
	l.seesRecord(recorded("a", v, v1alpha1.PhaseDecided), noon) // sooner than the size is refused
	l.release(key("a"), v)
	l.seesRecord(recorded("a", v, v1alpha1.PhaseFailed), noon)
	if l.reckon(noon); l.turns[key("a")].Open || l.turns[key("b")].Open {
		t.Errorf("a moment later the turns are %+v", l.turns)
	}
	if l.reckon(noon.Add(unconfirmed + time.Second)); l.turns[key("a")].Open || !l.turns[key("b")].Open {
		t.Errorf("some minutes later the turns are %+v", l.turns)
	}
}
