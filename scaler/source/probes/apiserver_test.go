package probes

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	runtimescheme "k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"k8s.io/utils/clock"
	clocktesting "k8s.io/utils/clock/testing"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/envtest"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/testing/require"
	"github.com/metapilot/metapilot/internal/testing/testenv"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/source"
)

// world is an API server that is the meta cluster and a tenant at once, which is asked with a certificate as the master-operator makes it.
type world struct {
	client.Client
	address string
	trust   *tls.Config
	prober  *rest.Config
}

func TestOnAPIServer(t *testing.T) {
	env := testenv.Start(t, testenv.Options{CRDs: []string{"../../../charts/metapilot-crds/templates"}})
	w := newWorld(t, env)
	for _, test := range []struct {
		says string
		run  func(*testing.T, *world)
	}{
		{"who is not let in knows nothing", notLetIn},
		{"a tenant that answers", answers},
		{"what is written is not kept", keepsNothing},
		{"a watch that delivers nothing", silentWatches},
		{"servers that are none", oddServers},
		{"many probes leave nothing behind", leavesNothing},
		{"from TenantCluster and Secret to what decisions are told", tells},
	} {
		t.Run(test.says, func(t *testing.T) { test.run(t, w) })
	}
}

func newWorld(t *testing.T, env *testenv.Env) *world {
	t.Helper()
	scheme := runtimescheme.NewScheme()
	for _, add := range []func(*runtimescheme.Scheme) error{clientgoscheme.AddToScheme, v1alpha1.AddToScheme} {
		must(t, add(scheme))
	}
	c, err := client.New(env.Config, client.Options{Scheme: scheme})
	must(t, err)
	user, err := env.AddUser(envtest.User{Name: v1alpha1.ProbesUser}, nil)
	must(t, err)
	at, err := url.Parse(env.Config.Host)
	must(t, err)
	w := &world{Client: c, address: strings.TrimPrefix(at.Host, "https://"), prober: user.Config()}
	w.trust = trustOf(t, w.prober.CertData, w.prober.KeyData, w.prober.CAData)
	return w
}

func trustOf(t *testing.T, cert, key, ca []byte) *tls.Config {
	t.Helper()
	pair, err := tls.X509KeyPair(cert, key)
	must(t, err)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(ca)
	return &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: roots, Certificates: []tls.Certificate{pair}}
}

var must = require.NoError

// letIn makes what the master-operator makes in a tenant.
func (w *world) letIn(t *testing.T) {
	t.Helper()
	meta := metav1.ObjectMeta{Namespace: v1alpha1.ProbesNamespace, Name: "prober"}
	for _, o := range []client.Object{
		&corev1.Namespace{Name: v1alpha1.ProbesNamespace},
		&rbacv1.Role{ObjectMeta: meta, Rules: []rbacv1.PolicyRule{{APIGroups: []string{""}, Resources: []string{"configmaps"}, Verbs: []string{"create", "list", "watch"}}}},
		&rbacv1.RoleBinding{ObjectMeta: meta, RoleRef: rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "Role", Name: "prober"},
			Subjects: []rbacv1.Subject{{APIGroup: rbacv1.GroupName, Kind: rbacv1.UserKind, Name: v1alpha1.ProbesUser}}},
	} {
		must(t, client.IgnoreAlreadyExists(w.Create(t.Context(), o)))
	}
	require.Eventually(t, 30*time.Second, func() string {
		if a := w.asks(t, w.address); a != (result{}) {
			return fmt.Sprintf("%+v", a)
		}
		return ""
	})
}

func (w *world) asks(t *testing.T, address string) result {
	ctx, cancel := context.WithTimeout(t.Context(), probeTimeout)
	defer cancel()
	return runProbe(ctx, clocktesting.NewFakeClock(start), address, w.trust, allRequests)
}

