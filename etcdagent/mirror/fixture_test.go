package mirror

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/metapilot/metapilot/etcdagent/seed"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
	"github.com/metapilot/metapilot/internal/testing/require"
)

var must = require.NoError

func logger(t *testing.T) *slog.Logger { return slog.New(slog.NewTextHandler(t.Output(), nil)) }

// fixture is a source, the link to it, and an empty target above it.
type fixture struct {
	t              *testing.T
	source, target *etcdtest.Cluster
	from, to       *clientv3.Client
	link           *link
	options        agentapi.MirrorOptions
}

func newFixture(t *testing.T) *fixture {
	t.Parallel()
	f := &fixture{t: t, source: etcdtest.Start(t, etcdtest.Options{TLS: true}), target: etcdtest.New(t, etcdtest.Options{})}
	seedMember(t, f.target.NewMember("standby"), seed.Options{From: agentapi.FromEmpty})
	f.from, f.to, f.link = f.source.Client(), f.target.Client(), newLink(t, f.source.Members[0].ClientURL)
	f.options = agentapi.MirrorOptions{
		ID: "test", Source: agentapi.Etcd{Endpoints: []string{f.link.url}, CredentialsDir: f.source.CredentialsDir},
		Target: agentapi.Etcd{Endpoints: f.target.Endpoints()},
	}
	return f
}

// seedMember starts a member as the operator's EtcdRestore does.
func seedMember(t *testing.T, m *etcdtest.Member, o seed.Options) {
	t.Helper()
	o.RestoreID, o.DataDir, o.Name, o.PeerURL, o.MinRevision = "test", m.DataDir, m.Name, m.PeerURL, agentapi.MirrorHeadroom
	_, err := seed.Run(t.Context(), o, logger(t))
	must(t, err)
	m.Start()
}

// background runs until stop is called or the test ends.
func background(t *testing.T, run func(context.Context) error) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() {
		if err := run(ctx); err != nil {
			t.Error(err)
		}
	})
	t.Cleanup(running.Wait)
	return func() { cancel(); running.Wait() }
}

type runningAgent struct {
	*Agent
	stop func()
}

func (f *fixture) start() runningAgent {
	agent, err := New(f.options, logger(f.t))
	must(f.t, err)
	return runningAgent{agent, background(f.t, agent.Run)}
}

type reporter interface{ Status() agentapi.MirrorStatus }

func await(t *testing.T, r reporter, what string, holds func(agentapi.MirrorStatus) bool) (s agentapi.MirrorStatus) {
	t.Helper()
	etcdtest.Eventually(t, func(context.Context) error {
		if s = r.Status(); !holds(s) {
			return fmt.Errorf("want %s, got %+v (refusal: %s)", what, s, fmt.Sprint(s.Refusal))
		}
		return nil
	})
	return s
}

func awaitRefusal(t *testing.T, r reporter, reason, message string) {
	t.Helper()
	await(t, r, reason+": "+message, func(s agentapi.MirrorStatus) bool {
		return s.Refusal != nil && s.Refusal.Reason == reason && strings.Contains(s.Refusal.Message, message)
	})
}

func awaitSynced(t *testing.T, r reporter) agentapi.MirrorStatus {
	t.Helper()
	now := time.Now()
	return await(t, r, "in sync", func(s agentapi.MirrorStatus) bool { return s.Complete && s.SyncedUntil.After(now) })
}

// requireEqual trusts SyncedUntil, and compares at once and without the agent's code.
func (f *fixture) requireEqual(r runningAgent) {
	f.t.Helper()
	awaitSynced(f.t, r)
	want, got := content(f.t, f.from), content(f.t, f.to)
	delete(want, compactionKey)
	maps.DeleteFunc(want, func(key, _ string) bool {
		for _, prefix := range r.options.Prefixes {
			if strings.HasPrefix(key, prefix) {
				return false
			}
		}
		return true
	})
	for key := range maps.Keys(want) {
		if got[key] != want[key] {
			f.t.Fatalf("key %q is %.40q, want %.40q", key, got[key], want[key])
		}
	}
	if len(got) != len(want) || len(want) == 0 {
		f.t.Fatalf("the target has %d keys, want %d", len(got), len(want))
	}
}

