package etcdinspect

import (
	"context"
	"fmt"

	"github.com/robfig/cron/v3"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdinspect/check"
)

func collectBackups(ctx context.Context, reader client.Reader, d *check.Data) {
	var list v1alpha1.EtcdBackupList
	if err := reader.List(ctx, &list, client.InNamespace(d.Cluster.Namespace)); err != nil {
		d.BackupsError = "cannot list EtcdBackups: " + err.Error()
		return
	}
	for i := range list.Items {
		if list.Items[i].Spec.ClusterRef.Name != d.Cluster.Name {
			continue
		}
		backup, err := backupOf(&list.Items[i])
		if err != nil {
			d.BackupsError = err.Error()
			continue
		}
		d.Backups = append(d.Backups, backup)
	}
}

func backupOf(eb *v1alpha1.EtcdBackup) (check.Backup, error) {
	b := check.Backup{
		Name: eb.Name, Created: eb.CreationTimestamp.Time, Suspended: eb.Spec.Suspend,
		Ready: apimeta.IsStatusConditionTrue(eb.Status.Conditions, v1alpha1.ReadyCondition),
		Lost:  eb.Status.HistoryLoss != nil && eb.Status.OldestTime == nil,
	}
	if eb.Spec.DeltaInterval != nil {
		b.DeltaInterval = eb.Spec.DeltaInterval.Duration
	}
	if drill := eb.Status.LastDrill; drill != nil {
		b.DrillFailed, b.DrillError = !drill.Succeeded, drill.Message
	}
	snapshot := eb.Status.LastSnapshot
	if snapshot == nil {
		return b, nil
	}
	// The prefix sets the zone, and keeps the parser from panicking on a schedule that is only a zone.
	schedule, err := cron.ParseStandard("CRON_TZ=UTC " + eb.Spec.Schedule)
	if err != nil {
		return b, fmt.Errorf("the schedule of EtcdBackup %s is invalid: %w", eb.Name, err)
	}
	b.SnapshotDue, b.BackedUpUntil = schedule.Next(snapshot.Time.Time), snapshot.Time.Time
	if until := eb.Status.BackedUpUntil; until != nil && until.After(b.BackedUpUntil) {
		b.BackedUpUntil = until.Time
	}
	return b, nil
}
