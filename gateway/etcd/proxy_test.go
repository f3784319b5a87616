package etcd

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	"github.com/metapilot/metapilot/gateway/etcd/internal/wire"
	"github.com/metapilot/metapilot/internal/credentials/pki"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
	"github.com/metapilot/metapilot/internal/testing/testenv"
)

func TestRequestsPassUnchanged(t *testing.T) {
	t.Parallel()
	f := newFixture(t, etcdtest.Start(t, etcdtest.Options{TLS: true}))
	ctx := f.ctx()
	watch := f.Watch(ctx, "/a", clientv3.WithCreatedNotify())
	<-watch
	put, err := f.Put(ctx, "/a", strings.Repeat("v", 1<<20))
	must(t, err)
	f.awaitEvent(watch, "/a")
	etcdtest.Eventually(t, func(context.Context) error { return awaitProgress(ctx, f, watch, put.Header.Revision) })

	f.done(f.Compact(ctx, put.Header.Revision))
	if _, err := f.Get(ctx, "/a", clientv3.WithRev(1)); !errors.Is(err, rpctypes.ErrCompacted) {
		t.Errorf("reading a compacted revision: %v", err)
	}
	if _, err := f.Put(ctx, "/a", strings.Repeat("v", 1600<<10)); !errors.Is(err, rpctypes.ErrRequestTooLarge) {
		t.Errorf("writing a large value: %v", err)
	}
	session, err := concurrency.NewSession(f.Client)
	must(t, err)
	f.done(f.KeepAliveOnce(ctx, session.Lease()))
	must(t, concurrency.NewMutex(session, "/lock").Lock(ctx), session.Close())
	snapshot, err := f.Snapshot(ctx)
	must(t, err)
	if n, err := io.Copy(io.Discard, snapshot); err != nil || n < 1<<20 {
		t.Errorf("the snapshot has %d bytes: %v", n, err)
	}
	f.done(f.Status(ctx, f.url()))
	if must(t, f.Sync(ctx)); fmt.Sprint(f.Client.Endpoints()) != "["+f.url()+"]" {
		t.Errorf("the member list leads to %v", f.Client.Endpoints())
	}
	checkCertificateReload(f)
}

func awaitProgress(ctx context.Context, f *fixture, watch clientv3.WatchChan, revision int64) error {
	must(f.t, f.RequestProgress(ctx))
	select {
	case response := <-watch:
		if !response.IsProgressNotify() || response.Header.Revision != revision {
			f.t.Errorf("got %+v, want progress at revision %d", response, revision)
		}
		return nil
	case <-time.After(time.Second):
		return errors.New("no progress")
	}
}

func checkCertificateReload(f *fixture) {
	ca := newCA(f.t)
	dir, pair := etcdtest.IssueDir(f.t, ca, "127.0.0.1")
	for _, name := range []string{"ca.crt", "tls.crt", "tls.key"} {
		must(f.t, os.Rename(filepath.Join(dir, name), filepath.Join(f.TLSDir, name)))
	}
	f.done(f.connect(clientv3.Config{TLS: trustOf(f.t, ca, pair)}).Get(f.ctx(), "/a"))
	old := f.connect(clientv3.Config{TLS: trustOf(f.t, ca, f.etcd.ClientPair)})
	ctx, cancel := context.WithTimeout(f.t.Context(), time.Second)
	defer cancel()
	if _, err := old.Get(ctx, "/a"); err == nil {
		f.t.Error("a client of the previous CA was accepted")
	}
}

func TestClientsDoNotGetTheGatewaysUser(t *testing.T) {
	t.Parallel()
	cluster := etcdtest.Start(t, etcdtest.Options{TLS: true, Flags: []string{"--bcrypt-cost=4"}})
	f := newFixture(t, cluster) // The gateway's certificate is root's.
	ctx := f.ctx()
	f.done(f.UserAdd(ctx, "root", "secret"))
	f.done(f.RoleAdd(ctx, "root"))
	f.done(f.UserGrantRole(ctx, "root", "root"))
	f.done(f.AuthEnable(ctx))
	pair, err := cluster.CA.Issue(pki.Request{CommonName: "guest", Client: true, Validity: time.Hour}, time.Now())
	must(t, err)
	guest := trustOf(t, cluster.CA, pair)
	if _, err := f.connect(clientv3.Config{TLS: guest}).Get(ctx, "/a"); !errors.Is(err, rpctypes.ErrUserEmpty) {
		t.Errorf("a client with another certificate: %v", err)
	}
	f.done(f.connect(clientv3.Config{TLS: guest, Username: "root", Password: "secret"}).Put(ctx, "/a", "token"))
	f.done(f.Put(ctx, "/a", "same certificate"))

	lease, err := f.Grant(ctx, 600)
	must(t, err)
	f.push(`routing: {backends: [{name: other, endpoints: [%q]}], routes: [{prefix: /a, backend: other}]}`, cluster.Endpoints()[0])
	f.awaitPage("/metrics", `healthy_members{backend="other"} 1`)
	f.done(f.Put(ctx, "/a", "leased", clientv3.WithLease(lease.ID)))
	if _, err := f.connect(clientv3.Config{TLS: guest}).Revoke(ctx, lease.ID); err == nil || f.count(f.Client, "/a") != 1 {
		t.Errorf("a client without permission has revoked the copy of a lease: %v", err)
	}
}

