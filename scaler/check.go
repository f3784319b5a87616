package scaler

import (
	"context"
	"errors"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/internal/enqueue"
	"github.com/metapilot/metapilot/scaler/internal/history"
	"github.com/metapilot/metapilot/scaler/internal/target"
	"github.com/metapilot/metapilot/scaler/plan"
)

// purpose is what an evaluation is made for.
type purpose int

const (
	forReconcile purpose = iota
	forCheck             // ends with errNotAtRest instead of reserving a budget or a boost
)

var errNotAtRest = errors.New("a component needs a reconcile")

// check is an enqueue.CheckFunc. It reads only from memory, and leaves errors for the reconcile to report.
func (r *Reconciler) check(ctx context.Context, key client.ObjectKey) (atRest, active bool) {
	cs := &v1alpha1.ClusterScaler{}
	if err := r.Client.Get(ctx, key, cs, client.UnsafeDisableDeepCopy); err != nil || target.TenantOf(cs) == "" {
		return false, false
	}
	leave, ok := target.Enter(ctx, cs)
	if !ok {
		return false, false
	}
	defer leave()
	e, err := r.evaluate(ctx, cs, forCheck)
	if err != nil || e.target.CacheStale {
		return false, false
	}
	return r.nothingToWrite(cs, e), e.active(r.Clock.Now())
}

// active reports whether the target may need a reaction soon: it is new, or a component is boosted, is being or was
// recently resized, was recently killed, or fails its probe.
func (e *evaluation) active(now time.Time) bool {
	recent := func(t time.Time) bool { return now.Sub(t) < enqueue.RecentWindow }
	for i := range e.decisions {
		d := &e.decisions[i]
		o := &d.input
		if o.Probe.Failing || len(d.boosts) > 0 || d.plan.Acts() || recent(o.LastKill()) || recent(o.Grown) || recent(o.Shrunk) {
			return true
		}
	}
	return e.target.Age(now) < enqueue.RecentWindow
}

// needsAction is always true for a plain workload, whose pods the reconcile itself keeps at their size.
func (d *decision) needsAction() bool {
	return d.plan.Record() || plan.NeedsBoosts(&d.input, &d.policy) || d.observation.Component.Workload != nil
}

// nothingToWrite reports whether the records, the profiles and the status already match an evaluation.
func (r *Reconciler) nothingToWrite(cs *v1alpha1.ClusterScaler, e *evaluation) bool {
	results := make([]result, len(e.decisions))
	for i := range e.decisions {
		d := &e.decisions[i]
		results[i].state = d.input
		if !history.UpToDate(d.observation.Records, &d.input, &d.policy) || targetExceedanceDiffers(e.target, d.observation) {
			return false
		}
	}
	return len(r.history.Expired(cs, e.records)) == 0 &&
		equality.Semantic.DeepEqual(cs.Status, r.buildStatus(cs, e, results, nil))
}
