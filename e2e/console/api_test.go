package console

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/console"
	"github.com/metapilot/metapilot/e2e/console/fixture"
	"github.com/metapilot/metapilot/internal/promclient"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
	"github.com/metapilot/metapilot/scaler/fleetreport"
)

// user calls a console's API.
type user struct {
	server *httptest.Server
	token  string
}

func (u user) try(ctx context.Context, path string) (int, string, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, u.server.URL+"/api/"+path, nil)
	if err != nil {
		return 0, "", err
	}
	request.Header.Set("Authorization", "Bearer "+u.token)
	response, err := u.server.Client().Do(request)
	if err != nil {
		return 0, "", err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	return response.StatusCode, string(body), err
}

// await polls until the response has the status and all the texts.
func (u user) await(t *testing.T, path string, status int, texts ...string) {
	t.Helper()
	etcdtest.Eventually(t, func(ctx context.Context) error {
		got, body, err := u.try(ctx, path)
		return errors.Join(err, mismatch(path, got, status, body, texts))
	})
}

// get checks the first response after the caches have loaded.
func (u user) get(t *testing.T, path string, status int, texts ...string) (body string) {
	t.Helper()
	var got int
	etcdtest.Eventually(t, func(ctx context.Context) (err error) {
		if got, body, err = u.try(ctx, path); got == http.StatusServiceUnavailable {
			return errors.New(body)
		}
		return err
	})
	if err := mismatch(path, got, status, body, texts); err != nil {
		t.Error(err)
	}
	return body
}

func mismatch(path string, got, want int, body string, texts []string) error {
	for _, text := range append([]string{""}, texts...) {
		if got != want || !strings.Contains(body, text) {
			return fmt.Errorf("%s: want %d with %q, got %d: %s", path, want, text, got, body)
		}
	}
	return nil
}

func mustOmit(t *testing.T, body string, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if strings.Contains(body, text) {
			t.Errorf("%q is in %s", text, body)
		}
	}
}

func TestAPI(t *testing.T) {
	w, queries := newWorld(t), &queryLog{}
	prometheus := httptest.NewServer(queries)
	defer prometheus.Close()
	usage, err := fleetreport.Connect(promclient.Options{URL: prometheus.URL})
	must(t, err)
	shared := w.shared(t, usage)
	viewer := user{shared, w.viewer(t, "viewer", "viewer")}
	owner := user{local(t, console.Region{Name: "eu-1", Config: w.Config}), localToken}
	owner.get(t, "savings", http.StatusOK)

	t.Run("every route needs a token", func(t *testing.T) { needsToken(t, shared, owner.server) })
	t.Run("loopback checks the Host header", func(t *testing.T) { checksHost(t, owner.server) })
	t.Run("a viewer sees one namespace", func(t *testing.T) { seesOneNamespace(t, w, viewer) })
	t.Run("Prometheus is asked only about own tenants", func(t *testing.T) { scopesQueries(t, viewer, queries) })
	t.Run("usage comes from profiles and records", func(t *testing.T) {
		owner.get(t, "tenants/payments/checkout/history", http.StatusOK, `"source":"profile"`, `"source":"records"`)
	})
	t.Run("keys", func(t *testing.T) { browsesKeys(t, w, viewer) })
	t.Run("fleet", func(t *testing.T) { queriesFleet(t, owner) })
	t.Run("regions", func(t *testing.T) { joinsRegions(t, w, viewer.token) })
	t.Run("the suggested manifest enables a scale-down", func(t *testing.T) { enablesScaleDown(t, w, owner) })
	t.Run("pages", func(t *testing.T) { pages(t, w, owner) })
	t.Run("another operator's control plane", func(t *testing.T) { showsOtherOperator(t, w, owner) })
	t.Run("revocation", func(t *testing.T) {
		must(t, w.Delete(t.Context(), &rbacv1.RoleBinding{Namespace: "payments", Name: "viewer-viewer"}))
		viewer.await(t, "fleet", http.StatusForbidden)
		viewer.await(t, "tenants/payments/checkout", http.StatusForbidden)
	})
}

