package budget

import (
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/fleet"
	"github.com/metapilot/metapilot/scaler/model"
)

// Workers decide concurrently while the queue is recomputed and no record arrives.
func TestConcurrentDecisionsStayWithinTheBudget(t *testing.T) {
	const allowed, tenants = 7, 60
	tracker := trackerWith("", fleet.Budget{Count: 70, Within: 10 * time.Hour}) // a tenth is available at once
	for i := range tenants {
		oversized(fmt.Sprint("t", i), noon).joinQueue(tracker)
	}
	var workers sync.WaitGroup
	var scaleDowns [tenants]atomic.Int32
	for worker := range 8 {
		workers.Go(func() {
			for round := range 40 {
				now := noon.Add(time.Duration(round) * time.Second)
				if worker == 0 {
					tracker.reschedule(now)
				}
				for i := range tenants {
					if oversized(fmt.Sprint("t", i), now).decide(tracker).plan.Acts() {
						scaleDowns[i].Add(1)
					}
				}
			}
		})
	}
	workers.Wait()
	var total int32
	for i := range scaleDowns {
		n := scaleDowns[i].Load()
		if total += n; n > 1 {
			t.Errorf("t%d was scaled down %d times", i, n)
		}
	}
	if total != allowed {
		t.Errorf("got %d scale-downs, want %d", total, allowed)
	}
}

func TestNoScaleDownBeforeTheFirstSchedule(t *testing.T) {
	tracker := trackerWith("", perHour(2))
	oversized("a", noon).joinQueue(tracker)
	if p := oversized("a", noon).decide(tracker).plan; p.Held == nil || p.Held.Guard != "fleet-downs" {
		t.Errorf("before the first schedule: %s %+v", p.Decision, p.Held)
	}
	if admitted, _ := tracker.reschedule(noon); len(admitted) != 1 || admitted[0] != key("a") {
		t.Errorf("admitted %v", admitted)
	}
	if admitted, _ := tracker.reschedule(noon.Add(time.Second)); len(admitted) != 0 {
		t.Errorf("admitted again: %v", admitted)
	}
	if p := oversized("a", noon).decide(tracker).plan; p.Decision != model.Down {
		t.Errorf("once admitted: %s %+v", p.Decision, p.Held)
	}
}

func TestRecordReplacesItsReservation(t *testing.T) {
	tracker := queueOfTwo()
	c := oversized("a", noon.Add(time.Second)).decide(tracker)
	if got := admittedAt(tracker, noon); got != "" || len(tracker.reserved) != 1 {
		t.Errorf("after %s: admitted %q, reserved %+v", c.plan.Decision, got, tracker.reserved)
	}
	earlier := *c
	earlier.observed.Now = noon
	if tracker.setRecord(earlier.record(v1alpha1.PhaseApplied), noon); len(tracker.reserved) != 1 {
		t.Errorf("an older record replaced the reservation: %+v", tracker.reserved)
	}
	if tracker.setRecord(c.record(""), noon); len(tracker.reserved) != 0 || len(tracker.scaleDowns) != 2 {
		t.Errorf("after its record: reserved %+v, confirmed %+v", tracker.reserved, tracker.scaleDowns)
	}
	if tracker.setRecord(earlier.record(v1alpha1.PhaseFailed), noon); len(tracker.scaleDowns) != 1 {
		t.Errorf("a failed scale-down counts: %+v", tracker.scaleDowns)
	}
}

func TestScaleDownCountsFromWhenItWasApplied(t *testing.T) {
	tracker := queueOfTwo()
	c := oversized("a", noon.Add(time.Second)).decide(tracker)
	applied := c.record(v1alpha1.PhaseApplied)
	applied.Status.AppliedAt = &metav1.MicroTime{Time: noon.Add(2 * time.Second)}
	tracker.setRecord(applied, noon)
	if got := admittedAt(tracker, noon.Add(time.Hour+time.Second)); got != "" {
		t.Errorf("admitted %q within an hour of appliedAt", got)
	}
	tracker.setRecord(c.record(""), noon) // without appliedAt, decidedAt counts
	if got := admittedAt(tracker, noon.Add(time.Hour)); got != "" {
		t.Errorf("admitted %q within an hour of decidedAt", got)
	}
	if admittedAt(tracker, noon.Add(time.Hour+time.Second)) == "" {
		t.Error("nothing is admitted after the hour")
	}
}

func TestUnusedAdmissionPassesOn(t *testing.T) {
	tracker := queueOfTwo()
	if got := admittedAt(tracker, noon.Add(admissionTimeout)); got != "a" {
		t.Errorf("before the timeout: admitted %q", got)
	}
	later := noon.Add(admissionTimeout + time.Second)
	if got := admittedAt(tracker, later); got != "b" {
		t.Errorf("after the timeout: admitted %q", got)
	}
	oversized("b", later).decide(tracker)
	if tracker.reschedule(later.Add(confirmationTimeout + time.Second)); len(tracker.reserved) != 0 {
		t.Errorf("a reservation without a record does not expire: %+v", tracker.reserved)
	}
}

