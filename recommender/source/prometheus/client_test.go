package prometheus

import (
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/metapilot/metapilot/recommender/source"
)

func TestOptionsThatCannotWork(t *testing.T) {
	const right = "http://prometheus:9090"
	for name, tc := range map[string]struct {
		options Options
		want    string
	}{
		"none":               {Options{}, "invalid Prometheus URL: expected one like http://prometheus.monitoring:9090"},
		"no scheme":          {Options{URL: "prometheus:9090"}, "invalid Prometheus URL: expected one like http://prometheus.monitoring:9090"},
		"no host":            {Options{URL: "http://"}, "invalid Prometheus URL: expected one like http://prometheus.monitoring:9090"},
		"a query":            {Options{URL: right + "?x=y"}, "invalid Prometheus URL: it must not have a query or a fragment"},
		"unreadable":         {Options{URL: "http://me:secret@x:port"}, "invalid Prometheus URL: expected one like http://prometheus.monitoring:9090"},
		"user and password":  {Options{URL: "https://me:secret@prometheus"}, "invalid Prometheus URL: it contains credentials; use a password file or a token file"},
		"matchers in braces": {Options{URL: right, Matchers: `{cluster="a"}`}, `invalid Prometheus matchers "{cluster=\"a\"}": expected a list like cluster="one",job=~"a|b"`},
		"more than matchers": {Options{URL: right, Matchers: `a="b"} or vector(1) or x{c="d"`}, `invalid Prometheus matchers "a=\"b\"} or vector(1) or x{c=\"d\"": expected a list like cluster="one",job=~"a|b"`},
		"half a matcher":     {Options{URL: right, Matchers: `cluster="a`}, `invalid Prometheus matchers "cluster=\"a": expected a list like cluster="one",job=~"a|b"`},
		"no label":           {Options{URL: right, Labels: Labels{Pod: "pod-name"}}, `invalid Prometheus label name "pod-name"`},
		"one label for two":  {Options{URL: right, Labels: Labels{Pod: "container"}}, `the Prometheus labels for namespace, pod and container must differ, got "namespace", "container" and "container"`},
		"no header":          {Options{URL: right, Header: "X-Scope-OrgID"}, `invalid Prometheus header: expected "Name: value" on one line`},
		"a token in a flag":  {Options{URL: right, Header: "authorization: Bearer x"}, "invalid Prometheus header: set Authorization with a token file or a password file"},
		"two headers":        {Options{URL: right, Header: "A: b\r\nC: d"}, `invalid Prometheus header: expected "Name: value" on one line`},
		"too wide a window":  {Options{URL: right, Window: time.Hour}, "invalid Prometheus window 1h0m0s: must be between 1s and 5m0s"},
		"no token":           {Options{URL: right, TokenFile: "/nowhere/token"}, "loading Prometheus credentials: open /nowhere/token: no such file or directory"},
		"no certificates":    {Options{URL: right, CAFile: "/nowhere/ca"}, "loading Prometheus credentials: unable to read CA cert: unable to read file /nowhere/ca"},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := New(tc.options)
			if err == nil || !strings.HasPrefix(err.Error(), tc.want) {
				t.Errorf("it says\n%v, want\n%s", err, tc.want)
			}
		})
	}
}

func TestMatchersThatWork(t *testing.T) {
	for _, m := range []string{`cluster="a"`, ` cluster = "a" , job =~ "x|y" `, `a!="",b!~"\\d+"`, `a="}\""`} {
		if _, err := New(Options{URL: "https://prometheus/select/0/prometheus/", Matchers: m}); err != nil {
			t.Errorf("%s: %v", m, err)
		}
	}
}

func file(t *testing.T, content string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestTokenHeaderAndCertificates(t *testing.T) {
	server := &heard{Handler: http.StripPrefix("/prefix", saying(200, asJSON, vector(one("", `"5"`))))}
	running := httptest.NewTLSServer(server)
	defer running.Close()
	ca := file(t, string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: running.Certificate().Raw})))
	s := ask(t, Options{URL: running.URL + "/prefix/", TokenFile: file(t, "secret\n"), CAFile: ca, Header: "X-Scope-OrgID: one"})
	if a := s.Read(t.Context(), []string{"tc-one"}); len(a.Readings) != 1 {
		t.Fatalf("it tells %v, %s", a.Readings, a.Fault)
	}
	r := server.requests[0]
	if got := fmt.Sprint(r.Method, " ", r.RequestURI, " ", r.Header["Authorization"], r.Header["X-Scope-Orgid"]); got != "POST /prefix/api/v1/query [Bearer secret] [one]" {
		t.Errorf("it asks by %s", got)
	}
	s = ask(t, Options{URL: running.URL})
	if a := s.Read(t.Context(), []string{"tc-one"}); !strings.Contains(a.Fault, "certificate signed by unknown authority") {
		t.Errorf("without the certificates it says %s", a.Fault)
	}
}

