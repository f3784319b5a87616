package tenanttrust

import (
	"errors"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

func TestPodsRefusesAnotherTenantsNamespace(t *testing.T) {
	labels := map[string]string{v1alpha1.TenantLabel: "shop", v1alpha1.FleetLabel: "blue"}
	c := fake.NewClientBuilder().WithObjects(
		&corev1.Pod{Namespace: "tc-shop-0123abcd", Name: "debug"},
		&corev1.Pod{Namespace: "tc-shop-0123abcd", Name: "etcd-0", Labels: labels},
		&corev1.Pod{Namespace: "kube-system", Name: "coredns"},
	).Build()
	for _, test := range []struct {
		fleet, name, namespace string
		pods                   int
		err                    error
	}{
		{"blue", "shop", "tc-shop-0123abcd", 2, nil},
		{"blue", "shop", "", 0, nil},
		{"green", "shop", "tc-shop-0123abcd", 0, ErrForeignNamespace},
		{"blue", "blog", "tc-shop-0123abcd", 0, ErrForeignNamespace},
		{"blue", "shop", "kube-system", 0, ErrForeignNamespace},
	} {
		tc := &v1alpha1.TenantCluster{Namespace: test.fleet, Name: test.name}
		tc.Status.Namespace = test.namespace
		if pods, err := Pods(t.Context(), c, tc); len(pods.Items) != test.pods || !errors.Is(err, test.err) {
			t.Errorf("%+v: got %d pods, %v", test, len(pods.Items), err)
		}
	}
}

func TestCheckSecret(t *testing.T) {
	for _, test := range []struct {
		labels                map[string]string
		requireLabel, allowed bool
	}{
		{nil, false, true},
		{nil, true, false},
		{map[string]string{v1alpha1.TenantReadableLabel: "false"}, true, false},
		{map[string]string{v1alpha1.TenantReadableLabel: "true"}, true, true},
		{map[string]string{v1alpha1.TenantReadableLabel: "true", v1alpha1.TenantLabel: "shop"}, true, false},
		{map[string]string{v1alpha1.EtcdClusterLabel: "locks"}, false, false},
	} {
		if err := CheckSecret(&corev1.Secret{Labels: test.labels}, test.requireLabel); (err == nil) != test.allowed {
			t.Errorf("%+v: got %v", test, err)
		}
	}
	if CheckSecret(&corev1.Secret{Type: corev1.SecretTypeServiceAccountToken}, false) == nil {
		t.Error("the token of a ServiceAccount is allowed")
	}
}
