package etcdmigration

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/etcdmigration/plan"
	"github.com/metapilot/metapilot/operators/internal/agentpod"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
)

// copiedByAnnotation on an EtcdBackup is the UID of the migration that created it. It has no owner, because it must
// outlast the migration.
const copiedByAnnotation = "metapilot.io/migration-uid"

// observeBackups checks whether each EtcdBackup of the source has a copy that backs up the target. It lists from the
// cache, because a namespace may hold an EtcdBackup for each tenant of a fleet, and reads only the copies uncached.
func (r *Reconciler) observeBackups(ctx context.Context, s *state) error {
	m := s.Migration
	var list v1alpha1.EtcdBackupList
	if err := r.Client.List(ctx, &list, client.InNamespace(m.Namespace), client.UnsafeDisableDeepCopy); err != nil {
		return fmt.Errorf("listing EtcdBackups: %w", err)
	}
	hasOwn := false
	for i := range list.Items {
		b := &list.Items[i]
		hasOwn = hasOwn || b.Spec.ClusterRef == m.Spec.Target && b.Annotations[copiedByAnnotation] != string(m.UID)
		if b.Spec.ClusterRef == m.Spec.Source && !b.Spec.Suspend {
			s.scratch = cmp.Or(s.scratch, b.Spec.Scratch.DeepCopy())
			if err := r.observeCopy(ctx, s, copyOf(b, m)); err != nil {
				return err
			}
		}
	}
	s.Backups.Missing, s.Backups.Copied = !hasOwn && len(s.missingBackups) > 0, len(s.copiedBackups) > 0
	return nil
}

func (r *Reconciler) observeCopy(ctx context.Context, s *state, wanted *v1alpha1.EtcdBackup) error {
	b, err := agentrun.Find[v1alpha1.EtcdBackup](ctx, r.Direct, client.ObjectKeyFromObject(wanted))
	if b == nil {
		s.missingBackups = append(s.missingBackups, wanted)
		return err
	}
	if b.Annotations[copiedByAnnotation] != string(s.Migration.UID) {
		return nil
	}
	s.copiedBackups = append(s.copiedBackups, b)
	ready := cmp.Or(apimeta.FindStatusCondition(b.Status.Conditions, v1alpha1.ReadyCondition), &metav1.Condition{Message: "starting"})
	if ready.Status != metav1.ConditionTrue && !b.Spec.Suspend {
		s.Backups.Pending = agentpod.Problem{
			Reason: plan.BackupPendingReason, Transient: !apimeta.IsStatusConditionTrue(b.Status.Conditions, v1alpha1.StalledCondition),
			Message: fmt.Sprintf("the cutover waits until EtcdBackup %s has backed up the target, or is suspended: %s", b.Name, ready.Message),
		}
	}
	return nil
}

// copyOf returns an EtcdBackup of the target that has the source's settings, and its own folder in the storage.
func copyOf(b *v1alpha1.EtcdBackup, m *v1alpha1.EtcdMigration) *v1alpha1.EtcdBackup {
	copied := &v1alpha1.EtcdBackup{Spec: *b.Spec.DeepCopy(),
		Namespace: m.Namespace, Name: shortName(m.Spec.Target.Name, "-"+agentrun.Digest(b.Name, m.Spec.Target.Name)[:6]),
		Annotations: map[string]string{copiedByAnnotation: string(m.UID)}}
	copied.Spec.ClusterRef = m.Spec.Target
	if prefix := strings.TrimRight(b.Spec.Storage.Prefix, "/"); prefix != "" {
		copied.Spec.Storage.Prefix = prefix + "-" + m.Spec.Target.Name
	}
	return copied
}
