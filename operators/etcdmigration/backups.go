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

// copiedByAnnotation on an EtcdBackup or EtcdInspection is the UID of the migration that created it. The migration does
// not own the copy, which must outlast it.
const copiedByAnnotation = "metapilot.io/migration-uid"

func isCopy(o client.Object, m *v1alpha1.EtcdMigration) bool {
	return o.GetAnnotations()[copiedByAnnotation] == string(m.UID)
}

// metaOfCopy returns the metadata of the target's copy of the source's object with this name.
func metaOfCopy(name string, m *v1alpha1.EtcdMigration) metav1.ObjectMeta {
	return metav1.ObjectMeta{
		Namespace: m.Namespace, Name: shortName(m.Spec.Target.Name, "-"+agentrun.Digest(name, m.Spec.Target.Name)[:6]),
		Annotations: map[string]string{copiedByAnnotation: string(m.UID)},
	}
}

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
		hasOwn = hasOwn || b.Spec.ClusterRef == m.Spec.Target && !isCopy(b, m)
		if b.Spec.ClusterRef == m.Spec.Source && !b.Spec.Suspend {
			s.scratch = cmp.Or(s.scratch, b.Spec.Scratch.DeepCopy())
			if err := r.observeCopy(ctx, s, copyOf(b, m)); err != nil {
				return err
			}
		}
	}
	if hasOwn {
		s.missingBackups = nil
	}
	s.Backups.Missing, s.Backups.Copied = len(s.missingBackups) > 0, len(s.copiedBackups) > 0
	return nil
}

func (r *Reconciler) observeCopy(ctx context.Context, s *state, wanted *v1alpha1.EtcdBackup) error {
	b, err := agentrun.Find[v1alpha1.EtcdBackup](ctx, r.Direct, client.ObjectKeyFromObject(wanted))
	if b == nil {
		s.missingBackups = append(s.missingBackups, wanted)
		return err
	}
	if !isCopy(b, s.Migration) {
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
	copied := &v1alpha1.EtcdBackup{ObjectMeta: metaOfCopy(b.Name, m), Spec: *b.Spec.DeepCopy()}
	copied.Spec.ClusterRef = m.Spec.Target
	if prefix := strings.TrimRight(b.Spec.Storage.Prefix, "/"); prefix != "" {
		copied.Spec.Storage.Prefix = prefix + "-" + m.Spec.Target.Name
	}
	return copied
}