// The admission of a dry run does not allow a real scale-down, so the component could not have used it.
func TestRealScaleDownDoesNotMissTheAdmissionOfItsDryRun(t *testing.T) {
	for _, next := range []time.Duration{admissionTimeout, admissionTimeout + time.Second} {
		tracker, c := trackerWith("", perHour(1)), oversized("a", noon)
		c.policy.Down = model.DryRun
		c.decide(tracker).joinQueue(tracker)
		tracker.reschedule(noon)
		oversized("a", noon).decide(tracker).joinQueue(tracker)
		tracker.reschedule(noon.Add(next))
		if got := admittedAt(tracker, noon.Add(next+time.Minute)); got != "a" {
			t.Errorf("rescheduled after %s: admitted %q", next, got)
		}
	}
}

func TestFailedScaleDownCountsBrieflyAndLosesItsPlace(t *testing.T) {
	tracker := queueOfTwo()
	c := oversized("a", noon).decide(tracker)
	tracker.setRecord(c.record(v1alpha1.PhaseDecided), noon) // arrives before the write fails
	tracker.Release(c.request(), UsageOf(&c.observed, &c.plan))
	tracker.setRecord(c.record(v1alpha1.PhaseFailed), noon)
	if got := admittedAt(tracker, noon); got != "" {
		t.Errorf("right after the failure: admitted %q", got)
	}
	if got := admittedAt(tracker, noon.Add(confirmationTimeout+time.Second)); got != "b" {
		t.Errorf("some minutes later: admitted %q", got)
	}
}

func TestRepeatedDryRunTakesOnePlace(t *testing.T) {
	tracker := trackerWith("", perHour(1))
	inDryRun := func(name string, now time.Time) *component {
		c := oversized(name, now)
		c.policy.Down = model.DryRun
		return c
	}
	inDryRun("a", noon).joinQueue(tracker)
	inDryRun("b", noon).joinQueue(tracker)
	tracker.reschedule(noon)
	first := inDryRun("a", noon).decide(tracker)
	for range 2 {
		tracker.reschedule(noon)
		if p := inDryRun("a", noon).decide(tracker).plan; p.Decision != model.Down || !p.DryRun || len(tracker.reserved) != 1 {
			t.Errorf("before its record arrives: %s, reserved %+v", p.Decision, tracker.reserved)
		}
	}
	for _, at := range []time.Time{noon.Add(59 * time.Minute), noon.Add(time.Hour), noon.Add(61 * time.Minute)} {
		tracker.setRecord(first.record(v1alpha1.PhaseDryRun), at)
		tracker.reschedule(at)
		if p := inDryRun("a", at).decide(tracker).plan; p.Decision != model.Down {
			t.Errorf("at %s the dry run is blocked: %+v", at, p.Held)
		}
		repeated := first.record(v1alpha1.PhaseDryRun)
		repeated.Name, repeated.Spec.DecidedAt = at.String(), metav1.NewMicroTime(at)
		tracker.setRecord(repeated, at)
		if got, want := tracker.queueStates[key("b")].Open, at.Sub(noon) >= time.Hour; got != want {
			t.Errorf("at %s b is admitted: %t", at, got)
		}
	}
}

// rolledBack returns the record of a scale-down that was rolled back an hour after it was decided.
func rolledBack(decidedAt time.Time) *v1alpha1.ScalingRecord {
	c := oversized("a", decidedAt)
	c.decideWith(State{queueState: model.QueueState{Open: true}, fleetBudget: perHour(5)})
	r := c.record(v1alpha1.PhaseRegretted)
	r.Status.Outcomes = []v1alpha1.Outcome{{Check: "watch", At: metav1.NewTime(decidedAt.Add(time.Hour))}}
	return r
}

func trackerWithoutRollbackBudget() *Tracker {
	tracker := trackerWith("", perHour(10))
	tracker.policy.Fleet.Regrets = fleet.Budget{Count: 0, Within: 6 * time.Hour}
	return tracker
}

func TestOldRecordsExpireAndOldSuspensionsAreNotReported(t *testing.T) {
	tracker := trackerWithoutRollbackBudget()
	if tracker.setRecord(rolledBack(noon), noon.Add(26*time.Hour)); len(tracker.scaleDowns) != 0 {
		t.Errorf("an expired record counts: %+v", tracker.scaleDowns)
	}
	tracker.setRecord(rolledBack(noon), noon.Add(2*time.Hour))
	if _, reported := tracker.reschedule(noon.Add(2 * time.Hour)); len(reported) != 0 || len(tracker.schedule.Stops) != 1 {
		t.Errorf("at startup, reported %+v of %+v", reported, tracker.schedule.Stops)
	}
	if tracker.reschedule(noon.Add(25*time.Hour + time.Second)); len(tracker.scaleDowns)+len(tracker.schedule.Stops) != 0 {
		t.Errorf("a day later: %+v and %+v", tracker.scaleDowns, tracker.schedule.Stops)
	}
}

