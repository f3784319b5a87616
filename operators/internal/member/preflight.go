package member

import (
	"cmp"
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/operators/internal/agentpod"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
)

// AdmitPreflight sets resources on a preflight pod that pass admission in a dry run, or returns why none do. It tries
// the least that LimitRanges allow, which fit a tight quota, and then an etcd member's, which any other policy admits.
func AdmitPreflight(
	ctx context.Context, c client.Client, direct client.Reader, pod *corev1.Pod, member corev1.ResourceRequirements,
) (refusal string, _ error) {
	if err := FitLimitRanges(ctx, direct, pod); err != nil {
		return "", err
	}
	resources := &pod.Spec.Containers[0].Resources
	for _, size := range []corev1.ResourceRequirements{*resources, member} {
		*resources = size
		switch err := c.Create(ctx, pod.DeepCopy(), client.DryRunAll); {
		case client.IgnoreAlreadyExists(err) == nil:
			return "", nil
		case agentrun.IsRefused(err):
			refusal = cmp.Or(refusal, agentpod.Truncate(err.Error()))
		default:
			return "", fmt.Errorf("dry run of pod %s: %w", client.ObjectKeyFromObject(pod), err)
		}
	}
	return refusal, nil
}
