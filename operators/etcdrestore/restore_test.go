package etcdrestore_test

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/conditions"
	"github.com/metapilot/metapilot/internal/controller/conditions/conditionstest"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
)

// until polls an object, and checks each state that it passes through against the status conventions.
func (f *fixture) until(object conditions.Object, done func(ready metav1.Condition) bool) {
	f.t.Helper()
	etcdtest.Eventually(f.t, func(ctx context.Context) error {
		if err := f.Get(ctx, client.ObjectKeyFromObject(object), object); err != nil {
			return err
		}
		ready := apimeta.FindStatusCondition(object.GetConditions(), v1alpha1.ReadyCondition)
		if ready != nil && ready.ObservedGeneration == object.GetGeneration() {
			if conditionstest.Check(f.t, object); done(*ready) {
				return nil
			}
		}
		return fmt.Errorf("%s is %+v", object.GetName(), ready)
	})
}

func (f *fixture) await(object conditions.Object, reason string) {
	f.t.Helper()
	f.until(object, func(ready metav1.Condition) bool { return ready.Reason == reason })
}

func (f *fixture) patch(object client.Object, patch string) {
	f.t.Helper()
	must(f.t, f.Patch(f.t.Context(), object, client.RawPatch(types.MergePatchType, []byte(patch))))
}

func (f *fixture) request(name string, spec v1alpha1.EtcdRestoreSpec) *v1alpha1.EtcdRestore {
	spec.ClusterRef.Name = clusterName
	restore := &v1alpha1.EtcdRestore{ObjectMeta: meta(fleet, name), Spec: spec}
	f.create(restore)
	return restore
}

// finish waits until a restore has ended and cleaned up, and returns its message.
func (f *fixture) finish(restore *v1alpha1.EtcdRestore, reason string) (message string) {
	f.t.Helper()
	f.until(restore, func(ready metav1.Condition) bool {
		ended := restore.Status.CompletionTime != nil && len(restore.Finalizers) == 0
		if message = ready.Message; ended && ready.Reason != reason {
			f.t.Fatalf("%s has ended with %s: %s; want %s", restore.Name, ready.Reason, message, reason)
		}
		return ended
	})
	return message
}

func (f *fixture) put(value string) int64 {
	f.t.Helper()
	put, err := f.etcd.Client().Put(f.t.Context(), "key", value)
	must(f.t, err)
	return put.Header.Revision
}

func (f *fixture) expect(value string, above int64) {
	f.t.Helper()
	f.member.WaitReady()
	got, err := f.etcd.Client().Get(f.t.Context(), "key")
	must(f.t, err)
	found := ""
	if len(got.Kvs) > 0 {
		found = string(got.Kvs[0].Value)
	}
	id, recorded := fmt.Sprintf("%x", got.Header.ClusterId), f.cluster().Status.Identity
	if found != value || got.Header.Revision <= above || id != recorded.ClusterID || got.Header.Revision < recorded.Revision {
		f.t.Fatalf("cluster %s has %q at revision %d; want %q above %d, and %+v", id, found, got.Header.Revision, value, above, recorded)
	}
}

func (f *fixture) snapshot(backup *v1alpha1.EtcdBackup, revision int64) {
	f.t.Helper()
	token := fmt.Sprint(revision)
	f.patch(backup, `{"metadata": {"annotations": {"reconcile.fluxcd.io/requestedAt": "`+token+`"}}}`)
	f.until(backup, func(metav1.Condition) bool { return backup.Status.LastHandledReconcileAt == token })
	if got := backup.Status.LastSnapshot.Revision; got != revision {
		f.t.Fatalf("the requested snapshot has revision %d, want %d", got, revision)
	}
}

func (f *fixture) secret(namespace, name string) *corev1.Secret {
	f.t.Helper()
	secret := &corev1.Secret{}
	etcdtest.Eventually(f.t, func(ctx context.Context) error {
		return f.Get(ctx, client.ObjectKey{Namespace: namespace, Name: name}, secret)
	})
	return secret
}

