package workload_test

import (
	"context"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	admissionv1 "k8s.io/api/admission/v1"
	admissionregistrationv1 "k8s.io/api/admissionregistration/v1"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
	"github.com/metapilot/metapilot/operators/etcdcluster/workload"
	"github.com/metapilot/metapilot/operators/etcdcluster/workload/plan"
)

// awaitStatefulSetController waits for a sync of the deleted StatefulSet that may still run, and would create its claim
// again. Syncs of one name never overlap, so it waits for that of an empty StatefulSet with the same name.
func (c *cluster) awaitStatefulSetController() {
	c.t.Helper()
	set, labels := &appsv1.StatefulSet{ObjectMeta: c.meta(name)}, map[string]string{"empty": "true"}
	set.Spec.Replicas, set.Spec.Selector, set.Spec.Template.Labels = new(int32(0)), &metav1.LabelSelector{MatchLabels: labels}, labels
	set.Spec.Template.Spec.Containers = []corev1.Container{{Name: "none", Image: "none"}}
	must(c.t, c.client.Create(c.t.Context(), set))
	etcdtest.Eventually(c.t, func(context.Context) error {
		if err := c.get(set); err != nil || set.Status.ObservedGeneration > 0 {
			return err
		}
		return errors.New("the StatefulSet has no status")
	})
	c.remove(set)
}

func testDeletionOfATarget(t *testing.T, c *cluster) {
	source := &v1alpha1.EtcdCluster{ObjectMeta: c.meta("source"), Spec: v1alpha1.EtcdClusterSpec{
		Imported: &v1alpha1.ImportedEtcd{Endpoints: []string{"http://source.invalid:2379"}},
	}}
	must(t, c.client.Create(t.Context(), source))
	must(t, c.client.Status().Patch(t.Context(), source, client.RawPatch(types.MergePatchType,
		[]byte(`{"status": {"gateway": {"backends": [{"cluster": "db", "endpoints": []}]}}}`))))
	target := &v1alpha1.EtcdCluster{ObjectMeta: c.meta(name)}
	deleteTarget := func(policy metav1.DeletionPropagation) {
		c.await(plan.UpToDateReason, "")
		must(t, c.get(target))
		if len(target.Finalizers) == 0 {
			t.Fatal("the cluster has no finalizer, so a deletion could overtake a change of its policy")
		}
		must(t, c.patch(`spec: {managed: {deletionPolicy: Delete}}`))
		must(t, c.client.Delete(t.Context(), target, client.PropagationPolicy(policy)))
		c.await(workload.InUseReason, "the gateway of EtcdCluster source")
		etcdtest.Eventually(t, func(context.Context) error {
			if err := c.get(target); err != nil || len(target.Finalizers) == 1 {
				return err
			}
			return errors.New("garbage collection has not finished")
		})
		c.expectKeys(1)
	}
	c.create(1)
	c.await(plan.UpToDateReason, "")
	c.write()
	deleteTarget(metav1.DeletePropagationBackground)

	must(t, c.patch(`spec: {managed: {deletionPolicy: Retain}}`))
	c.awaitGone(target)
	c.deleteCluster()
	c.create(1)
	deleteTarget(metav1.DeletePropagationForeground) // The StatefulSet is deleted, and has to come back.

	tenant := c.createServedTenant()
	c.await(workload.InUseReason, "the gateway of TenantCluster shop")
	c.remove(source)
	must(t, c.patch(`spec: {maintenance: {paused: true}}`)) // The next status is from after the source's deletion.
	c.await(workload.InUseReason, "the gateway of TenantCluster shop")
	c.expectKeys(1)

	routes := &corev1.ConfigMap{ObjectMeta: c.meta("db-gateway")} // It has no owner, as if garbage collection were late.
	routes.Labels = map[string]string{v1alpha1.EtcdClusterLabel: name}
	must(t, c.client.Create(t.Context(), routes))
	c.remove(tenant)
	c.awaitGone(target, &corev1.PersistentVolumeClaim{ObjectMeta: c.meta("data-db-0")})
	if err := c.get(routes); !apierrors.IsNotFound(err) {
		t.Errorf("a new cluster could adopt the gateway's routes: %v", err)
	}
}

func (c *cluster) createServedTenant() *v1alpha1.TenantCluster {
	t := c.t
	tenant := &v1alpha1.TenantCluster{ObjectMeta: c.meta("shop")}
	must(t, c.client.Patch(t.Context(), tenant, client.RawPatch(types.ApplyPatchType,
		[]byte(`{apiVersion: metapilot.io/v1alpha1, kind: TenantCluster, metadata: {name: shop}, spec: {version: v1.36.3}}`)),
		client.FieldOwner("test")))
	must(t, c.client.Status().Patch(t.Context(), tenant, client.RawPatch(types.MergePatchType, []byte(`{"status": {"etcd": {"servedBy": "db"}}}`))))
	return tenant
}

