package safeguard

import (
	"context"
	"fmt"
	"slices"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

const backupIndex = "safeguard.clusterRef.name"

func clusterOfBackup(o client.Object) []string {
	return []string{o.(*v1alpha1.EtcdBackup).Spec.ClusterRef.Name}
}

// fieldNeedingBackup names a field of the spec that cannot work without a backup, if there is one.
func fieldNeedingBackup(tc *v1alpha1.TenantCluster) string {
	switch {
	case tc.Spec.DeletionPolicy == v1alpha1.DeletionPolicyBackupAndDelete:
		return "spec.deletionPolicy"
	case tc.Spec.Upgrade != nil && tc.Spec.Upgrade.RequireBackup:
		return "spec.upgrade.requireBackup"
	}
	return ""
}

// checkBackups sets BackupConfigured. It finds missing and suspended EtcdBackups; a failing one has its own status.
func (c *check) checkBackups(ctx context.Context) error {
	field := fieldNeedingBackup(c.tenant)
	if field == "" {
		c.removeCondition(v1alpha1.BackupConfiguredCondition)
		return nil
	}
	for i, cluster := range c.tenant.ServingEtcdClusters() {
		var backups v1alpha1.EtcdBackupList
		err := c.Client.List(ctx, &backups, client.InNamespace(c.tenant.Namespace), client.MatchingFields{backupIndex: cluster},
			client.UnsafeDisableDeepCopy)
		if err != nil {
			return fmt.Errorf("listing EtcdBackups: %w", err)
		}
		if reason, gap := backupGap(backups.Items, i == 0 && c.tenant.Spec.Encryption != nil); reason != "" {
			c.setCondition(tenant.ConditionFalse(v1alpha1.BackupConfiguredCondition, reason,
				fmt.Sprintf("%s relies on a backup of EtcdCluster %s, but %s", field, cluster, gap)))
			return nil
		}
	}
	c.setCondition(tenant.ConditionTrue(v1alpha1.BackupConfiguredCondition, "Configured", "each etcd of the tenant has an active EtcdBackup"))
	return nil
}

func backupGap(backups []v1alpha1.EtcdBackup, needsKeys bool) (reason, message string) {
	active := func(b v1alpha1.EtcdBackup) bool { return !b.Spec.Suspend }
	storesKeys := func(b v1alpha1.EtcdBackup) bool { return active(b) && b.Spec.Storage.EncryptionSecretRef != nil }
	switch {
	case len(backups) == 0:
		return "BackupMissing", "it has no EtcdBackup; create one"
	case !slices.ContainsFunc(backups, active):
		return "BackupSuspended", "its EtcdBackup is suspended; unset spec.suspend there"
	case needsKeys && !slices.ContainsFunc(backups, storesKeys):
		return "KeysNotBackedUp", "its EtcdBackup lacks the keys of spec.encryption; set spec.storage.encryptionSecretRef there"
	}
	return "", ""
}