func TestBackUpAndRestore(t *testing.T) {
	binary := build(t, "cmd/etcd-agent")
	t.Run("tenant", func(t *testing.T) {
		t.Parallel()
		f := newFixture(t, binary, etcdnames.ForTenant("prod-data"))
		backup := f.startTenant()
		f.checkDrill(backup)
		f.checkRefusals(backup)
		f.checkSecretQuota(backup)
		f.checkRejectedChanges()
		f.checkExactPodQuota(backup)
		f.checkFailingWebhook()
		f.checkPointInTime(backup)
		f.checkCancel()
		must(t, f.Delete(t.Context(), f.statefulSet()))
		tenant := &v1alpha1.TenantCluster{ObjectMeta: meta(fleet, clusterName)}
		f.checkInvalidSpec(tenant, "etcd")
		f.checkTenantFiles(tenant)
		f.checkTenantImage(tenant)
	})
	t.Run("kms", func(t *testing.T) {
		t.Parallel()
		f := newFixture(t, binary, etcdnames.ForTenant("prod-data"))
		plugin := build(t, "internal/testing/kmstest/plugin")
		f.mu.Lock()
		f.node.pluginBinary = plugin
		f.mu.Unlock()
		f.checkKMS(f.startTenant())
	})
	t.Run("standalone", func(t *testing.T) {
		t.Parallel()
		f := newFixture(t, binary, etcdnames.Cluster{Namespace: fleet, Name: clusterName})
		f.createNamespace(fleet, map[string]string{})
		f.create(f.standalone(v1alpha1.InitialDataEmpty))
		f.serveTenant()
		backup := f.startCluster("fleet/prod/first")
		f.checkServedTenant(backup)
		f.checkRebuild(backup)
		f.checkSurvivor()
	})
	t.Run("placement", func(t *testing.T) {
		t.Parallel()
		f := newFixture(t, binary, etcdnames.Cluster{Namespace: fleet, Name: clusterName})
		f.createNamespace(fleet, map[string]string{})
		f.create(f.standalone(v1alpha1.InitialDataEmpty))
		backup := f.startCluster("fleet/prod/first")
		f.checkRejectedRestart()
		f.checkPlacementIsCorrected(backup)
	})
}

func (f *fixture) standalone(initial v1alpha1.InitialData) *v1alpha1.EtcdCluster {
	ec := &v1alpha1.EtcdCluster{ObjectMeta: meta(fleet, clusterName)}
	ec.Spec.Managed = &v1alpha1.ManagedEtcd{Version: etcdtest.Version(f.t), Members: 1, InitialData: initial}
	ec.Spec.Managed.Storage.Size = claim("", "").Spec.Resources.Requests["storage"]
	return ec
}

func (f *fixture) startTenant() *v1alpha1.EtcdBackup {
	f.createNamespace(fleet, map[string]string{})
	f.createTenant(clusterName, f.names.Namespace, "keys")
	f.create(claim(f.names.Namespace, f.names.ClaimName(1)),
		&v1alpha1.EtcdCluster{ObjectMeta: meta(fleet, clusterName), Spec: v1alpha1.EtcdClusterSpec{Tenant: &v1alpha1.TenantEtcd{}}})
	return f.startCluster(f.names.Namespace)
}

func (f *fixture) createTenant(name, namespace, keys string) {
	bundle := meta(namespace, "credentials-bundle")
	bundle.Labels = map[string]string{v1alpha1.TenantLabel: name, v1alpha1.FleetLabel: fleet}
	f.createNamespace(namespace, maps.Clone(bundle.Labels))
	tenant := &unstructured.Unstructured{Object: map[string]any{"spec": map[string]any{"version": "v1.36.3"}}}
	tenant.SetGroupVersionKind(v1alpha1.GroupVersion.WithKind("TenantCluster"))
	tenant.SetNamespace(fleet)
	tenant.SetName(name)
	f.create(tenant, &corev1.Secret{ObjectMeta: bundle, StringData: map[string]string{"bundle": keys}})
	status := client.RawPatch(types.MergePatchType, []byte(`{"status": {"namespace": "`+namespace+`"}}`))
	must(f.t, f.Status().Patch(f.t.Context(), tenant, status))
}

// serveTenant makes the cluster the target of a tenant's migration, until it is rebuilt. The bundle is from a newer
// Kubernetes version than the tenant has.
func (f *fixture) serveTenant() {
	f.createTenant("moved", "moved-data", `{"version":1,"tenant":"moved","kubernetesVersion":"v1.37.0"}`)
	must(f.t, f.Status().Patch(f.t.Context(), f.cluster(), client.RawPatch(types.MergePatchType, []byte(`{"status": {"serves": "moved"}}`))))
}

