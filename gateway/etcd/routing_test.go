package etcd

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3lock/v3lockpb"

	"github.com/metapilot/metapilot/internal/testing/etcdtest"
)

func fence(deadline time.Time, committed bool) string {
	return fmt.Sprintf(`fences: [{id: move, prefix: /pods/, deadline: %q, committed: %t}]`, deadline.Format(time.RFC3339Nano), committed)
}

func (f *fixture) inBackground(op clientv3.Op) <-chan error {
	result, request := make(chan error, 1), f.op(op)
	go func() { result <- request() }()
	return result
}

func (f *fixture) count(c *clientv3.Client, key string) int64 {
	response, err := c.Get(f.ctx(), key)
	must(f.t, err)
	return response.Count
}

func TestFenceLiftsUnlessCommitted(t *testing.T) {
	t.Parallel()
	f := newFixture(t, etcdtest.Start(t, etcdtest.Options{}))
	deadline := time.Now().Add(time.Second)
	f.push(`routing: {%s}`, fence(deadline, false))
	if f.done(f.Put(f.ctx(), "/pods/a", "")); time.Now().Before(deadline) {
		t.Error("a write passed the fence")
	}
	if s := f.push(`routing: {%s}`, fence(deadline, true)).Fences[0]; !s.Lifted || !s.Committed {
		t.Errorf("after a late commit: %+v", s)
	}
	f.stop()
	f.start() // The rule file has no fence, and is older.
	f.awaitPage("/status", `"drained":false,"committed":true,"lifted":true`)
	write := f.inBackground(clientv3.OpPut("/pods/b", ""))
	f.awaitPage("/status", `"queued":1`)
	f.push(`{}`)
	must(t, <-write)
}

func TestFenceWaitsForWritesInFlight(t *testing.T) {
	t.Parallel()
	f := newFixture(t, etcdtest.Start(t, etcdtest.Options{}))
	routing := `routing: {` + fence(time.Now().Add(time.Hour), false) + `}`
	f.done(f.Put(f.ctx(), "/pods/a", ""))
	// A lock that another lease holds is a write that stays in flight.
	holder, err := f.Grant(f.ctx(), 600)
	must(t, err)
	waiter, err := f.Grant(f.ctx(), 600)
	must(t, err)
	locks := v3lockpb.NewLockClient(f.ActiveConnection())
	f.done(locks.Lock(f.ctx(), &v3lockpb.LockRequest{Name: []byte("/pods/lock"), Lease: int64(holder.ID)}))
	direct := f.etcd.Client()
	watch := direct.Watch(f.ctx(), "/pods/lock", clientv3.WithPrefix(), clientv3.WithCreatedNotify())
	<-watch
	locked, ctx := make(chan error, 1), f.ctx()
	go func() {
		_, err := locks.Lock(ctx, &v3lockpb.LockRequest{Name: []byte("/pods/lock"), Lease: int64(waiter.ID)})
		locked <- err
	}()
	<-watch
	if s := f.push("%s", routing).Fences[0]; s.Drained || s.InFlight != 1 {
		t.Errorf("with a write in flight: %+v", s)
	}
	f.done(direct.Revoke(ctx, holder.ID))
	must(t, <-locked)
	f.awaitPage("/status", `"drained":true`)
}

func TestRouteSwitch(t *testing.T) {
	t.Parallel()
	f, other := newFixture(t, etcdtest.Start(t, etcdtest.Options{})), etcdtest.Start(t, etcdtest.Options{})
	ctx, source, target := f.ctx(), f.etcd.Client(), other.Client()
	for range 10 {
		f.done(target.Put(ctx, "/filler", ""))
	}
	pods := f.Watch(ctx, "/pods/", clientv3.WithPrefix(), clientv3.WithRev(1))
	nodes := f.Watch(ctx, "/nodes/", clientv3.WithPrefix(), clientv3.WithRev(1))
	f.done(f.Put(ctx, "/pods/old", ""))
	f.awaitEvent(pods, "/pods/old")
	lease, err := f.Grant(ctx, 600)
	must(t, err)

	backend, deadline := fmt.Sprintf(`backends: [{name: new, endpoints: [%q]}]`, other.Endpoints()[0]), time.Now().Add(time.Hour)
	f.push(`routing: {%s, %s}`, backend, fence(deadline, false))
	f.awaitPage("/metrics", `healthy_members{backend="new"} 1`)
	queued := f.inBackground(clientv3.OpPut("/pods/queued", "", clientv3.WithLease(lease.ID)))
	f.awaitPage("/status", `"drained":true,"committed":false,"lifted":false,"inFlight":0,"queued":1}]}`)
	f.done(f.Get(ctx, "/pods/old"))
	f.done(f.Put(ctx, "/nodes/a", ""))
	f.awaitEvent(nodes, "/nodes/a")

	const route = `routes: [{prefix: /pods/, backend: new, minRevision: 11}]`
	f.push(`routing: {%s, %s, %s}`, backend, route, fence(deadline, true))
	if response := <-pods; !errors.Is(response.Err(), rpctypes.ErrCompacted) {
		t.Fatalf("the watch of the moved prefix got %+v", response)
	}
	pods = f.Watch(ctx, "/pods/", clientv3.WithPrefix(), clientv3.WithRev(12))
	f.push(`routing: {%s, %s}`, backend, route)
	must(t, <-queued)
	f.awaitEvent(pods, "/pods/queued")
	f.done(f.Put(ctx, "/nodes/b", ""))
	f.awaitEvent(nodes, "/nodes/b")
	if f.count(source, "/pods/queued") != 0 || f.count(target, "/pods/queued") != 1 {
		t.Error("the queued write did not go to the new cluster alone")
	}
	if _, err := f.Get(ctx, "/", clientv3.WithPrefix()); !strings.Contains(fmt.Sprint(err), "different etcd clusters") {
		t.Errorf("reading across routes: %v", err)
	}
	f.done(f.KeepAliveOnce(ctx, lease.ID))
	if f.done(f.Revoke(ctx, lease.ID)); f.count(target, "/pods/queued") != 0 {
		t.Error("the key has outlived its lease")
	}
}

