// Package console tests the console against a real API server, with the permissions that its chart gives it.
package console

import (
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	authenticationv1 "k8s.io/api/authentication/v1"
	authorizationv1 "k8s.io/api/authorization/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/console"
	"github.com/metapilot/metapilot/e2e/charts"
	"github.com/metapilot/metapilot/e2e/console/fixture"
	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/internal/testing/require"
	"github.com/metapilot/metapilot/internal/testing/testenv"
	"github.com/metapilot/metapilot/scaler/fleetreport"
)

const (
	system     = "metapilot-system"
	localToken = "token-of-this-run"
	// password is in a Secret, and must never reach a browser.
	password = "correct-horse-battery"
)

// world is an API server with the fleets payments and search.
type world struct {
	*testenv.Env
	client.Client
	admin kubernetes.Interface
	etcd  *clientv3.Client
}

var must = require.NoError

func newWorld(t *testing.T) *world {
	w := &world{Env: testenv.Start(t, testenv.Options{CRDs: []string{"../../charts/metapilot-crds/templates"}})}
	scheme := runtime.NewScheme()
	must(t, errors.Join(clientgoscheme.AddToScheme(scheme), v1alpha1.AddToScheme(scheme)))
	var err error
	w.Client, err = client.New(w.Config, client.Options{Scheme: scheme})
	must(t, err)
	w.admin = kubernetes.NewForConfigOrDie(w.Config)
	for _, name := range []string{system, "payments", "search"} {
		w.apply(t, "{apiVersion: v1, kind: Namespace, metadata: {name: %s}}", name)
	}
	for _, name := range []string{"checkout", "ledger"} {
		w.apply(t, `{apiVersion: v1, kind: Namespace, metadata: {name: tc-%s,
			labels: {metapilot.io/tenant: %[1]s, metapilot.io/fleet: payments}}}`, name)
	}
	for _, tenant := range []fixture.Tenant{
		{Namespace: "payments", Name: "invoices", Tier: "gold", Scale: 4, Mode: "DryRun"},
		{Namespace: "payments", Name: "refunds", Tier: "silver", Scale: 1, Mode: "Auto"},
		{Namespace: "payments", Name: "wallet", Tier: "silver", Scale: 2, Mode: "Auto"},
		{Namespace: "search", Name: "ranking", Tier: "gold", Scale: 8, Mode: "DryRun"},
		{Namespace: "search", Name: "suggest", Tier: "silver", Scale: 2, Mode: "DryRun"},
		{Namespace: "search", Name: "images", Tier: "silver", Scale: 3, Mode: "Auto"},
	} {
		must(t, fixture.Create(t.Context(), w, "tenant.yaml", tenant))
	}
	must(t, fixture.Create(t.Context(), w, "incidents.yaml", nil))
	must(t, fixture.Create(t.Context(), w, "infrastructure.yaml", w.ControlPlane.Etcd.URL.String()))
	w.apply(t, `{apiVersion: v1, kind: Secret, stringData: {password: %s},
		metadata: {namespace: payments, name: database, annotations: {copy: %[1]s}}}`, password)
	w.installChart(t)
	w.etcd, err = clientv3.New(clientv3.Config{Endpoints: []string{w.ControlPlane.Etcd.URL.String()}})
	must(t, err)
	t.Cleanup(func() { w.etcd.Close() })
	w.backdate(t, "/registry/metapilot.io/tenantclusters/payments/checkout")
	return w
}

// backdate makes a stored object a month old, because charts start at a tenant's creation.
func (w *world) backdate(t *testing.T, key string) {
	stored, err := w.etcd.Get(t.Context(), key)
	must(t, err)
	created := fmt.Sprintf(`"creationTimestamp":%q`, time.Now().AddDate(0, -1, 0).UTC().Format(time.RFC3339))
	value := regexp.MustCompile(`"creationTimestamp":"[^"]*"`).ReplaceAllString(string(stored.Kvs[0].Value), created)
	_, err = w.etcd.Put(t.Context(), key, value)
	must(t, err)
}