func (f *fixture) checkServedTenant(backup *v1alpha1.EtcdBackup) {
	f.snapshot(backup, f.put("moved"))
	from := v1alpha1.RestoreFromBackup{Name: backup.Name}
	f.finish(f.request("newer", v1alpha1.EtcdRestoreSpec{Backup: &from, DryRun: true}), "NewerKubernetesVersion")
	if drill := f.runDrill(backup); drill.Reason != "NewerKubernetesVersion" {
		f.t.Errorf("got the drill %+v", drill)
	}

	from.CredentialsOnly = true
	setPaused := func(status string) {
		patch := `{"status": {"conditions": [{"type": "Paused", "status": "` + status + `", "reason": "Test", "message": "",
			"lastTransitionTime": "2026-01-01T00:00:00Z"}]}}`
		tenant := &v1alpha1.TenantCluster{ObjectMeta: meta(fleet, "moved")}
		must(f.t, f.Status().Patch(f.t.Context(), tenant, client.RawPatch(types.MergePatchType, []byte(patch))))
	}
	setPaused("True")
	restore := f.request("keys", v1alpha1.EtcdRestoreSpec{Backup: &from})
	f.until(restore, func(ready metav1.Condition) bool { return ready.Reason == "TenantPaused" })
	setPaused("False")
	f.until(restore, func(ready metav1.Condition) bool {
		return strings.Contains(ready.Message, "waiting for the tenant controller")
	})
	handedOver := f.secret(fleet, "moved-restored-credentials")
	if got := string(handedOver.Data["bundle"]); !strings.Contains(got, `"tenant":"moved"`) {
		f.t.Error("the tenant controller did not get the tenant's bundle")
	}
	must(f.t, f.Delete(f.t.Context(), handedOver))
	f.finish(restore, "CredentialsRestored")
}

func (f *fixture) checkDrill(backup *v1alpha1.EtcdBackup) {
	revision := f.put("drilled")
	f.snapshot(backup, revision)
	drill := f.runDrill(backup)
	if !drill.Succeeded || drill.Revision != revision || drill.Hash == "" || drill.RPO == nil || drill.Duration == nil {
		f.t.Errorf("the drill is %+v, want one that restored revision %d", drill, revision)
	}
}

func (f *fixture) checkRefusals(backup *v1alpha1.EtcdBackup) {
	before := f.cluster()
	id, wrongKey := before.Status.Identity.ClusterID, backup.Spec.Storage
	wrongKey.EncryptionSecretRef = f.createKey("other-key")
	running := map[string]*v1alpha1.EtcdRestore{}
	for reason, spec := range map[string]v1alpha1.EtcdRestoreSpec{
		"ConfirmationRequired": {Empty: true},
		"ClusterHasQuorum":     {Survivor: &v1alpha1.RestoreFromSurvivor{}},
		"WrongKey":             {Backup: &v1alpha1.RestoreFromBackup{Storage: &wrongKey}, ReplaceClusterID: id},
		"OutOfRange":           {Backup: &v1alpha1.RestoreFromBackup{Name: backup.Name, Revision: 999}, ReplaceClusterID: id},
		"DryRunSucceeded":      {Backup: &v1alpha1.RestoreFromBackup{Name: backup.Name}, DryRun: true},
	} {
		running[reason] = f.request(strings.ToLower(reason), spec)
	}
	for reason, restore := range running {
		f.finish(restore, reason)
	}
	if after := f.cluster(); after.ResourceVersion != before.ResourceVersion {
		f.t.Errorf("a refused restore has changed the EtcdCluster to %+v", after.Status)
	}
}

func (f *fixture) checkPointInTime(backup *v1alpha1.EtcdBackup) {
	good, latest := f.put("good"), f.put("bad")
	f.snapshot(backup, latest)
	spec := v1alpha1.EtcdRestoreSpec{
		Backup: &v1alpha1.RestoreFromBackup{Name: backup.Name, Revision: good}, ReplaceClusterID: f.cluster().Status.Identity.ClusterID,
	}
	restore := f.request("undo", spec)
	f.finish(restore, "Restored")
	f.expect("good", latest)
	if got := f.secret(fleet, "prod-restored-credentials").Data["bundle"]; string(got) != "keys" {
		f.t.Errorf("the tenant controller got the bundle %q", got)
	}
	other := claim(f.names.Namespace, f.names.ClaimName(1))
	if err := f.Get(f.t.Context(), client.ObjectKeyFromObject(other), other); err == nil && other.DeletionTimestamp == nil {
		f.t.Error("the volume of the other member was kept")
	}
	f.snapshot(backup, f.put("after")) // The backup goes on with the new cluster.

	must(f.t, f.Delete(f.t.Context(), restore))
	f.finish(f.request("undo", spec), "ClusterChanged")
	f.expect("after", latest)
}

