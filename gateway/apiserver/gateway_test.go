package apiserver

import (
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httptrace"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/util/sets"
	apirequest "k8s.io/apiserver/pkg/endpoints/request"

	"github.com/metapilot/metapilot/internal/credentials/pki"
)

// startWithStub starts a gateway before a handler, for behavior that a real API server does not show on demand.
func startWithStub(t *testing.T, handler http.HandlerFunc, args ...string) (*fixture, *httptest.Server) {
	f := newFixture(t)
	upstream := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.UserAgent() == "api-gateway" {
			http.Error(w, "", http.StatusServiceUnavailable)
			return
		}
		handler(w, r)
	}))
	upstream.EnableHTTP2 = true
	upstream.TLS = &tls.Config{
		Certificates: []tls.Certificate{must(tls.LoadX509KeyPair(f.path("serving.crt"), f.path("serving.key")))},
		ClientAuth:   tls.RequestClientCert, NextProtos: []string{"h2", "http/1.1"},
	}
	upstream.StartTLS()
	t.Cleanup(upstream.Close)
	f.write(t, "upstream-ca.crt", f.ca.Cert) // the stub keeps its certificate when the client CA changes
	f.start(t, upstream.URL, append(args, "--upstream-ca-file", f.path("upstream-ca.crt"))...)
	return f, upstream
}

func TestCertificatesAreReloaded(t *testing.T) {
	t.Parallel()
	f, _ := startWithStub(t, func(w http.ResponseWriter, r *http.Request) {
		if len(r.TLS.PeerCertificates) == 0 {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		fmt.Fprint(w, r.TLS.PeerCertificates[0].Subject.CommonName)
	})
	oldCA, oldClient := f.ca, f.alice
	f.mustSend(t, "GET", "/api", "")
	f.ca = newCA("next")
	f.write(t, "ca.crt", slices.Concat(oldCA.Cert, f.ca.Cert))
	f.get(t, oldClient, "/api") // its connection stays open
	f.writePair(t, "serving", issue(f.ca, pki.Request{CommonName: "server", Hosts: []string{"127.0.0.1"}}))
	f.writePair(t, "proxy", issue(f.proxyCA, pki.Request{CommonName: "renewed", Client: true}))
	eventually(t, "all new certificates are used", func() bool { return f.get(t, f.clientFor("bob"), "/api").body == "renewed" })
	f.write(t, "ca.crt", f.ca.Cert)
	eventually(t, "a removed CA ends access on an open connection", func() bool { return f.get(t, oldClient, "/api").code == 401 })
}

func TestRulesApplyWhileTheAPIServerIsDown(t *testing.T) {
	t.Parallel()
	f, upstream := startWithStub(t, http.NotFound)
	upstream.Close()
	f.setRules(t, `{"rules":[{"name":"a","action":"Limit","resource":"pods","requestsPerMinute":1}]}`)
	f.write(t, "annotation.json", []byte(`{"rules":[{"nam":"a"}]}`))
	eventually(t, "the error is named", func() bool { return strings.Contains(fmt.Sprint(f.gateway.status().Errors), "rules[0].nam") })
	first, second := f.get(t, f.alice, "/api/v1/pods"), f.get(t, f.alice, "/api/v1/pods")
	if first.code != 503 || first.header.Get("Retry-After") != "1" || second.code != 429 {
		t.Errorf("got %v and %v", first, second)
	}
}

func TestGoAway(t *testing.T) {
	t.Parallel()
	f, _ := startWithStub(t, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/stopping" {
			w.Header().Set("Connection", "close")
			w.WriteHeader(http.StatusTooManyRequests)
		}
	})
	reconnects := func(c *http.Client, path string) (reconnected bool) {
		f.get(t, c, path)
		trace := &httptrace.ClientTrace{ConnectDone: func(_, _ string, _ error) { reconnected = true }}
		//nolint:bodyclose // It is closed; the linter loses it in must.
		must(c.Do(newRequest(httptrace.WithClientTrace(t.Context(), trace), "GET", f.url+"/api", ""))).Body.Close()
		return reconnected
	}
	if reconnects(f.alice, "/api") || !reconnects(f.alice, "/stopping") || !reconnects(f.client(nil), "/api") {
		t.Error("only clients of a stopping API server and anonymous ones should have to reconnect")
	}
}

func TestSidecarOutlivesTheAPIServer(t *testing.T) {
	t.Parallel()
	f, upstream := startWithStub(t, func(http.ResponseWriter, *http.Request) {}, "--shutdown-wait-for-upstream=1h")
	go f.stop()
	for range 10 {
		time.Sleep(20 * time.Millisecond)
		f.mustSend(t, "GET", "/api", "")
	}
	upstream.Close()
	f.stop()
}

