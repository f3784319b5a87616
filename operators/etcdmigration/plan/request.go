package plan

import (
	"cmp"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// Defaults of the spec.
const (
	// defaultMaxPause is half of the time in which Kubernetes' leaders must renew their leases.
	defaultMaxPause     = 5 * time.Second
	defaultColdMaxPause = 10 * time.Minute
	defaultSoak         = time.Hour
)

// Reversed reports whether the data is moving from the target back to the source.
func Reversed(m *v1alpha1.EtcdMigration) bool { return strings.HasPrefix(m.Status.Phase, "Rollback") }

// Ends returns the names of the cluster that the data is leaving, and of the one that it moves to.
func Ends(m *v1alpha1.EtcdMigration) (from, to string) {
	if Reversed(m) {
		return m.Spec.Target.Name, m.Spec.Source.Name
	}
	return m.Spec.Source.Name, m.Spec.Target.Name
}

// AgentRole returns the role of the pod that copies in the current direction.
func AgentRole(m *v1alpha1.EtcdMigration) Role {
	if Reversed(m) {
		return RollbackRole
	}
	return MigrateRole
}

// Cutover returns the status's record of the switch in the current direction, or nil if clients have not moved.
func Cutover(m *v1alpha1.EtcdMigration) *v1alpha1.EtcdMigrationCutover {
	if Reversed(m) {
		return m.Status.RollbackCutover
	}
	return m.Status.Cutover
}

// Prefix returns the prefix of the keys that move. It is empty for all keys.
func Prefix(m *v1alpha1.EtcdMigration) string {
	return v1alpha1.DedicatedResource(m.Spec.Resource).KeyPrefix()
}

// FencePrefix returns the prefix of the IDs of the migration's fences, the gateway rules that pause its clients.
func FencePrefix(m *v1alpha1.EtcdMigration) string { return string(m.UID) + "-" }

// PodName returns the name of an agent pod.
func PodName(m *v1alpha1.EtcdMigration, role Role) string {
	if role == PreflightRole { // An EtcdCluster with the migration's name needs <name>-preflight.
		return m.Name + "-check"
	}
	return m.Name + "-" + string(role)
}

// Seeds reports whether the target's volume is built from a snapshot. Otherwise keys are written through its API.
func Seeds(m *v1alpha1.EtcdMigration, target *v1alpha1.EtcdCluster) bool {
	return target.Spec.Imported == nil && m.Spec.Mode != v1alpha1.MigrationV2ToV3
}

// Done reports whether an EtcdMigration needs no further reconciles.
func Done(m *v1alpha1.EtcdMigration) bool {
	return (m.Finished() || m.DeletionTimestamp != nil) && !slices.Contains(m.Finalizers, Finalizer)
}

// NeedsObjects reports whether Decide waits for Observed.Objects, which is expensive to read.
func NeedsObjects(o Observed) bool {
	m := o.Migration
	verifying := m.Status.Phase == v1alpha1.MigrationVerifying && !m.Spec.Rollback ||
		m.Status.Phase == v1alpha1.MigrationRollbackVerifying
	return verifying && m.DeletionTimestamp == nil && Cutover(m).Objects == "" && o.Tenant != nil &&
		o.Agent != nil && o.Agent.Step == StepSealed
}

func maxPause(spec v1alpha1.EtcdMigrationSpec) time.Duration {
	switch {
	case spec.MaxPause != nil:
		return spec.MaxPause.Duration
	case spec.Mode == v1alpha1.MigrationCold:
		return defaultColdMaxPause
	}
	return defaultMaxPause
}

func soak(spec v1alpha1.EtcdMigrationSpec) time.Duration {
	return cmp.Or(spec.Soak, &metav1.Duration{Duration: defaultSoak}).Duration
}
