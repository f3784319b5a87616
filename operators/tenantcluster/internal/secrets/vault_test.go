package secrets

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/clock"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/credentials/pki"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

func TestEditedKubeconfigIsReissued(t *testing.T) {
	tc := &v1alpha1.TenantCluster{Namespace: "fleet", Name: "demo"}
	tc.Spec.ControlPlaneEndpoint = &v1alpha1.Endpoint{Host: "demo.example.org", Port: 6443}
	tc.Spec.Network.ServiceCIDRs = []v1alpha1.CIDR{"10.96.0.0/16"}
	ca, err := pki.NewAuthority("demo", time.Now(), time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	v := &Vault{
		clock: clock.RealClock{}, tenant: tc,
		secrets: map[string]*corev1.Secret{}, authorities: map[string]*pki.Authority{plan.CA: ca},
	}
	request := plan.Request{Name: plan.Admin, Signer: plan.CA, CommonName: "admin", Client: true, Validity: time.Hour}
	issued, err := v.sign(request, tc.Spec.ControlPlaneEndpoint)
	if err != nil {
		t.Fatal(err)
	}
	for added, want := range map[string]string{"": "", "- {name: extra, user: {token: a}}\n": "the kubeconfig was edited"} {
		v.secrets[plan.Admin] = &corev1.Secret{Data: map[string][]byte{kubeconfigKey: []byte(string(issued[kubeconfigKey]) + added)}}
		if got := v.Credentials(time.Now())[plan.Admin].Fault; got != want {
			t.Errorf("with %q added, the fault is %q, want %q", added, got, want)
		}
	}
}

func TestSigningKeyKeepsItsTypeUnlessTheSpecHasOne(t *testing.T) {
	tc := &v1alpha1.TenantCluster{}
	v := &Vault{tenant: tc, secrets: map[string]*corev1.Secret{}}
	for i, step := range []struct {
		spec v1alpha1.KeyType
		rsa  bool
	}{{"", false}, {"", false}, {v1alpha1.KeyTypeRSA, true}, {"", true}, {v1alpha1.KeyTypeECDSA, false}} {
		tc.Spec.Certificates.ServiceAccountKeyType = step.spec
		pair, err := v.newSigningKey()
		if err != nil || pki.IsRSA(pair.Key) != step.rsa || !IsKeyPair(pair.Cert, pair.Key) {
			t.Fatalf("key %d: RSA is %t, want %t, or the pair does not match (%v)", i, pki.IsRSA(pair.Key), step.rsa, err)
		}
		v.secrets[plan.ServiceAccount] = &corev1.Secret{Data: map[string][]byte{privateKey: pair.Key}}
	}
}
