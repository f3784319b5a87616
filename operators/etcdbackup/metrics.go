package etcdbackup

import (
	"github.com/prometheus/client_golang/prometheus"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/metrics"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// backupLabels name the EtcdBackup and its EtcdCluster.
var backupLabels = []string{"namespace", "name", "cluster"}

var (
	backupReady = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "metapilot_etcd_backup_ready",
		Help: "1 if the EtcdBackup is current, suspended or paused by hibernation, else 0.",
	}, backupLabels)
	backupSuspended = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "metapilot_etcd_backup_suspended",
		Help: "1 if the EtcdBackup is suspended, else 0.",
	}, backupLabels)
	backedUpUntil = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "metapilot_etcd_backup_backed_up_until_timestamp_seconds",
		Help: "Time up to which all changes are stored, in Unix seconds. Refreshed every 30 seconds.",
	}, backupLabels)
	backupRevision = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "metapilot_etcd_backup_revision",
		Help: "Latest revision that can be restored.",
	}, backupLabels)
	snapshotTime = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "metapilot_etcd_backup_last_snapshot_timestamp_seconds",
		Help: "Time of the latest full snapshot, in Unix seconds.",
	}, backupLabels)
	snapshotSize = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "metapilot_etcd_backup_last_snapshot_bytes",
		Help: "Stored size of the latest full snapshot, in bytes.",
	}, backupLabels)
	drillSucceeded = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "metapilot_etcd_backup_drill_succeeded",
		Help: "1 if the latest restore drill succeeded, else 0.",
	}, backupLabels)
	drillTime = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "metapilot_etcd_backup_drill_timestamp_seconds",
		Help: "Start of the latest restore drill, in Unix seconds.",
	}, backupLabels)
	drillDuration = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "metapilot_etcd_backup_drill_duration_seconds",
		Help: "Duration of the latest restore drill, in seconds. Absent if it failed.",
	}, backupLabels)
	drillRPO = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "metapilot_etcd_backup_drill_rpo_seconds",
		Help: "Age of the data that the latest restore drill restored, in seconds. Absent if it failed.",
	}, backupLabels)

	gauges = []*prometheus.GaugeVec{
		backupReady, backupSuspended, backedUpUntil, backupRevision, snapshotTime, snapshotSize,
		drillSucceeded, drillTime, drillDuration, drillRPO,
	}
)

func init() {
	for _, gauge := range gauges {
		metrics.Registry.MustRegister(gauge)
	}
}

// measure publishes the conditions of an EtcdBackup, and its latest progress, which the status may lack.
func measure(b *v1alpha1.EtcdBackup, latest v1alpha1.EtcdBackupStatus) {
	values := map[*prometheus.GaugeVec]float64{
		backupReady:     number(apimeta.IsStatusConditionTrue(b.Status.Conditions, v1alpha1.ReadyCondition)),
		backupSuspended: number(b.Spec.Suspend),
	}
	if latest.BackedUpUntil != nil {
		values[backedUpUntil] = float64(latest.BackedUpUntil.Unix())
	}
	if last := latest.LastSnapshot; last != nil {
		values[snapshotTime], values[snapshotSize] = float64(last.Time.Unix()), float64(last.SizeBytes)
		values[backupRevision] = float64(latest.Revision)
	}
	if drill := latest.LastDrill; drill != nil {
		values[drillSucceeded], values[drillTime] = number(drill.Succeeded), float64(drill.Time.Unix())
		if drill.Duration != nil && drill.RPO != nil {
			values[drillDuration], values[drillRPO] = drill.Duration.Seconds(), drill.RPO.Seconds()
		}
	}
	for _, gauge := range gauges {
		if value, known := values[gauge]; known {
			gauge.WithLabelValues(b.Namespace, b.Name, b.Spec.ClusterRef.Name).Set(value)
		} else {
			gauge.DeleteLabelValues(b.Namespace, b.Name, b.Spec.ClusterRef.Name)
		}
	}
}

func number(b bool) float64 {
	if b {
		return 1
	}
	return 0
}
