package etcdrestore_test

import (
	"context"
	"errors"
	"fmt"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/conditions"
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
	f.checkStopsNothing("no-secret", v1alpha1.EtcdRestoreSpec{Backup: &v1alpha1.RestoreFromBackup{Name: backup.Name}}, "exceeded quota")
	must(f.t, f.Delete(f.t.Context(), quota))
}

// checkRejectedChanges rejects each change to an existing object that a restore makes after it has taken the lock.
func (f *fixture) checkRejectedChanges() {
	namespace, touch := f.names.Namespace, client.RawPatch(types.MergePatchType, []byte(`{"metadata":{"labels":{"a":"b"}}}`))
	set, claim := &appsv1.StatefulSet{ObjectMeta: meta(namespace, f.names.Name)}, claim(namespace, f.names.ClaimName(0))
	pod := &corev1.Pod{ObjectMeta: meta(namespace, f.names.PodName(0))}
	for _, c := range []struct {
		name, operation, resource string
		dryRun                    func(context.Context) error
	}{
		{"no-stop", "UPDATE", "statefulsets", func(ctx context.Context) error { return f.Patch(ctx, set, touch, client.DryRunAll) }},
		{"no-exit", "DELETE", "pods", func(ctx context.Context) error { return f.Delete(ctx, pod, client.DryRunAll) }},
		{"no-lock", "UPDATE", "persistentvolumeclaims", func(ctx context.Context) error { return f.Patch(ctx, claim, touch, client.DryRunAll) }},
		{"no-delete", "DELETE", "persistentvolumeclaims", func(ctx context.Context) error { return f.Delete(ctx, claim, client.DryRunAll) }},
	} {
		allow := testenv.Reject(f.t, f.Client, namespace, c.operation, c.resource, c.dryRun)
		f.checkStopsNothing(c.name, v1alpha1.EtcdRestoreSpec{Empty: true}, testenv.RejectionMessage)
		allow()
	}
}

// checkRejectedRestart rejects what a cluster that serves would need to come back.
func (f *fixture) checkRejectedRestart() {
	available := func(c metav1.Condition) {
		must(f.t, retry.RetryOnConflict(retry.DefaultRetry, func() error {
			ec := f.cluster()
			apimeta.SetStatusCondition(&ec.Status.Conditions, c)
			return f.Status().Update(f.t.Context(), ec)
		}))
	}
	etcdtest.Eventually(f.t, func(ctx context.Context) error {
		return f.Get(ctx, client.ObjectKey{Namespace: fleet, Name: f.member.Name}, &corev1.Pod{})
	})
	available(conditions.Is(v1alpha1.AvailableCondition, "Serving", ""))
	escalate := func(value bool) { // The namespace enforces the restricted profile.
		const field = "/spec/template/spec/containers/0/securityContext/allowPrivilegeEscalation"
		patch := client.RawPatch(types.JSONPatchType, fmt.Appendf(nil, `[{"op":"replace","path":%q,"value":%t}]`, field, value))
		must(f.t, f.Patch(f.t.Context(), f.statefulSet(), patch))
	}
	escalate(true)
	f.checkStopsNothing("no-member", v1alpha1.EtcdRestoreSpec{Empty: true}, "a new pod would be rejected")
	escalate(false)

	f.patch(f.cluster(), `{"spec":{"managed":{"members":3}}}`)
	allow := testenv.Reject(f.t, f.Client, fleet, "CREATE", "configmaps", func(ctx context.Context) error {
		return f.Create(ctx, &corev1.ConfigMap{ObjectMeta: meta(fleet, "example")}, client.DryRunAll)
	})
	f.checkStopsNothing("no-join", v1alpha1.EtcdRestoreSpec{Empty: true}, f.names.JoinConfigMap())
	available(conditions.IsNot(v1alpha1.AvailableCondition, "NoQuorum", "")) // One member is better than none.
	f.finish(f.request("outage", v1alpha1.EtcdRestoreSpec{Empty: true, DryRun: true}), "DryRunSucceeded")
	allow()
	f.patch(f.cluster(), `{"spec":{"managed":{"members":1}}}`)
}

// checkExactPodQuota leaves no room for the seed pod beside the member, which it does not need.
func (f *fixture) checkExactPodQuota(backup *v1alpha1.EtcdBackup) {
	quota := &corev1.ResourceQuota{ObjectMeta: meta(f.names.Namespace, "pods")}
	f.create(quota)
	for limit, reason := range []string{v1alpha1.FailedCreateReason, "DryRunSucceeded"} {
		quota.Status.Hard = corev1.ResourceList{corev1.ResourcePods: *resource.NewQuantity(int64(limit), resource.DecimalSI)}
		quota.Status.Used = corev1.ResourceList{corev1.ResourcePods: resource.MustParse("1")}
		must(f.t, f.Status().Update(f.t.Context(), quota))
		spec := v1alpha1.EtcdRestoreSpec{Backup: &v1alpha1.RestoreFromBackup{Name: backup.Name}, DryRun: true}
		f.finish(f.request(fmt.Sprint("pods-", limit), spec), reason)
	}
	must(f.t, f.Delete(f.t.Context(), quota))
}

// checkFailingWebhook expects a restore to name the webhook that holds it, and to go away when it is deleted.
func (f *fixture) checkFailingWebhook() {
	remove := testenv.FailWebhook(f.t, f.Client, "DELETE", "persistentvolumeclaims", func(ctx context.Context) error {
		return f.Delete(ctx, claim(f.names.Namespace, f.names.ClaimName(1)), client.DryRunAll)
	})
	f.checkStopsNothing("no-webhook", v1alpha1.EtcdRestoreSpec{Empty: true}, testenv.FailingWebhook)
	dryRun := f.request("webhook-down", v1alpha1.EtcdRestoreSpec{Empty: true, DryRun: true})
	f.until(dryRun, func(ready metav1.Condition) bool {
		return ready.Reason == v1alpha1.FailedCreateReason && strings.Contains(ready.Message, testenv.FailingWebhook)
	})
	remove()
	f.finish(dryRun, "DryRunSucceeded") // A short outage does not fail it.
}

// checkStopsNothing expects a confirmed restore to report a rejection before it locks the cluster, and then deletes it.
func (f *fixture) checkStopsNothing(name string, spec v1alpha1.EtcdRestoreSpec, cause string) {
	spec.ReplaceClusterID = f.cluster().Status.Identity.ClusterID
	restore := f.request(name, spec)
	f.until(restore, func(ready metav1.Condition) bool {
		return ready.Reason == v1alpha1.FailedCreateReason && strings.Contains(ready.Message, cause)
	})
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
