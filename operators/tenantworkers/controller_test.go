package tenantworkers

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	discoveryv1 "k8s.io/api/discovery/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/credentials/pki"
	tenantplan "github.com/metapilot/metapilot/operators/tenantcluster/plan"
	"github.com/metapilot/metapilot/operators/tenantworkers/plan"
)

// TestOnAControlPlane follows one tenant; each step builds on the previous ones.
func TestOnAControlPlane(t *testing.T) {
	f := newFixture(t)
	for _, step := range []struct {
		name string
		run  func(*testing.T, *fixture)
	}{
		{"hand-made objects are left alone", testHandMade},
		{"a node joins and renews its certificate", testJoin},
		{"the endpoint is taken over after the rollout", testEndpoint},
		{"built-in add-ons are applied", testBuiltins},
		{"budgets need two nodes, and yield to a user's", testBudgets},
		{"drift is repaired", testRepair},
		{"an outage withdraws the last result", testOutage},
		{"referenced add-ons are applied and pruned", testReferenced},
		{"labeled objects and managed Secrets are not read", testUntrusted},
		{"a CA bundle is reported once pods have it", testBundle},
		{"disabled add-ons are deleted", testDisable},
		{"objects that stay do not block pruning", testPruneBehindKeptObjects},
	} {
		if !t.Run(step.name, func(t *testing.T) { step.run(t, f) }) {
			return
		}
	}
}

func wantContains(t *testing.T, text, part string) {
	t.Helper()
	if !strings.Contains(text, part) {
		t.Errorf("%q does not contain %q", text, part)
	}
}

func testHandMade(t *testing.T, f *fixture) {
	f.create(t, `{apiVersion: v1, kind: ConfigMap, metadata: {name: kubelet-config, namespace: kube-system}, data: {kubelet: mine}}`)
	wantContains(t, f.await(t, plan.Bootstrap, v1alpha1.AddonUnmanaged), "ConfigMap kube-system/kubelet-config")
	mine := get(t, f, "kube-system", "kubelet-config", &corev1.ConfigMap{})
	if mine.Data["kubelet"] != "mine" || len(mine.Labels) > 0 {
		t.Errorf("it was changed: %+v", mine)
	}
	mine.Labels = map[string]string{plan.AddonLabel: plan.Bootstrap}
	must(t, f.Update(t.Context(), mine))
	f.await(t, plan.Bootstrap, v1alpha1.AddonReady)
	wantContains(t, get(t, f, "kube-system", "kubelet-config", mine).Data["kubelet"], "10.0.0.10")
}

func testEndpoint(t *testing.T, f *fixture) {
	f.create(t, `
apiVersion: discovery.k8s.io/v1
kind: EndpointSlice
metadata: {name: kubernetes, namespace: default}
addressType: IPv6
endpoints: [{addresses: ["2001:db8::1"]}]`)
	f.await(t, plan.Endpoint, v1alpha1.AddonUnmanaged)
	f.wantExists(t, "default", "kubernetes", &corev1.Endpoints{}, false) //nolint:staticcheck // Old clients read them.
	pod := get(t, f, tenantNamespace, "api", &corev1.Pod{})
	pod.Annotations = map[string]string{tenantplan.ManagedEndpointAnnotation: "true"}
	must(t, f.Update(t.Context(), pod))
	f.await(t, plan.Endpoint, v1alpha1.AddonReady)

	addresses := f.dns["localhost"]
	delete(f.dns, "localhost")
	wantContains(t, f.await(t, plan.Endpoint, v1alpha1.AddonFailed), "does not exist")
	f.dns["localhost"] = addresses
	slice := get(t, f, "default", "kubernetes", &discoveryv1.EndpointSlice{})
	got := fmt.Sprint(len(slice.Endpoints), slice.Endpoints[0].Addresses, " localhost:", *slice.Ports[0].Port)
	if want := "1 [192.0.2.10] " + f.endpoint; got != want {
		t.Errorf("endpoints: %s, want %s", got, want)
	}
}

