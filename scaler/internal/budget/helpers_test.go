package budget

import (
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/fleet"
	"github.com/metapilot/metapilot/scaler/internal/convert"
	"github.com/metapilot/metapilot/scaler/internal/status"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/plan"
)

var noon = time.Date(2026, 11, 23, 12, 0, 0, 0, time.UTC)

// component is a kube-scheduler with the inputs and the result of a decision.
type component struct {
	scaler   string
	observed model.Observed
	policy   model.Policy
	plan     model.Plan
}

// oversized returns a component whose scale-down waits only for the queue.
func oversized(scaler string, now time.Time) *component {
	size := model.Size{Requests: model.Amounts{CPU: 200, Memory: 256 << 20}, Limits: model.Amounts{Memory: 512 << 20}}
	c := &component{scaler: scaler, policy: plan.Defaults()}
	c.policy.Down = model.Auto
	c.observed = model.Observed{
		Now: now, Component: "kube-scheduler", Target: scaler, Size: size, Replicas: 1,
		Profile: model.Profile{Name: "p", LastSample: now},
		Pods: []model.Pod{{
			Name: "kube-scheduler-0", Size: size, Actual: size, Running: true, Ready: true, Placed: true,
			Usage: []model.Sample{{At: now, CPU: 20, Memory: 60 << 20}},
		}},
	}
	for r, amount := range map[model.Resource]int64{model.CPU: 30, model.Memory: 90 << 20} {
		*c.observed.Profile.Of(r) = model.Recommendation{Target: amount, Upper: amount, Since: now.Add(-100 * time.Hour)}
		*c.observed.Idle.Of(r) = model.Idle{Since: now.Add(-20 * time.Hour), Seen: now.Add(-time.Minute), Highest: amount}
	}
	return c
}

func key(scaler string) fleet.Key {
	return fleet.Key{Namespace: "default", Name: scaler, Component: "kube-scheduler"}
}

func named(name string, labels map[string]string) metav1.ObjectMeta {
	return metav1.ObjectMeta{Namespace: "default", Name: name, Labels: labels}
}

func trackerWith(groupBy string, scaleDowns fleet.Budget) *Tracker {
	defaults := fleet.Defaults()
	defaults.GroupBy, defaults.Fleet.Downs = groupBy, scaleDowns
	return NewTracker(defaults)
}

func perHour(count int) fleet.Budget { return fleet.Budget{Count: count, Within: time.Hour} }

func (c *component) request() Request {
	return RequestFor(types.NamespacedName{Namespace: "default", Name: c.scaler}, &c.observed, &c.policy)
}

func (c *component) decideWith(s State) Usage {
	s.ApplyTo(&c.observed, &c.policy)
	c.plan = plan.Decide(&c.observed, &c.policy)
	return UsageOf(&c.observed, &c.plan)
}

// decide uses the tracker as the controller does.
func (c *component) decide(t *Tracker) *component {
	if c.decideWith(t.State(c.request())).NeedsReservation() {
		t.Reserve(c.request(), c.decideWith)
	}
	return c
}

// joinQueue delivers the component's status to the tracker, as the watch does.
func (c *component) joinQueue(t *Tracker) {
	c.plan = plan.Decide(&c.observed, &c.policy)
	cs := &v1alpha1.ClusterScaler{ObjectMeta: named(c.scaler, nil)}
	cs.Status.Components = []v1alpha1.ScaledComponent{{
		Name: "kube-scheduler", Size: convert.SizeToAPI(c.observed.Size),
		Turn: status.QueueEntry(&c.observed, &c.policy, &c.plan, nil),
	}}
	t.setScaler(cs)
}

// record returns the ScalingRecord of the component's plan.
func (c *component) record(phase v1alpha1.RecordPhase) *v1alpha1.ScalingRecord {
	return &v1alpha1.ScalingRecord{
		ObjectMeta: named(fmt.Sprint(c.scaler, c.observed.Now.Unix()), nil),
		Spec: v1alpha1.ScalingRecordSpec{
			Scaler: c.scaler, Component: "kube-scheduler", Decision: v1alpha1.Decision(c.plan.Decision), DryRun: c.plan.DryRun,
			From: convert.SizeToAPI(c.plan.From), To: convert.SizeToAPI(c.plan.To), DecidedAt: metav1.NewMicroTime(c.observed.Now),
		},
		Status: v1alpha1.ScalingRecordStatus{Phase: phase},
	}
}

// queueOfTwo returns a tracker that admits one scale-down per hour, with a ahead of b.
func queueOfTwo() *Tracker {
	t := trackerWith("", perHour(1))
	oversized("a", noon).joinQueue(t)
	oversized("b", noon).joinQueue(t)
	t.reschedule(noon)
	return t
}

// admittedAt reschedules and returns those of a and b that may scale down.
func admittedAt(t *Tracker, now time.Time) (names string) {
	t.reschedule(now)
	for _, name := range []string{"a", "b"} {
		if t.queueStates[key(name)].Open {
			names += name
		}
	}
	return names
}
