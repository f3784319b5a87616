package tenantcluster

import (
	"fmt"
	"testing"

	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/tools/events"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/testing/testenv"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/clusterapi"
)

// clusterAPIFixture is a tenant that a Cluster of another name owns. The suite e2e/suites/clusterapi has the real
// manager.
type clusterAPIFixture struct {
	*testing.T
	r  *Reconciler
	tc *v1alpha1.TenantCluster
}

func (f *clusterAPIFixture) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func (f *clusterAPIFixture) apply(manifest string) *unstructured.Unstructured {
	f.Helper()
	u := &unstructured.Unstructured{}
	f.must(yaml.Unmarshal([]byte(manifest), &u.Object))
	u.SetNamespace("default")
	f.must(f.r.Client.Apply(f.Context(), client.ApplyConfigurationFromUnstructured(u), client.FieldOwner("test")))
	return u
}

func (f *clusterAPIFixture) wantPaused(want bool) {
	f.Helper()
	stop, err := f.r.updatePaused(f.Context(), f.tc)
	f.must(err)
	f.must(f.r.Client.Get(f.Context(), client.ObjectKeyFromObject(f.tc), f.tc))
	if stop != want || apimeta.IsStatusConditionTrue(f.tc.Status.Conditions, v1alpha1.PausedCondition) != want {
		f.Fatalf("stop = %t with conditions %v, want %t", stop, f.tc.Status.Conditions, want)
	}
}

func TestClusterAPIContract(t *testing.T) {
	env := testenv.Start(t, testenv.Options{CRDs: []string{"../../charts/metapilot-crds/templates", "testdata/clusterapi"}})
	scheme := runtime.NewScheme()
	utilruntime.Must(clientgoscheme.AddToScheme(scheme))
	utilruntime.Must(v1alpha1.AddToScheme(scheme))
	c, err := client.New(env.Config, client.Options{Scheme: scheme})
	f := &clusterAPIFixture{
		T: t, tc: &v1alpha1.TenantCluster{},
		r: &Reconciler{Client: c, Direct: c, Recorder: &events.FakeRecorder{}, Clock: clock.RealClock{}},
	}
	f.must(err)
	const cluster = "{apiVersion: cluster.x-k8s.io/v1beta2, kind: Cluster, metadata: {name: shop}, spec: {paused: %t}}"
	owner := f.apply(fmt.Sprintf(cluster, true))
	tenant := f.apply("{apiVersion: metapilot.io/v1alpha1, kind: TenantCluster, metadata: {name: cp}, spec: {version: v1.36.3}}")
	f.must(c.Get(t.Context(), client.ObjectKeyFromObject(tenant), f.tc))
	if f.wantPaused(false); len(f.tc.Status.Conditions) > 0 {
		t.Errorf("a tenant without a Cluster has the conditions %v", f.tc.Status.Conditions)
	}

	f.tc.OwnerReferences = []metav1.OwnerReference{{APIVersion: owner.GetAPIVersion(), Kind: "Cluster", Name: "shop", UID: owner.GetUID()}}
	f.must(c.Update(t.Context(), f.tc))
	f.wantPaused(true)
	f.apply(fmt.Sprintf(cluster, false))
	f.wantPaused(false)
	f.tc.Annotations = map[string]string{clusterapi.PausedAnnotation: ""}
	f.wantPaused(true)
	f.checkWaitingRestore()
}

// checkWaitingRestore covers a tenant that is paused while it waits for its first data.
func (f *clusterAPIFixture) checkWaitingRestore() {
	f.tc.Status.Namespace = "tenant-cp"
	f.must(f.r.Client.Status().Update(f.Context(), f.tc))
	ec := &v1alpha1.EtcdCluster{
		Namespace: f.tc.Namespace, Name: f.tc.Name,
		Spec: v1alpha1.EtcdClusterSpec{Tenant: &v1alpha1.TenantEtcd{}},
	}
	f.must(f.r.Client.Create(f.Context(), ec))
	waiting := metav1.Condition{
		Type: v1alpha1.RestoreInProgressCondition, Status: metav1.ConditionTrue, Reason: "Pending", LastTransitionTime: metav1.Now(),
	}
	others := len(f.tc.Status.Conditions)
	for _, restores := range [][]metav1.Condition{{waiting}, nil} {
		ec.Status.Conditions = restores
		f.must(f.r.Client.Status().Update(f.Context(), ec))
		_, err := f.r.monitorPaused(f.Context(), f.tc)
		f.must(err)
		f.must(f.r.Client.Get(f.Context(), client.ObjectKeyFromObject(f.tc), f.tc))
		all := f.tc.Status.Conditions
		if apimeta.IsStatusConditionTrue(all, waiting.Type) != (restores != nil) || len(all) != others+len(restores) {
			f.Errorf("the tenant has the conditions %v, and its EtcdCluster %v", all, restores)
		}
	}
}