func TestFailover(t *testing.T) {
	t.Parallel()
	f := newFixture(t, etcdtest.Start(t, etcdtest.Options{Members: 3}))
	ctx := f.ctx()
	f.awaitPage("/metrics", `healthy_members{backend="default"} 3`)
	watch := f.Watch(ctx, "/", clientv3.WithPrefix(), clientv3.WithCreatedNotify())
	<-watch
	for _, m := range f.etcd.Members[:2] {
		m.Kill()
		for range 6 {
			f.done(f.Get(ctx, "/", clientv3.WithSerializable()))
		}
		etcdtest.Eventually(t, func(ctx context.Context) error {
			_, err := f.Txn(ctx).If(clientv3.Compare(clientv3.Version("/"+m.Name), "=", 0)).Then(clientv3.OpPut("/"+m.Name, "")).Commit()
			return err
		})
		f.awaitEvent(watch, "/"+m.Name)
		if m.Name == "etcd-0" {
			m.Start()
			m.WaitReady()
		}
	}
	f.etcd.Members[0].Kill()
	f.awaitPage("/metrics", `healthy_members{backend="default"} 0`)
	etcdtest.Eventually(t, func(ctx context.Context) error {
		if _, err := pb.NewKVClient(f.ActiveConnection()).Put(clientv3.WithRequireLeader(ctx), &pb.PutRequest{Key: []byte("/")}); !errors.Is(err, rpctypes.ErrGRPCNoLeader) {
			return fmt.Errorf("requiring a leader: %w", err)
		}
		return nil
	})
}

func TestGracefulRestartFailsNoRequest(t *testing.T) {
	t.Parallel()
	f := newFixture(t, etcdtest.Start(t, etcdtest.Options{}))
	ctx := f.ctx()
	watch := f.Watch(ctx, "/after", clientv3.WithCreatedNotify())
	<-watch
	restarted := make(chan struct{})
	var writers sync.WaitGroup
	for range 4 {
		writers.Go(func() {
			for {
				if _, err := f.Put(ctx, "/load", ""); err != nil {
					t.Errorf("a write failed: %v", err)
					return
				}
				select {
				case <-restarted:
					return
				default:
				}
			}
		})
	}
	f.awaitPage("/metrics", `method="Put"`)
	f.stop()
	f.start()
	close(restarted)
	writers.Wait()
	f.done(f.Put(ctx, "/after", ""))
	f.awaitEvent(watch, "/after")
}

// Not parallel, because it measures the heap.
func TestLargeResponsesAreStreamed(t *testing.T) {
	const values, clients = 24, 8
	f := newFixture(t, etcdtest.Start(t, etcdtest.Options{}))
	for i := range values {
		f.done(f.Put(f.ctx(), fmt.Sprint("/big/", i), strings.Repeat("v", 1<<20)))
	}
	heap := func() int {
		var stats runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&stats)
		return int(stats.HeapAlloc)
	}
	before := heap()
	var stalled []reply
	for range clients {
		s := f.sendRange(f.dial(), "/etcdserverpb.KV/Range", "/big/", "/big0")
		f.done(wire.ReadPrefix(s.Body))
		stalled = append(stalled, s)
	}
	f.done(f.Get(f.ctx(), "/big/0")) // Clients that do not read delay nobody else.
	if grown := heap() - before; grown > 12<<20 {
		t.Errorf("the heap grew by %d MiB for %d unread responses of %d MiB", grown>>20, clients, values)
	}
	for _, s := range stalled {
		if n, err := io.Copy(io.Discard, s.Body); err != nil || n < values<<20 || wire.Error(s.Trailer) != nil {
			t.Errorf("got %d bytes and %v: %v", n, s.Trailer, err)
		}
	}
}

