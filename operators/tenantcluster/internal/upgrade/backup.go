package upgrade

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// UpgradeBackupGrace is how long the snapshot may take before the tenant is Stalled. The upgrade keeps waiting.
const UpgradeBackupGrace = 10 * time.Minute

// CheckBackupExists fails for a tenant that requires a backup, and cannot take one of each etcd that has its data.
func CheckBackupExists(t *v1alpha1.TenantCluster, backups []v1alpha1.EtcdBackup) []FailedCheck {
	missing := slices.DeleteFunc(t.ServingEtcdClusters(), func(cluster string) bool {
		return slices.ContainsFunc(backups, func(b v1alpha1.EtcdBackup) bool { return b.Spec.ClusterRef.Name == cluster })
	})
	if len(missing) == 0 || !Spec(t).RequireBackup {
		return nil
	}
	return []FailedCheck{StallingCheck(v1alpha1.CheckBackup, "spec.upgrade.requireBackup is set, and no active EtcdBackup "+
		"refers to EtcdCluster "+strings.Join(missing, " or ")+"; create or resume one")}
}

// backUp requests a snapshot from each active EtcdBackup, and starts the rollout once all are stored.
func (m *upgrader) backUp() {
	request := fmt.Sprintf("upgrade-%d", m.Status.Attempt)
	var stored, waiting []string
	failed := CheckBackupExists(m.Tenant, m.Seen.Backups)
	for _, b := range m.Seen.Backups {
		if s := b.Status.LastSnapshot; s != nil && b.Status.LastHandledReconcileAt == request &&
			!tenant.IsTrue(b.Status.Conditions, v1alpha1.StalledCondition) {
			stored = append(stored, fmt.Sprintf("EtcdBackup %s stored a snapshot of revision %d", b.Name, s.Revision))
			continue
		}
		waiting, failed = append(waiting, b.Name), append(failed, m.snapshotFailure(b)...)
		if b.Annotations[tenant.RequestedAtAnnotation] != request {
			m.Backups, m.Request = append(m.Backups, b.Name), request
		}
	}
	switch {
	case len(failed) > 0 && SkipsCheck(m.Tenant, v1alpha1.CheckBackup):
		m.Status.Skipped = append(slices.DeleteFunc(m.Status.Skipped, isBackupBlocker), BlockersOf(failed)...)
		stored = append(stored, "the Backup check failed and was skipped")
	case len(failed) > 0:
		m.block(failed)
		return
	case len(waiting) > 0:
		m.Status.Message, m.Status.BlockedBy = "waiting for a snapshot from EtcdBackup "+strings.Join(waiting, " and "), nil
		return
	}
	m.Status.Backup = cmp.Or(strings.Join(stored, "; "), "none, because the tenant has no EtcdBackup that is not suspended")
	m.rollOut()
}

func isBackupBlocker(b v1alpha1.UpgradeBlocker) bool { return b.Name == v1alpha1.CheckBackup }

func (m *upgrader) snapshotFailure(b v1alpha1.EtcdBackup) []FailedCheck {
	if m.Now.Sub(m.Status.PhaseStartedAt.Time) < UpgradeBackupGrace && !tenant.IsTrue(b.Status.Conditions, v1alpha1.StalledCondition) {
		return nil
	}
	cause := "EtcdBackup " + b.Name + " has not stored the snapshot"
	if c := tenant.FindCondition(b.Status.Conditions, v1alpha1.ReadyCondition); c != nil && c.Status != metav1.ConditionTrue {
		cause += ": " + c.Message
	}
	return []FailedCheck{StallingCheck(v1alpha1.CheckBackup, cause+"; repair or suspend it")}
}