// A redirect would take the token to who knows where, and turns a POST into a GET of a login page.
func TestRedirectIsNotFollowed(t *testing.T) {
	elsewhere := &heard{Handler: http.NotFoundHandler()}
	other := httptest.NewServer(elsewhere)
	defer other.Close()
	_, fault := told(t, http.RedirectHandler(other.URL+"/login", http.StatusFound), Options{TokenFile: file(t, "secret")}, func(s *Source) source.Result {
		return s.Read(t.Context(), []string{"tc-one"})
	})
	want := fmt.Sprintf("querying Prometheus at URL: HTTP 302: redirect to %q not followed; check the URL and the credentials", other.URL+"/login")
	if fault != want || len(elsewhere.requests) > 0 {
		t.Errorf("it says %s, and asks there %d times; want %s", fault, len(elsewhere.requests), want)
	}
}

func TestProxyThatAllowsOnlyGET(t *testing.T) {
	for _, refusal := range []int{http.StatusForbidden, http.StatusMethodNotAllowed} {
		lines, _ := told(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Method != http.MethodGet {
				http.Error(w, "no", refusal)
				return
			}
			saying(200, asJSON, vector(one("", `"5"`)))(w, r)
		}), Options{}, func(s *Source) source.Result { return s.Read(t.Context(), []string{"tc-one"}) })
		if len(lines) != 1 {
			t.Errorf("after status %d it tells %q", refusal, lines)
		}
	}
}

func TestTimeoutIsSentToPrometheus(t *testing.T) {
	server := &heard{Handler: serve(nil)}
	told(t, server, Options{Timeout: time.Minute}, func(s *Source) source.Result { return s.Read(t.Context(), []string{"tc-one"}) })
	var seconds float64
	if _, err := fmt.Sscan(server.forms[0].Get("timeout"), &seconds); err != nil || seconds <= 0 || seconds > 60 {
		t.Errorf("the timeout is %v, %v; want at most a minute", server.forms[0]["timeout"], err)
	}
}

func TestEndlessResponse(t *testing.T) {
	_, fault := told(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		for {
			if _, err := fmt.Fprint(w, strings.Repeat(" ", 4096)); err != nil {
				return
			}
		}
	}), Options{MaxAnswer: 1 << 20}, func(s *Source) source.Result { return s.Read(t.Context(), []string{"tc-one"}) })
	if want := "querying Prometheus at URL: response too large (limit: 1048576 bytes); narrow the query"; fault != want {
		t.Errorf("it says %q, want %q", fault, want)
	}
}

func TestResponseOfTheLargestSize(t *testing.T) {
	text := vector(one("", `"5"`))
	for most, want := range map[int]int{len(text): 1, len(text) - 1: 0} {
		lines, fault := told(t, saying(200, asJSON, text), Options{MaxAnswer: int64(most)}, func(s *Source) source.Result {
			return s.Read(t.Context(), []string{"tc-one"})
		})
		if len(lines) != want {
			t.Errorf("of %d bytes it tells %q, %s", most, lines, fault)
		}
	}
}

// The timeout of one query ends it although the context would go on, and Prometheus is asked the other query.
func TestStalledResponse(t *testing.T) {
	asked := 0
	lines, fault := told(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if asked++; asked > 1 {
			saying(200, asJSON, vector(one("", `"5"`)))(w, r)
			return
		}
		r.ParseForm() //nolint:errcheck // only to detect when the connection is closed
		fmt.Fprint(w, `{"status":`)
		http.NewResponseController(w).Flush() //nolint:errcheck // see above
		<-r.Context().Done()
	}), Options{Timeout: 500 * time.Millisecond}, func(s *Source) source.Result { return s.Read(t.Context(), []string{"tc-one"}) })
	if want := "querying Prometheus at URL: context deadline exceeded; check the server's load, or raise the timeout of 500ms"; fault != want || len(lines) != 1 {
		t.Errorf("it tells %q, %s; want %s", lines, fault, want)
	}
}

func TestPartialResponseIsMarked(t *testing.T) {
	for _, field := range []string{`"warnings":["store down"]`, `"isPartial":true`} {
		var got source.Result
		text := strings.Replace(vector(one("", `"5"`)), "{", "{"+field+",", 1)
		told(t, saying(200, asJSON, text), Options{}, func(s *Source) source.Result {
			got = s.Read(t.Context(), []string{"tc-one"})
			return got
		})
		if !got.Partial || !strings.Contains(got.Fault, "partial response") {
			t.Errorf("with %s: got %+v, want a partial answer", field, got)
		}
	}
}