func testBuiltins(t *testing.T, f *fixture) {
	f.create(t, `{apiVersion: v1, kind: ConfigMap, metadata: {name: coredns, namespace: kube-system}}`)
	f.setWorkers(t, &v1alpha1.Workers{})
	wantContains(t, f.await(t, plan.CoreDNS, v1alpha1.AddonFailed), "ConfigMap kube-system/coredns")
	f.wantExists(t, "kube-system", "coredns", &appsv1.Deployment{}, false)
	must(t, f.Delete(t.Context(), get(t, f, "kube-system", "coredns", &corev1.ConfigMap{})))
	for _, name := range []string{plan.CoreDNS, plan.KubeProxy, plan.Konnectivity} {
		f.await(t, name, v1alpha1.AddonWaitingForNodes)
	}
	eventually(t, func() error {
		var pods corev1.PodList
		must(t, f.List(t.Context(), &pods, client.InNamespace("kube-system")))
		if len(pods.Items) != 4 {
			return fmt.Errorf("%d pods, want two each of CoreDNS and the agent", len(pods.Items))
		}
		return nil
	})
	agent := get(t, f, "kube-system", "konnectivity-agent", &appsv1.Deployment{})
	wantContains(t, fmt.Sprint(agent.Spec.Template.Spec.Containers[0].Args), "host=localhost --proxy-server-port=30132")
	status := f.tenant(t).Status
	if c := apimeta.FindStatusCondition(status.Conditions, v1alpha1.AddonsReadyCondition); c.Reason != "NoNodes" {
		t.Errorf("condition: %+v", c)
	}
	if status.Workers.Version != "v1.36.3" || status.Workers.CABundleDigest != plan.Digest(string(f.ca.Cert)) {
		t.Errorf("status: %+v", status.Workers)
	}
}

func testOutage(t *testing.T, f *fixture) {
	for _, available := range []metav1.ConditionStatus{metav1.ConditionFalse, metav1.ConditionTrue} {
		tc := f.tenant(t)
		apimeta.FindStatusCondition(tc.Status.Conditions, v1alpha1.AvailableCondition).Status = available
		must(t, f.Status().Update(t.Context(), tc))
		got := apimeta.FindStatusCondition(f.reconcile(t, 0).Status.Conditions, v1alpha1.AddonsReadyCondition)
		if (got.Reason == "TenantNotServing") != (available == metav1.ConditionFalse) {
			t.Errorf("with Available=%s: got %+v", available, got)
		}
	}
}

func testRepair(t *testing.T, f *fixture) {
	must(t, f.Delete(t.Context(), get(t, f, "", "kubeadm:kubelet-bootstrap", &rbacv1.ClusterRoleBinding{})))
	config := get(t, f, "kube-system", "kubeadm-config", &corev1.ConfigMap{})
	config.Labels, config.Data = nil, map[string]string{"ClusterConfiguration": "broken"}
	corefile := get(t, f, "kube-system", "coredns", &corev1.ConfigMap{})
	corefile.Annotations[plan.UnmanagedAnnotation], corefile.Data["Corefile"] = "true", "mine"
	must(t, errors.Join(f.Update(t.Context(), config), f.Update(t.Context(), corefile)))

	f.reconcile(t, pollPeriod) // A tenant at rest is not compared on every poll.
	f.wantExists(t, "", "kubeadm:kubelet-bootstrap", &rbacv1.ClusterRoleBinding{}, false)
	f.reconcile(t, repairPeriod)
	f.wantExists(t, "", "kubeadm:kubelet-bootstrap", &rbacv1.ClusterRoleBinding{}, true)
	wantContains(t, get(t, f, "kube-system", "kubeadm-config", config).Data["ClusterConfiguration"], "v1.36.3")
	wantContains(t, get(t, f, "kube-system", "coredns", corefile).Data["Corefile"], "mine")
	// The Endpoints of kube-dns inherit the add-on label from their Service.
	eventually(t, func() error {
		return f.Get(t.Context(), client.ObjectKey{Namespace: "kube-system", Name: "kube-dns"}, object("v1", "Endpoints"))
	})
	before := get(t, f, "kube-system", "kube-dns", object("v1", "Endpoints")).GetUID()
	f.reconcile(t, repairPeriod)
	if get(t, f, "kube-system", "kube-dns", object("v1", "Endpoints")).GetUID() != before {
		t.Error("the Endpoints of kube-dns were pruned")
	}
}

func object(apiVersion, kind string) *unstructured.Unstructured {
	return &unstructured.Unstructured{Object: map[string]any{"apiVersion": apiVersion, "kind": kind}}
}

const (
	widget = `
{apiVersion: example.org/v1, kind: Widget, metadata: {name: one, namespace: net}}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: widgets.example.org}
spec:
  group: example.org
  names: {kind: Widget, plural: widgets}
  scope: Namespaced
  versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]
---
{apiVersion: v1, kind: Namespace, metadata: {name: net}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: kube-system}}
`
	settings = "---\n{apiVersion: v1, kind: ConfigMap, metadata: {name: settings}, data: {a: b}}\n"
)