func testLostTarget(t *testing.T, c *cluster) {
	routes := &corev1.ConfigMap{ObjectMeta: c.meta("source-gateway"), Data: map[string]string{"config.json": `{
		"version": 1, "endpoints": ["https://source:2379"],
		"routing": {"backends": [{"name": "to-db", "endpoints": ["https://db:2379"]}], "routes": [{"backend": "to-db"}]}}`}}
	routes.Labels = map[string]string{"app.kubernetes.io/name": "etcd-gateway", v1alpha1.EtcdClusterLabel: "source"}
	must(t, c.client.Create(t.Context(), routes))
	etcdtest.Eventually(t, func(ctx context.Context) error { return c.cache.Get(ctx, client.ObjectKeyFromObject(routes), routes) })
	c.create(1)
	c.await(plan.CAUnavailableReason, "source-gateway routes clients to it")
	tenant := c.createServedTenant()
	c.await(plan.CAUnavailableReason, "TenantCluster shop routes clients to it")
	if err := c.get(&appsv1.StatefulSet{ObjectMeta: c.meta(name)}); !apierrors.IsNotFound(err) {
		t.Errorf("the cluster was started: %v", err)
	}
	c.remove(routes, tenant)
	c.await(plan.UpToDateReason, "")
}

// claimGate is an admission webhook that delays the creation of claims in one namespace until open is called.
type claimGate struct {
	active, holding atomic.Bool
	opened          chan struct{}
	open            func()
}

func (g *claimGate) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var review admissionv1.AdmissionReview
	if err := json.NewDecoder(r.Body).Decode(&review); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	if g.active.Store(true); !*review.Request.DryRun {
		g.holding.Store(true)
		<-g.opened
	}
	review.Response = &admissionv1.AdmissionResponse{UID: review.Request.UID, Allowed: true}
	_ = json.NewEncoder(w).Encode(review) // The API server admits the claim after an error too.
}

func (c *cluster) delayClaims() *claimGate {
	g := &claimGate{opened: make(chan struct{})}
	g.open = sync.OnceFunc(func() { close(g.opened) })
	server := httptest.NewTLSServer(g)
	c.t.Cleanup(func() { g.open(); server.Close() })

	hook := &admissionregistrationv1.ValidatingWebhookConfiguration{}
	probe := &corev1.PersistentVolumeClaim{ObjectMeta: c.meta("probe")}
	must(c.t, yaml.UnmarshalStrict(fmt.Appendf(nil, `
metadata: {name: %[1]s}
webhooks:
- name: claims.metapilot.io
  clientConfig: {url: %[2]q}
  namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: %[1]s}}
  rules: [{apiGroups: [""], apiVersions: [v1], resources: [persistentvolumeclaims], operations: [CREATE]}]
  admissionReviewVersions: [v1]
  sideEffects: None
  failurePolicy: Ignore
  timeoutSeconds: 30`, c.names.Namespace, server.URL), hook))
	hook.Webhooks[0].ClientConfig.CABundle = pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})
	must(c.t, c.client.Create(c.t.Context(), hook))
	must(c.t, yaml.UnmarshalStrict([]byte(`{accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}`), &probe.Spec))
	etcdtest.Eventually(c.t, func(ctx context.Context) error {
		if err := c.client.Create(ctx, probe.DeepCopy(), client.DryRunAll); err != nil || g.active.Load() {
			return err
		}
		return errors.New("the API server does not call the webhook yet")
	})
	return g
}

// The cluster is deleted while the StatefulSet controller is in the middle of creating a claim.
func testDeletionDuringClaimCreation(t *testing.T, c *cluster) {
	gate := c.delayClaims()
	c.create(1)
	must(t, c.patch(`spec: {managed: {deletionPolicy: Delete}}`))
	c.await(plan.ProgressingReason, "waiting for the members to start")
	etcdtest.Eventually(t, func(context.Context) error {
		if !gate.holding.Load() {
			return errors.New("the StatefulSet controller is not creating a claim")
		}
		return nil
	})

	ec := &v1alpha1.EtcdCluster{ObjectMeta: c.meta(name)}
	must(t, c.client.Delete(t.Context(), ec))
	etcdtest.Eventually(t, func(context.Context) error {
		err := c.get(ec)
		got := apimeta.FindStatusCondition(ec.Status.Conditions, v1alpha1.WorkloadReadyCondition)
		if err == nil && !strings.Contains(got.Message, "to scale to 0") {
			return fmt.Errorf("the deletion has neither ended nor started to wait: %v", got)
		}
		return client.IgnoreNotFound(err)
	})
	gate.open()
	c.awaitGone(ec)
	c.awaitStatefulSetController()
	if err := c.get(&corev1.PersistentVolumeClaim{ObjectMeta: c.meta("data-db-0")}); !apierrors.IsNotFound(err) {
		t.Errorf("the claim has outlived its cluster, or cannot be read: %v", err)
	}
}
