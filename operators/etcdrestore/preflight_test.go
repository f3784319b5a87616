package etcdrestore_test

import (
	"context"
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
	"github.com/metapilot/metapilot/operators/internal/agentrun"
)

// dryRun expects a dry run to end with a reason and a part of its message, and to leave no preflight pod.
func (f *fixture) dryRun(name, reason, message string) {
	f.t.Helper()
	if got := f.finish(f.request(name, v1alpha1.EtcdRestoreSpec{Empty: true, DryRun: true}), reason); !strings.Contains(got, message) {
		f.t.Errorf("the dry run %s reports %q, want %q", name, got, message)
	}
	etcdtest.Eventually(f.t, func(ctx context.Context) error {
		var pods corev1.PodList
		if err := f.List(ctx, &pods, client.MatchingLabels{agentrun.InstanceLabel: name}); err != nil || len(pods.Items) == 0 {
			return err
		}
		return fmt.Errorf("pod %s is left", pods.Items[0].Name)
	})
}

// checkInvalidSpec expects a dry run to fail if a cluster that has no StatefulSet would not start with its spec.
func (f *fixture) checkInvalidSpec(owner client.Object, field string) {
	set := func(etcd string) { f.patch(owner, fmt.Sprintf(`{"spec": {%q: %s}}`, field, etcd)) }
	version := fmt.Sprintf(`"version": %q`, etcdtest.Version(f.t)) // No other has an image.
	set(`{` + version + `, "extraArgs": [{"name": "max-txn-op", "value": "1"}]}`)
	f.dryRun("bad-flag", "WorkloadMissing", "has no flag --max-txn-op")
	set(`{"extraArgs": [{"name": "max-txn-ops", "value": "many"}]}`)
	f.dryRun("bad-value", "PreflightFailed", `invalid value "many" for flag -max-txn-ops`)
	set(`{"extraArgs": [{"name": "auto-compaction-mode", "value": "never"}]}`)
	f.dryRun("rejected-at-start", "PreflightFailed", "unknown auto-compaction-mode")
	set(`{"extraArgs": null, "version": "v3.7.99"}`)
	f.dryRun("no-image", "WorkloadMissing", "no image is configured for etcd v3.7.99")
	set(`{` + version + `}`)
	f.dryRun("valid", "DryRunSucceeded", "have passed a preflight")
}

// checkTenantFiles expects the files of a tenant's etcd to be checked too.
func (f *fixture) checkTenantFiles(tenant client.Object) {
	f.patch(tenant, `{"spec": {"etcd": {"files": [{"path": "/etc/crl", "secret": {"name": "absent", "key": "crl"}}]}}}`)
	f.dryRun("no-file", "WorkloadMissing", "absent")
	f.patch(tenant, `{"spec": {"etcd": {"files": null}}}`)
}

// checkTenantImage expects an image that a tenant's author chose to run only in the tenant's namespace. The bad value
// shows whether a preflight pod has run.
func (f *fixture) checkTenantImage(tenant client.Object) {
	f.patch(tenant, `{"spec": {"etcd": {"image": "example.invalid/etcd", "extraArgs": [{"name": "max-txn-ops", "value": "many"}]}}}`)
	f.dryRun("own-image", "DryRunSucceeded", "image example.invalid/etcd was not tried")

	// This is the state after a restore of only the credentials. The StatefulSet has an earlier, valid spec.
	ec, set := f.cluster(), f.statefulSet()
	ec.Status.Identity, set.Spec.Replicas = nil, new(int32(0))
	must(f.t, f.Status().Update(f.t.Context(), ec), client.IgnoreNotFound(f.Delete(f.t.Context(), &corev1.Pod{
		ObjectMeta: meta(f.names.Namespace, f.member.Name),
	})))
	f.create(set)
	f.dryRun("in-namespace", "PreflightFailed", `invalid value "many"`)
	f.patch(tenant, `{"spec": {"etcd": {"extraArgs": [{"name": "max-txn-op", "value": "1"}]}}}`)
	f.dryRun("rejected-spec", "PreflightFailed", "has no flag --max-txn-op")
}

// checkRebuildQuota leaves a standalone cluster without a StatefulSet no room for the claim, then none for a member, and then
// none for the seed pod beside the prepare pod.
func (f *fixture) checkRebuildQuota(backup *v1alpha1.EtcdBackup) {
	quota := &corev1.ResourceQuota{ObjectMeta: meta(fleet, "rebuild")}
	f.create(quota)
	for _, name := range []corev1.ResourceName{corev1.ResourcePersistentVolumeClaims, corev1.ResourceMemory} {
		quota.Status.Hard = corev1.ResourceList{name: resource.MustParse("0")}
		quota.Status.Used = quota.Status.Hard
		must(f.t, f.Status().Update(f.t.Context(), quota))
		f.dryRun("no-"+string(name), v1alpha1.FailedCreateReason, "exceeded quota: rebuild, requested: "+string(name))
	}
	quota.Status.Hard = corev1.ResourceList{corev1.ResourcePods: resource.MustParse("1")}
	quota.Status.Used = corev1.ResourceList{corev1.ResourcePods: resource.MustParse("0")}
	must(f.t, f.Status().Update(f.t.Context(), quota))
	f.mu.Lock() // The prepare pod stays pending, as it does for a moment on a real node.
	defer f.mu.Unlock()
	restore := f.request("one-pod", v1alpha1.EtcdRestoreSpec{Backup: &v1alpha1.RestoreFromBackup{Name: backup.Name}, DryRun: true})
	if got := f.finish(restore, v1alpha1.FailedCreateReason); !strings.Contains(got, "pod "+clusterName+"-seed") {
		f.t.Errorf("the dry run reports %q, want the seed pod", got)
	}
	must(f.t, f.Delete(f.t.Context(), quota))
}

func defaultClass() *storagev1.StorageClass {
	return &storagev1.StorageClass{
		Name: "standard", Provisioner: "example.org/test", Annotations: map[string]string{"storageclass.kubernetes.io/is-default-class": "true"},
	}
}

// checkStorageClass expects a dry run to fail if the first member would get no volume.
func (f *fixture) checkStorageClass() {
	must(f.t, f.Delete(f.t.Context(), defaultClass()))
	f.dryRun("no-class", v1alpha1.FailedCreateReason, "no StorageClass is the default; create such a StorageClass")
	f.create(defaultClass())
}
