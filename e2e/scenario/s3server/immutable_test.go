package s3server_test

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/metapilot/metapilot/e2e/scenario/s3server"
	"github.com/metapilot/metapilot/etcdagent/backup"
	"github.com/metapilot/metapilot/etcdagent/restore"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
)

// policy stands before the bucket. It denies deletes, overwrites and unconditional writes, and can throttle.
type policy struct {
	t                    *testing.T
	next                 http.Handler
	created              sync.Map
	heads, deltas, lists atomic.Int32
	throttling           atomic.Bool
}

func (p *policy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	multipart := r.URL.Query().Has("uploadId")
	creates := r.Method == http.MethodPut && !multipart || r.Method == http.MethodPost && multipart
	switch {
	case p.throttling.Load():
		w.WriteHeader(http.StatusServiceUnavailable)
	case r.Method == http.MethodDelete, creates && !p.mayCreate(r):
		w.WriteHeader(http.StatusForbidden)
	default:
		if r.URL.Query().Has("list-type") {
			p.lists.Add(1)
		}
		p.next.ServeHTTP(w, r)
	}
}

func (p *policy) mayCreate(r *http.Request) bool {
	if _, exists := p.created.LoadOrStore(r.URL.Path, true); exists || r.Header.Get("If-None-Match") != "*" {
		p.t.Errorf("%s is overwritten, or written without a condition", r.URL.Path)
		return false
	}
	if strings.Contains(r.URL.Path, "/heads/") {
		p.heads.Add(1)
	} else if strings.Contains(r.URL.Path, "/deltas/") {
		p.deltas.Add(1)
	}
	return true
}

func TestImmutableBucket(t *testing.T) {
	s3, err := s3server.Start(t.Context(), t.TempDir(), "127.0.0.1:0")
	if errors.Is(err, s3server.ErrNotInstalled) {
		t.Skip(err)
	}
	must(t, err)
	defer s3.Stop()
	target, err := url.Parse(s3.URL)
	must(t, err)
	p := &policy{t: t, next: httputil.NewSingleHostReverseProxy(target)}
	front := httptest.NewServer(p)
	defer front.Close()
	etcd, storage := etcdtest.Start(t, etcdtest.Options{}), s3.Storage("locked")
	storage.Endpoint = front.URL
	client := etcd.Client()
	put := func(value any) int64 {
		response, err := client.Put(t.Context(), "key", fmt.Sprint(value))
		must(t, err)
		return response.Header.Revision
	}
	agent, stop := startAgent(t, storage, etcd)
	defer stop()
	waitFor(t, agent, func(s backup.Status) bool { return s.LastSnapshot != nil })
	checkBusyRequests(t, p, put)
	checkSpool(t, p, agent, etcd, put)
	stop()

	agent, stop = startAgent(t, storage, etcd)
	defer stop()
	agent.RequestSnapshot("expires the first chain")
	waitFor(t, agent, func(s backup.Status) bool { return s.HandledRequest != "" })
	last := put("last")
	waitFor(t, agent, func(s backup.Status) bool { return s.Revision == last && s.Refusal == nil })
	stop()
	b, err := restore.Open(storage)
	must(t, err)
	for _, revision := range []int64{1, last - 5, last} { // One from the spool, which etcd has compacted.
		if result, err := b.Verify(t.Context(), restore.Request{Revision: revision}, t.TempDir()); err != nil {
			t.Errorf("revision %d: %+v, %v", revision, result, err)
		}
	}
}

// checkBusyRequests expects that a delta costs one write, and neither a head nor a listing.
func checkBusyRequests(t *testing.T, p *policy, put func(any) int64) {
	writeUntil := func(deltas int32) {
		for deadline := time.Now().Add(etcdtest.Timeout); p.deltas.Load() < deltas && time.Now().Before(deadline); {
			put("busy")
		}
	}
	writeUntil(5)
	heads, lists := p.heads.Load(), p.lists.Load()
	writeUntil(25)
	// An overloaded machine may let an interval pass without a write.
	if heads, lists = p.heads.Load()-heads, p.lists.Load()-lists; heads > 4 || lists > 10 || p.deltas.Load() < 25 {
		t.Errorf("%d deltas came with %d heads and %d listings", p.deltas.Load()-5, heads, lists)
	}
}

// checkSpool compacts etcd during an outage, so that only the spool has the changes.
func checkSpool(t *testing.T, p *policy, agent *backup.Agent, etcd *etcdtest.Cluster, put func(any) int64) {
	p.throttling.Store(true)
	put("lost without a spool")
	waitFor(t, agent, func(s backup.Status) bool {
		return s.Refusal != nil && s.Refusal.Reason == agentapi.ReasonStorageUnreachable
	})
	var last int64
	for i := range 20 {
		last = put(i)
	}
	_, err := etcd.Client().Compact(t.Context(), last)
	must(t, err)
	if status := agent.Status(); status.Revision >= last-20 {
		t.Errorf("spooled changes are reported as stored: %+v", status)
	}
	p.throttling.Store(false)
	waitFor(t, agent, func(s backup.Status) bool { return s.Revision == last && s.Refusal == nil })
}
