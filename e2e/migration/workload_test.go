package migration

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/metapilot/metapilot/e2e/migration/rig"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
	"github.com/metapilot/metapilot/internal/testing/testseed"
)

const (
	pods, nodes = "/registry/pods/", "/registry/minions/"
	clientCount = 4
	thinkTime   = 30 * time.Millisecond
)

// progress is what clients have been told about one resource.
type progress struct {
	revision int64
	// homes are the clusters that have answered, in order.
	homes []uint64
}

// workload uses two resources through the gateways, and records what it sees.
type workload struct {
	t     *testing.T
	name  string
	start time.Time
	stop  context.CancelFunc
	done  sync.WaitGroup

	mu       sync.Mutex
	history  []porcupine.Operation
	progress map[string]progress
	// created are the keys whose creation was acknowledged.
	created []string
	// cache follows the pods like an informer.
	cache map[string]string
	lists int
}

func startWorkload(t *testing.T, r *rig.Rig, name string) *workload {
	w := &workload{t: t, name: name, start: time.Now(), progress: map[string]progress{}}
	ctx, stop := context.WithCancel(t.Context())
	w.stop = stop
	seed := testseed.Get(t)
	for id := range clientCount {
		client, random := r.Client(), rand.New(rand.NewPCG(seed, uint64(id)))
		w.done.Go(func() {
			for n := 0; ctx.Err() == nil; n++ {
				w.step(client, random, fmt.Sprint(name, "-", id, "-", n))
				time.Sleep(thinkTime)
			}
		})
	}
	watcher := r.Client()
	var watching sync.WaitGroup
	watching.Go(func() {
		for t.Context().Err() == nil {
			w.listAndWatch(t.Context(), watcher)
		}
	})
	t.Cleanup(func() { w.done.Wait(); watching.Wait() })
	return w
}

func (w *workload) step(client *clientv3.Client, random *rand.Rand, value string) {
	resource := []string{pods, pods, nodes}[random.IntN(3)]
	key := fmt.Sprint(resource, w.name, "/register-", random.IntN(2))
	switch random.IntN(4) {
	case 0:
		w.do(client, resource, access{key: key, written: value})
	case 1:
		w.do(client, resource, access{key: key, reads: true})
	case 2:
		if read, ok := w.do(client, resource, access{key: key, reads: true}); ok && read.seen != "" {
			w.do(client, resource, access{key: key, reads: true, seen: read.seen, written: value})
		}
	default:
		key = resource + w.name + "/" + value
		if _, ok := w.do(client, resource, access{key: key, written: value}); ok {
			w.mu.Lock()
			w.created = append(w.created, key)
			w.mu.Unlock()
		}
	}
}

func (w *workload) do(client *clientv3.Client, resource string, a access) (access, bool) {
	w.mu.Lock()
	before := w.progress[resource]
	w.mu.Unlock()
	call := time.Since(w.start)
	header, err := send(w.t.Context(), client, &a)
	op := porcupine.Operation{Call: int64(call), Return: int64(time.Since(w.start))}
	w.mu.Lock()
	defer w.mu.Unlock()
	if a.unknown = err != nil; err == nil || a.written != "" {
		op.Input = a
		w.history = append(w.history, op)
	}
	if err == nil {
		w.observe(resource, before, header)
	}
	return a, err == nil
}

// send makes a request, and turns the access into what has happened.
func send(ctx context.Context, client *clientv3.Client, a *access) (*pb.ResponseHeader, error) {
	ctx, cancel := context.WithTimeout(ctx, 15*time.Second)
	defer cancel()
	valueOf := func(kvs []*mvccpb.KeyValue) string {
		if len(kvs) == 0 {
			return ""
		}
		return string(kvs[0].Value)
	}
	if a.written == "" {
		response, err := client.Get(ctx, a.key)
		if err != nil {
			return nil, err
		}
		a.seen = valueOf(response.Kvs)
		return response.Header, nil
	}
	txn := client.Txn(ctx)
	if a.reads {
		txn = txn.If(clientv3.Compare(clientv3.Value(a.key), "=", a.seen))
	}
	response, err := txn.Then(clientv3.OpPut(a.key, a.written)).Else(clientv3.OpGet(a.key)).Commit()
	if err != nil {
		return nil, err
	}
	if !response.Succeeded {
		a.seen, a.written = valueOf(response.Responses[0].GetResponseRange().Kvs), ""
	}
	return response.Header, nil
}