func notLetIn(t *testing.T, w *world) {
	a := w.asks(t, w.address)
	if !strings.HasPrefix(a.unknown, `the probe request was rejected: list: HTTP 403: configmaps is forbidden: User "metapilot:cluster-scaler-probes"`) || a.failed != "" {
		t.Errorf("%+v", a)
	}
	nobody := &world{trust: &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: w.trust.RootCAs}}
	if a := nobody.asks(t, w.address); !strings.HasPrefix(a.unknown, "the probe request was rejected: list: HTTP 40") {
		t.Errorf("without a certificate: %+v", a)
	}
}

func answers(t *testing.T, w *world) { w.letIn(t) }

func keepsNothing(t *testing.T, w *world) {
	var all corev1.ConfigMapList
	must(t, w.List(t.Context(), &all, client.InNamespace(v1alpha1.ProbesNamespace)))
	if len(all.Items) > 0 {
		t.Errorf("there is a ConfigMap %s", all.Items[0].Name)
	}
}

// between stands between the prober and the API server, with the server's own certificate, and answers some requests itself.
func (w *world) between(t *testing.T, instead func(http.ResponseWriter, *http.Request) bool) string {
	t.Helper()
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "https", Host: w.address})
	proxy.Transport = &http.Transport{TLSClientConfig: w.trust, DisableKeepAlives: true}
	proxy.FlushInterval = -1
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(out http.ResponseWriter, in *http.Request) {
		if !instead(out, in) {
			proxy.ServeHTTP(out, in)
		}
	}))
	server.StartTLS()
	t.Cleanup(server.Close)
	w2 := *w
	w2.trust = w.trust.Clone()
	w2.trust.RootCAs = w.trust.RootCAs.Clone()
	w2.trust.RootCAs.AddCert(server.Certificate())
	w.trust = w2.trust
	return server.Listener.Addr().String()
}

func isWatch(in *http.Request) bool { return in.URL.Query().Get("watch") == "true" }

// silentWatches: requests succeed, and the watch opens but delivers only some events.
func silentWatches(t *testing.T, w *world) {
	w.letIn(t)
	through := w.between(t, func(http.ResponseWriter, *http.Request) bool { return false })
	if a := w.asks(t, through); a.failed+a.unknown != "" {
		t.Fatalf("through a proxy: %+v", a)
	}
	for _, tells := range []string{
		"",
		`{"type":"ADDED","object":{"metadata":{"name":"x"}}}{"type":"BOOKMARK","object":{"metadata":{"resourceVersion":"7"}}}`,
		`{"type":"ADDED","object":{"metadata":{"annotations":{"k8s.io/initial-events-end":"true"}}}}`,
	} {
		at := w.between(t, func(out http.ResponseWriter, in *http.Request) bool {
			if !isWatch(in) {
				return false
			}
			fmt.Fprint(out, tells)
			out.(http.Flusher).Flush()
			<-in.Context().Done()
			return true
		})
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Second)
		a := runProbe(ctx, clocktesting.NewFakeClock(start), at, w.trust, allRequests[3:])
		cancel()
		if a.failed != "watch" || a.message != "watch: timed out after 10s" {
			t.Errorf("of a watch that tells %q and no more: %+v", tells, a)
		}
	}
}

// oddServers: closed ports, untrusted servers, no response, and endless responses.
func oddServers(t *testing.T, w *world) {
	w.letIn(t)
	stranger := httptest.NewTLSServer(http.NotFoundHandler())
	t.Cleanup(stranger.Close)
	strict := &world{trust: trustOf(t, w.prober.CertData, w.prober.KeyData, w.prober.CAData)}
	if a := strict.asks(t, stranger.Listener.Addr().String()); a.message != "readyz: tls: failed to verify certificate: x509: certificate signed by unknown authority" {
		t.Errorf("of another certificate authority: %+v", a)
	}
	deaf := listen(t)
	endlessly := func(status int) string {
		return w.between(t, func(out http.ResponseWriter, in *http.Request) bool {
			if in.URL.Path != configMaps || isWatch(in) {
				return false
			}
			out.WriteHeader(status)
			_, _ = io.Copy(out, endless{}) // until the other side has enough
			return true
		})
	}
	for at, want := range map[string]result{
		closedPort(t):  {failed: "readyz", message: "readyz: dial: connect: connection refused"},
		deaf:           {failed: "readyz", message: "readyz: timed out after 10s"},
		endlessly(200): {failed: "list", message: "list: response is larger than 1 MiB"},
		endlessly(500): {failed: "list", message: "list: HTTP 500"},
	} {
		timeout := time.Minute
		if at == deaf {
			timeout = 2 * time.Second
		}
		ctx, cancel := context.WithTimeout(t.Context(), timeout)
		if got := runProbe(ctx, clocktesting.NewFakeClock(start), at, w.trust, allRequests); got != want {
			t.Errorf("%+v, want %+v", got, want)
		}
		cancel()
	}
}

