package tenantcluster

import (
	"cmp"
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/etcdpod"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// decide makes a plan and, if that starts a preflight pod, checks by a dry run that the pod would be admitted. The plan
// is valid even with an error, and then starts none.
func (r *Reconciler) decide(ctx context.Context, obs plan.Observed) (p plan.Plan, err error) {
	p = plan.Decide(obs, r.Config)
	if p.Preflight == nil || !p.Preflight.Create {
		return p, nil
	}
	if obs.PreflightRefusal, err = r.admitPreflight(ctx, obs.Tenant, p.Preflight.Pod); obs.PreflightRefusal != "" {
		return plan.Decide(obs, r.Config), nil
	}
	p.Preflight.Create = err == nil
	return p, err
}

// admitPreflight gives the pod a size that admission accepts, or returns the refusal. The pod's own size suits a tight
// quota; that of a member suits a LimitRange with a minimum.
func (r *Reconciler) admitPreflight(ctx context.Context, tc *v1alpha1.TenantCluster, pod *corev1.Pod) (refusal string, err error) {
	resources := &pod.Spec.Containers[0].Resources
	for _, size := range []corev1.ResourceRequirements{*resources, plan.EffectiveSize(tc, plan.Etcd).Requirements()} {
		*resources = size
		switch err := r.Client.Create(ctx, pod.DeepCopy(), client.DryRunAll); {
		case client.IgnoreAlreadyExists(err) == nil:
			return "", nil
		case apierrors.IsForbidden(err), apierrors.IsInvalid(err), apierrors.IsBadRequest(err):
			refusal = cmp.Or(refusal, etcdpod.Truncate(err.Error()))
		default:
			return "", fmt.Errorf("dry run of pod %s: %w", client.ObjectKeyFromObject(pod), err)
		}
	}
	return refusal, nil
}

func (r *Reconciler) startPreflight(ctx context.Context, p *plan.Preflight) error {
	if p == nil || !p.Create {
		return nil
	}
	key := client.ObjectKeyFromObject(p.Pod)
	ctrl.LoggerFrom(ctx).Info("Checking etcd's new image and flags", "pod", key, "image", p.Pod.Spec.Containers[0].Image)
	if err := r.Client.Create(ctx, p.Pod, client.FieldOwner(Owner)); client.IgnoreAlreadyExists(err) != nil {
		return fmt.Errorf("creating pod %s: %w", key, err)
	}
	return nil
}
