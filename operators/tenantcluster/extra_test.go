package tenantcluster

import (
	"fmt"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/credentials/pki"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

func (f *rotationFixture) stalls(reason, message string) {
	f.t.Helper()
	f.until(reason, func() bool {
		c := f.condition(v1alpha1.StalledCondition)
		return c.Reason == reason && strings.Contains(c.Message, message)
	})
}

// kindsMentioning counts the kinds of which an object in the tenant's namespace has the text.
func (f *rotationFixture) kindsMentioning(text string) (kinds int) {
	for _, list := range []client.ObjectList{
		&appsv1.DeploymentList{}, &corev1.ServiceList{}, &corev1.SecretList{}, &corev1.ConfigMapList{},
		&policyv1.PodDisruptionBudgetList{}, &networkingv1.NetworkPolicyList{},
	} {
		f.must(f.c.List(f.t.Context(), list, client.InNamespace(f.tc.Status.Namespace)))
		if strings.Contains(fmt.Sprint(list), text) {
			kinds++
		}
	}
	return kinds
}

func runsExtraComponents(t *testing.T, c client.WithWatch) {
	f := newRotationFixture(t, c, "cloudy", "{version: v1.36.3, networkPolicy: {}}")
	f.settle()
	server := f.pods["kube-apiserver-0"].hash
	f.changeSpec(`{"extraComponents":[{"name":"ccm","image":"ccm:1","kubeconfig":true,"replicas":2,"ports":[10258],
		"healthCheck":{"port":10258},"files":[{"path":"/etc/cloud.conf","secret":{"name":"cloud","key":"conf"}}]}]}`)
	f.stalls(v1alpha1.FileMissingReason, "spec.extraComponents[ccm].files: Secret cloud does not exist")
	f.must(c.Create(t.Context(), &corev1.Secret{
		Namespace: "default", Name: "cloud", StringData: map[string]string{"conf": "token"},
	}))
	f.settle()
	if got := string(f.pods["extra-ccm-1"].files["extra-ccm-files"]["file-0"]); got != "token" || f.kindsMentioning("extra-ccm") != 6 {
		t.Errorf("the file is %q, and %d kinds have the component", got, f.kindsMentioning("extra-ccm"))
	}
	if ready := f.condition(v1alpha1.ExtraComponentsReadyCondition); ready.Reason != "Healthy" || f.pods["kube-apiserver-0"].hash != server {
		t.Errorf("the API server was replaced, or the condition is wrong: %+v", ready)
	}

	f.changeSpec(`{"rotation":{"requests":[{"name":"ca","id":"1"}]}}`)
	f.reach(v1alpha1.RotationWaitingForClients, clusterCA)
	f.must(pki.Verify(f.pods["extra-ccm-1"].files["extra-ccm-pki"][certKey], f.keyring().Rotation(clusterCA).New.Public, f.clock.Now()))

	f.changeSpec(`{"extraComponents":[{"name":"signer","image":"signer:1","sidecar":true,"kubeconfig":true,"ports":[6443]}]}`)
	f.stalls("InvalidExtraComponent", "6443 belongs to another container")
	f.changeSpec(`{"extraComponents":[{"name":"signer","image":"signer:1","sidecar":true,"kubeconfig":true,"ports":[50001]}]}`)
	f.until("the sidecar", func() bool { return len(f.pods["kube-apiserver-0"].files["sidecar-signer-pki"]) > 0 })
	f.must(c.DeleteAllOf(t.Context(), &corev1.Pod{}, client.InNamespace(f.tc.Status.Namespace),
		client.MatchingLabels{v1alpha1.ComponentLabel: "extra-ccm"})) // There is no garbage collector.
	f.changeSpec(`{"extraComponents":null}`)
	f.until("the removal", func() bool { return f.kindsMentioning("extra-ccm")+f.kindsMentioning("sidecar-") == 0 })
}

func withPlugins(encryption string, plugins ...string) string {
	var sidecars []string
	for _, name := range plugins {
		sidecars = append(sidecars, fmt.Sprintf(`{"name":%q,"image":"kms:1","sidecar":true}`, name))
	}
	return fmt.Sprintf(`{"version":"v1.36.3","encryption":%s,"extraComponents":[%s]}`, encryption, strings.Join(sidecars, ","))
}

func rotatesThroughKMSPlugins(t *testing.T, c client.WithWatch) {
	const useA, useB, useC = `{"kms":{"component":"a"}}`, `{"kms":{"component":"b"}}`, `{"kms":{"component":"c"}}`
	f := newRotationFixture(t, c, "kms", withPlugins(useA, "a"))
	completesWith := func(providers int, writer string) {
		t.Helper()
		f.reach(v1alpha1.RotationRewriting, encryptionKey)
		f.reportDone(encryptionKey)
		f.reach(v1alpha1.RotationCompleted, encryptionKey)
		config := string(f.pods["kube-apiserver-0"].files["encryption-config"]["config.json"])
		if strings.Count(config, ".sock") != providers || !strings.Contains(config, writer) {
			t.Fatalf("want %d KMS providers and %s in %s", providers, writer, config)
		}
	}
	completesWith(1, "/a.sock")
	err := c.Patch(t.Context(), f.tc, client.RawPatch(types.MergePatchType, []byte(`{"spec":{"extraComponents":null}}`)))
	if !strings.Contains(fmt.Sprint(err), "encryption.kms.component must name") {
		t.Errorf("removing the selected plugin: %v", err)
	}

	server := f.pods["kube-apiserver-0"].hash
	f.changeSpec(withPlugins(useB, "b"))
	f.stalls("KMSPluginMissing", "the KMS plugin a")
	f.waits(encryptionKey, v1alpha1.RotationPreparing, plan.APIServer)
	if f.pods["kube-apiserver-0"].hash != server {
		t.Fatal("the API server has lost a plugin that stored objects need")
	}
	f.changeSpec(withPlugins(useA, "a")) // b is withdrawn before anything was written with it.
	completesWith(1, "/a.sock")
	f.changeSpec(withPlugins(useC, "a", "c"))
	completesWith(1, "/c.sock")
	f.changeSpec(withPlugins(`{"kms":null}`, "c"))
	completesWith(0, "secretbox")
}
