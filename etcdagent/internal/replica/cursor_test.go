package replica

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"

	"github.com/metapilot/metapilot/internal/testing/etcdtest"
	"github.com/metapilot/metapilot/internal/testing/require"
	"github.com/metapilot/metapilot/internal/testing/testseed"
)

const pods = "/registry/pods/"

var must = require.NoError

// countingKV counts the requests, and those for which etcd walked over more than maxCountedKeys.
type countingKV struct {
	pb.KVClient
	requests, wide int
}

func (c *countingKV) Range(ctx context.Context, r *pb.RangeRequest, options ...grpc.CallOption) (*pb.RangeResponse, error) {
	response, err := c.KVClient.Range(ctx, r, options...)
	c.requests++
	if response.GetCount() > maxCountedKeys {
		c.wide++
	}
	return response, err
}

func TestCursorReadsALargeScopeExactly(t *testing.T) {
	etcd, random := etcdtest.Start(t, etcdtest.Options{Flags: []string{"--unsafe-no-fsync"}}), rand.New(rand.NewPCG(testseed.Get(t), 0))
	keys := []string{"/", "/registry/pods", "/registry/pods/", "/registry/pods0", "\xff", "\xff\xff\xff"}
	for i := range 2 * maxCountedKeys {
		folder := []string{pods + "a/", pods + "b\xff\xff", pods + "\xff", "\xff\xff"}[random.IntN(4)]
		keys = append(keys, fmt.Sprintf("%s%x-%d", folder, random.Uint32(), i))
	}
	slices.Sort(keys)
	client := etcd.Client()
	for chunk := range slices.Chunk(keys, 128) {
		var puts []clientv3.Op
		for _, key := range chunk {
			puts = append(puts, clientv3.OpPut(key, ""))
		}
		_, err := client.Txn(t.Context()).Then(puts...).Commit()
		must(t, err)
	}
	c, err := (&Cluster{Endpoints: etcd.Endpoints()}).Connect(t.Context())
	must(t, err)
	defer c.Close()
	for _, prefix := range []string{"", pods} {
		var got []string
		must(t, c.Scan(t.Context(), Scope{Prefix: prefix}, 0, func(kv *mvccpb.KeyValue) error {
			got = append(got, string(kv.Key))
			return nil
		}))
		want := slices.DeleteFunc(slices.Clone(keys), func(key string) bool { return !strings.HasPrefix(key, prefix) })
		if !slices.Equal(got, want) {
			t.Errorf("prefix %q: read %d keys that are not the %d stored ones", prefix, len(got), len(want))
		}
	}

	requireDiffPairs(t, c, client, keys)

	kv := &countingKV{KVClient: c.KV}
	c.KV = kv
	const pageKeys = 200 // as with values of 10 kB
	for cursor := c.newCursor(Scope{}, 0); !cursor.done; {
		cursor.request.Limit = pageKeys
		_, err := cursor.next(t.Context())
		must(t, err)
	}
	// Without narrowing, half of the requests are wide. With it, at most one for each byte of a folder's name is.
	if kv.wide > kv.requests/10 {
		t.Errorf("etcd counted more than %d keys for %d of %d requests", maxCountedKeys, kv.wide, kv.requests)
	}
}

// requireDiffPairs compares a cluster with its own past, in order and concurrently.
func requireDiffPairs(t *testing.T, m *Member, client *clientv3.Client, keys []string) {
	response, err := client.Txn(t.Context()).Then(clientv3.OpPut("\x00", ""), clientv3.OpPut(pods+"a/z", ""),
		clientv3.OpPut("\xff", "changed"), clientv3.OpDelete("\xff\xff\xff")).Commit()
	must(t, err)
	want := []string{
		"\x00 exists only in the target", pods + "a/z exists only in the target",
		"\xff has another value in the target", "\xff\xff\xff is missing from the target",
	}
	for _, workers := range []chan struct{}{nil, make(chan struct{}, 4)} {
		var mu sync.Mutex
		var got []string
		visited, before := 0, response.Header.Revision-1
		diff := Diff{Source: m, Target: m, SourceRevision: before, TargetRevision: before + 1, Workers: workers}
		must(t, diff.Run(t.Context(), func(_ context.Context, pairs []Pair) error {
			mu.Lock()
			defer mu.Unlock()
			visited += len(pairs)
			for _, p := range pairs {
				if difference := p.Difference(); difference != "" {
					got = append(got, string(p.Key())+" "+difference)
				}
			}
			return nil
		}))
		if workers != nil {
			slices.Sort(got)
		}
		if !slices.Equal(got, want) || visited != len(keys)+2 {
			t.Errorf("%d workers: visited %d keys, want %d; got the differences %q", cap(workers), visited, len(keys)+2, got)
		}
	}
}
