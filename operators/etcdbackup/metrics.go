package etcdbackup

import (
	apimeta "k8s.io/apimachinery/pkg/api/meta"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/gauges"
)

var backupMetrics gauges.Set

var (
	backupReady = backupMetrics.Declare("metapilot_etcd_backup_ready",
		"1 if the EtcdBackup is current, suspended or paused by hibernation, else 0.", "cluster")
	backupSuspended = backupMetrics.Declare("metapilot_etcd_backup_suspended",
		"1 if the EtcdBackup is suspended, else 0.", "cluster")
	backedUpUntil = backupMetrics.Declare("metapilot_etcd_backup_backed_up_until_timestamp_seconds",
		"Time up to which all changes are stored, in Unix seconds. Refreshed every 30 seconds.", "cluster")
	backupRevision = backupMetrics.Declare("metapilot_etcd_backup_revision",
		"Latest revision that can be restored.", "cluster")
	historyLost = backupMetrics.Declare("metapilot_etcd_backup_history_lost",
		"1 while the EtcdBackup's condition HistoryIntact is False; absent otherwise.", "cluster")
	snapshotTime = backupMetrics.Declare("metapilot_etcd_backup_last_snapshot_timestamp_seconds",
		"Time of the latest full snapshot, in Unix seconds.", "cluster")
	snapshotSize = backupMetrics.Declare("metapilot_etcd_backup_last_snapshot_bytes",
		"Stored size of the latest full snapshot, in bytes.", "cluster")
	drillSucceeded = backupMetrics.Declare("metapilot_etcd_backup_drill_succeeded",
		"1 if the latest restore drill succeeded, else 0. Without the private key it verifies only checksums.", "cluster")
	drillTime = backupMetrics.Declare("metapilot_etcd_backup_drill_timestamp_seconds",
		"Start of the latest restore drill, in Unix seconds.", "cluster")
	drillDuration = backupMetrics.Declare("metapilot_etcd_backup_drill_duration_seconds",
		"Duration of the latest restore drill, in seconds. Absent if it failed or verified only checksums.", "cluster")
	drillRPO = backupMetrics.Declare("metapilot_etcd_backup_drill_rpo_seconds",
		"Age of the data that the latest restore drill restored, in seconds. Absent if it failed or verified only checksums.", "cluster")
)

// recordMetrics publishes the conditions of an EtcdBackup, and its latest progress, which the status may lack.
func recordMetrics(b *v1alpha1.EtcdBackup, latest v1alpha1.EtcdBackupStatus) {
	series := backupMetrics.For(b, b.Spec.ClusterRef.Name)
	defer series.Publish()
	series.AddBool(backupReady, apimeta.IsStatusConditionTrue(b.Status.Conditions, v1alpha1.ReadyCondition))
	series.AddBool(backupSuspended, b.Spec.Suspend)
	if latest.HistoryLoss != nil {
		series.Add(historyLost, 1)
	}
	if latest.BackedUpUntil != nil {
		series.Add(backedUpUntil, float64(latest.BackedUpUntil.Unix()))
	}
	if last := latest.LastSnapshot; last != nil {
		series.Add(snapshotTime, float64(last.Time.Unix()))
		series.Add(snapshotSize, float64(last.SizeBytes))
		series.Add(backupRevision, float64(latest.Revision))
	}
	if drill := latest.LastDrill; drill != nil {
		series.AddBool(drillSucceeded, drill.Succeeded)
		series.Add(drillTime, float64(drill.Time.Unix()))
		if drill.Duration != nil && drill.RPO != nil {
			series.Add(drillDuration, drill.Duration.Seconds())
			series.Add(drillRPO, drill.RPO.Seconds())
		}
	}
}
