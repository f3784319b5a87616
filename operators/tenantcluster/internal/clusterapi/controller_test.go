package clusterapi

import (
	"encoding/json"
	"fmt"
	"os/exec"
	"path/filepath"
	"testing"

	apimeta "k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/testing/testenv"
)

const checkout = "../../../../"

// fixture has Cluster API's CRDs. The suite e2e/suites/clusterapi also has its controllers.
type fixture struct {
	*testing.T
	r  *Reconciler
	tc *v1alpha1.TenantCluster
}

func (f *fixture) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func (f *fixture) apply(format string, args ...any) *unstructured.Unstructured {
	f.Helper()
	u := &unstructured.Unstructured{}
	f.must(yaml.Unmarshal(fmt.Appendf(nil, format, args...), &u.Object))
	u.SetNamespace("default")
	f.must(f.r.Client.Apply(f.Context(), client.ApplyConfigurationFromUnstructured(u), client.FieldOwner("test"), client.ForceOwnership))
	return u
}

func (f *fixture) applyCluster(controlPlane, more string) {
	f.Helper()
	f.apply(`{apiVersion: cluster.x-k8s.io/v1beta2, kind: Cluster, metadata: {name: shop}, spec: {
  controlPlaneRef: {apiGroup: metapilot.io, kind: TenantCluster, name: %s},
  infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: LocalCluster, name: shop}, %s}}`, controlPlane, more)
}

// reconcile reads the tenant and the given objects again afterwards.
func (f *fixture) reconcile(objects ...client.Object) {
	f.Helper()
	_, err := f.r.Reconcile(f.Context(), reconcile.Request{NamespacedName: client.ObjectKeyFromObject(f.tc)})
	f.must(err)
	for _, object := range append(objects, f.tc) {
		f.must(f.r.Client.Get(f.Context(), client.ObjectKeyFromObject(object), object))
	}
}

func (f *fixture) wantReason(want string) {
	f.Helper()
	f.reconcile()
	got := ""
	if c := apimeta.FindStatusCondition(f.tc.Status.Conditions, endpointCondition); c != nil {
		got = c.Reason
	}
	if got != want {
		f.Errorf("the conditions are %v, want the reason %q", f.tc.Status.Conditions, want)
	}
}

func TestOnAPIServer(t *testing.T) {
	f := &fixture{T: t, tc: &v1alpha1.TenantCluster{}}
	download := exec.CommandContext(t.Context(), "go", "mod", "download", "-json", "sigs.k8s.io/cluster-api")
	download.Dir = checkout + "e2e/components/cluster-api"
	out, err := download.Output()
	f.must(err)
	var module struct{ Dir string }
	f.must(json.Unmarshal(out, &module))
	crds := filepath.Join(module.Dir, "core/config/crd/bases/cluster.x-k8s.io_")
	env := testenv.Start(t, testenv.Options{CRDs: []string{
		crds + "clusters.yaml", crds + "machinesets.yaml", checkout + "e2e/scenario/capi/provider.yaml",
		checkout + "charts/metapilot-crds/templates/metapilot.io_tenantclusters.yaml",
	}})
	scheme := runtime.NewScheme()
	f.must(v1alpha1.AddToScheme(scheme))
	c, err := client.New(env.Config, client.Options{Scheme: scheme})
	f.must(err)
	f.r = &Reconciler{Client: c, Direct: c, Recorder: &events.FakeRecorder{}}
	f.tc.Namespace, f.tc.Name = "default", "cp"
	f.apply(`{apiVersion: metapilot.io/v1alpha1, kind: TenantCluster,
  metadata: {name: cp, ownerReferences: [{apiVersion: cluster.x-k8s.io/v1beta2, kind: Cluster, name: shop, uid: a}]},
  spec: {version: v1.36.3, controlPlaneEndpoint: {host: shop.example.org, port: 443}, expose: {extraSANs: ["*.proxy.example.org"]}}}`)

	f.wantReason("")
	f.applyCluster("another", "")
	f.wantReason("")
	f.applyCluster("cp", "paused: true")
	f.wantReason("")
	f.endpointIsFilledAndCompared()
	f.checksAreSkippedWhileTheUpgradeWaits()
	f.tc.OwnerReferences = nil
	f.must(c.Update(t.Context(), f.tc))
	f.wantReason("")
}

func (f *fixture) endpointIsFilledAndCompared() {
	f.applyCluster("cp", "")
	f.wantReason(reasonWaiting)
	f.r.Manage = true
	f.wantReason(reasonNotUpdated)
	for host, want := range map[string]string{"": "shop.example.org:443", "lb.example.org": "lb.example.org:6443"} {
		infrastructure := f.apply(`{apiVersion: infrastructure.cluster.x-k8s.io/v1, kind: LocalCluster, metadata: {name: shop},
  spec: {controlPlaneEndpoint: {host: %q, port: 6443}}}`, host)
		f.reconcile(infrastructure)
		if got := endpointOf(infrastructure).HostPort(); got != want {
			f.Errorf("the infrastructure has the endpoint %s, want %s", got, want)
		}
	}
	for endpoint, want := range map[string]string{
		"host: lb.example.org, port: 443":       reasonMismatch,
		"host: shop.example.org, port: 6443":    reasonMismatch,
		"host: shop.example.org, port: 443":     reasonMatches,
		"host: a.proxy.example.org, port: 6443": reasonMatches,
	} {
		f.applyCluster("cp", "controlPlaneEndpoint: {"+endpoint+"}")
		f.wantReason(want)
	}
}

func (f *fixture) checksAreSkippedWhileTheUpgradeWaits() {
	for i, test := range []struct{ cluster, version, annotations, waiting, upgrading string }{
		{"shop", "v1.35.4", "", "ControlPlaneIsStable,KubeadmVersionSkew,ControlPlaneVersionSkew", ""},
		{"shop", "v1.35.1", "", "ControlPlaneIsStable,KubeadmVersionSkew", ""},
		{"shop", "v1.34.0", "", "ControlPlaneIsStable", ""},
		{"shop", "v1.36.3", "", "", ""},
		{"shop", "latest", "", "", ""},
		{"shop", "v1.35.4", skipAnnotation + ": All", "All", "All"},
		{"other", "v1.35.4", "", "", ""},
	} {
		set := f.apply(`{apiVersion: cluster.x-k8s.io/v1beta2, kind: MachineSet,
  metadata: {name: set-%[1]d, labels: {cluster.x-k8s.io/cluster-name: %[2]s}, annotations: {%[3]s}},
  spec: {clusterName: %[2]s, selector: {}, template: {spec: {clusterName: %[2]s, version: %[4]s,
    bootstrap: {dataSecretName: a}, infrastructureRef: {apiGroup: example.org, kind: MachineTemplate, name: a}}}}}`,
			i, test.cluster, test.annotations, test.version)
		expect := func(phase v1alpha1.UpgradePhase, want string) {
			f.tc.Status.Version = "v1.35.4"
			f.tc.Status.Upgrade = &v1alpha1.UpgradeStatus{Phase: phase, PhaseStartedAt: f.tc.CreationTimestamp}
			f.must(f.r.Client.Status().Update(f.Context(), f.tc))
			f.reconcile(set)
			if got := set.GetAnnotations(); got[skipAnnotation] != want || want == "" && len(got) > 0 {
				f.Errorf("%+v has the annotations %v in phase %s", test, got, phase)
			}
		}
		expect(v1alpha1.UpgradeQueued, test.waiting)
		expect(v1alpha1.UpgradeAPIServers, test.upgrading)
	}
}
