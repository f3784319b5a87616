package scaler

import (
	"context"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/types"
	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/internal/budget"
	"github.com/metapilot/metapilot/scaler/internal/convert"
	"github.com/metapilot/metapilot/scaler/internal/observe"
	"github.com/metapilot/metapilot/scaler/internal/target"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/plan"
)

// maxPreflights limits the admission dry runs per decision: CPU and memory, memory only, its limit only, and a spare.
const maxPreflights = 4

// decision is the plan for one component. Every call of plan.Decide in the controller is in this file.
type decision struct {
	observation *observe.Observation
	request     budget.Request

	// The inputs of the plan: a copy of the observation, plus the budgets and what was loaded on demand.
	input  model.Observed
	policy model.Policy

	plan    model.Plan
	boosts  []model.Boost
	preview *v1alpha1.Rehearsal
}

func (d *decision) replan() { d.plan = plan.Decide(&d.input, &d.policy) }

func (d *decision) usage() budget.Usage { return budget.UsageOf(&d.input, &d.plan) }

// replanWith decides again with the given state of the budgets.
func (d *decision) replanWith(state budget.State) budget.Usage {
	state.ApplyTo(&d.input, &d.policy)
	d.replan()
	return d.usage()
}

// decide plans all components. It first decides from the observation alone, and loads quotas, nodes and the fleet's
// disruptions only where they could change the plan. In a large fleet that is a few components at a time.
func (r *Reconciler) decide(
	ctx context.Context, scaler types.NamespacedName, t *target.Target, observations []observe.Observation, purpose purpose,
) ([]decision, error) {
	decisions := make([]decision, len(observations))
	sizes := make([]model.Size, len(observations)) // the planned size of each component, or else its current one
	for i := range observations {
		sizes[i] = observations[i].Observed.Size
	}
	var nodes []model.Node // without the capacity that earlier components will take
	for i := range observations {
		obs, d := &observations[i], &decisions[i]
		*d = decision{observation: obs, input: obs.Observed, policy: obs.Policy}
		d.request = budget.RequestFor(scaler, &d.input, &d.policy)
		r.budgets.State(d.request).ApplyTo(&d.input, &d.policy)
		d.replan()

		err := r.replanWithQuotas(ctx, d, observations, sizes, i)
		if err != nil {
			return nil, err
		}
		if plan.NeedsFleetState(&d.input, &d.plan) {
			nodes, err = r.replanWithFleetState(ctx, d, t, nodes)
			if err != nil {
				return nil, err
			}
		}
		if purpose == forCheck && d.needsWrite() {
			return nil, errNeedsReconcile
		}
		r.reserve(ctx, d)
		nodes = observe.NodesAfter(nodes, d.input.Pods, &d.plan)
		if d.plan.Acts() {
			sizes[i] = d.plan.To
		}
	}
	for i := range decisions {
		if err := r.decideBoosts(ctx, &decisions[i], observations, sizes, i); err != nil {
			return nil, err
		}
	}
	return decisions, nil
}

// decideBoosts plans temporary CPU requests for component i's pods, within the node capacity and quota that is left.
func (r *Reconciler) decideBoosts(
	ctx context.Context, d *decision, observations []observe.Observation, sizes []model.Size, i int,
) (err error) {
	if !plan.NeedsBoosts(&d.input, &d.policy) {
		return nil
	}
	o := d.input
	o.Size, o.Pods = sizes[i], slices.Clone(o.Pods)
	o.Admission, err = r.observer.Admission(ctx, observations, sizes, i)
	if err != nil {
		return err
	}
	d.boosts, err = r.booster.Allocate(ctx, &o, d.observation.Component.Container, func() []model.Boost {
		return plan.Boosts(&o, &d.policy, d.plan.Causes)
	})
	for _, b := range d.boosts {
		sizes[i].Requests.CPU = max(sizes[i].Requests.CPU, b.CPU)
	}
	return err
}

// replanWithQuotas adds ResourceQuotas and LimitRanges, unless nothing is to change and no pod is missing.
func (r *Reconciler) replanWithQuotas(
	ctx context.Context, d *decision, observations []observe.Observation, sizes []model.Size, i int,
) error {
	if d.plan.Decision == model.NoChange && d.input.Live() >= d.input.Replicas {
		return nil
	}
	constraints, err := r.observer.Admission(ctx, observations, sizes, i)
	if err != nil {
		return err
	}
	constraints.Refusals = d.input.Admission.Refusals
	d.input.Admission = constraints
	if len(constraints.Constraints) > 0 {
		d.replan()
	}
	return nil
}