func content(t *testing.T, c *clientv3.Client) map[string]string {
	t.Helper()
	all := map[string]string{}
	for _, kv := range get(t, c, "\x00", clientv3.WithFromKey()).Kvs {
		if !strings.HasPrefix(string(kv.Key), agentapi.MirrorKeyPrefix) {
			all[string(kv.Key)] = fmt.Sprintf("%d %s", kv.Lease, kv.Value)
		}
	}
	return all
}

func do(t *testing.T, c *clientv3.Client, ops ...clientv3.Op) *clientv3.TxnResponse {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), etcdtest.Timeout)
	defer cancel()
	response, err := c.Txn(ctx).Then(ops...).Commit()
	must(t, err)
	return response
}

func get(t *testing.T, c *clientv3.Client, key string, options ...clientv3.OpOption) *clientv3.GetResponse {
	t.Helper()
	return (*clientv3.GetResponse)(do(t, c, clientv3.OpGet(key, options...)).Responses[0].GetResponseRange())
}

func put(t *testing.T, c *clientv3.Client, key, value string, options ...clientv3.OpOption) (revision int64) {
	t.Helper()
	return do(t, c, clientv3.OpPut(key, value, options...)).Header.Revision
}

// fill writes hundreds of keys.
func fill(t *testing.T, c *clientv3.Client, prefix string, hundreds int, options ...clientv3.OpOption) {
	t.Helper()
	for i := range hundreds {
		var ops []clientv3.Op
		for j := range 100 {
			ops = append(ops, clientv3.OpPut(fmt.Sprintf("%s%d-%d", prefix, i, j), fmt.Sprint(i, j), options...))
		}
		do(t, c, ops...)
	}
}

func grant(t *testing.T, c *clientv3.Client, ttl int64) clientv3.LeaseID {
	t.Helper()
	lease, err := c.Grant(t.Context(), ttl)
	must(t, err)
	return lease.ID
}

// link is a TCP proxy that can be cut, or can delay requests and deliver them later.
type link struct {
	url string

	mu          sync.Mutex
	changed     *sync.Cond
	isCut, held bool
	// heldBytes is what waits for the release.
	heldBytes   []byte
	connections []net.Conn
}

func newLink(t *testing.T, url string) *link {
	scheme, address, _ := strings.Cut(url, "://")
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	l := &link{url: scheme + "://" + listener.Addr().String()}
	l.changed = sync.NewCond(&l.mu)
	t.Cleanup(func() { listener.Close(); l.hold(false); l.cut(true) })
	go func() {
		for {
			near, err := listener.Accept()
			if err != nil {
				return
			}
			l.connect(near, address)
		}
	}()
	return l
}

func (l *link) connect(near net.Conn, address string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.isCut {
		near.Close()
		return
	}
	far, err := net.Dial("tcp", address)
	if err != nil {
		near.Close()
		return
	}
	l.connections = append(l.connections, near, far)
	go l.pump(far, near)
	go l.pump(near, far)
}

func (l *link) pump(to, from net.Conn) {
	chunks := make(chan []byte, 1024)
	go func() {
		defer close(chunks)
		for {
			chunk := make([]byte, 32<<10)
			n, err := from.Read(chunk)
			if err != nil {
				return
			}
			l.mu.Lock()
			if l.held {
				l.heldBytes = append(l.heldBytes, chunk[:n]...)
			}
			l.mu.Unlock()
			chunks <- chunk[:n]
		}
	}()
	defer to.Close()
	for chunk := range chunks {
		l.mu.Lock()
		for l.held {
			l.changed.Wait()
		}
		l.mu.Unlock()
		_, _ = to.Write(chunk) // The other pump notices a closed connection.
	}
}

func (l *link) cut(isCut bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, c := range l.connections {
		c.Close()
	}
	l.isCut, l.connections = isCut, nil
}

func (l *link) hold(held bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.held, l.heldBytes = held, nil
	l.changed.Broadcast()
}

func (l *link) awaitHeld(t *testing.T, text string) {
	t.Helper()
	etcdtest.Eventually(t, func(context.Context) error {
		l.mu.Lock()
		defer l.mu.Unlock()
		if !strings.Contains(string(l.heldBytes), text) {
			return fmt.Errorf("no request with %q is held", text)
		}
		return nil
	})
}
