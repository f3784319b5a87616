package tenantcluster_test

import (
	"bytes"
	"fmt"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// hosted is a tenant on an API server without nodes. The test stands in for the kubelet and the etcd controllers.
type hosted struct {
	*testing.T
	c    client.Client
	tc   *v1alpha1.TenantCluster
	home string // the tenant's namespace
}

func submitTenant(t *testing.T, c client.Client, fleet, name string, spec map[string]any) *hosted {
	t.Helper()
	h := &hosted{T: t, c: c, tc: &v1alpha1.TenantCluster{Namespace: fleet, Name: name}}
	h.must(client.IgnoreAlreadyExists(c.Create(t.Context(), &corev1.Namespace{Name: fleet})))
	manifest := minimal(name)
	manifest.SetNamespace(fleet)
	overlay(manifest.Object, map[string]any{"spec": spec})
	h.must(c.Create(t.Context(), manifest))
	h.await(fleet, name, h.tc, func() bool { return len(h.tc.Status.Conditions) > 0 })
	return h
}

// initializedTenant takes a new tenant through its bootstrap.
func initializedTenant(t *testing.T, c client.Client, name string, spec map[string]any) *hosted {
	t.Helper()
	h := submitTenant(t, c, "default", name, spec)
	h.awaitNamespace()
	h.await(h.home, "etcd-0", &corev1.Pod{}, nil)
	if !h.exists(h.home, "etcd-bootstrap", &corev1.ConfigMap{}) || h.exists(h.home, plan.APIServer, &appsv1.Deployment{}) {
		t.Fatal("a new etcd must have its bootstrap ConfigMap and no client")
	}
	h.patchStatus(h.home, "etcd-0", &corev1.Pod{}, `{"phase":"Running","conditions":[{"type":"Ready","status":"True"}]}`)
	h.await(h.home, plan.APIServer, &appsv1.Deployment{}, nil)
	h.mustNotBootstrap()
	h.await(h.home, v1alpha1.CredentialsBundleSecret, &corev1.Secret{}, nil)
	h.await("default", plan.KubeconfigSecret(name), &corev1.Secret{}, nil)
	h.await("default", name, h.tc, func() bool { return h.tc.Status.Identity != nil })
	if id := h.tc.Spec.Identity; id == nil || id.Namespace != h.home || len(id.Credentials) != 5 {
		t.Fatalf("spec.identity is %+v", id)
	}
	return h
}

func (h *hosted) must(err error) {
	h.Helper()
	if err != nil {
		h.Fatal(err)
	}
}

func (h *hosted) exists(namespace, name string, into client.Object) bool {
	h.Helper()
	err := h.c.Get(h.Context(), client.ObjectKey{Namespace: namespace, Name: name}, into)
	h.must(client.IgnoreNotFound(err))
	return !apierrors.IsNotFound(err)
}

// await waits for an object to exist and, if done is not nil, to satisfy it.
func (h *hosted) await(namespace, name string, into client.Object, done func() bool) {
	h.Helper()
	eventually(h.T, func() string {
		if !h.exists(namespace, name, into) || done != nil && !done() {
			return fmt.Sprintf("%T %s/%s is not as expected: %+v", into, namespace, name, into)
		}
		return ""
	})
}

func (h *hosted) awaitGone(namespace, name string, into client.Object) {
	h.Helper()
	eventually(h.T, func() string {
		if h.exists(namespace, name, into) {
			return fmt.Sprintf("%T %s/%s is still there: %+v", into, namespace, name, into)
		}
		return ""
	})
}

func (h *hosted) awaitNamespace() {
	h.Helper()
	h.await(h.tc.Namespace, h.tc.Name, h.tc, func() bool { return h.tc.Status.Namespace != "" })
	h.home = h.tc.Status.Namespace
}

func (h *hosted) awaitStalled(texts ...string) {
	h.Helper()
	awaitCondition(h.T, h.c, h.tc, v1alpha1.StalledCondition, texts...)
}

func (h *hosted) patchStatus(namespace, name string, object client.Object, status string) {
	h.Helper()
	h.await(namespace, name, object, nil)
	h.must(h.c.Status().Patch(h.Context(), object, client.RawPatch(types.MergePatchType, []byte(`{"status":`+status+`}`))))
}

func (h *hosted) patch(object client.Object, patch string) {
	h.Helper()
	h.must(h.c.Patch(h.Context(), object, client.RawPatch(types.MergePatchType, []byte(patch))))
}

func (h *hosted) delete() {
	h.Helper()
	h.must(h.c.Delete(h.Context(), h.tc))
	h.awaitGone(h.tc.Namespace, h.tc.Name, &v1alpha1.TenantCluster{})
}

func (h *hosted) mustNotBootstrap() {
	h.Helper()
	if h.exists(h.home, "etcd-bootstrap", &corev1.ConfigMap{}) {
		h.Fatal("an initialized tenant may bootstrap")
	}
}

func (h *hosted) caKey() []byte { return secretOf(h.T, h.c, h.home, plan.CA).Data["tls.key"] }

func (h *hosted) kubeconfig() []byte {
	return secretOf(h.T, h.c, h.tc.Namespace, plan.KubeconfigSecret(h.tc.Name)).Data["value"]
}

func (h *hosted) bundle() []byte {
	return secretOf(h.T, h.c, h.home, v1alpha1.CredentialsBundleSecret).Data[v1alpha1.CredentialsBundleKey]
}

// handOver does what an EtcdRestore does with the bundle of a backup.
func (h *hosted) handOver(bundle []byte) {
	h.Helper()
	s := &corev1.Secret{Data: map[string][]byte{v1alpha1.CredentialsBundleKey: bundle}}
	s.Namespace, s.Name, s.Labels = h.tc.Namespace, v1alpha1.RestoredCredentialsSecret(h.tc.Name), plan.Labels(h.tc)
	h.must(client.IgnoreNotFound(h.c.Delete(h.Context(), s)))
	h.must(h.c.Create(h.Context(), s))
}

// awaitRebuilt checks a tenant that has its old CA back, and waits for its data.
func (h *hosted) awaitRebuilt(caKey []byte, reason string) {
	h.Helper()
	h.awaitGone(h.tc.Namespace, v1alpha1.RestoredCredentialsSecret(h.tc.Name), &corev1.Secret{})
	h.awaitStalled("True "+reason, "EtcdRestore")
	set := &appsv1.StatefulSet{}
	h.await(h.home, plan.Etcd, set, nil)
	h.mustNotBootstrap()
	if *set.Spec.Replicas != 0 || !bytes.Equal(h.caKey(), caKey) {
		h.Errorf("etcd has %d replicas, want none; the CA is the old one: %t", *set.Spec.Replicas, bytes.Equal(h.caKey(), caKey))
	}
}

func retainedTenantIsAdopted(t *testing.T, c client.Client) {
	old := initializedTenant(t, c, "retained", map[string]any{"deletionPolicy": "Retain"})
	caKey, kubeconfig, pod := old.caKey(), old.kubeconfig(), &corev1.Pod{}
	old.await(old.home, "etcd-0", pod, nil)
	old.delete()
	if ca := secretOf(t, c, old.home, plan.CA); len(ca.Finalizers) > 0 {
		t.Error("a finalizer would block the deletion of the retained namespace")
	}

	h := submitTenant(t, c, "default", "retained", nil)
	h.awaitNamespace()
	h.await("default", "retained", h.tc, func() bool { return h.tc.Status.Identity != nil })
	awaitCondition(t, c, h.tc, v1alpha1.ReconcilingCondition, "True APIServerNotReady")
	h.mustNotBootstrap()
	same := &corev1.Pod{}
	h.await(old.home, "etcd-0", same, nil)
	if h.home != old.home || !bytes.Equal(h.caKey(), caKey) || !bytes.Equal(h.kubeconfig(), kubeconfig) || same.UID != pod.UID {
		t.Errorf("adopting %s as %s changed the CA, the kubeconfig or etcd's pod", old.home, h.home)
	}
}

func foreignNamespaceIsRefused(t *testing.T, c client.Client) {
	owner := initializedTenant(t, c, "shared", nil)
	byIdentity := submitTenant(t, c, "other", "shared", map[string]any{"identity": map[string]any{"namespace": owner.home}})
	byIdentity.awaitStalled("True NamespaceNotOwned", owner.home)
	byBundle := submitTenant(t, c, "third", "shared", map[string]any{"initialData": "Restore"})
	byBundle.handOver(bytes.Replace(owner.bundle(), []byte(`"fleet":"default"`), []byte(`"fleet":"third"`), 1))
	byBundle.awaitStalled("True RestoredCredentialsRejected", owner.home)
	for _, h := range []*hosted{byIdentity, byBundle} {
		if h.tc.Status.Namespace != "" || h.exists(h.tc.Namespace, "shared-kubeconfig", &corev1.Secret{}) {
			t.Errorf("%s got namespace %q or a kubeconfig", h.tc.Namespace, h.tc.Status.Namespace)
		}
		h.delete()
	}
	ns := &corev1.Namespace{}
	owner.await("", owner.home, ns, nil)
	if ns.DeletionTimestamp != nil || ns.Labels[v1alpha1.FleetLabel] != "default" || len(secretOf(t, c, owner.home, plan.CA).Finalizers) == 0 {
		t.Errorf("the owner's namespace or CA was changed: %+v", ns.ObjectMeta)
	}
}

func lostNamespaceIsRebuilt(t *testing.T, c client.Client) {
	h := initializedTenant(t, c, "lost", nil)
	caKey, kubeconfig, bundle := h.caKey(), h.kubeconfig(), h.bundle()
	h.must(c.Delete(t.Context(), &corev1.Namespace{Name: h.home}))
	h.awaitStalled("True NamespaceLost", "EtcdRestore")
	h.handOver(bundle[:len(bundle)/2])
	h.awaitStalled("True RestoredCredentialsRejected", "not a credentials bundle")
	if h.exists("", h.home, &corev1.Namespace{}) {
		t.Error("the namespace was recreated without credentials")
	}
	h.handOver(bundle)
	h.awaitRebuilt(caKey, v1alpha1.DataLostReason)
	if !bytes.Equal(h.kubeconfig(), kubeconfig) {
		t.Error("the kubeconfig was overwritten")
	}
}

func tenantIsRebuiltFromBundle(t *testing.T, c client.Client) {
	old := initializedTenant(t, c, "rebuilt", nil)
	caKey, bundle := old.caKey(), old.bundle()
	old.delete()
	if old.exists("default", "rebuilt", &v1alpha1.EtcdCluster{}) {
		t.Error("the EtcdCluster has outlived its tenant")
	}
	h := submitTenant(t, c, "default", "rebuilt", map[string]any{"initialData": "Restore"})
	h.awaitStalled("True WaitingForRestore")
	h.await("default", "rebuilt", &v1alpha1.EtcdCluster{}, nil)
	h.handOver(bundle)
	if h.awaitNamespace(); h.home != old.home {
		t.Fatalf("the tenant is rebuilt in %s, want %s", h.home, old.home)
	}
	h.awaitRebuilt(caKey, v1alpha1.WaitingForRestoreReason)

	// A restore may wait for the spec, so the tenant must not just point back at the restore.
	h.patch(h.tc, `{"spec":{"etcd":{"files":[{"path":"/etc/crl","secret":{"name":"absent","key":"crl"}}]}}}`)
	h.awaitStalled("True FileMissing", "absent")
	h.patch(h.tc, `{"spec":{"etcd":{"files":null}}}`)
	h.awaitStalled("True WaitingForRestore")
}

// destroy deletes a Secret in spite of its finalizer, which the operator keeps putting back.
func (h *hosted) destroy(name string) {
	h.Helper()
	s := secretOf(h.T, h.c, h.home, name)
	h.must(h.c.Delete(h.Context(), s))
	h.must(client.IgnoreNotFound(h.c.Patch(h.Context(), s, client.RawPatch(types.MergePatchType, []byte(`{"metadata":{"finalizers":null}}`)))))
}

func lostCredentialsAreNotReplaced(t *testing.T, c client.Client) {
	h := initializedTenant(t, c, "keys", nil)
	caKey, kubeconfig, recorded := h.caKey(), h.kubeconfig(), h.tc.Spec.Identity.Credentials[plan.CA]

	// While the namespace is not labeled as the tenant's, the operator leaves it alone, as if it were down.
	ns := &corev1.Namespace{Name: h.home}
	lose := func(secrets ...string) {
		h.patch(ns, `{"metadata":{"labels":{"`+v1alpha1.FleetLabel+`":"elsewhere"}}}`)
		h.awaitStalled("True NamespaceNotOwned")
		for _, name := range secrets {
			h.destroy(name)
		}
		h.patch(ns, `{"metadata":{"labels":{"`+v1alpha1.FleetLabel+`":"default"}}}`)
	}
	lose(plan.CA)
	h.await(h.home, plan.CA, &corev1.Secret{}, nil)
	if !bytes.Equal(h.caKey(), caKey) {
		t.Fatal("the CA was not restored from the bundle")
	}
	lose(plan.CA, v1alpha1.CredentialsBundleSecret)
	h.awaitStalled("True CredentialsLost", "credentialsOnly", v1alpha1.RegenerateCredentialsAnnotation+"=ca")
	if h.exists(h.home, plan.CA, &corev1.Secret{}) || !bytes.Equal(h.kubeconfig(), kubeconfig) {
		t.Fatal("the CA or the kubeconfig was replaced")
	}

	h.patch(h.tc, `{"metadata":{"annotations":{"`+v1alpha1.RegenerateCredentialsAnnotation+`":"ca"}}}`)
	after := &v1alpha1.TenantCluster{}
	h.await("default", "keys", after, func() bool { return after.Spec.Identity.Credentials[plan.CA] != recorded })
	if len(after.Annotations) > 0 || bytes.Equal(h.caKey(), caKey) {
		t.Errorf("after a new CA was requested, the annotations are %v", after.Annotations)
	}
	h.awaitStalled("absent")
}

func workloadFollowsEtcdCluster(t *testing.T, c client.Client) {
	h := initializedTenant(t, c, "follows", nil)
	before, set := &appsv1.StatefulSet{}, &appsv1.StatefulSet{}
	h.await(h.home, plan.Etcd, before, nil)
	h.patch(h.tc, `{"spec":{"etcd":{"members":5,"storage":{"size":"16Gi"}}}}`)
	h.patchStatus("default", "follows", &v1alpha1.EtcdCluster{}, `{"replicas":2}`)
	h.await(h.home, plan.Etcd, set, func() bool { return *set.Spec.Replicas == 2 })
	size := set.Spec.VolumeClaimTemplates[0].Spec.Resources.Requests[corev1.ResourceStorage]
	if hash := plan.HashAnnotation; set.Spec.Template.Annotations[hash] != before.Spec.Template.Annotations[hash] ||
		!size.Equal(resource.MustParse("8Gi")) {
		t.Errorf("scaling changed the pod or claim template: %+v", set.Spec)
	}

	h.patchStatus("default", "follows", &v1alpha1.EtcdCluster{}, `{"conditions":[{"type":"Stalled","status":"True",
		"reason":"NoSpace","message":"raise the quota","lastTransitionTime":"2026-01-01T00:00:00Z"}]}`)
	h.awaitStalled("True NoSpace", "raise the quota")

	h.patch(h.tc, `{"spec":{"etcd":{"extraArgs":[{"name":"no-such-flag","value":"1"}]}}}`)
	h.awaitStalled("True InvalidExtraArgs")
	h.patchStatus("default", "follows", &v1alpha1.EtcdCluster{}, `{"replicas":0,"lock":{"kind":"EtcdRestore","name":"r","uid":"1"}}`)
	h.await(h.home, plan.Etcd, set, func() bool { return *set.Spec.Replicas == 0 })
	awaitCondition(t, c, h.tc, v1alpha1.AvailableCondition, "False EtcdRestoring")
}

func deletionWaitsForBackup(t *testing.T, c client.Client) {
	h := initializedTenant(t, c, "saved", map[string]any{"deletionPolicy": "BackupAndDelete"})
	h.must(c.Delete(t.Context(), h.tc))
	h.awaitStalled("True FinalBackupFailed", "no EtcdBackup")
	backup := &v1alpha1.EtcdBackup{
		Namespace: "default", Name: "saved",
		Spec: v1alpha1.EtcdBackupSpec{
			ClusterRef: v1alpha1.EtcdClusterRef{Name: "saved"},
			Storage:    v1alpha1.BackupStorage{Volume: &v1alpha1.VolumeStorage{ClaimName: "backups"}},
		},
	}
	h.must(c.Create(t.Context(), backup))
	h.patch(h.tc, `{"metadata":{"annotations":{"reconcile.fluxcd.io/requestedAt":"now"}}}`)
	awaitCondition(t, c, h.tc, v1alpha1.ReconcilingCondition, "True FinalBackupPending")
	ns := &corev1.Namespace{}
	if !h.exists("", h.home, ns) || ns.DeletionTimestamp != nil || !h.exists("default", "saved", &v1alpha1.EtcdCluster{}) {
		t.Fatal("the deletion did not wait for the snapshot")
	}
	h.await("default", "saved", backup, nil)
	h.patchStatus("default", "saved", backup, fmt.Sprintf(
		`{"lastHandledReconcileAt":%q,"lastSnapshot":{"time":"2026-01-01T00:00:00Z","revision":9}}`,
		backup.Annotations["reconcile.fluxcd.io/requestedAt"]))
	h.awaitGone("default", "saved", &v1alpha1.TenantCluster{})
	h.awaitGone("", h.home, ns)
}