// replanWithFleetState adds the nodes and the fleet's disruptions. It loads the nodes if they are nil, and returns them.
func (r *Reconciler) replanWithFleetState(
	ctx context.Context, d *decision, t *target.Target, nodes []model.Node,
) (_ []model.Node, err error) {
	if nodes == nil {
		nodes, err = r.observer.Nodes(ctx, t)
		if err != nil {
			return nil, err
		}
	}
	d.input.Nodes = nodes
	r.budgets.FullState(d.request).ApplyTo(&d.input, &d.policy)
	d.replan()
	return nodes, nil
}

// reserve takes a plan's share of the fleet's budgets. It decides again under the tracker's lock, so that concurrent
// reconciles cannot exceed a budget together. With shards, that takes API requests and is left to reserveInLedger.
func (r *Reconciler) reserve(ctx context.Context, d *decision) {
	if usage := d.usage(); usage.NeedsReservation() && !usage.NeedsLedger(ctx) {
		r.budgets.Reserve(d.request, d.replanWith)
	}
	d.preview = preview(d)
}

// reserveInLedger takes a plan's share of a budget that is shared with other shards, and decides again.
func (r *Reconciler) reserveInLedger(ctx context.Context, d *decision) error {
	if !d.usage().NeedsLedger(ctx) {
		return nil
	}
	err := r.ledger.Reserve(ctx, d.request, d.replanWith)
	d.preview = preview(d)
	return err
}

// preview returns the change that would be made if no mode were Off, or that a guard blocks. It is nil if no change is
// needed or the plan already makes it.
func preview(d *decision) *v1alpha1.Rehearsal {
	p := &d.plan
	if d.policy.Up == model.Off || d.policy.Down == model.Off {
		input, policy := d.input, d.policy
		input.Turn = model.QueueState{Open: true} // a component in mode Off is not in the scale-down queue
		policy.Up, policy.Down = offToDryRun(policy.Up), offToDryRun(policy.Down)
		p = new(plan.Decide(&input, &policy))
	}
	switch {
	case p.Decision == model.Hold && p.Wants != p.From:
		return &v1alpha1.Rehearsal{Decision: v1alpha1.DecisionHold, To: convert.SizeToAPI(p.Wants), Guard: p.Held.Guard}
	case p.Decision == model.Hold, p.Decision == model.NoChange, d.plan.Acts():
		return nil
	}
	return &v1alpha1.Rehearsal{Decision: v1alpha1.Decision(p.Decision), To: convert.SizeToAPI(p.To)}
}

func offToDryRun(m model.Mode) model.Mode {
	if m == model.Off {
		return model.DryRun
	}
	return m
}

// preflight tests a plain workload's planned size with a server-side dry run, and replans while admission rejects it. A
// webhook, whose answer cannot be predicted, then rejects a dry run instead of a replacement pod.
func (r *Reconciler) preflight(ctx context.Context, d *decision) error {
	c := d.observation.Component
	for range maxPreflights {
		isRollback := d.plan.Decision == model.Revert && d.plan.Source != model.SourceRestore
		if c.Workload == nil || !d.plan.Acts() || isRollback {
			return nil
		}
		rejected, err := r.workloadActuator(c).Preflight(ctx, c.SizedWorkload(), c.Container, c.Pods, convert.ResourcesToAPI(d.plan.To))
		if err != nil { // safe to go on: the plan respects quotas and LimitRanges, and each pod deletion is checked
			ctrl.LoggerFrom(ctx).Error(err, "Admission dry run failed; applying the size without it", "component", c.Name)
		}
		if rejected == nil {
			return nil
		}
		refusal := model.NewRefusal(d.plan.From, d.plan.To, rejected.Message, d.input.Now)
		refusal.Granted = convert.SizeFromRequirements(&rejected.Granted)
		r.observer.RememberRefusal(c, refusal, d.input.Now)
		d.input.Admission.Refusals = append(slices.Clip(d.input.Admission.Refusals), refusal)
		r.budgets.Release(d.request, d.usage())
		d.replan()
		r.reserve(ctx, d)
	}
	if !d.plan.Acts() {
		return nil
	}
	r.budgets.Release(d.request, d.usage())
	refusals := d.input.Admission.Refusals
	return fmt.Errorf("admission rejected %d sizes in a row; "+
		"the last rejection was: %s", maxPreflights, refusals[len(refusals)-1].Message)
}
