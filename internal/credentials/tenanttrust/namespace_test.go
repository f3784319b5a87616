package tenanttrust

import (
	"errors"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

func TestNamespaceNeedsTheTenantsUIDOrLabels(t *testing.T) {
	namespace := func(name, fleet string) *corev1.Namespace {
		labels := map[string]string{v1alpha1.TenantLabel: "shop", v1alpha1.FleetLabel: fleet}
		return &corev1.Namespace{Name: name, Labels: labels}
	}
	c := fake.NewClientBuilder().WithObjects(namespace("tc-shop-11111111", "blue"), namespace("tc-shop-22222222", "green"),
		&corev1.Namespace{Name: "kube-system"}).Build()
	for _, test := range []struct {
		claimed, want string
		err           error
	}{
		{"tc-shop-0123abcd", "tc-shop-0123abcd", nil},
		{"tc-shop-11111111", "tc-shop-11111111", nil},
		{"tc-shop-33333333", "", nil},
		{"tc-blog-0123abcd", "", nil},
		{"tc-shop-22222222", "", ErrForeignNamespace},
		{"kube-system", "", ErrForeignNamespace},
	} {
		tc := &v1alpha1.TenantCluster{Namespace: "blue", Name: "shop", UID: "0123abcd-ffff"}
		tc.Status.Namespace = test.claimed
		if got, err := Namespace(t.Context(), c, tc); got != test.want || !errors.Is(err, test.err) {
			t.Errorf("%+v: got %q, %v", test, got, err)
		}
	}
}