func TestStalledClientsBlockNoOther(t *testing.T) {
	t.Parallel()
	f := newFixture(t, etcdtest.Start(t, etcdtest.Options{}))
	f.done(f.Put(f.ctx(), "/big", strings.Repeat("v", 128<<10)))
	conn := f.dial()
	var stalled []reply
	for range maxStalled + 20 {
		stalled = append(stalled, f.sendRange(conn, "/etcdserverpb.KV/Range", "/big", ""))
	}
	f.done(f.Get(f.ctx(), "/big"))
	f.awaitPage("/metrics", `metapilot_etcd_gateway_requests_total{code="Canceled",method="Range"}`)
	if _, err := io.Copy(io.Discard, stalled[0].Body); err != nil {
		t.Errorf("a response within the bound was canceled: %v", err)
	}
}

func TestOtherSpellingsOfAMethodAreRejected(t *testing.T) {
	t.Parallel()
	f := newFixture(t, etcdtest.Start(t, etcdtest.Options{}))
	for _, method := range []string{"/etcdserverpb.KV/R%61nge", "/etcdserverpb.KV/Range?a"} {
		if got := f.sendRange(f.dial(), method, "/a", "").StatusCode; got != http.StatusUnsupportedMediaType {
			t.Errorf("%s: got %v", method, got)
		}
	}
}

func (f *fixture) dial() *http.Transport {
	transport := &http.Transport{Protocols: &http.Protocols{}, HTTP2: &http.HTTP2Config{MaxReceiveBufferPerStream: 16 << 10}}
	transport.Protocols.SetUnencryptedHTTP2(true)
	f.t.Cleanup(transport.CloseIdleConnections)
	return transport
}

// reply is closed when its test ends.
type reply struct{ *http.Response }

// sendRange sends a request whose response is read only as far as the test does.
func (f *fixture) sendRange(conn *http.Transport, method, key, end string) reply {
	body := wire.Frame(&pb.RangeRequest{Key: []byte(key), RangeEnd: []byte(end)})
	request, err := http.NewRequestWithContext(f.ctx(), http.MethodPost, f.url()+method, bytes.NewReader(body))
	must(f.t, err)
	request.Header.Set("Content-Type", wire.ContentType)
	response, err := conn.RoundTrip(request)
	must(f.t, err)
	f.t.Cleanup(func() { response.Body.Close() })
	return reply{response}
}

func TestKubeAPIServer(t *testing.T) {
	t.Parallel()
	f := newFixture(t, etcdtest.Start(t, etcdtest.Options{TLS: true}))
	f.push(`{presets: [Events], classes: [{name: events-write, qps: 1, maxWait: 0s}]}`)
	in := func(name string) string { return filepath.Join(f.etcd.CredentialsDir, name) }
	env := testenv.Start(t, testenv.Options{APIServer: map[string]string{
		"etcd-servers": f.url(), "etcd-cafile": in("ca.crt"), "etcd-certfile": in("tls.crt"), "etcd-keyfile": in("tls.key"),
		"etcd-compaction-interval": "1s",
	}})
	env.Config.QPS = -1
	ctx, core := f.ctx(), kubernetes.NewForConfigOrDie(env.Config).CoreV1()
	rule := limitedBy(t, func() error {
		_, err := core.Events("default").Create(ctx, &corev1.Event{
			GenerateName: "e-", InvolvedObject: corev1.ObjectReference{Namespace: "default"},
		}, metav1.CreateOptions{})
		return err
	})
	if rule != "events-write" {
		t.Errorf("events were limited by %q", rule)
	}
	f.awaitPage("/metrics", `metapilot_etcd_gateway_requests_total{code="OK",method="Compact"}`)

	f.stop()
	f.start()
	f.done(core.ConfigMaps("default").Create(ctx, &corev1.ConfigMap{Name: "after"}, metav1.CreateOptions{}))
	fromCache := regexp.MustCompile(`consistent_read_total\{fallback="false",.*resource="configmaps",success="true"`)
	etcdtest.Eventually(t, func(context.Context) error { // Lists fall back to etcd until the cache's watch has resumed.
		f.done(f.Put(f.ctx(), "/other", "")) // Now the watch cache is fresh only after a progress notification.
		list, err := core.ConfigMaps("default").List(f.ctx(), metav1.ListOptions{})
		if must(t, err); len(list.Items) != 1 {
			t.Fatalf("got %d ConfigMaps, want 1", len(list.Items))
		}
		metrics, err := core.RESTClient().Get().AbsPath("/metrics").DoRaw(f.ctx())
		if must(t, err); !fromCache.Match(metrics) {
			return errors.New("no list was served from the watch cache")
		}
		return nil
	})
}
