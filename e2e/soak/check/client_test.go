package check

import (
	"errors"
	"testing"
	"time"

	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	"github.com/metapilot/metapilot/internal/testing/require"
	"github.com/metapilot/metapilot/internal/testing/testenv"
)

var must = require.NoError

func TestClientOnAPIServer(t *testing.T) {
	ctx, config := t.Context(), testenv.Start(t, testenv.Options{}).Config
	core := kubernetes.NewForConfigOrDie(config).CoreV1()
	_, err := core.Namespaces().Create(ctx, &corev1.Namespace{Name: Namespace}, metav1.CreateOptions{})
	must(t, err)
	accounts := core.ServiceAccounts(Namespace)
	_, err = accounts.Create(ctx, &corev1.ServiceAccount{Name: "default"}, metav1.CreateOptions{})
	must(t, err)
	token, err := accounts.CreateToken(ctx, "default", &authenticationv1.TokenRequest{}, metav1.CreateOptions{})
	must(t, err)

	client := NewClient(time.Minute)
	must(t, client.Connect(config))
	checker := New(client, nil, time.Minute)
	checker.ExpectValid("certificate", Credential{Cert: config.CertData, Key: config.KeyData})
	checker.ExpectValid("token", Credential{Token: token.Status.Token})
	for step := range 6 {
		must(t, checker.write(ctx, step))
	}
	must(t, checker.Verify(ctx))
	for _, credential := range []Credential{{}, {Token: "unknown"}} {
		if err := client.Authenticate(ctx, credential); !errors.Is(err, ErrRefused) {
			t.Errorf("authenticating with %+v returned %v", credential, err)
		}
	}

	must(t, client.Delete(ctx, Leases, "check-2"))
	if err := client.Delete(ctx, Leases, "check-2"); !errors.Is(err, ErrNotFound) {
		t.Errorf("the second deletion returned %v", err)
	}
	if err := checker.Verify(ctx); AssertionOf(err) != WritesSurvive {
		t.Errorf("after the loss of a Lease, Verify returned %v", err)
	}
}