func (w *world) apply(t *testing.T, format string, args ...any) {
	t.Helper()
	must(t, fixture.Apply(t.Context(), w, fmt.Sprintf(format, args...)))
}

func (w *world) installChart(t *testing.T) {
	off := map[string]any{"enabled": false}
	manifests, err := charts.Render(charts.Metapilot, system, component.DefaultVersion, map[string]any{
		"masterOperator": off, "workloadRecommender": off, "clusterScaler": off,
		"console": map[string]any{"enabled": true, "image": "none"},
	})
	must(t, err)
	for document := range strings.SplitSeq(manifests, "---\n") {
		if strings.Contains(document, "\nkind: ") {
			w.apply(t, "%s", document)
		}
	}
	w.awaitAllowed(t, "console", "", "tenantclusters")
}

func (w *world) awaitAllowed(t *testing.T, account, namespace, resource string) {
	resource, subresource, _ := strings.Cut(resource, "/")
	testenv.AwaitAllowed(t, w.admin, "system:serviceaccount:"+system+":"+account, authorizationv1.ResourceAttributes{
		Verb: "get", Group: v1alpha1.GroupVersion.Group, Namespace: namespace, Resource: resource, Subresource: subresource,
	})
}

func (w *world) token(t *testing.T, account string) string {
	request, err := w.admin.CoreV1().ServiceAccounts(system).
		CreateToken(t.Context(), account, &authenticationv1.TokenRequest{}, metav1.CreateOptions{})
	must(t, err)
	return request.Status.Token
}

// viewer returns the token of a new user, who has some of the chart's roles in the namespace payments.
func (w *world) viewer(t *testing.T, name string, roles ...string) string {
	w.apply(t, "{apiVersion: v1, kind: ServiceAccount, metadata: {namespace: %s, name: %s}}", system, name)
	for _, role := range roles {
		w.apply(t, `{apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, metadata: {namespace: payments, name: %s-%s},
			roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "metapilot:console-%[2]s"},
			subjects: [{kind: ServiceAccount, namespace: %[3]s, name: %[1]s}]}`, name, role, system)
		w.awaitAllowed(t, name, "payments", map[string]string{"viewer": "etcdclusters", "key-browser": "etcdclusters/keys"}[role])
	}
	return w.token(t, name)
}

func (w *world) configOf(token string) *rest.Config {
	config := rest.AnonymousClientConfig(w.Config)
	config.BearerToken = token
	return config
}

// shared serves the console as the chart's ServiceAccount.
func (w *world) shared(t *testing.T, usage fleetreport.Measurer) *httptest.Server {
	c, err := console.NewShared(t.Context(), console.Region{
		Name: "eu-1", Config: w.configOf(w.token(t, "console")), SystemNamespace: system, Usage: usage,
	})
	must(t, err)
	server := httptest.NewUnstartedServer(c)
	server.Config.ErrorLog = log.New(io.Discard, "", 0) // Chromium aborts a handshake before it ignores the certificate.
	server.StartTLS()
	t.Cleanup(server.Close)
	return server
}

func local(t *testing.T, regions ...console.Region) *httptest.Server {
	c, err := console.NewLocal(t.Context(), localToken, regions...)
	must(t, err)
	server := httptest.NewServer(c)
	t.Cleanup(server.Close)
	return server
}

// queryLog stands in for Prometheus, to record what it is asked. Each response has one sample of an API server.
type queryLog struct {
	mu      sync.Mutex
	queries []string
}

func (l *queryLog) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.queries = append(l.queries, r.FormValue("query"))
	fmt.Fprintf(w, `{"status": "success", "data": {"resultType": "matrix", "result": [{"values": [[%s, "4242"]],
		"metric": {"pod": "kube-apiserver-0", "container": "kube-apiserver"}}]}}`, r.FormValue("end"))
}

func (l *queryLog) take() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	text := strings.Join(l.queries, "\n")
	l.queries = nil
	return text
}
