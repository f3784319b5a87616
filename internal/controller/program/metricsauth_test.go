package program

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/go-logr/logr"
	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/internal/testing/require"
	"github.com/metapilot/metapilot/internal/testing/testenv"
)

var must = require.NoError

func TestSecureMetricsNeedAnAuthorizedToken(t *testing.T) {
	env := testenv.Start(t, testenv.Options{})
	c, err := client.New(env.Config, client.Options{})
	must(t, err)
	token := func(name string) string {
		account := &corev1.ServiceAccount{Namespace: "default", Name: name}
		request := &authenticationv1.TokenRequest{}
		must(t, c.Create(t.Context(), account))
		must(t, c.SubResource("token").Create(t.Context(), account, request))
		return "Bearer " + request.Status.Token
	}
	reader, stranger := token("reader"), token("stranger")
	must(t, c.Create(t.Context(), &rbacv1.ClusterRoleBinding{
		Name: "reader", RoleRef: rbacv1.RoleRef{Kind: "ClusterRole", Name: "system:monitoring"},
		Subjects: []rbacv1.Subject{{Kind: "ServiceAccount", Namespace: "default", Name: "reader"}},
	}))
	o := parse(t, "--metrics-secure")
	options := o.metricsOptions()
	if !options.SecureServing {
		t.Error("--metrics-secure does not turn on TLS")
	}
	httpClient, err := rest.HTTPClientFor(env.Config)
	must(t, err)
	filter, err := options.FilterProvider(env.Config, httpClient)
	must(t, err)
	handler, err := filter(logr.Discard(), http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = w.Write([]byte("up 1"))
	}))
	must(t, err)
	for _, tc := range []struct {
		header, value string
		want          int
	}{
		{"Authorization", reader, http.StatusOK},
		{ProxiedAuthorizationHeader, reader, http.StatusOK},
		{"Authorization", stranger, http.StatusForbidden},
		{"Authorization", "Bearer invalid", http.StatusUnauthorized},
		{"Authorization", "", http.StatusUnauthorized},
	} {
		awaitStatus(t, handler, http.Header{tc.header: {tc.value}}, tc.want)
	}
}

// awaitStatus polls, because RBAC takes effect a moment after it is written.
func awaitStatus(t *testing.T, handler http.Handler, header http.Header, want int) {
	t.Helper()
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(250 * time.Millisecond) {
		request, response := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/metrics", nil), httptest.NewRecorder()
		request.Header = header
		handler.ServeHTTP(response, request)
		if response.Code == want && strings.Contains(response.Body.String(), "up 1") == (want == http.StatusOK) {
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("got %d %q, want %d", response.Code, response.Body, want)
		}
	}
}

func TestMissingMetricsCertificateIsAnError(t *testing.T) {
	for want, o := range map[string]*Options{
		"requires --metrics-secure": {metricsCertDir: t.TempDir()},
		"tls.crt":                   {metricsCertDir: t.TempDir(), metricsSecure: true},
	} {
		if err := o.checkMetrics(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got error %v, want %q", err, want)
		}
	}
}
