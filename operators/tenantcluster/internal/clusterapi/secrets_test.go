package clusterapi

import (
	"reflect"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/testing/testenv"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/metacluster"
)

func TestSecretsArePublished(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	c, err := client.New(testenv.Start(t, testenv.Options{}).Config, client.Options{})
	must(err)
	tc := &v1alpha1.TenantCluster{Namespace: "default", Name: "cp", UID: "1"}
	tc.OwnerReferences = []metav1.OwnerReference{{APIVersion: groupVersion.String(), Kind: "Cluster", Name: "shop"}}
	publish := func(bundle string) error {
		return PublishSecrets(t.Context(), metacluster.Client{Client: c, Direct: c}, tc,
			&corev1.Secret{Data: map[string][]byte{corev1.ServiceAccountRootCAKey: []byte(bundle), corev1.TLSPrivateKeyKey: []byte("private")}},
			&corev1.Secret{Data: map[string][]byte{kubeconfigKey: []byte("kubeconfig with " + bundle)}})
	}

	foreign := &corev1.Secret{Namespace: "default", Name: "shop-ca"}
	must(c.Create(t.Context(), foreign))
	if err := publish("old"); err == nil || !strings.Contains(err.Error(), "is not this tenant's") {
		t.Errorf("publishing over a foreign Secret returned %v", err)
	}
	must(c.Delete(t.Context(), foreign))
	for _, bundle := range []string{"old", "old and new"} {
		must(publish(bundle))
		for name, want := range map[string]map[string][]byte{
			"shop-ca":         {corev1.TLSCertKey: []byte(bundle), corev1.TLSPrivateKeyKey: []byte(withheldKey)},
			"shop-kubeconfig": {kubeconfigKey: []byte("kubeconfig with " + bundle)},
		} {
			var s corev1.Secret
			must(c.Get(t.Context(), client.ObjectKey{Namespace: "default", Name: name}, &s))
			if !reflect.DeepEqual(s.Data, want) || s.Type != secretType || s.Labels[NameLabel] != "shop" || s.OwnerReferences[0].UID != tc.UID {
				t.Errorf("Secret %s = %+v", name, s)
			}
		}
	}
}
