package sizer

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/sizing/podresize"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// State reads what the Sizer has recorded on a tenant's namespace and pods.
func State(ctx context.Context, c client.Reader, index AgentIndex, tc *v1alpha1.TenantCluster) (plan.SizingState, error) {
	var ns corev1.Namespace
	if err := c.Get(ctx, client.ObjectKey{Name: plan.Namespace(tc)}, &ns); err != nil {
		return plan.SizingState{}, client.IgnoreNotFound(err)
	}
	state := plan.SizingState{Stored: plan.ReadStoredSizes(ns.Annotations)}
	pods, err := componentPods(ctx, c, ns.Name)
	if err != nil {
		return state, err
	}
	for _, component := range plan.ComponentsOf(tc) {
		addProblems(&state, component, component, plan.EffectiveSize(tc, component), pods[component])
	}
	others, err := auxiliaryComponents(ctx, c, index, tc)
	for i := range others {
		a := &others[i]
		state.Auxiliary = append(state.Auxiliary, a.status())
		if a.Backup != "" {
			continue // The control plane does not depend on it. The ClusterScaler reports its resizes.
		}
		pods, err := a.pods(ctx, c, tc.Name)
		if err != nil {
			return state, err
		}
		addProblems(&state, a.Name, a.Container, sizeOf(a.decided), pods)
		for j := range pods {
			if why := Unsized(&pods[j], a.Container, a.decided); why != "" {
				state.Resizing = append(state.Resizing, pods[j].Name+": container "+a.Container+": "+why)
			}
		}
	}
	return state, err
}

// addProblems records whether admission has rejected or overridden the size that spec.sizing asks for.
func addProblems(state *plan.SizingState, component, container string, decided plan.Size, pods []corev1.Pod) {
	stored := state.Stored[component]
	if stored.Override != nil {
		state.Overrides = append(state.Overrides, component+": "+stored.Override.Message)
	}
	if refusal := stored.RefusalOf(decided); refusal != "" {
		state.Refused = append(state.Refused, fmt.Sprintf(
			"%s: %s (new pods get limits.memory=%s, requests.cpu=%s)",
			component, describeRefusal(refusal), &stored.Size.Limits.Memory, &stored.Size.Requests.CPU))
		return
	}
	for i := range pods {
		addPodRefusal(state, &pods[i], container, decided)
	}
}

func addPodRefusal(state *plan.SizingState, pod *corev1.Pod, container string, decided plan.Size) {
	switch refusal := podresize.Refused(pod, container, decided.Requirements()); {
	case refusal == "" || !pod.DeletionTimestamp.IsZero(): // nothing to report
	case hasSize(pod, container, decided):
		state.Blocked = append(state.Blocked, pod.Name+": "+refusal)
	default:
		state.Refused = append(state.Refused, pod.Name+": "+describeRefusal(refusal))
	}
}

// describeRefusal uses the kubelet's term for a size that the node can never hold, although the API server rejects it.
func describeRefusal(refusal string) string {
	if podresize.ExceedsNode(refusal) {
		return "Infeasible on its node: " + refusal
	}
	return "admission rejected the new size: " + refusal
}

// Unsized is why a pod has not got its size; empty if it has.
func Unsized(p *corev1.Pod, container string, size corev1.ResourceRequirements) string {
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