// observe compares a response with those that had arrived before its request was sent.
func (w *workload) observe(resource string, before progress, header *pb.ResponseHeader) {
	if header.Revision < before.revision {
		w.t.Errorf("the revision of %s fell from %d to %d", resource, before.revision, header.Revision)
	}
	if len(before.homes) > 1 && header.ClusterId != before.homes[1] {
		w.t.Errorf("the old cluster has served %s after the new one", resource)
	}
	p := w.progress[resource]
	if len(p.homes) == 0 || len(p.homes) == 1 && p.homes[0] != header.ClusterId {
		p.homes = append(p.homes, header.ClusterId)
	}
	p.revision = max(p.revision, header.Revision)
	w.progress[resource] = p
}

func (w *workload) listAndWatch(ctx context.Context, client *clientv3.Client) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	cache, revision, err := list(ctx, client, pods+w.name)
	if err != nil {
		time.Sleep(thinkTime)
		return
	}
	w.mu.Lock()
	w.cache, w.lists = cache, w.lists+1
	w.mu.Unlock()
	for response := range client.Watch(ctx, pods+w.name, clientv3.WithPrefix(), clientv3.WithRev(revision+1)) {
		w.mu.Lock()
		for _, event := range response.Events {
			if event.Kv.ModRevision < revision {
				w.t.Errorf("a watch went back from revision %d to %d", revision, event.Kv.ModRevision)
			}
			revision, cache[string(event.Kv.Key)] = event.Kv.ModRevision, describe(event.Kv)
		}
		w.mu.Unlock()
	}
}

func describe(kv *mvccpb.KeyValue) string { return fmt.Sprint(string(kv.Value), "@", kv.ModRevision) }

func list(ctx context.Context, client *clientv3.Client, prefix string) (map[string]string, int64, error) {
	response, err := client.Get(ctx, prefix, clientv3.WithPrefix())
	if err != nil {
		return nil, 0, err
	}
	content := map[string]string{}
	for _, kv := range response.Kvs {
		content[string(kv.Key)] = describe(kv)
	}
	return content, response.Header.Revision, nil
}

// awaitWrites waits until some more keys have been created.
func (w *workload) awaitWrites() {
	count := func() int {
		w.mu.Lock()
		defer w.mu.Unlock()
		return len(w.created)
	}
	goal := count() + 20
	etcdtest.Eventually(w.t, func(context.Context) error {
		if count() < goal {
			return fmt.Errorf("only %d keys were created", count())
		}
		return nil
	})
}

// finish stops the clients, and checks what they have seen against the clusters.
func (w *workload) finish(m *rig.Migration) {
	t := w.t
	w.awaitWrites()
	w.stop()
	w.done.Wait()
	if result := judge(w.history); result != porcupine.Ok {
		t.Errorf("the history of %d operations is not linearizable: %s", len(w.history), result)
	}
	old, _, oldErr := list(t.Context(), m.From.Client, "/registry/")
	moved, _, movedErr := list(t.Context(), m.To.Client, "/registry/")
	rig.Must(t, oldErr, movedErr)
	for _, key := range w.created {
		if home := w.homeOf(key, m, old, moved); home[key] == "" {
			t.Errorf("the acknowledged key %s is lost", key)
		}
	}
	late, err := m.From.Client.Get(t.Context(), m.Options.Prefix, clientv3.WithPrefix(),
		clientv3.WithMinModRev(m.Seal.SourceRevision+1))
	if rig.Must(t, err); len(late.Kvs) > 0 {
		t.Errorf("%s was written to the source after the seal", late.Kvs[0].Key)
	}
	w.checkCache(m)
	t.Logf("%s: %d operations, %d created keys, %d fences, exact: %t", w.name, len(w.history), len(w.created), m.Attempts,
		m.Seal.MinRevision == 0)
}

// homeOf returns the content of the cluster that must have a key. Keys that do not move are in the first cluster.
func (w *workload) homeOf(key string, m *rig.Migration, source, target map[string]string) map[string]string {
	if strings.HasPrefix(key, m.Options.Prefix) || m.Options.Overwrite {
		return target
	}
	return source
}

func (w *workload) checkCache(m *rig.Migration) {
	etcdtest.Eventually(w.t, func(ctx context.Context) error {
		want, _, err := list(ctx, m.To.Client, pods+w.name)
		w.mu.Lock()
		defer w.mu.Unlock()
		if err == nil && !maps.Equal(w.cache, want) {
			err = fmt.Errorf("the watcher is stale: it has %d keys, and the target %d", len(w.cache), len(want))
		}
		return err
	})
	w.mu.Lock()
	defer w.mu.Unlock()
	if m.Seal.MinRevision == 0 && w.lists != 1 {
		w.t.Errorf("the watcher listed %d times, although the target is exact", w.lists)
	}
	if len(w.progress[pods].homes) != 2 {
		w.t.Errorf("the pods were served by %d clusters", len(w.progress[pods].homes))
	}
}