var (
	lists = []string{"fleet", "savings", "savings?state=done&by=label=tier", "etcd"}
	// foreign are the routes to objects of the namespace search, and of the system namespace.
	foreign = []string{
		"tenants/search/ranking", "tenants/search/absent", "tenants/search/ranking/history", "tenants/search/ranking/clients",
		"records/search/ranking-etcd", "etcd/search/search-store", "etcd/search/search-store/keys",
		"etcd/search/search-store/value?key=/registry/namespaces/default",
		"nodegroups", "nodeoperations", "nodeoperations/metapilot-system/retire-zone-c",
	}
)

func needsToken(t *testing.T, servers ...*httptest.Server) {
	for _, server := range servers {
		for _, paths := range [][]string{{"session", "unknown"}, lists, foreign} {
			for _, path := range paths {
				user{server, ""}.get(t, path, http.StatusUnauthorized)
				user{server, "expired"}.get(t, path, http.StatusUnauthorized)
			}
		}
	}
}

func checksHost(t *testing.T, server *httptest.Server) {
	for _, tc := range []struct {
		method, host string
		want         int
	}{
		{http.MethodGet, "localhost:9000", http.StatusOK},
		{http.MethodGet, "localhost.example.org", http.StatusForbidden},
		{http.MethodPost, "localhost", http.StatusMethodNotAllowed},
	} {
		request, response := httptest.NewRequestWithContext(t.Context(), tc.method, "/api/session", nil), httptest.NewRecorder()
		request.Host = tc.host
		request.Header.Set("Authorization", "Bearer "+localToken)
		server.Config.Handler.ServeHTTP(response, request)
		if policy := response.Header().Get("Content-Security-Policy"); response.Code != tc.want ||
			!strings.HasPrefix(policy, "default-src 'none'") {
			t.Errorf("%+v: got %d with the policy %q", tc, response.Code, policy)
		}
	}
}

func seesOneNamespace(t *testing.T, w *world, viewer user) {
	// The reference is a console that the API server itself limits to the namespace, so totals must be equal too.
	reference := user{local(t, console.Region{Name: "eu-1", Config: w.Config, Namespace: "payments"}), localToken}
	reference.get(t, "savings", http.StatusOK)
	nobody := user{viewer.server, w.viewer(t, "nobody")}
	for _, path := range lists {
		got, want := viewer.get(t, path, http.StatusOK, "payments"), reference.get(t, path, http.StatusOK)
		if got != want {
			t.Errorf("%s: got %s, want %s", path, got, want)
		}
		mustOmit(t, got+nobody.get(t, path, http.StatusForbidden), "search", "ranking", "crawler")
	}
	const unused = "savings/unused"
	if got, want := viewer.get(t, unused, http.StatusOK, "savings.enabled"), reference.get(t, unused, http.StatusOK); got != want {
		t.Errorf("%s: got %s, want %s", unused, got, want)
	}
	nobody.get(t, unused, http.StatusForbidden)
	viewer.get(t, "fleet?namespace=search", http.StatusOK, `"total":0`, `"counts":[0,0,0,0,0]`)
	viewer.get(t, "savings?group=search", http.StatusOK, `"total":0`)
	viewer.get(t, "etcd/payments/payments-store", http.StatusOK, "lagRevisions", "lastDrill", "85% of its quota", "standby")
	for _, path := range foreign {
		viewer.get(t, path, http.StatusForbidden)
	}

	token := w.viewer(t, "narrow")
	w.apply(t, `{apiVersion: rbac.authorization.k8s.io/v1, kind: Role, metadata: {namespace: payments, name: narrow},
		rules: [{apiGroups: [metapilot.io], resources: [etcdclusters, tenantclusters], verbs: [get, list]}]}`)
	w.apply(t, `{apiVersion: rbac.authorization.k8s.io/v1, kind: RoleBinding, metadata: {namespace: payments, name: narrow},
		roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: narrow},
		subjects: [{kind: ServiceAccount, namespace: %s, name: narrow}]}`, system)
	w.awaitAllowed(t, "narrow", "payments", "etcdclusters")
	narrow := user{viewer.server, token}
	narrow.get(t, "etcd/payments/payments-store", http.StatusOK, `"backups":null`, `"migrations":null`, "list etcdbackups")
	narrow.get(t, "fleet", http.StatusForbidden)
	narrow.get(t, "tenants/payments/checkout", http.StatusForbidden)
}