// kube-apiserver waits until its cache of a resource has the revision of this read.
func TestRevisionOfARoutedResourceComesFromItsCluster(t *testing.T) {
	t.Parallel()
	f, other := newFixture(t, etcdtest.Start(t, etcdtest.Options{})), etcdtest.Start(t, etcdtest.Options{})
	f.done(f.Put(f.ctx(), "/app", "stays"))
	f.push(`routing: {backends: [{name: new, endpoints: [%q]}], routes: [{prefix: /registry/pods/, backend: new}, {prefix: /app/, backend: new}]}`,
		other.Endpoints()[0])
	for range 5 {
		f.done(f.Put(f.ctx(), "/registry/pods/default/a", ""))
	}
	for key, want := range map[string]int64{"/registry/pods": 6, "/registry/podtemplates": 2, "/registry/pod": 2, "/app": 2} {
		if response, err := f.Get(f.ctx(), key, clientv3.WithLimit(1)); err != nil || response.Header.Revision != want {
			t.Errorf("%s: got %+v, %v, want revision %d", key, response, err, want)
		}
	}
}

func TestWatchResumesInAClusterWithTheSameHistory(t *testing.T) {
	t.Parallel()
	f, other := newFixture(t, etcdtest.Start(t, etcdtest.Options{})), etcdtest.Start(t, etcdtest.Options{})
	watch := f.Watch(f.ctx(), "/", clientv3.WithPrefix(), clientv3.WithRev(1))
	f.done(f.Put(f.ctx(), "/before", ""))
	f.done(other.Client().Put(f.ctx(), "/before", ""))
	f.awaitEvent(watch, "/before")
	f.push(`routing: {backends: [{name: new, endpoints: [%q]}], routes: [{prefix: "", backend: new}]}`, other.Endpoints()[0])
	f.etcd.Members[0].Kill()
	f.done(f.Put(f.ctx(), "/after", ""))
	f.awaitEvent(watch, "/after")
}

func TestPausedReadsGoToTheNewCluster(t *testing.T) {
	t.Parallel()
	f, other := newFixture(t, etcdtest.Start(t, etcdtest.Options{})), etcdtest.Start(t, etcdtest.Options{})
	ctx, source, target := f.ctx(), f.etcd.Client(), other.Client()
	f.done(source.Put(ctx, "/pods/a", ""))
	f.done(target.Put(ctx, "/pods/a", ""))
	watch := f.Watch(ctx, "/pods/", clientv3.WithPrefix(), clientv3.WithRev(1))
	f.awaitEvent(watch, "/pods/a")

	backend := fmt.Sprintf(`backends: [{name: new, endpoints: [%q]}]`, other.Endpoints()[0])
	f.push(`routing: {%s, fences: [{id: move, prefix: /pods/, deadline: %q, pauseReads: true}]}`,
		backend, time.Now().Add(time.Hour).Format(time.RFC3339))
	f.awaitPage("/status", `"queued":1}`) // The watch has resumed.
	read := make(chan int64, 1)
	go func() { read <- f.count(f.Client, "/pods/new") }()
	f.awaitPage("/status", `"queued":2}`)
	f.done(f.Get(ctx, "/nodes/a"))
	f.done(source.Put(ctx, "/pods/unseen", ""))
	f.done(target.Put(ctx, "/pods/new", ""))

	f.push(`routing: {%s, routes: [{prefix: /pods/, backend: new}]}`, backend)
	if f.awaitEvent(watch, "/pods/new"); <-read != 1 {
		t.Error("the paused read went to the old cluster")
	}
}

func TestHistoryOfARoutedCluster(t *testing.T) {
	t.Parallel()
	f, other := newFixture(t, etcdtest.Start(t, etcdtest.Options{})), etcdtest.Start(t, etcdtest.Options{})
	f.push(`routing: {backends: [{name: new, endpoints: [%q]}], routes: [{prefix: /pods/, backend: new, minRevision: 3}]}`,
		other.Endpoints()[0])
	compacted := func(revision int64) bool {
		_, err := f.Get(f.ctx(), "/pods/a", clientv3.WithRev(revision))
		if !errors.Is(err, rpctypes.ErrCompacted) {
			must(t, err)
		}
		return err != nil
	}
	// Each round takes the routed cluster three revisions further: to 4, and then to 7.
	round := func() {
		for range 3 {
			f.done(f.Put(f.ctx(), "/pods/a", ""))
		}
		home, err := f.Put(f.ctx(), "/nodes/a", "")
		must(t, err)
		f.done(f.Compact(f.ctx(), home.Header.Revision))
	}
	if round(); !compacted(2) || compacted(3) {
		t.Error("reads must start at the route's minRevision")
	}
	if round(); !compacted(3) || compacted(4) {
		t.Error("the history since the previous compaction must be all that is left")
	}
}
