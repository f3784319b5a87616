package workload

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/etcdcluster/workload/plan"
)

// report writes the WorkloadReady condition. It does not use conditions.Set, which would remove the Stalled and
// Reconciling conditions of the membership controller.
func (r *Reconciler) report(ctx context.Context, observed *v1alpha1.EtcdCluster, c metav1.Condition) error {
	c.ObservedGeneration, c.LastTransitionTime = observed.Generation, metav1.NewTime(r.Clock.Now())
	latest := observed
	err := retry.RetryOnConflict(retry.DefaultRetry, func() error {
		if latest == nil {
			latest = &v1alpha1.EtcdCluster{}
			if err := r.Direct.Get(ctx, client.ObjectKeyFromObject(observed), latest); err != nil {
				return err
			}
		}
		before, after := latest, latest.DeepCopy()
		latest = nil
		if after.UID != observed.UID || !apimeta.SetStatusCondition(&after.Status.Conditions, c) {
			return nil
		}
		patch := client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{})
		return r.Client.Status().Patch(ctx, after, patch, client.FieldOwner(fieldManager))
	})
	old := apimeta.FindStatusCondition(observed.Status.Conditions, c.Type)
	if err == nil && c.Reason == plan.RolledBackReason && (old == nil || old.Reason != c.Reason) {
		r.Recorder.Eventf(observed, nil, corev1.EventTypeWarning, c.Reason, "Rollback", "%.1000s", c.Message)
	}
	return client.IgnoreNotFound(err)
}
