package etcdrestore_test

import (
	"context"
	"errors"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
	"github.com/metapilot/metapilot/internal/testing/testenv"
)

// checkSecretQuota leaves no room for the seed pod's Secret, which is created only after the members have stopped.
func (f *fixture) checkSecretQuota(backup *v1alpha1.EtcdBackup) {
	quota := &corev1.ResourceQuota{ObjectMeta: meta(f.names.Namespace, "secrets")}
	f.create(quota)
	full := corev1.ResourceList{corev1.ResourceSecrets: resource.MustParse("1")}
	quota.Status = corev1.ResourceQuotaStatus{Hard: full, Used: full}
	must(f.t, f.Status().Update(f.t.Context(), quota))
	f.checkStopsNothing("no-secret", v1alpha1.EtcdRestoreSpec{Backup: &v1alpha1.RestoreFromBackup{Name: backup.Name}})
	must(f.t, f.Delete(f.t.Context(), quota))
}

// checkRejectedChanges rejects each change to an existing object that a restore makes after it has taken the lock.
func (f *fixture) checkRejectedChanges() {
	namespace, touch := f.names.Namespace, client.RawPatch(types.MergePatchType, []byte(`{"metadata":{"labels":{"a":"b"}}}`))
	set, claim := &appsv1.StatefulSet{ObjectMeta: meta(namespace, f.names.Name)}, claim(namespace, f.names.ClaimName(0))
	for _, c := range []struct {
		name, operation, resource string
		dryRun                    func(context.Context) error
	}{
		{"no-stop", "UPDATE", "statefulsets", func(ctx context.Context) error { return f.Patch(ctx, set, touch, client.DryRunAll) }},
		{"no-lock", "UPDATE", "persistentvolumeclaims", func(ctx context.Context) error { return f.Patch(ctx, claim, touch, client.DryRunAll) }},
		{"no-delete", "DELETE", "persistentvolumeclaims", func(ctx context.Context) error { return f.Delete(ctx, claim, client.DryRunAll) }},
	} {
		allow := testenv.Reject(f.t, f.Client, namespace, c.operation, c.resource, c.dryRun)
		f.checkStopsNothing(c.name, v1alpha1.EtcdRestoreSpec{Empty: true})
		allow()
	}
}

// checkStopsNothing expects a confirmed restore to report a rejection before it locks the cluster, and then deletes it.
func (f *fixture) checkStopsNothing(name string, spec v1alpha1.EtcdRestoreSpec) {
	spec.ReplaceClusterID = f.cluster().Status.Identity.ClusterID
	restore := f.request(name, spec)
	f.await(restore, v1alpha1.FailedCreateReason)
	if lock := f.cluster().Status.Lock; lock != nil || restore.Status.Phase != v1alpha1.RestoreVerifying {
		f.t.Fatalf("the restore %s is %s, and the lock %v", name, restore.Status.Phase, lock)
	}
	must(f.t, f.Delete(f.t.Context(), restore))
	etcdtest.Eventually(f.t, func(ctx context.Context) error {
		if err := f.Get(ctx, client.ObjectKeyFromObject(restore), restore); err != nil {
			return client.IgnoreNotFound(err)
		}
		return errors.New("the restore still exists")
	})
}
