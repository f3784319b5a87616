package migrate

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"

	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
	"github.com/metapilot/metapilot/internal/testing/testseed"
)

// countingKV adds up the keys that etcd has walked over.
type countingKV struct {
	pb.KVClient
	counted int64
}

func (c *countingKV) Range(ctx context.Context, r *pb.RangeRequest, options ...grpc.CallOption) (*pb.RangeResponse, error) {
	response, err := c.KVClient.Range(ctx, r, options...)
	c.counted += response.GetCount()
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
	c, err := connect(t.Context(), "source", agentapi.Etcd{Endpoints: etcd.Endpoints()})
	must(t, err)
	defer c.Close()
	for _, prefix := range []string{"", pods} {
		var got []string
		must(t, c.newCursor(scope(prefix), 0).each(t.Context(), func(kv *mvccpb.KeyValue) error {
			got = append(got, string(kv.Key))
			return nil
		}))
		want := slices.DeleteFunc(slices.Clone(keys), func(key string) bool { return !strings.HasPrefix(key, prefix) })
		if !slices.Equal(got, want) {
			t.Errorf("prefix %q: read %d keys that are not the %d stored ones", prefix, len(got), len(want))
		}
	}

	kv := &countingKV{KVClient: c.kv}
	c.kv = kv
	const pageKeys = 200 // as with values of 10 kB
	for cursor := c.newCursor("", 0); !cursor.done; {
		cursor.request.Limit = pageKeys
		must(t, cursor.fetch(t.Context()))
	}
	if unbounded := int64(len(keys) * len(keys) / pageKeys / 2); kv.counted > unbounded/3 {
		t.Errorf("etcd has counted %d keys; with unbounded pages it counts %d", kv.counted, unbounded)
	}
}
