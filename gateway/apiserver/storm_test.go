package apiserver

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/cache"

	"github.com/metapilot/metapilot/internal/overload/listcost"
)

// Each list takes as long as a scan of 50 MiB, and returns nothing.
func TestScansRunOneAtATime(t *testing.T) {
	t.Parallel()
	for name, request := range map[string]func(i int) (user, path, agent string){
		"one selector":  func(int) (string, string, string) { return "a", "labelSelector=a", "job" },
		"new selectors": func(i int) (string, string, string) { return "a", fmt.Sprint("labelSelector=a", i), "job" },
		"user agents":   func(i int) (string, string, string) { return "a", "labelSelector=a", fmt.Sprint("job-", i) },
		"users":         func(i int) (string, string, string) { return fmt.Sprint("u", i), "fieldSelector=type=a", "job" },
		"informers":     func(int) (string, string, string) { return "a", "watch=1&sendInitialEvents=true", "job" },
	} {
		var inFlight atomic.Int32
		f, _ := startWithStub(t, func(w http.ResponseWriter, _ *http.Request) {
			if inFlight.Add(1) > 1 {
				t.Errorf("%s: two scans run at once", name)
			}
			time.Sleep(50 * time.Millisecond)
			inFlight.Add(-1)
			fmt.Fprint(w, string(initialEventsEnd))
		})
		var lists sync.WaitGroup
		for i := range 8 {
			user, query, agent := request(i)
			lists.Go(func() {
				if r := f.get(t, f.clientFor(user), "/api/v1/events?"+query, "User-Agent: "+agent); r.code != 200 {
					t.Errorf("%s: %v", name, r)
				}
			})
		}
		lists.Wait()
	}
}

func TestSlowReadersScanDoesNotRunBesideAnother(t *testing.T) {
	b := newBudgets()
	start := func(user string) *reservation {
		c := &reservation{resource: "events", principal: user, budget: 32 << 20}
		b.enqueue(c)
		return c
	}
	first := start("slow")
	b.markSlowReader(first)
	b.release(first, 50<<20, time.Time{})

	other, slow := start("other"), start("slow")
	if !other.running || slow.running {
		t.Fatal("the slow reader's list scans etcd beside another")
	}
	b.release(other, 50<<20, time.Time{})
	if other = start("other"); other.running || !slow.running {
		t.Fatal("a list scans etcd beside the slow reader's")
	}
	if b.releaseScanCost(slow); !other.running {
		t.Error("a list waits for the slow reader")
	}
}

func TestAbandonedListKeepsItsBudget(t *testing.T) {
	t.Parallel()
	arrived, release := make(chan struct{}, 2), make(chan struct{})
	f, _ := startWithStub(t, func(http.ResponseWriter, *http.Request) {
		arrived <- struct{}{}
		<-release
	})
	defer close(release)
	ctx, leave := context.WithCancel(t.Context())
	go func() {
		<-arrived
		leave()
	}()
	if response, err := f.alice.Do(newRequest(ctx, "GET", f.url+"/api/v1/events", "")); err == nil {
		response.Body.Close()
		t.Fatal("the list was served")
	}
	if r := f.get(t, f.alice, "/api/v1/events?timeout=400ms"); r.code != 429 || len(arrived) > 0 {
		t.Errorf("the retry got %v", r)
	}
}

func TestListPassesClientsThatDoNotRead(t *testing.T) {
	t.Parallel()
	f, _ := startWithStub(t, func(w http.ResponseWriter, r *http.Request) {
		for piece := make([]byte, 1<<16); r.URL.Query().Has("endless"); {
			if _, err := w.Write(piece); err != nil {
				return
			}
		}
	})
	var bodies []io.Reader
	for i, query := range []string{"", "", "&watch=1&sendInitialEvents=true"} {
		//nolint:bodyclose // It is closed; the linter loses it in must.
		response := must(f.clientFor(fmt.Sprint("slow", i)).Do(newRequest(t.Context(), "GET", f.url+"/api/v1/events?endless"+query, "")))
		defer response.Body.Close()
		bodies = append(bodies, response.Body)
	}
	if r := f.get(t, f.alice, "/api/v1/events"); r.code != 200 {
		t.Errorf("another user got %v", r)
	}
	for i, body := range bodies { // Only the first has found room in the slow lane.
		if _, err := io.CopyN(io.Discard, body, 64<<20); (err == nil) != (i == 0) {
			t.Errorf("reading list %d: %v", i, err)
		}
	}
}