// endless is what never ends.
type endless struct{}

func (endless) Read(into []byte) (int, error) {
	for i := range into {
		into[i] = 'x'
	}
	return len(into), nil
}

// open is how many goroutines run and files are open.
func open(t *testing.T) (goroutines, files int) {
	t.Helper()
	all, err := os.ReadDir("/proc/self/fd")
	must(t, err)
	return runtime.NumGoroutine(), len(all)
}

// leavesNothing: after many probes of tenants of all sorts there are as many goroutines and connections as before.
func leavesNothing(t *testing.T, w *world) {
	w.letIn(t)
	hanging, closed := listen(t), closedPort(t)
	slow := w.between(t, func(_ http.ResponseWriter, in *http.Request) bool {
		if isWatch(in) {
			<-in.Context().Done()
		}
		return isWatch(in)
	})
	ill := w.between(t, func(out http.ResponseWriter, _ *http.Request) bool {
		http.Error(out, "[-]etcd failed", http.StatusInternalServerError)
		return true
	})
	goroutines, files := open(t)
	for i := range 120 {
		at, took := w.address, probeTimeout
		switch i % 6 {
		case 1:
			at, took = hanging, 10*time.Millisecond
		case 2:
			at, took = slow, 50*time.Millisecond
		case 3:
			at = closed
		case 5: // and the connection could be used again
			at = ill
		case 4: // it is given up at any point
			took = time.Duration(i) * 170 * time.Microsecond
		}
		ctx, cancel := context.WithTimeout(t.Context(), took)
		runProbe(ctx, clocktesting.NewFakeClock(start), at, w.trust, allRequests)
		cancel()
	}
	require.Eventually(t, 30*time.Second, func() string {
		if g, f := open(t); g > goroutines+2 || f > files+2 { // the proxy's own come and go
			return fmt.Sprintf("%d goroutines and %d files, before %d and %d", g, f, goroutines, files)
		}
		return ""
	})
}

// listen accepts connections and never responds.
func listen(t *testing.T) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	done := make(chan struct{})
	go func() {
		defer close(done)
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			go func() { _, _ = io.Copy(io.Discard, c); c.Close() }() // until the other side hangs up
		}
	}()
	t.Cleanup(func() { l.Close(); <-done })
	return l.Addr().String()
}

