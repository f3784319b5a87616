package workload

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/etcdcluster/workload/plan"
	"github.com/metapilot/metapilot/operators/internal/status"
)

// report writes WorkloadReady and status.rollingOut. It does not use conditions.Set, which would remove the Stalled and
// Reconciling conditions of the membership controller.
func (r *Reconciler) report(ctx context.Context, observed *v1alpha1.EtcdCluster, c metav1.Condition, rollingOut bool) error {
	c.ObservedGeneration, c.LastTransitionTime = observed.Generation, metav1.NewTime(r.Clock.Now())
	err := status.Merge(ctx, r.Client, r.Direct, observed, func(ec *v1alpha1.EtcdCluster) {
		apimeta.SetStatusCondition(&ec.Status.Conditions, c)
		ec.Status.RollingOut = rollingOut
	})
	old := apimeta.FindStatusCondition(observed.Status.Conditions, c.Type)
	if err == nil && c.Reason == plan.RolledBackReason && (old == nil || old.Reason != c.Reason) {
		r.Recorder.Eventf(observed, nil, corev1.EventTypeWarning, c.Reason, "Rollback", "%.1000s", c.Message)
	}
	return err
}