func scopesQueries(t *testing.T, viewer user, queries *queryLog) {
	viewer.get(t, "tenants/payments/checkout/history", http.StatusOK)
	for query := range strings.SplitSeq(queries.take(), "\n") {
		if !strings.Contains(query, `{namespace="tc-checkout",`) {
			t.Errorf("the query %q is not limited to the tenant's namespace", query)
		}
	}
	viewer.get(t, "tenants/payments/checkout/history", http.StatusOK, `"source":"prometheus"`, ",4242]")
	queries.take()
	viewer.get(t, "tenants/search/ranking/history", http.StatusForbidden)
	viewer.get(t, "tenants/payments/refunds/history", http.StatusOK, "namespace tc-ranking lacks the tenant")
	if asked := queries.take(); asked != "" {
		t.Errorf("Prometheus was asked about another fleet: %s", asked)
	}
}

func browsesKeys(t *testing.T, w *world, viewer user) {
	const store = "etcd/payments/payments-store/"
	viewer.get(t, store+"keys", http.StatusForbidden, "etcdclusters/keys")
	viewer.get(t, store+"value?key=/registry/namespaces/default", http.StatusForbidden, "etcdclusters/keys")
	browser := user{viewer.server, w.viewer(t, "browser", "key-browser")}
	browser.get(t, "etcd/search/search-store/keys", http.StatusForbidden)
	browser.get(t, store+"value?key=/registry/namespaces/default", http.StatusOK, "kind: Namespace")

	var page struct{ Data struct{ Continue string } }
	must(t, json.Unmarshal([]byte(browser.get(t, store+"keys?prefix=/registry/clusterroles/", http.StatusOK)), &page))
	next := browser.get(t, store+"keys?prefix=/registry/clusterroles/&after="+url.QueryEscape(page.Data.Continue), http.StatusOK, `"key"`)
	mustOmit(t, next, `"`+page.Data.Continue+`"`, "/registry/clusterroles/admin")

	const stored = "/registry/secrets/payments/database"
	secret, err := w.etcd.Get(t.Context(), stored)
	must(t, err)
	raw := string(secret.Kvs[0].Value)
	values := map[string]string{
		stored:                     raw,
		"/copy/elsewhere":          raw,
		"/copy/secrets/damaged":    raw[:len(raw)-12],
		"/copy/secrets/text":       password,
		"/copy/secrets/enciphered": "k8s:enc:aescbc:v1:key:" + password,
		"/copy/annotated": fmt.Sprintf(`{"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"annotations": {"a": %q}}}`,
			`{"kind":"Secret","stringData":{"password":"`+password+`"}}`),
	}
	for key, value := range values {
		_, err := w.etcd.Put(t.Context(), key, value)
		must(t, err)
		mustOmit(t, browser.get(t, store+"value?key="+key, http.StatusOK, `"note"`),
			password, base64.StdEncoding.EncodeToString([]byte(password)))
	}
}

func names(t *testing.T, u user, path string) string {
	t.Helper()
	var page struct {
		Data struct{ Items []struct{ Name string } }
	}
	must(t, json.Unmarshal([]byte(u.get(t, path, http.StatusOK)), &page))
	var all []string
	for _, item := range page.Data.Items {
		all = append(all, item.Name)
	}
	return strings.Join(all, " ")
}

func queriesFleet(t *testing.T, owner user) {
	for query, want := range map[string]string{
		"":                                       "checkout crawler refunds invoices wallet images ranking suggest",
		"q=QUORUM":                               "crawler",
		"q=search+tier=gold":                     "ranking",
		"selector=tier!=silver&sort=-name":       "ranking invoices checkout",
		"status=healthy&q=tier=gold&sort=memory": "ranking invoices",
		"status=critical&sort=version":           "crawler checkout",
		"namespace=search&status=healthy&page=7": "images ranking suggest",
	} {
		if got := names(t, owner, "fleet?"+query); got != want {
			t.Errorf("%s: got %s, want %s", query, got, want)
		}
	}
	for _, path := range []string{
		"fleet?sort=age", "fleet?status=bad", "fleet?selector=a+b", "savings?by=team", "savings?since=soon",
		"savings?state=any", "tenants/payments/a%2Fb", `etcd/payments/payments-store/keys?prefix="a`,
	} {
		owner.get(t, path, http.StatusBadRequest)
	}
	owner.get(t, "tenants/payments/absent", http.StatusNotFound)
	owner.get(t, "tenants/search/crawler", http.StatusOK, "no quorum")
	owner.get(t, "tenants/payments/checkout", http.StatusOK, `"record":"checkout-up"`, "Root cause", `"name":"exporter"`)
	// Of each tenant in DryRun mode, two API servers free 50m and 160Mi each, and the controller manager 20m and 32Mi.
	owner.get(t, "savings", http.StatusOK, fmt.Sprintf(`"pending":{"cpu":%d,"memory":%d}`, 14*120, 14*352<<20), `"total":6`)
}