func testReferenced(t *testing.T, f *fixture) {
	f.setWorkers(t, &v1alpha1.Workers{Addons: []v1alpha1.Addon{{Name: "cni", ConfigMap: "cni"}}})
	wantContains(t, f.await(t, "cni", v1alpha1.AddonFailed), "ConfigMap cni does not exist in namespace fleet")
	f.create(t, `{apiVersion: v1, kind: ConfigMap, metadata: {name: cni, namespace: fleet}}`)
	publish := func(text string) {
		source := get(t, f, "fleet", "cni", &corev1.ConfigMap{})
		source.Data = map[string]string{"all.yaml": text}
		must(t, f.Update(t.Context(), source))
	}
	publish(widget + settings)
	f.await(t, "cni", v1alpha1.AddonReady)
	for text, cause := range map[string]string{
		"": "has no objects", "a: [": "all.yaml:1", settings + settings: "already part of add-on cni",
		"{apiVersion: v1, kind: ConfigMap, metadata: {name: x}, dta: {a: b}}":          "dta",
		"{apiVersion: v1, kind: Gadget, metadata: {name: x}}":                          "does not serve kind Gadget",
		"{apiVersion: v1, kind: ConfigMap, metadata: {name: x, labels: {version: 1}}}": "must be strings",
	} {
		publish(text)
		wantContains(t, f.await(t, "cni", v1alpha1.AddonFailed), cause)
		f.wantExists(t, "net", "one", object("example.org/v1", "Widget"), true)
	}
	publish(widget)
	f.await(t, "cni", v1alpha1.AddonReady)
	f.wantExists(t, "default", "settings", &corev1.ConfigMap{}, false)

	f.r.schedules.Clear() // as after a restart
	f.setWorkers(t, &v1alpha1.Workers{})
	f.await(t, "cni", "")
	f.wantExists(t, "net", "one", object("example.org/v1", "Widget"), false)
	f.wantExists(t, "", "net", &corev1.Namespace{}, true)
	f.wantExists(t, "", "widgets.example.org", object("apiextensions.k8s.io/v1", "CustomResourceDefinition"), true)
}

func testBundle(t *testing.T, f *fixture) {
	f.create(t, `
apiVersion: v1
kind: Node
metadata: {name: worker}
status: {nodeInfo: {kubeletVersion: v1.35.4}, conditions: [{type: Ready, status: "True"}]}`)
	next, err := pki.NewAuthority("next", time.Now(), time.Hour)
	must(t, err)
	bundle := slices.Concat(f.ca.Cert, next.Cert)
	secret := get(t, f, tenantNamespace, tenantplan.APIServer, &corev1.Secret{})
	wantContains(t, f.await(t, plan.Konnectivity, v1alpha1.AddonProgressing), "0 of 2 pods available")
	secret.Data["ca.crt"] = bundle
	must(t, f.Update(t.Context(), secret))

	status := f.reconcile(t, 0).Status.Workers
	if status.ReadyNodes != 1 || status.CABundleDigest != plan.Digest(string(f.ca.Cert)) {
		t.Errorf("while the old pods run: %+v", status)
	}
	agent := get(t, f, "kube-system", "konnectivity-agent", &appsv1.Deployment{})
	wantContains(t, agent.Spec.Template.Annotations["metapilot.io/ca-bundle"], string(bundle))
	must(t, f.Delete(t.Context(), get(t, f, "", "worker", &corev1.Node{})))
	f.await(t, plan.Konnectivity, v1alpha1.AddonWaitingForNodes)
	if got := f.tenant(t).Status.Workers.CABundleDigest; got != plan.Digest(string(bundle)) {
		t.Errorf("without nodes the digest is still %s", got)
	}
}

func testDisable(t *testing.T, f *fixture) {
	f.setWorkers(t, nil)
	f.await(t, plan.KubeProxy, "")
	f.wantExists(t, "kube-system", "kube-proxy", &appsv1.DaemonSet{}, false)
	f.wantExists(t, "kube-system", "konnectivity-agent", &appsv1.Deployment{}, false)
	f.wantExists(t, "kube-system", "kube-dns", &corev1.Service{}, false)
	f.wantExists(t, "kube-system", "coredns", &corev1.ConfigMap{}, true) // A user took it over.
	f.wantExists(t, "kube-public", "cluster-info", &corev1.ConfigMap{}, true)
}

func TestErrorsAboutSecretsQuoteNothing(t *testing.T) {
	_, err := decodeFiles(map[string][]byte{"value": []byte("hunter2: 1\nhunter2: 2")}, true)
	if err == nil || err.Error() != "value:2: not a valid Kubernetes manifest" {
		t.Errorf("got %v", err)
	}
}
