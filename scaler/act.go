package scaler

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/sizing/podresize"
	"github.com/metapilot/metapilot/scaler/actuator"
	"github.com/metapilot/metapilot/scaler/internal/budget"
	"github.com/metapilot/metapilot/scaler/internal/convert"
	"github.com/metapilot/metapilot/scaler/internal/history"
	"github.com/metapilot/metapilot/scaler/internal/observe"
	"github.com/metapilot/metapilot/scaler/internal/target"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/plan"
	"github.com/metapilot/metapilot/scaler/record"
)

// ledgerRetryDelay is the shortest wait before a decision is retried because the shards' shared budget was busy.
const ledgerRetryDelay = 250 * time.Millisecond

// result is the outcome of executing one decision.
type result struct {
	state    model.Observed // the component afterwards; the same as the decision's input if nothing was changed
	record   string         // name of the decision's ScalingRecord, if it has one
	recheck  time.Duration  // when to look at a resize in progress again; zero for never
	deferred bool           // not executed, because the budget that the shards share was busy
}

// act executes the decisions. A failure of one component does not stop the others.
func (r *Reconciler) act(ctx context.Context, cs *v1alpha1.ClusterScaler, e *evaluation) ([]result, error) {
	results := make([]result, len(e.decisions))
	disrupted := map[string]*bool{} // by workload name: whether this reconcile has deleted one of its pods
	var errs []error
	for _, i := range executionOrder(ctx, e.decisions) {
		d, res := &e.decisions[i], &results[i]
		err := r.preflight(ctx, d)
		if err == nil {
			err = r.reserveInLedger(ctx, d)
		}
		res.state = d.input
		if errors.Is(err, budget.ErrBusy) {
			res.deferred, res.recheck = true, wait.Jitter(ledgerRetryDelay, 2)
			continue
		}
		if err == nil && d.plan.Record() {
			*res, err = r.execute(ctx, cs, e.target, d)
		}
		res.state.Boosts = d.boosts
		if c := d.observation.Component; c.Workload != nil {
			var resizeErr error
			disrupted[c.WorkloadName] = cmp.Or(disrupted[c.WorkloadName], new(false))
			res.recheck, resizeErr = r.resizePods(ctx, c, &res.state, disrupted[c.WorkloadName])
			err = errors.Join(err, resizeErr)
		}
		err = errors.Join(err, r.publishTargetExceedance(ctx, e.target, d.observation))
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", d.input.Component, err))
		}
	}
	return results, errors.Join(errs...)
}

// executionOrder puts last the decisions that need the budget shared by all shards, so emergencies do not wait for it.
func executionOrder(ctx context.Context, decisions []decision) []int {
	var first, last []int
	for i := range decisions {
		if decisions[i].usage().NeedsLedger(ctx) {
			last = append(last, i)
		} else {
			first = append(first, i)
		}
	}
	return slices.Concat(first, last)
}

// execute records a decision and then applies it. The record comes first and has a deterministic name, so no change goes
// unrecorded, and a scaler that crashes in between continues with the same record.
func (r *Reconciler) execute(
	ctx context.Context, cs *v1alpha1.ClusterScaler, t *target.Target, d *decision,
) (result, error) {
	var liveTenant actuator.Reading
	if d.plan.Acts() && t.Tenant != nil {
		liveTenant = r.tenantActuator().Read(ctx, t.TenantKey) // runs concurrently with Create
	}
	rec := record.New(cs, &d.input, &d.plan)
	created, err := r.history.Create(ctx, rec)
	if err != nil {
		r.ledger.Release(ctx, d.request, d.usage())
		return result{state: d.input}, err
	}
	res := result{state: d.input, record: rec.Name}
	if !d.plan.Acts() {
		if !created {
			return res, nil
		}
		r.reporter.Decision(subject(cs, t), &d.plan, rec)
		return res, r.history.SetStatus(ctx, rec, history.Skipped(&d.plan))
	}
	if err := r.apply(ctx, t, d, liveTenant); err != nil {
		r.ledger.Release(ctx, d.request, d.usage()) // otherwise every retry would use the disruption budget
		if created {
			r.reporter.ApplyFailed(subject(cs, t), rec, err)
		}
		return res, errors.Join(err, r.history.SetStatus(ctx, rec, history.Failed(err)))
	}
	applied := history.Applied(rec, r.Clock.Now())
	r.reporter.Decision(subject(cs, t), &d.plan, rec)
	r.reporter.RecordApplied(rec, &applied)
	res.state = stateAfter(d)
	return res, r.history.SetStatus(ctx, rec, applied)
}

