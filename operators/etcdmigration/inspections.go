package etcdmigration

import (
	"context"
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
)

// observeInspections finds the EtcdInspections that the target needs. After the cutover, those of the source watch an
// idle cluster and raise no alert about the data.
func (r *Reconciler) observeInspections(ctx context.Context, s *state) error {
	m := s.Migration
	var list v1alpha1.EtcdInspectionList
	if err := r.Client.List(ctx, &list, client.InNamespace(m.Namespace), client.UnsafeDisableDeepCopy); err != nil {
		return fmt.Errorf("listing EtcdInspections: %w", err)
	}
	hasOwn := slices.ContainsFunc(list.Items, func(ei v1alpha1.EtcdInspection) bool {
		return ei.Spec.ClusterRef == m.Spec.Target && !isCopy(&ei, m)
	})
	for i := range list.Items {
		ei := &list.Items[i]
		if isCopy(ei, m) {
			s.copiedInspections, s.Backups.Copied = append(s.copiedInspections, ei.DeepCopy()), true
		}
		if hasOwn || ei.Spec.ClusterRef != m.Spec.Source || ei.Spec.Suspend || s.Target.Object == nil {
			continue
		}
		wanted := inspectionOfTarget(ei, m, s.Target.Object)
		found, err := agentrun.Find[v1alpha1.EtcdInspection](ctx, r.Direct, client.ObjectKeyFromObject(wanted))
		if err != nil {
			return err
		}
		if found == nil {
			s.missingInspections, s.Backups.Missing = append(s.missingInspections, wanted), true
		}
	}
	return nil
}

// inspectionOfTarget returns a copy of an EtcdInspection that is deleted with the target.
func inspectionOfTarget(ei *v1alpha1.EtcdInspection, m *v1alpha1.EtcdMigration, target *v1alpha1.EtcdCluster) *v1alpha1.EtcdInspection {
	copied := &v1alpha1.EtcdInspection{ObjectMeta: metaOfCopy(ei.Name, m), Spec: *ei.Spec.DeepCopy()}
	copied.Spec.ClusterRef = m.Spec.Target
	copied.OwnerReferences = []metav1.OwnerReference{
		{APIVersion: v1alpha1.GroupVersion.String(), Kind: "EtcdCluster", Name: target.Name, UID: target.UID},
	}
	return copied
}