func joinsRegions(t *testing.T, w *world, limitedToken string) {
	gone := httptest.NewServer(http.NotFoundHandler())
	gone.Close()
	owner := user{local(t,
		console.Region{Name: "eu-1", Config: w.Config, Namespace: "payments"},
		console.Region{Name: "us-1", Config: w.Config, Namespace: "search"},
		console.Region{Name: "down", Config: &rest.Config{Host: gone.URL}},
		console.Region{Name: "limited", Config: w.configOf(limitedToken)},
	), localToken}
	owner.await(t, "fleet", http.StatusOK, `"total":8`, "Region down is not included: listing", "--namespace")
	owner.get(t, "fleet?region=us-1", http.StatusOK, `"total":4`)
	owner.get(t, "fleet?region=down", http.StatusBadGateway)
	owner.get(t, "fleet?region=limited", http.StatusForbidden)
	owner.get(t, "fleet?region=mars", http.StatusNotFound)
}

func enablesScaleDown(t *testing.T, w *world, owner user) {
	var page struct {
		Data struct {
			Items []struct{ Enable struct{ Manifest string } }
		}
	}
	must(t, json.Unmarshal([]byte(owner.get(t, "savings?group=payments", http.StatusOK)), &page))
	patch, err := yaml.YAMLToJSON([]byte(page.Data.Items[0].Enable.Manifest))
	must(t, err)
	cs := &v1alpha1.ClusterScaler{Namespace: "payments", Name: "invoices"}
	must(t, w.Patch(t.Context(), cs, client.RawPatch(types.MergePatchType, patch), client.FieldValidation("Strict")))
	if c := cs.Spec.Components; len(c) != 2 || c[0].Bounds.Max.Memory.String() != "16Gi" ||
		c[1].Name != "kube-apiserver" || c[1].Mode.Down != v1alpha1.ModeAuto {
		t.Errorf("after the patch %s, the components are %+v", patch, c)
	}
}

func pages(t *testing.T, w *world, owner user) {
	for i := range 52 {
		must(t, fixture.Apply(t.Context(), w, fmt.Sprintf(`{apiVersion: metapilot.io/v1alpha1, kind: TenantCluster,
			metadata: {namespace: search, name: extra-%02d}, spec: {version: v1.36.3}}`, i)))
	}
	owner.await(t, "fleet?q=extra", http.StatusOK, `"total":52`, "In progress: the TenantCluster is new")
	if got := names(t, owner, "fleet?q=extra&page=2"); got != "extra-50 extra-51" {
		t.Errorf("the second page has %s", got)
	}
}

func showsOtherOperator(t *testing.T, w *world, owner user) {
	w.apply(t, `
apiVersion: metapilot.io/v1alpha1
kind: ClusterScaler
metadata: {namespace: search, name: foreign}
spec: {workloads: [{kind: Deployment, name: foreign, containers: [{name: server, role: APIServer}]}]}
status:
  mode: {up: Auto, down: DryRun}
  components:
  - name: kube-apiserver
    replicas: 2
    dryRunReason: VerticalPodAutoscaler foreign resizes this container
    size: {requests: {cpu: 2, memory: 2Gi}}`)
	owner.await(t, "fleet?q=foreign", http.StatusOK, `"total":1`)
	owner.await(t, "tenants/search/foreign", http.StatusOK, `"isTenant":false`, "kube-apiserver", "VerticalPodAutoscaler foreign")
	owner.get(t, "tenants/search/foreign/history", http.StatusOK, "kube-apiserver")
}