func TestLimitsOfWatchesAndWrites(t *testing.T) {
	t.Parallel()
	f, _ := startWithStub(t, func(http.ResponseWriter, *http.Request) {})
	f.setRules(t, `{"rules":[
		{"name":"a","action":"Limit","resource":"*","verbs":["watch","create","update"],"requestsPerMinute":1},
		{"name":"b","action":"Limit","resource":"pods","verbs":["patch"],"users":["*","system:node:*"],"requestsPerMinute":1}]}`)
	const lease = "PUT /apis/coordination.k8s.io/v1/namespaces/a/leases/b"
	for _, step := range []struct {
		user, request string
		want          int
	}{
		{"a", "POST /api/v1/namespaces/a/pods", 200}, {"a", "PUT /api/v1/nodes/a/status", 429},
		{"a", "GET /api/v1/pods?watch=1&resourceVersion=5", 429}, {"a", "GET /api/v1/pods", 200},
		{"a", "DELETE /api/v1/nodes/a", 200}, {"a", lease, 200}, {"a", "POST /api/v1/namespaces/a/pods/b/exec", 200},
		{"system:kube-scheduler", "POST /api/v1/nodes", 200}, {"system:kube-scheduler", "POST /api/v1/nodes", 200},
		{"b", "PATCH /api/v1/namespaces/a/pods/b", 200}, {"c", "PATCH /api/v1/namespaces/a/pods/b", 429},
		{"system:kube-scheduler", "PATCH /api/v1/namespaces/a/pods/b", 200},
		{"system:node:a", "PATCH /api/v1/namespaces/a/pods/b", 200}, {"system:node:b", "PATCH /api/v1/namespaces/a/pods/b", 429},
	} {
		method, path, _ := strings.Cut(step.request, " ")
		if r := send(t, f.clientFor(step.user), method, f.url+path, "{}"); r.code != step.want {
			t.Errorf("%+v: got %v", step, r)
		}
	}
}

func TestBurstOfWritesSharesConnections(t *testing.T) {
	t.Parallel()
	var protocols sync.Map
	f, _ := startWithStub(t, func(_ http.ResponseWriter, r *http.Request) { protocols.Store(r.ContentLength, r.ProtoMajor) })
	for size, want := range map[int64]int{0: 2, 100: 2, smallWrite + 1: 1} {
		f.mustSend(t, "POST", configMaps, strings.Repeat("x", int(size)))
		if got, _ := protocols.Load(size); got != want {
			t.Errorf("a write of %d bytes used HTTP/%v", size, got)
		}
	}
}

// testInformers starts informers as a crash-looping controller does.
func (c *cluster) testInformers(t *testing.T) {
	c.setRules(t, `{"rules":[{"name":"a","action":"Limit","resource":"configmaps","userAgents":["loop"],"maxInFlight":1},
		{"name":"b","action":"Limit","resource":"configmaps","userAgents":["loop"],"requestsPerMinute":1,"burst":2}]}`)
	start := func() cache.InformerSynced {
		transport := c.clientFor("controller", "system:masters").Transport
		client := kubernetes.NewForConfigOrDie(&rest.Config{Host: c.url, Transport: transport, UserAgent: "loop/1"})
		factory := informers.NewSharedInformerFactoryWithOptions(client, 0, informers.WithNamespace(corev1.NamespaceDefault))
		informer := factory.Core().V1().ConfigMaps().Informer()
		factory.Start(t.Context().Done())
		return informer.HasSynced
	}
	has := func(matches func(listcost.Usage) bool) func() bool {
		return func() bool {
			all, _ := c.gateway.usage.Ranking(time.Now())
			return slices.ContainsFunc(all, func(u listcost.Usage) bool { return u.User == "controller" && matches(u) })
		}
	}
	eventually(t, "the first informer syncs", start())
	eventually(t, "the second one syncs while the first still watches", start())
	third := start()
	eventually(t, "both are ranked as lists, and the third is rejected", has(func(u listcost.Usage) bool {
		return u.Verb == "" && u.Requests == 2 && u.Bytes > 2*5*300<<10 && u.Rejected > 0
	}))
	if third() || !has(func(u listcost.Usage) bool { return u.Verb == "watch" && u.Requests == 2 })() {
		t.Error("the third informer has synced, or the watches are not ranked")
	}
}
