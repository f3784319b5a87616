package tenantcluster

import (
	"context"
	"fmt"

	fluxmeta "github.com/fluxcd/pkg/apis/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/conditions"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// awaitsFinalBackup reports whether a deleted tenant is still reconciled like any other.
func awaitsFinalBackup(tc *v1alpha1.TenantCluster) bool {
	return controllerutil.ContainsFinalizer(tc, Finalizer) && plan.AwaitsFinalBackup(tc)
}

// requestFinalBackup asks the EtcdBackups of a deleted tenant for a snapshot. Once it is stored, that is recorded in a
// condition, because the EtcdBackups stop working during the deletion.
func (r *Reconciler) requestFinalBackup(ctx context.Context, obs *plan.Observed) error {
	tc := obs.Tenant
	if !awaitsFinalBackup(tc) {
		return nil
	}
	var list v1alpha1.EtcdBackupList
	if err := r.Direct.List(ctx, &list, client.InNamespace(tc.Namespace)); err != nil {
		return fmt.Errorf("listing EtcdBackups: %w", err)
	}
	obs.Backups = plan.ActiveBackups(tc, list.Items)
	if plan.FinalBackupStored(tc, obs.Backups) {
		const message = "the final snapshot is stored"
		before := tc.DeepCopy()
		tc.Status.ObservedGeneration = tc.Generation
		conditions.Set(tc, r.Clock.Now(), conditions.Is(v1alpha1.FinalBackupCondition, "Stored", message),
			conditions.IsNot(v1alpha1.ReadyCondition, "Deleting", message),
			conditions.Is(v1alpha1.ReconcilingCondition, "Deleting", message))
		return r.patchStatus(ctx, before, tc)
	}
	for i := range obs.Backups {
		backup, request := &obs.Backups[i], plan.FinalBackupRequest(tc)
		if backup.Annotations[fluxmeta.ReconcileRequestAnnotation] == request {
			continue
		}
		patch := client.MergeFrom(backup.DeepCopy())
		metav1.SetMetaDataAnnotation(&backup.ObjectMeta, fluxmeta.ReconcileRequestAnnotation, request)
		if err := r.Client.Patch(ctx, backup, patch, client.FieldOwner(Owner)); client.IgnoreNotFound(err) != nil {
			return fmt.Errorf("requesting a snapshot from EtcdBackup %s: %w", backup.Name, err)
		}
	}
	return nil
}
