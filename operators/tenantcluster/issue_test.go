package tenantcluster

import (
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/credentials/pki"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

func TestSigningKeyKeepsItsTypeUnlessTheSpecHasOne(t *testing.T) {
	tc, v := &v1alpha1.TenantCluster{}, &vault{secrets: map[string]*corev1.Secret{}}
	for i, step := range []struct {
		spec v1alpha1.KeyType
		rsa  bool
	}{{"", false}, {"", false}, {v1alpha1.KeyTypeRSA, true}, {"", true}, {v1alpha1.KeyTypeECDSA, false}} {
		tc.Spec.Certificates.ServiceAccountKeyType = step.spec
		pair, err := newSigningKey(tc, v)
		if err != nil || pki.IsRSA(pair.Key) != step.rsa || !isKeyPair(pair.Cert, pair.Key) {
			t.Fatalf("key %d: RSA is %t, want %t, or the pair does not match (%v)", i, pki.IsRSA(pair.Key), step.rsa, err)
		}
		v.secrets[plan.ServiceAccount] = &corev1.Secret{Data: map[string][]byte{privateKey: pair.Key}}
	}
}
