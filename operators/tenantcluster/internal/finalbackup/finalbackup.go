// Package finalbackup decides whether a deleted tenant's last snapshot is stored, and explains what blocks it.
package finalbackup

import (
	"fmt"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/datastore"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/rotation"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// grace is how long the final snapshot may take before the tenant is Stalled. The deletion keeps waiting.
const grace = 10 * time.Minute

// Request is the value of the reconcile request annotation that asks an EtcdBackup for the last snapshot.
func Request(t *v1alpha1.TenantCluster) string { return "deletion-of-" + string(t.UID) }

// servingClusterNames are the EtcdClusters that have the tenant's data, the main one first.
func servingClusterNames(t *v1alpha1.TenantCluster) (all []string) {
	for _, resource := range datastore.Resources(t) {
		all = append(all, t.ServingEtcdCluster(resource))
	}
	return all
}

// Active selects the EtcdBackups that take snapshots of a tenant's data.
func Active(t *v1alpha1.TenantCluster, all []v1alpha1.EtcdBackup) []v1alpha1.EtcdBackup {
	clusters := servingClusterNames(t)
	return slices.DeleteFunc(slices.Clone(all), func(b v1alpha1.EtcdBackup) bool {
		return !slices.Contains(clusters, b.Spec.ClusterRef.Name) || b.Spec.Suspend || !b.DeletionTimestamp.IsZero()
	})
}

// Stored reports whether each of the tenant's etcds has an active EtcdBackup, all of those have stored the final
// snapshot, and one of them also has the encryption keys if the data is encrypted.
func Stored(t *v1alpha1.TenantCluster, active []v1alpha1.EtcdBackup) bool {
	hasKeys := !rotation.MayHaveEncryptedData(t) ||
		slices.ContainsFunc(keyBackups(t, active), func(b v1alpha1.EtcdBackup) bool { return b.Status.IncludesCredentials })
	return hasKeys && clusterWithoutBackup(t, active) == "" &&
		!slices.ContainsFunc(active, func(b v1alpha1.EtcdBackup) bool { return !storedFinalSnapshot(t, b) })
}

// keyBackups selects the EtcdBackups from which a rebuild gets the tenant's keys.
func keyBackups(t *v1alpha1.TenantCluster, active []v1alpha1.EtcdBackup) []v1alpha1.EtcdBackup {
	return slices.DeleteFunc(slices.Clone(active), func(b v1alpha1.EtcdBackup) bool {
		return b.Spec.ClusterRef.Name != t.ServingEtcdCluster("") || b.Spec.Storage.EncryptionSecretRef == nil
	})
}

func storedFinalSnapshot(t *v1alpha1.TenantCluster, b v1alpha1.EtcdBackup) bool {
	return b.Status.LastHandledReconcileAt == Request(t) && b.Status.LastSnapshot != nil &&
		!tenant.IsTrue(b.Status.Conditions, v1alpha1.StalledCondition)
}

// clusterWithoutBackup names the first of the tenant's EtcdClusters to which no active EtcdBackup refers. It skips an
// etcd that awaits its split: it has no data of its own, and gets its EtcdBackups before the cutover.
func clusterWithoutBackup(t *v1alpha1.TenantCluster, active []v1alpha1.EtcdBackup) string {
	for _, resource := range datastore.Resources(t) {
		name, record := t.ServingEtcdCluster(resource), t.DedicatedEtcdStatus(resource)
		awaitsSplit := record.Resource != "" && !record.Routed && !record.Moved
		if !awaitsSplit && !slices.ContainsFunc(active, func(b v1alpha1.EtcdBackup) bool { return b.Spec.ClusterRef.Name == name }) {
			return name
		}
	}
	return ""
}

// Fault explains why the deletion of a tenant is blocked.
func Fault(t *v1alpha1.TenantCluster, active []v1alpha1.EtcdBackup, now time.Time) tenant.Fault {
	if !tenant.AwaitsFinalBackup(t) {
		return tenant.Fault{}
	}
	blocked := func(cause, remedy string) tenant.Fault {
		return tenant.Stall(v1alpha1.FinalBackupFailedReason, fmt.Sprintf(
			"the deletion is blocked, because spec.deletionPolicy is BackupAndDelete and %s; if the deletion is a mistake, or "+
				"namespace %s is being deleted, set spec.deletionPolicy to Retain: the control plane keeps running, and a TenantCluster "+
				"of the same name and namespace adopts it; otherwise %s, or discard the data with the policy Delete", cause, t.Namespace, remedy))
	}
	if len(active) == 0 {
		return blocked("the tenant has no EtcdBackup that is not suspended", "create or resume an EtcdBackup")
	}
	if name := clusterWithoutBackup(t, active); name != "" {
		return blocked("its EtcdCluster "+name+" has no EtcdBackup that is not suspended", "create or resume an EtcdBackup")
	}
	if rotation.MayHaveEncryptedData(t) && len(keyBackups(t, active)) == 0 {
		return blocked("no EtcdBackup stores the keys with which the tenant's Secrets are encrypted",
			"set spec.storage.encryptionSecretRef on an EtcdBackup of EtcdCluster "+t.ServingEtcdCluster(""))
	}
	if name, cause := firstFailed(t, active, now); name != "" {
		return blocked("EtcdBackup "+name+" has not stored the final snapshot"+cause, "repair that EtcdBackup")
	}
	return tenant.Fault{}
}

// firstFailed names the first EtcdBackup that is stalled or overdue. Its cause is empty, or starts with a colon.
func firstFailed(t *v1alpha1.TenantCluster, active []v1alpha1.EtcdBackup, now time.Time) (name, cause string) {
	for _, b := range active {
		overdue := now.Sub(t.DeletionTimestamp.Time) >= grace && !storedFinalSnapshot(t, b)
		if !overdue && !tenant.IsTrue(b.Status.Conditions, v1alpha1.StalledCondition) {
			continue
		}
		if c := tenant.FindCondition(b.Status.Conditions, v1alpha1.ReadyCondition); c != nil && c.Status != metav1.ConditionTrue {
			cause = ": " + c.Message
		}
		return b.Name, cause
	}
	return "", ""
}