func TestNewSuspensionIsReportedOnce(t *testing.T) {
	tracker, now := trackerWithoutRollbackBudget(), noon.Add(time.Hour)
	tracker.reschedule(noon)
	tracker.setRecord(rolledBack(noon), now)
	_, reported := tracker.reschedule(now)
	if len(reported) != 1 || !reported[0].Fleet || tracker.eventSubject(reported[0]).GetName() != "a" {
		t.Fatalf("reported %+v", reported)
	}
	if _, again := tracker.reschedule(now.Add(time.Minute)); len(again) != 0 {
		t.Errorf("reported again: %+v", again)
	}
	p := &v1alpha1.ScalingPolicy{Namespace: v1alpha1.SystemNamespace, Name: "fleet"}
	p.Spec.Fleet = &v1alpha1.FleetPolicy{}
	if tracker.setPolicy(p); tracker.eventSubject(reported[0]) != p {
		t.Error("with a policy, the event is about", tracker.eventSubject(reported[0]))
	}
	if tracker.deletePolicy(p); tracker.activePolicy != nil {
		t.Error("a deleted policy is still active")
	}
}

func TestCandidatesFollowTheStatus(t *testing.T) {
	empty := &v1alpha1.ClusterScaler{ObjectMeta: named("a", nil)}
	for name, leave := range map[string]func(*Tracker){
		"another guard blocks it": func(tracker *Tracker) {
			c := oversized("a", noon)
			c.observed.Metrics = "timeout"
			c.joinQueue(tracker)
		},
		"its component is gone":     func(tracker *Tracker) { tracker.setScaler(empty) },
		"its ClusterScaler is gone": func(tracker *Tracker) { tracker.deleteScaler(empty, noon) },
	} {
		tracker := trackerWith("", perHour(10))
		oversized("a", noon).joinQueue(tracker)
		tracker.reschedule(noon)
		if oversized("a", noon).joinQueue(tracker); len(tracker.candidates) != 1 || tracker.dirty {
			t.Fatalf("after an unchanged status: %d candidates, dirty: %t", len(tracker.candidates), tracker.dirty)
		}
		if leave(tracker); len(tracker.candidates) != 0 || !tracker.dirty {
			t.Errorf("%s: %d candidates, dirty: %t", name, len(tracker.candidates), tracker.dirty)
		}
	}
}

func TestGroupOfADeletedTenantIsKeptForADay(t *testing.T) {
	tracker := trackerWith("stage", perHour(10))
	tenant := &v1alpha1.TenantCluster{ObjectMeta: named("t", map[string]string{"stage": "prod"})}
	scaler := &v1alpha1.ClusterScaler{ObjectMeta: named("t", nil)}
	tracker.setTenant(tenant)
	tracker.setScaler(scaler)
	tracker.deleteScaler(scaler, noon)
	tracker.deleteTenant(tenant, noon)
	if tracker.reschedule(noon.Add(maxWindow)); tracker.groupOf(key("t")) != "prod" {
		t.Errorf("within the day its group is %q", tracker.groupOf(key("t")))
	}
	if tracker.reschedule(noon.Add(maxWindow + time.Second)); len(tracker.scalers)+len(tracker.tenants) != 0 {
		t.Errorf("a day later: %v and %v", tracker.scalers, tracker.tenants)
	}
}

// A standby replica receives records but never reschedules.
func TestRecordsExpireWithoutASchedule(t *testing.T) {
	tracker := queueOfTwo()
	c := oversized("a", noon).decide(tracker)
	tracker.setRecord(c.record(v1alpha1.PhaseApplied), noon)
	c.observed.Now = noon.Add(3 * maxWindow)
	if tracker.setRecord(c.record(v1alpha1.PhaseApplied), c.observed.Now); len(tracker.scaleDowns) != 1 {
		t.Errorf("three days later %d scale-downs are tracked, want 1", len(tracker.scaleDowns))
	}
}

func TestReturnOfAddedCPUUsesTheBudgetOfRealScaleDowns(t *testing.T) {
	tracker := trackerWith("", perHour(1))
	declaring := func(name string, cpu int64) *component {
		c := oversized(name, noon)
		c.policy.Down, c.observed.Initial.Requests.CPU = model.DryRun, cpu
		return c
	}
	declaring("a", 200).joinQueue(tracker)
	tracker.reschedule(noon)
	if p := declaring("a", 50).decide(tracker).plan; p.Acts() {
		t.Errorf("in the turn of a dry run: %s", p.Reason)
	}
	declaring("a", 50).joinQueue(tracker)
	declaring("b", 50).joinQueue(tracker)
	if woken, _ := tracker.reschedule(noon); len(woken) != 1 || woken[0] != key("a") {
		t.Errorf("%v are reconciled, want a", woken)
	}
	if p := declaring("a", 50).decide(tracker).plan; !p.Acts() {
		t.Errorf("in its own turn: %s", p.Reason)
	}
	if admitted := admittedAt(tracker, noon); admitted != "" {
		t.Errorf("%s is admitted beyond the budget", admitted)
	}
}
