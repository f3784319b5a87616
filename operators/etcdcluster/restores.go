package etcdcluster

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/conditions"
	restoreplan "github.com/metapilot/metapilot/operators/etcdrestore/plan"
	"github.com/metapilot/metapilot/operators/internal/phase"
)

// restoredCluster is the clusterIndex of EtcdRestores. It has only those that are still going to replace the data.
func restoredCluster(o client.Object) []string {
	if r := o.(*v1alpha1.EtcdRestore); restoreplan.ReplacesData(r) && !phase.Finished(r.Status.Phase) {
		return []string{r.Spec.ClusterRef.Name}
	}
	return nil
}

// restoreCondition describes a restore. It quotes only a stalled one, because the other messages change with every step.
func restoreCondition(r *v1alpha1.EtcdRestore) metav1.Condition {
	const conditionType = v1alpha1.RestoreInProgressCondition
	if stalled := apimeta.FindStatusCondition(r.Status.Conditions, v1alpha1.StalledCondition); stalled != nil {
		return conditions.Is(conditionType, "RestoreStalled", fmt.Sprintf("EtcdRestore %s is stalled: %.2000s", r.Name, stalled.Message))
	}
	current := cmp.Or(r.Status.Phase, v1alpha1.RestoreVerifying)
	return conditions.Is(conditionType, current, "EtcdRestore "+r.Name+" is in the phase "+current)
}

// observeRestore sets or removes RestoreInProgress. Of several restores it reports the oldest, which comes first.
func (s *session) observeRestore(ctx context.Context, ec *v1alpha1.EtcdCluster) error {
	var list v1alpha1.EtcdRestoreList
	if err := s.Client.List(ctx, &list, client.InNamespace(ec.Namespace), client.MatchingFields{clusterIndex: ec.Name}); err != nil {
		return fmt.Errorf("listing restores: %w", err)
	}
	ec.Status.Conditions = slices.Clone(ec.Status.Conditions)
	if len(list.Items) == 0 {
		apimeta.RemoveStatusCondition(&ec.Status.Conditions, v1alpha1.RestoreInProgressCondition)
		return nil
	}
	c := restoreCondition(new(slices.MinFunc(list.Items, func(a, b v1alpha1.EtcdRestore) int { return phase.CompareAge(&a, &b) })))
	c.ObservedGeneration, c.LastTransitionTime = ec.Generation, metav1.NewTime(s.Clock.Now())
	apimeta.SetStatusCondition(&ec.Status.Conditions, c)
	return nil
}
