package tenantcluster

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/clock"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/credentials/pki"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

func TestEditedKubeconfigIsReissued(t *testing.T) {
	tc := &v1alpha1.TenantCluster{ObjectMeta: metav1.ObjectMeta{Namespace: "fleet", Name: "demo"}}
	tc.Spec.ControlPlaneEndpoint = &v1alpha1.Endpoint{Host: "demo.example.org", Port: 6443}
	tc.Spec.Network.ServiceCIDRs = []v1alpha1.CIDR{"10.96.0.0/16"}
	ca, err := pki.NewAuthority("demo", time.Now(), time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	v := &vault{secrets: map[string]*corev1.Secret{}, authorities: map[string]*pki.Authority{plan.CA: ca}}
	request := plan.Request{Name: plan.Admin, Signer: plan.CA, CommonName: "admin", Client: true, Validity: time.Hour}
	issued, err := (&Reconciler{Clock: clock.RealClock{}}).sign(v, request, tc.Spec.ControlPlaneEndpoint)
	if err != nil {
		t.Fatal(err)
	}
	for added, want := range map[string]string{"": "", "- {name: extra, user: {token: a}}\n": "the kubeconfig was edited"} {
		v.secrets[plan.Admin] = &corev1.Secret{Data: map[string][]byte{kubeconfigKey: []byte(string(issued[kubeconfigKey]) + added)}}
		if got := v.credentials(tc, time.Now())[plan.Admin].Fault; got != want {
			t.Errorf("with %q added, the fault is %q, want %q", added, got, want)
		}
	}
}
