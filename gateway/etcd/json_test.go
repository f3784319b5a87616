package etcd

import (
	"bufio"
	"encoding/base64"
	"flag"
	"fmt"
	"io"
	"net/http"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/metapilot/metapilot/internal/testing/etcdtest"
)

var patroniPython = flag.String("patroni-python", "", "a Python interpreter that has Patroni")

func b64(text string) string { return base64.StdEncoding.EncodeToString([]byte(text)) }

// openJSON posts a body, or gets the URL if that is empty.
func (f *fixture) openJSON(url, body string) *http.Response {
	method := http.MethodPost
	if body == "" {
		method = http.MethodGet
	}
	request, err := http.NewRequestWithContext(f.ctx(), method, url, strings.NewReader(body))
	must(f.t, err)
	response, err := (&http.Transport{TLSClientConfig: f.etcd.TLSConfig(), DisableKeepAlives: true}).RoundTrip(request)
	must(f.t, err)
	return response
}

func (f *fixture) sendJSON(url, body string) string {
	response := f.openJSON(url, body)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	must(f.t, err)
	return fmt.Sprint(response.StatusCode, " ", strings.Join(strings.Fields(string(text)), ""))
}

func TestJSONAgreesWithEtcd(t *testing.T) {
	t.Parallel()
	f := newFixture(t, etcdtest.Start(t, etcdtest.Options{TLS: true}))
	watch := f.openJSON(f.url()+"/v3/watch", fmt.Sprintf(`{"create_request":{"key":%q}}`, b64("/a")))
	defer watch.Body.Close()
	events := bufio.NewReader(watch.Body)
	f.done(events.ReadString('\n'))
	value := b64(strings.Repeat("v", 200<<10))
	f.sendJSON(f.url()+"/v3/kv/put", fmt.Sprintf(`{"key":%q,"value":%q}`, b64("/a"), value))
	if event, err := events.ReadString('\n'); !strings.Contains(event, value) {
		t.Errorf("the watch delivered %.200q, %v", event, err)
	}
	for _, request := range [][2]string{
		{"/version", ""}, {"/health", ""}, {"/readyz", ""}, {"/readyz/linearizable_read", ""}, {"/livez/none", ""},
		{"/v3/kv/range", fmt.Sprintf(`{"key":%q}`, b64("/a"))},
		{"/v3beta/kv/range", fmt.Sprintf(`{"key":%q,"unknown":1}`, b64("/b"))},
		{"/v3/kv/range", fmt.Sprintf(`{"key":%q,"revision":99}`, b64("/a"))},
		{"/v3/lease/keepalive", `{"ID":7}`},
		{"/v3/election/leader", fmt.Sprintf(`{"name":%q}`, b64("/none"))},
	} {
		got, want := f.sendJSON(f.url()+request[0], request[1]), f.sendJSON(f.etcd.Endpoints()[0]+request[0], request[1])
		if got != want {
			t.Errorf("%v: got %.300s, and from etcd %.300s", request, got, want)
		}
	}
	if members := f.sendJSON(f.url()+"/v3/cluster/member/list", "{}"); !strings.Contains(members, `"clientURLs":["`+f.url()+`"]`) {
		t.Errorf("the member list leads elsewhere: %s", members)
	}
}

func TestJSONIsLimitedAndFenced(t *testing.T) {
	t.Parallel()
	f := newFixture(t, etcdtest.Start(t, etcdtest.Options{}))
	put := func(key string) string { return f.sendJSON(f.url()+"/v3/kv/put", fmt.Sprintf(`{"key":%q}`, b64(key))) }
	f.push(`{rules: [{name: some, class: slow, prefixes: [/slow/]}], `+slowClass+`, routing: {%s}}`, fence(time.Now().Add(time.Hour), false))
	got := ""
	for i := 0; i < 100 && !strings.HasPrefix(got, "429"); i++ {
		got = put("/slow/a")
	}
	if !strings.Contains(got, "rulesome") {
		t.Errorf("the rule did not apply: %s", got)
	}
	written := make(chan string, 1)
	go func() { written <- put("/pods/a") }()
	f.awaitPage("/status", `"queued":1`)
	if f.push(`{}`); !strings.HasPrefix(<-written, "200") || f.count(f.Client, "/pods/a") != 1 {
		t.Error("the fenced write was lost")
	}

	for i := range 17 {
		f.done(f.Put(f.ctx(), fmt.Sprint("/big/", i), strings.Repeat("v", 1<<20)))
	}
	if got := f.sendJSON(f.url()+"/v3/kv/range", fmt.Sprintf(`{"key":%q,"range_end":%q}`, b64("/big/"), b64("/big0"))); !strings.Contains(got, "setalimit") {
		t.Errorf("a response beyond the bound: %.200s", got)
	}
}

func TestPatroni(t *testing.T) {
	if *patroniPython == "" {
		t.Skip("make test-etcd-clients runs it")
	}
	f := newFixture(t, etcdtest.Start(t, etcdtest.Options{}))
	f.push(`{classes: [{name: db, qps: 50, maxInFlight: 2}], rules: [{name: db, class: db, prefixes: [/service/]}]}`)
	out, err := exec.CommandContext(f.ctx(), *patroniPython, "testdata/patroni_election.py", f.Listen).CombinedOutput()
	if err != nil || !strings.Contains(string(out), "b has taken over") {
		t.Fatalf("%v: %s", err, out)
	}
	f.awaitPage("/metrics", `metapilot_etcd_gateway_requests_total{code="OK",method="Txn"}`)
}