// checkCancel deletes a restore that has locked the cluster.
func (f *fixture) checkCancel() {
	f.mu.Lock()
	restore := f.request("canceled", v1alpha1.EtcdRestoreSpec{Empty: true, ReplaceClusterID: f.cluster().Status.Identity.ClusterID})
	awaitLock := func(held bool) {
		etcdtest.Eventually(f.t, func(context.Context) error {
			if lock := f.cluster().Status.Lock; (lock != nil) != held {
				return fmt.Errorf("the lock is %v", lock)
			}
			return nil
		})
	}
	defer f.mu.Unlock()
	awaitLock(true)
	must(f.t, f.Delete(f.t.Context(), restore))
	awaitLock(false)
	f.expect("after", 0)
}

// checkRebuild loses everything except the storage and its key.
func (f *fixture) checkRebuild(backup *v1alpha1.EtcdBackup) {
	ctx, revision := f.t.Context(), f.put("kept")
	f.snapshot(backup, revision)
	f.mu.Lock()
	f.member.Wipe()
	data := claim(fleet, f.names.ClaimName(0))
	f.patch(data, `{"metadata": {"finalizers": null}}`)
	must(f.t, f.Delete(ctx, data), f.Delete(ctx, f.cluster()), f.Delete(ctx, f.statefulSet()),
		f.Delete(ctx, &corev1.Pod{ObjectMeta: meta(fleet, f.member.Name)}),
		f.Delete(ctx, f.caSecret(f.names.ClientCASecret())), f.Delete(ctx, f.caSecret(f.names.PeerCASecret())))
	f.mu.Unlock()

	f.create(f.standalone(v1alpha1.InitialDataRestore))
	f.await(backup, "WaitingForCluster")
	f.patch(f.cluster(), `{"spec": {"managed": {"extraArgs": [{"name": "quota-backend-bytes", "value": "4096"}]}}}`)
	f.finish(f.request("small", v1alpha1.EtcdRestoreSpec{Backup: &v1alpha1.RestoreFromBackup{Name: backup.Name}, DryRun: true}), "DoesNotFit")
	f.checkInvalidSpec(f.cluster(), "managed")
	f.checkRebuildQuota(backup)
	f.checkStorageClass()
	restore := f.request("rebuild", v1alpha1.EtcdRestoreSpec{Backup: &v1alpha1.RestoreFromBackup{Name: backup.Name}})
	if got := f.secret(fleet, f.names.ClientCASecret()); !bytes.Equal(got.Data["tls.key"], f.etcd.CA.Key) {
		f.t.Fatal("the client CA is not the old one")
	} else if got.Immutable == nil || !*got.Immutable {
		f.t.Error("the restored CA can be edited, unlike the original")
	}
	f.create(f.statefulSet())
	f.finish(restore, "Restored")
	f.expect("kept", revision)
	if id := f.cluster().Status.Identity.ID; id != "fleet/prod/first" {
		f.t.Errorf("the rebuilt cluster has the identity %s", id)
	}
	f.await(backup, "BackedUp")
}

// checkSurvivor loses quorum by adding a voter that never starts. The restarted member then serves only its metrics.
func (f *fixture) checkSurvivor() {
	revision := f.put("survived")
	etcdtest.Eventually(f.t, func(ctx context.Context) error {
		_, err := f.etcd.Client().MemberAdd(ctx, []string{"http://" + etcdtest.Address(f.t)})
		return err
	})
	f.mu.Lock()
	f.member.Stop() // After a kill it could elect itself before it has applied the change.
	f.startMember()
	ec := f.cluster()
	conditions.Set(ec, time.Now(), conditions.Is(v1alpha1.StalledCondition, v1alpha1.QuorumLostReason, ""))
	must(f.t, f.Status().Update(f.t.Context(), ec))
	f.mu.Unlock()

	report, attempt := fmt.Sprintf("from prod-0 at revision %d", revision), 0
	etcdtest.Eventually(f.t, func(context.Context) error { // The member needs a moment to replay its log.
		attempt++
		spec := v1alpha1.EtcdRestoreSpec{Survivor: &v1alpha1.RestoreFromSurvivor{Member: "prod-0"}, DryRun: true}
		if message := f.finish(f.request(fmt.Sprint("dry-run-", attempt), spec), "DryRunSucceeded"); !strings.Contains(message, report) {
			return fmt.Errorf("the dry run reports %q, want %q", message, report)
		}
		return nil
	})
	f.finish(f.request("recover", v1alpha1.EtcdRestoreSpec{Survivor: &v1alpha1.RestoreFromSurvivor{}}), "Restored")
	f.expect("survived", revision)
}
