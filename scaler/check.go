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

// purpose says who called evaluate: a reconcile, which goes on to write, or the periodic read-only check.
type purpose int

const (
	forReconcile purpose = iota
	forCheck             // evaluate returns errNeedsReconcile instead of reserving a budget or a CPU boost
)

var errNeedsReconcile = errors.New("a component needs a reconcile")

// check is the periodic, read-only test of whether a ClusterScaler needs a reconcile; see enqueue.CheckFunc. It reads
// only from memory. Plain workloads always need a reconcile, and so does any error, which the reconcile then reports.
func (r *Reconciler) check(ctx context.Context, key client.ObjectKey) (upToDate, checkOften bool) {
	cs := &v1alpha1.ClusterScaler{}
	if err := r.Client.Get(ctx, key, cs, client.UnsafeDisableDeepCopy); err != nil || target.TenantOf(cs) == "" {
		return false, false
	}
	leave, ok := target.Enter(ctx, cs) // ok is false if this shard may not write for the ClusterScaler
	if !ok {
		return false, false
	}
	defer leave()
	e, err := r.evaluate(ctx, cs, forCheck)
	if err != nil || e.target.CacheStale {
		return false, false
	}
	return r.upToDate(cs, e), e.needsFrequentChecks(r.Clock.Now())
}

// needsFrequentChecks reports whether the target may need scaling soon: it is new, or a component fails its API probe,
// has a CPU boost or a planned change, or was recently resized or OOM-killed.
func (e *evaluation) needsFrequentChecks(now time.Time) bool {
	recent := func(t time.Time) bool { return now.Sub(t) < enqueue.RecentWindow }
	for i := range e.decisions {
		d := &e.decisions[i]
		o := &d.input
		recentEvent := recent(o.LastKill()) || recent(o.Grown) || recent(o.Shrunk) // OOM kill, scale-up, scale-down
		if o.Probe.Failing || len(d.boosts) > 0 || d.plan.Acts() || recentEvent {
			return true
		}
	}
	return e.target.Age(now) < enqueue.RecentWindow
}

// needsWrite reports whether the decision calls for a ScalingRecord or a CPU boost. It is always true for a plain
// workload (a Deployment or StatefulSet outside a tenant), because the scaler itself resizes those pods.
func (d *decision) needsWrite() bool {
	return d.plan.Record() || plan.NeedsBoosts(&d.input, &d.policy) || d.observation.Component.Workload != nil
}

// upToDate reports whether the ScalingRecords, the WorkloadProfiles and the status already match an evaluation.
func (r *Reconciler) upToDate(cs *v1alpha1.ClusterScaler, e *evaluation) bool {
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
