package nodegroup

import (
	"context"
	"errors"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/internal/node/nodepack"
	"github.com/metapilot/metapilot/operators/nodegroup/plan"
)

// act executes a group's plan. Every write has a precondition, and one that fails is decided again by the next scan.
func (r *Reconciler) act(ctx context.Context, g plan.Group, p *plan.GroupPlan) error {
	var firstErr error
	// recordResult keeps the first error, and reports whether the write took place.
	recordResult := func(err error, what string) bool {
		if err != nil && !isStale(err) && firstErr == nil {
			firstErr = fmt.Errorf("%s: %w", what, err)
		}
		return err == nil
	}
	labeled := true
	for _, change := range p.Nodes {
		patch := client.MergeFromWithOptions(change.Before, client.MergeFromWithOptimisticLock{})
		labeled = recordResult(r.Client.Patch(ctx, change.After.DeepCopy(), patch), "updating node "+change.Before.Name) && labeled
	}
	for _, pod := range p.DeletePlaceholders {
		recordResult(r.Client.Delete(ctx, pod, client.Preconditions{UID: &pod.UID}), "deleting placeholder pod "+pod.Name)
	}
	for _, pod := range p.CreatePlaceholders {
		recordResult(r.Client.Create(ctx, pod), "creating placeholder pod "+pod.Name)
	}
	for _, op := range p.DeleteOperations {
		recordResult(r.Client.Delete(ctx, op, client.Preconditions{UID: &op.UID}), "deleting NodeOperation "+op.Name)
	}
	for _, op := range p.CreateOperations {
		// The plan assumes the new node labels, so no operation starts unless all of them were written.
		if labeled && recordResult(r.Client.Create(ctx, op), "creating NodeOperation "+op.Name) {
			r.Recorder.Eventf(g.NodeGroup, op, corev1.EventTypeNormal, "OperationCreated", "Drain",
				"Created NodeOperation %s for node %s", op.Name, op.Spec.Nodes.Names[0])
		}
	}
	return errors.Join(firstErr, r.actOnMachines(ctx, g, p))
}

// removePackingMarks unmarks all nodes once no group is left. It reads uncached, to avoid starting the node cache.
func (r *Reconciler) removePackingMarks(ctx context.Context) (errs error) {
	var list corev1.NodeList
	if err := r.Direct.List(ctx, &list); err != nil {
		return fmt.Errorf("listing nodes: %w", err)
	}
	for i := range list.Items {
		if after, changed := (nodepack.Marks{}).On(&list.Items[i], r.Clock.Now()); changed {
			patch := client.MergeFromWithOptions(&list.Items[i], client.MergeFromWithOptimisticLock{})
			errs = errors.Join(errs, client.IgnoreNotFound(r.Client.Patch(ctx, after, patch)))
		}
	}
	return errs
}

// isStale reports whether a write failed only because its object has changed since the scan.
func isStale(err error) bool {
	return apierrors.IsConflict(err) || apierrors.IsNotFound(err) || apierrors.IsAlreadyExists(err)
}

func (r *Reconciler) actOnMachines(ctx context.Context, g plan.Group, p *plan.GroupPlan) error {
	name := plan.DeploymentName(g.NodeGroup)
	var errs error
	report := func(err error, reason, action string) {
		if err == nil {
			r.Recorder.Eventf(g.NodeGroup, nil, corev1.EventTypeNormal, reason, reason, "%s", action)
		} else if !apierrors.IsConflict(err) && !apierrors.IsNotFound(err) {
			errs = errors.Join(errs, fmt.Errorf("%s: %w", action, err))
		}
	}
	if m := p.MarkMachine; m != nil {
		report(markMachine(ctx, r.Client, name.Namespace, m), "MarkMachine", "marking Machine "+m.Name+" for deletion")
	}
	if m := p.UnmarkMachine; m != nil {
		report(unmarkMachine(ctx, r.Client, name.Namespace, m), "UnmarkMachine", "keeping Machine "+m.Name+" after an aborted scale-in")
	}
	if m := p.DeleteMachine; m != nil {
		report(deleteMachine(ctx, r.Client, name.Namespace, m), "DeleteMachine", "deleting Machine "+m.Name+" to replace it")
	}
	if p.Replicas != nil {
		report(scaleDeployment(ctx, r.Client, name, g.Deployment.ResourceVersion, *p.Replicas), "ScaleMachines",
			fmt.Sprintf("scaling MachineDeployment %s from %d to %d", name, g.Deployment.Replicas, *p.Replicas))
	}
	return errs
}
