package etcd

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3lock/v3lockpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/metapilot/metapilot/internal/testing/etcdtest"
)

// The class would queue all of these writes, which are more than the gateway's memory for requests.
func TestThrottledLargeWritesDelayNoOthers(t *testing.T) {
	t.Parallel()
	const writers = 40
	f := newFixture(t, etcdtest.Start(t, etcdtest.Options{}))
	f.push(`{classes: [{name: bulk, qps: 5, burst: 1, maxWait: 10s}], rules: [{name: bulk, class: bulk, prefixes: [/bulk/]}]}`)
	var rejected atomic.Int32
	var all sync.WaitGroup
	for range writers {
		all.Go(func() {
			_, err := f.Put(f.ctx(), "/bulk/a", strings.Repeat("v", 1<<20))
			if status.Code(err) == codes.ResourceExhausted {
				rejected.Add(1)
			} else if err != nil {
				t.Error(err)
			}
		})
	}
	f.done(f.Put(f.ctx(), "/other", strings.Repeat("v", 1<<20)))
	if all.Wait(); rejected.Load() == 0 {
		t.Error("the class queued more than its share of bytes")
	}
}

func TestLockWaitersTakeNoSlots(t *testing.T) {
	t.Parallel()
	f := newFixture(t, etcdtest.Start(t, etcdtest.Options{}))
	f.push(`{classes: [{name: app, maxInFlight: 1, maxWait: 0s}], rules: [{name: app, class: app, prefixes: [/app/]}]}`)
	locks := v3lockpb.NewLockClient(f.ActiveConnection())
	var all sync.WaitGroup
	for range 6 {
		lease, err := f.Grant(f.ctx(), 600)
		must(t, err)
		all.Go(func() {
			held, err := locks.Lock(f.ctx(), &v3lockpb.LockRequest{Name: []byte("/app/job"), Lease: int64(lease.ID)})
			if err == nil {
				_, err = locks.Unlock(f.ctx(), &v3lockpb.UnlockRequest{Key: held.Key})
			}
			if err != nil {
				t.Error(err)
			}
		})
	}
	all.Wait()
}

func TestWatchesResumeUnderARule(t *testing.T) {
	t.Parallel()
	f := newFixture(t, etcdtest.Start(t, etcdtest.Options{}))
	var watches []clientv3.WatchChan
	for range 12 {
		watch := f.connect(clientv3.Config{}).Watch(f.ctx(), "/a", clientv3.WithCreatedNotify())
		<-watch
		watches = append(watches, watch)
	}
	f.push(`{classes: [{name: slow, qps: 5, burst: 1, maxWait: 0s}], rules: [{name: watches, class: slow, operations: [Watch]}]}`)
	member := f.etcd.Members[0]
	member.Kill()
	member.Start()
	member.WaitReady()
	f.done(f.etcd.Client().Put(f.ctx(), "/a", ""))
	for _, watch := range watches {
		f.awaitEvent(watch, "/a")
	}
}

func TestClientReadsItsOwnWrites(t *testing.T) {
	t.Parallel()
	// An election would move clients to other members.
	f := newFixture(t, etcdtest.Start(t, etcdtest.Options{Members: 3, Flags: []string{"--election-timeout=5000"}}))
	f.awaitPage("/metrics", `healthy_members{backend="default"} 3`)
	members := map[uint64]bool{}
	for range 3 {
		c := f.connect(clientv3.Config{})
		for i := range 20 {
			put, err := c.Put(f.ctx(), "/a", fmt.Sprint(i))
			must(t, err)
			read, err := c.Get(f.ctx(), "/a", clientv3.WithSerializable())
			if must(t, err); read.Header.Revision < put.Header.Revision || read.Header.MemberId != put.Header.MemberId {
				t.Fatalf("wrote %v, and read %v", put.Header, read.Header)
			}
			members[put.Header.MemberId] = true
		}
	}
	if len(members) != 3 {
		t.Errorf("three clients used %d members", len(members))
	}
	// etcdctl move-leader looks for the leader in this way.
	for target := range members {
		etcdtest.Eventually(t, func(ctx context.Context) error {
			_, moveErr := f.MoveLeader(ctx, target)
			s, err := f.Status(ctx, f.url())
			if err != nil || s.Leader != target || s.Header.MemberId != target {
				return fmt.Errorf("the status is %v: %w, %w", s, err, moveErr)
			}
			return nil
		})
	}
}

func TestStreamsAreNotLimited(t *testing.T) {
	t.Parallel()
	f := newFixture(t, etcdtest.Start(t, etcdtest.Options{TLS: true}))
	client := pb.NewWatchClient(f.ActiveConnection())
	for range 2100 {
		stream, err := client.Watch(t.Context()) // On a busy machine, opening them all takes longer than one request may.
		must(t, err)
		must(t, stream.Send(&pb.WatchRequest{RequestUnion: &pb.WatchRequest_CreateRequest{CreateRequest: &pb.WatchCreateRequest{Key: []byte("/a")}}}))
		f.done(stream.Recv())
	}
	f.done(f.Get(f.ctx(), "/a"))
}

func TestAllGatewaysAreAdvertised(t *testing.T) {
	t.Parallel()
	f := newFixture(t, etcdtest.Start(t, etcdtest.Options{}))
	f.stop()
	other := "http://" + etcdtest.Address(t)
	f.AdvertiseURL = f.url() + "," + other
	f.start()
	if must(t, f.Sync(f.ctx())); !slices.Equal(f.Client.Endpoints(), []string{f.url(), other}) {
		t.Errorf("the client has %v", f.Client.Endpoints())
	}
}
