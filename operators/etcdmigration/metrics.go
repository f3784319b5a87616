package etcdmigration

import (
	"cmp"

	"github.com/prometheus/client_golang/prometheus"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/metrics"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

var (
	migrationPhase = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "metapilot_etcd_migration_phase",
		Help: "1 for the current phase of an EtcdMigration.",
	}, []string{"namespace", "name", "cluster", "phase"})
	migrationStalled = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "metapilot_etcd_migration_stalled",
		Help: "1 while an unfinished EtcdMigration waits for a user, else 0.",
	}, []string{"namespace", "name", "cluster"})
	migrationLag = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "metapilot_etcd_migration_lag_revisions",
		Help: "Revisions that the agent of an EtcdMigration has not replayed yet.",
	}, []string{"namespace", "name", "cluster"})
	migrationAttempts = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "metapilot_etcd_migration_cutover_attempts",
		Help: "Fences that an EtcdMigration has raised for its cutover, or for its rollback once that has started.",
	}, []string{"namespace", "name", "cluster"})
	migrationPause = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "metapilot_etcd_migration_pause_seconds",
		Help: "How long the last cutover of an EtcdMigration has paused the clients.",
	}, []string{"namespace", "name", "cluster"})
)

func init() {
	metrics.Registry.MustRegister(migrationPhase, migrationStalled, migrationLag, migrationAttempts, migrationPause)
}

func measure(m *v1alpha1.EtcdMigration) {
	labels := []string{m.Namespace, m.Name, m.Spec.Source.Name}
	migrationPhase.DeletePartialMatch(prometheus.Labels{"namespace": m.Namespace, "name": m.Name})
	migrationPhase.WithLabelValues(m.Namespace, m.Name, m.Spec.Source.Name, m.Status.Phase).Set(1)
	stalled := 0.0
	if apimeta.IsStatusConditionTrue(m.Status.Conditions, v1alpha1.StalledCondition) && !m.Finished() {
		stalled = 1
	}
	migrationStalled.WithLabelValues(labels...).Set(stalled)
	migrationAttempts.WithLabelValues(labels...).Set(float64(m.Status.Attempts))
	if progress := m.Status.Progress; progress != nil {
		migrationLag.WithLabelValues(labels...).Set(float64(progress.LagRevisions))
	} else {
		migrationLag.DeleteLabelValues(labels...)
	}
	if cutover := cmp.Or(m.Status.RollbackCutover, m.Status.Cutover); cutover != nil && cutover.Pause != nil {
		migrationPause.WithLabelValues(labels...).Set(cutover.Pause.Seconds())
	}
}