// apply writes the planned size to TenantCluster.spec.sizing, or to the namespace or pod template of a plain workload.
func (r *Reconciler) apply(ctx context.Context, t *target.Target, d *decision, liveTenant actuator.Reading) error {
	c := d.observation.Component
	if c.Stored != nil {
		return r.store(ctx, c, &d.plan)
	}
	if c.Workload != nil {
		generation, err := r.workloadActuator(c).Apply(ctx, c.Workload, c.Container, convert.ResourcesToAPI(d.plan.To))
		if err == nil {
			r.writes.Record(c.Workload.GetUID(), generation)
		}
		return err
	}
	ctrl.LoggerFrom(ctx).Info("Applying size",
		"component", c.Name, "decision", d.plan.Decision, "reason", plan.Explain(&d.plan))
	generation, err := r.tenantActuator().Apply(ctx, liveTenant, c.Name, sizingChange(&d.plan, d.input.Now))
	if err == nil {
		r.writes.Record(t.Tenant.UID, generation)
	}
	return err
}

func (r *Reconciler) store(ctx context.Context, c *target.Component, p *model.Plan) error {
	from, to := convert.SizeToRequirements(p.From), convert.SizeToRequirements(p.To)
	ns, err := c.Stored.Store(ctx, client.WithFieldOwner(r.Client, actuator.Owner), c.Container, from, to)
	if apierrors.IsForbidden(err) {
		return fmt.Errorf("%w; bind the ClusterRole metapilot:cluster-scaler-pods to the cluster-scaler in this namespace", err)
	} else if err == nil {
		r.writes.RecordStored(c, ns)
	}
	return err
}

// sizingChange returns only the fields that a plan changes: scaling replicas does not take ownership of resources.
func sizingChange(p *model.Plan, now time.Time) (change actuator.Change) {
	if p.Decision == model.Restart {
		return actuator.Change{RestartedAt: new(metav1.NewTime(now))}
	}
	if p.From.Replicas != p.To.Replicas {
		change.Replicas = new(int32(p.To.Replicas))
	}
	if p.From.Pod() != p.To.Pod() || change.Replicas == nil {
		change.Resources = new(convert.ResourcesToAPI(p.To))
	}
	return change
}

// stateAfter returns the component as the next reconcile will observe it once the plan has been applied.
func stateAfter(d *decision) model.Observed {
	state := d.input
	state.Size = d.plan.To
	if n := int(d.plan.To.Replicas); n > 0 {
		state.Replicas = n
	}
	state.Remember(d.plan.Decided(state.Now))
	state.RestoreChangeTimes()
	return state
}

// resizePods resizes the running pods of a plain workload to the decided size, and applies their CPU boosts. It also
// gives up the server-side apply ownership of containers that earlier releases took.
func (r *Reconciler) resizePods(
	ctx context.Context, c *target.Component, state *model.Observed, disrupted *bool,
) (recheck time.Duration, err error) {
	workloads, size := r.workloadActuator(c), convert.ResourcesToAPI(state.Size)
	want, sized := size, observe.SizedByScaler(state)
	if c.Stored != nil { // Only the stored amounts are ours; the workload's owner rolls out the others.
		stored, keys := c.Stored.Of(c.Container)
		want, sized = convert.ResourcesToAPI(convert.SizeFromRequirements(&stored)), len(keys) > 0
	}
	if sized && c.DryRunReason == "" {
		workloads.Rescue, workloads.Disrupted = model.IsRescue(state.LastChange().Source), disrupted
		recheck, err = workloads.Resize(ctx, c.Workload, c.Container, c.Pods, want, state.LastChange().At)
	}
	boosts := convert.BoostsToAPI(state.Boosts)
	for _, pod := range c.Pods {
		_, boostErr := podresize.Boost(ctx, r.Client, pod, c.Container, convert.Requirements(size), boosts, state.Now)
		err = errors.Join(err, boostErr)
	}
	// Ignore a conflict, which is followed by another event, and a permission that the namespace has revoked.
	releaseErr := workloads.ReleaseContainers(ctx, r.Live, c.Workload)
	if apierrors.IsConflict(releaseErr) || apierrors.IsForbidden(releaseErr) {
		return recheck, err
	}
	return recheck, errors.Join(err, client.IgnoreNotFound(releaseErr))
}

func (r *Reconciler) tenantActuator() actuator.Tenant {
	return actuator.Tenant{Client: r.Client, Live: r.Live}
}

func (r *Reconciler) workloadActuator(c *target.Component) actuator.Workload {
	return actuator.Workload{Client: r.Client, Clock: r.Clock, PodsOnly: c.Stored != nil}
}