// Clients that stop reading endless responses must neither be buffered for nor hold up others.
func TestStalledStreamsStarveNobody(t *testing.T) {
	t.Parallel()
	const streams = 4
	var written atomic.Int64
	f, _ := startWithStub(t, func(w http.ResponseWriter, r *http.Request) {
		for chunk := make([]byte, 64<<10); r.URL.Query().Has("endless"); written.Add(int64(len(chunk))) {
			if _, err := w.Write(chunk); err != nil {
				return
			}
		}
		fmt.Fprint(w, "done")
	})
	stalled := f.clientFor("system:stalled")
	for i := range streams {
		//nolint:bodyclose // It is closed; the linter loses it in must.
		response := must(stalled.Do(newRequest(t.Context(), "GET", fmt.Sprint(f.url, "/api/v1/pods?endless&watch=", i%2), "")))
		defer response.Body.Close()
	}
	eventually(t, "backpressure reaches the API server", func() bool {
		before := written.Load()
		time.Sleep(200 * time.Millisecond)
		return written.Load() == before
	})
	for _, path := range []string{"/api/v1/pods", "/api/v1/pods?watch=1"} {
		if r := f.get(t, f.alice, path); r.body != "done" {
			t.Errorf("%s: %v", path, r)
		}
	}
	if n := written.Load(); n > streams*(32<<20) { // the client's window and the kernel's socket buffers
		t.Errorf("%d MiB were read for clients that read nothing", n>>20)
	}
}

func TestConcurrencyLimitAndBudget(t *testing.T) {
	t.Parallel()
	var inFlight atomic.Int32
	release := make(chan struct{})
	f, _ := startWithStub(t, func(_ http.ResponseWriter, r *http.Request) {
		inFlight.Add(1)
		select {
		case <-release:
		case <-r.Context().Done():
		}
	})
	f.setRules(t, `{"rules":[{"name":"a","action":"Limit","resource":"events","maxInFlight":1}]}`)
	var lists sync.WaitGroup
	for range 3 {
		lists.Go(func() { f.get(t, f.alice, "/api/v1/pods") })
		lists.Go(func() { f.get(t, f.clientFor("system:kube-scheduler"), "/api/v1/pods") })
	}
	lists.Go(func() { f.get(t, f.alice, "/api/v1/events") })
	eventually(t, "one list of each resource of a user runs, and all of a system client", func() bool { return inFlight.Load() >= 5 })
	if r := f.get(t, f.alice, "/api/v1/events"); r.code != 429 || inFlight.Load() != 5 {
		t.Errorf("got %d with %d in flight", r.code, inFlight.Load())
	}
	close(release)
	lists.Wait()
	eventually(t, "the limit is released", func() bool { return f.get(t, f.alice, "/api/v1/events").code == 200 })
}

func TestMetricsPrecedeTheEndOfOpenMetrics(t *testing.T) {
	t.Parallel()
	f, _ := startWithStub(t, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/openmetrics-text; version=1.0.0; charset=utf-8")
		_, _ = io.WriteString(w, "up 1\n# EOF\n")
	})
	body := f.get(t, f.admin, "/metrics", "Accept-Encoding: gzip;q=0").body
	if !strings.Contains(body, "list_reset_list_limit_zero_events_total 0") || !strings.HasSuffix(body, "up 1\n# EOF\n") ||
		strings.Count(body, "# EOF") != 1 {
		t.Errorf("got %s", body)
	}
}

// A list that the gateway does not recognize would escape every limit.
func FuzzClassifyAgreesWithTheAPIServer(f *testing.F) {
	for _, uri := range []string{
		"/api/v1/pods", "/api/v1/pods/", "/api/v1/namespaces", "/api/v1/namespaces/a", "/api/v1/namespaces/a/status",
		"/apis/a/v1/namespaces/a/b?watch=False", "/apis/a/v1/b?watch", "/api/v1/watch/pods", "/apis/a/v1", "/api/v1/%70ods",
		"/api/v1/namespaces/a/pods/b/log", "/api/v1/pods?fieldSelector=metadata.name=a", "/api/v1/pods?watch=0&watch=1",
	} {
		f.Add(uri)
	}
	factory := apirequest.RequestInfoFactory{APIPrefixes: sets.NewString("api", "apis"), GrouplessAPIPrefixes: sets.NewString("api")}
	f.Fuzz(func(t *testing.T, uri string) {
		r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, uri, http.NoBody)
		if err != nil {
			return
		}
		kind, c := classify(r)
		info, err := factory.NewRequestInfo(r)
		if err != nil || len(info.Parts) != 1 || strings.Contains(r.URL.RawQuery, "fieldSelector") {
			return
		}
		if (kind == listRequest) != (info.Verb == "list") || kind == listRequest && c.resource != info.Resource {
			t.Errorf("%s is kind %d of %q, and %s of %q for the API server", uri, kind, c.resource, info.Verb, info.Resource)
		}
	})
}