// tells covers the whole path: TenantClusters and Secrets are read, tenants are probed, and decisions get the results.
func tells(t *testing.T, w *world) {
	w.letIn(t)
	w.tenant(t, "well", w.address, true)
	hibernate := client.RawPatch(types.MergePatchType, []byte(`{"spec": {"hibernate": true}}`)) // It serves until that begins.
	must(t, w.Patch(t.Context(), &v1alpha1.TenantCluster{Namespace: "default", Name: "well"}, hibernate))
	w.tenant(t, "shut", closedPort(t), true)
	w.tenant(t, "keyless", w.address, true)
	w.tenant(t, "young", w.address, false)
	must(t, w.Delete(t.Context(), &corev1.Secret{Namespace: "tc-keyless", Name: v1alpha1.ProbesSecret}))
	var told []model.Fleet
	s := New(w.tenants, w, clock.RealClock{}, Config{Period: time.Second, Rate: 100}, func(f model.Fleet) { told = append(told, f) })
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- s.Start(ctx, func() { t.Error("somebody was woken") }) }()
	defer func() {
		cancel()
		must(t, <-ended)
		if len(told) != 0 {
			t.Errorf("one of three tenants that fails is no outage: %+v", told)
		}
	}()
	for name, want := range map[string]string{
		"well":    "{Asked:true Unknown: Failing:false Says:}",
		"shut":    "{Asked:true Unknown: Failing:true Says:readyz: dial: connect: connection refused}",
		"keyless": `{Asked:true Unknown:reading Secret tc-keyless/cluster-scaler-probes: secrets "cluster-scaler-probes" not found Failing:false Says:}`,
		"young":   "{Asked:true Unknown:not probed yet Failing:false Says:}",
	} {
		require.Eventually(t, 30*time.Second, func() string {
			o := model.Observed{Now: time.Now()}
			s.Look(source.Component{Tenant: types.NamespacedName{Namespace: "default", Name: name}}, &o)
			p := o.Probe
			if p.Unknown == "" && (p.At.IsZero() || p.Since.After(p.At)) {
				return fmt.Sprintf("%s: asked at %s, so since %s", name, p.At, p.Since)
			}
			if got := fmt.Sprintf("{Asked:%t Unknown:%s Failing:%t Says:%s}", p.Asked, p.Unknown, p.Failing, p.Says); got != want {
				return fmt.Sprintf("%s: %s, want %s", name, got, want)
			}
			return ""
		})
	}
	require.Eventually(t, 30*time.Second, func() string {
		var o model.Observed
		s.Look(source.Component{}, &o)
		if f := o.Fleet; o.Probe != (model.Probe{}) || f.Tenants != 3 || f.Failing != 1 || f.Unknown != 1 || f.ScaleDownBlockedReason() != "" {
			return fmt.Sprintf("a plain workload is told %+v and %+v", o.Probe, f)
		}
		return ""
	})
}

func (w *world) tenants(ctx context.Context, take func(*v1alpha1.TenantCluster)) error {
	var list v1alpha1.TenantClusterList
	err := w.List(ctx, &list)
	for i := range list.Items {
		take(&list.Items[i])
	}
	return err
}

func (w *world) tenant(t *testing.T, name, address string, usable bool) {
	t.Helper()
	host, text, err := net.SplitHostPort(address)
	must(t, err)
	port, err := strconv.Atoi(text)
	must(t, err)
	must(t, w.Create(t.Context(), &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "metapilot.io/v1alpha1", "kind": "TenantCluster", "metadata": map[string]any{"namespace": "default", "name": name},
		"spec": map[string]any{"version": "v1.36.3", "controlPlaneEndpoint": map[string]any{"host": host, "port": int64(port)}},
	}}))
	tc := &v1alpha1.TenantCluster{}
	must(t, w.Get(t.Context(), client.ObjectKey{Namespace: "default", Name: name}, tc))
	tc.Status.Namespace, tc.Status.Initialization.ControlPlaneInitialized = "tc-"+name, usable
	must(t, w.Status().Update(t.Context(), tc))
	must(t, w.Create(t.Context(), &corev1.Namespace{Name: "tc-" + name}))
	must(t, w.Create(t.Context(), &corev1.Secret{
		Namespace: "tc-" + name, Name: v1alpha1.ProbesSecret,
		Labels: map[string]string{v1alpha1.FleetLabel: "default", v1alpha1.TenantLabel: name},
		Data:   map[string][]byte{corev1.TLSCertKey: w.prober.CertData, corev1.TLSPrivateKeyKey: w.prober.KeyData, corev1.ServiceAccountRootCAKey: w.prober.CAData},
	}))
}

// closedPort returns a loopback address that refuses connections. It is bound, so that no other test can listen on it.
func closedPort(t *testing.T) string {
	t.Helper()
	conn, err := net.Dial("tcp", listen(t))
	must(t, err)
	t.Cleanup(func() { conn.Close() })
	return conn.LocalAddr().String()
}
