package sizer

import (
	"context"
	"errors"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/sizing/podresize"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/sizing"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// State reads what the Sizer has recorded on a tenant's namespace and pods.
func State(ctx context.Context, reader client.Reader, index AgentIndex, tc *v1alpha1.TenantCluster) (plan.SizingState, error) {
	var ns corev1.Namespace
	if err := reader.Get(ctx, client.ObjectKey{Name: plan.Namespace(tc)}, &ns); err != nil {
		return plan.SizingState{}, client.IgnoreNotFound(err)
	}
	state := plan.SizingState{Stored: plan.ReadStoredSizes(ns.Annotations)}
	components, err := componentsOf(ctx, reader, index, tc)
	for _, c := range components {
		if c.auxiliary {
			state.Auxiliary = append(state.Auxiliary, sizing.ComponentStatus(c.name, int32(c.replicas), c.desired, c.preset))
		}
		if !c.backupAgent { // The control plane does not depend on it. The ClusterScaler reports its resizes.
			err = errors.Join(err, c.readPods(ctx, reader))
			c.reportAdmission(&state)
			c.reportResizing(&state)
		}
	}
	return state, err
}

// reportResizing records the auxiliary containers that lack their size. The plan has the pods of other components.
func (c *sizedComponent) reportResizing(state *plan.SizingState) {
	if !c.auxiliary {
		return
	}
	for _, pod := range c.pods {
		if why := WhyNotResized(pod, c.container, c.desired.Requirements()); why != "" {
			state.Resizing = append(state.Resizing, pod.Name+": container "+c.container+": "+why)
		}
	}
}

// reportAdmission records whether admission has rejected or overridden the size that spec.sizing asks for.
func (c *sizedComponent) reportAdmission(state *plan.SizingState) {
	stored := state.Stored[c.name]
	if stored.Override != nil {
		state.Overrides = append(state.Overrides, c.name+": "+stored.Override.Message)
	}
	if refusal := stored.RefusalOf(c.desired); refusal != "" {
		state.Refused = append(state.Refused, fmt.Sprintf(
			"%s: %s (new pods get limits.memory=%s, requests.cpu=%s)",
			c.name, describeRefusal(refusal), &stored.Size.Limits.Memory, &stored.Size.Requests.CPU))
		return
	}
	for _, pod := range c.pods {
		switch refusal := podresize.Refused(pod, c.container, c.desired.Requirements()); {
		case refusal == "" || !pod.DeletionTimestamp.IsZero(): // nothing to report
		case hasSize(pod, c.container, c.desired):
			state.Blocked = append(state.Blocked, pod.Name+": "+refusal)
		default:
			state.Refused = append(state.Refused, pod.Name+": "+describeRefusal(refusal))
		}
	}
}

// describeRefusal uses the kubelet's term for a size that the node can never hold, although the API server rejects it.
func describeRefusal(refusal string) string {
	if podresize.ExceedsNode(refusal) {
		return "Infeasible on its node: " + refusal
	}
	return "admission rejected the new size: " + refusal
}

// WhyNotResized returns why a container does not have the given size yet; "" if it has.
func WhyNotResized(p *corev1.Pod, container string, size corev1.ResourceRequirements) string {
	switch step, why := podresize.Next(p, container, size); step {
	case podresize.Done, podresize.Settle:
		return ""
	case podresize.InPlace:
		return "resizing in place"
	case podresize.Recreate:
		return "will be recreated because " + why
	default:
		return why
	}
}
