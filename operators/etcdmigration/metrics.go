package etcdmigration

import (
	"cmp"

	apimeta "k8s.io/apimachinery/pkg/api/meta"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/gauges"
)

var gaugeSet gauges.Set

var (
	migrationPhase = gaugeSet.Declare("metapilot_etcd_migration_phase",
		"1 for the current phase of an EtcdMigration.", "cluster", "phase")
	migrationStalled = gaugeSet.Declare("metapilot_etcd_migration_stalled",
		"1 while an unfinished EtcdMigration waits for a user, else 0.", "cluster")
	migrationLag = gaugeSet.Declare("metapilot_etcd_migration_lag_revisions",
		"Revisions that the agent of an EtcdMigration has not replayed yet.", "cluster")
	migrationAttempts = gaugeSet.Declare("metapilot_etcd_migration_cutover_attempts",
		"Fences that an EtcdMigration has raised for its cutover, or for its rollback once that has started.", "cluster")
	migrationPause = gaugeSet.Declare("metapilot_etcd_migration_pause_seconds",
		"How long the last cutover of an EtcdMigration has paused the clients.", "cluster")
)

func recordMetrics(m *v1alpha1.EtcdMigration) {
	series := gaugeSet.For(m, m.Spec.Source.Name)
	defer series.Publish()
	series.Add(migrationPhase, 1, m.Status.Phase)
	series.AddBool(migrationStalled, apimeta.IsStatusConditionTrue(m.Status.Conditions, v1alpha1.StalledCondition) && !m.Finished())
	series.Add(migrationAttempts, float64(m.Status.Attempts))
	if progress := m.Status.Progress; progress != nil {
		series.Add(migrationLag, float64(progress.LagRevisions))
	}
	if cutover := cmp.Or(m.Status.RollbackCutover, m.Status.Cutover); cutover != nil && cutover.Pause != nil {
		series.Add(migrationPause, cutover.Pause.Seconds())
	}
}
