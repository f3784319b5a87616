package mirror

import (
	"bytes"
	"context"
	"math"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/metapilot/metapilot/etcdagent/internal/database"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

const (
	// etcd limits a page by its number of keys only. That number follows the size of the values to reach pageBytes, and
	// gRPC rejects a page above maxPageBytes before it allocates it.
	pageBytes, maxPageBytes    = 1 << 20, 3 << 20
	firstPageKeys, maxPageKeys = 32, 1000
	pageTimeout                = 2 * time.Minute
	// The search for folders ends after this many, or after this many keys that are in none.
	maxFolders, maxLooseKeys = 64, 4
	// compactionKey is not mirrored, because the compacted revision differs between the clusters.
	compactionKey = database.CompactionKey
)

func isMirrored(key []byte) bool {
	return string(key) != compactionKey && !bytes.HasPrefix(key, []byte(agentapi.MirrorKeyPrefix))
}

// keyRange excludes its end. The end "\x00" means that it has none.
type keyRange struct{ start, end []byte }

func rangeOf(prefix string) keyRange {
	if prefix == "" {
		return keyRange{[]byte{0}, []byte{0}}
	}
	return keyRange{[]byte(prefix), []byte(clientv3.GetPrefixRangeEnd(prefix))}
}

func after(key []byte) []byte { return append(bytes.Clone(key), 0) }

// page is the first part of a range.
type page struct {
	kvs  []*mvccpb.KeyValue
	more bool
	// nextLimit suits the following page.
	nextLimit int64
}

func (m *member) readPage(ctx context.Context, r keyRange, revision, limit int64) (page, error) {
	ctx, cancel := context.WithTimeout(clientv3.WithRequireLeader(ctx), pageTimeout)
	defer cancel()
	for {
		maxBytes := maxPageBytes
		if limit == 1 {
			maxBytes = math.MaxInt32
		}
		response, err := m.kv.Range(ctx, &pb.RangeRequest{Key: r.start, RangeEnd: r.end, Revision: revision, Limit: limit},
			grpc.MaxCallRecvMsgSize(maxBytes))
		if status.Code(err) == codes.ResourceExhausted && limit > 1 {
			limit = max(1, limit/8)
			continue
		}
		if err != nil {
			return page{}, m.named("reading from", err)
		}
		fitting := int64(len(response.Kvs)) * pageBytes / int64(response.Size()+1)
		return page{response.Kvs, response.More, max(1, min(fitting, 8*limit, maxPageKeys))}, nil
	}
}

// diff compares a prefix of the source with the target. It works on several folders at once, and on several pages of
// each, so its callbacks run concurrently.
type diff struct {
	source, target *member
	// targetRevision 0 is the current one.
	sourceRevision, targetRevision int64
	workers                        chan struct{}
	// found receives changes that would make the target equal, and counted the number of the source's keys in a page.
	found   func(context.Context, []*mvccpb.Event) error
	counted func(int64)

	group *errgroup.Group
}

func (d *diff) run(ctx context.Context, prefix string) error {
	d.group, ctx = errgroup.WithContext(ctx)
	d.group.Go(func() error { return d.split(ctx, prefix) })
	return d.group.Wait()
}

// split cuts the prefix into ranges that end with a folder, such as /registry/pods/. Together they cover all of it.
func (d *diff) split(ctx context.Context, prefix string) error {
	rest, depth := rangeOf(prefix), max(3, strings.Count(prefix, "/")+1)
	for folders, loose := 0, 0; folders < maxFolders && loose < maxLooseKeys; {
		first, err := call(ctx, d.source, "listing", d.source.kv.Range,
			&pb.RangeRequest{Key: rest.start, RangeEnd: rest.end, Revision: d.sourceRevision, Limit: 1, KeysOnly: true})
		if err != nil {
			return err
		}
		if !first.More {
			break
		}
		end := after(first.Kvs[0].Key)
		if parts := strings.SplitAfterN(string(first.Kvs[0].Key), "/", depth+1); len(parts) > depth {
			end, folders = rangeOf(strings.Join(parts[:depth], "")).end, folders+1
		} else {
			loose++
		}
		d.start(ctx, keyRange{rest.start, end}, firstPageKeys)
		rest.start = end
	}
	d.start(ctx, rest, firstPageKeys)
	return nil
}

// start compares the first page of a range, and leaves the rest to the next free worker.
func (d *diff) start(ctx context.Context, r keyRange, limit int64) {
	d.group.Go(func() error {
		select {
		case d.workers <- struct{}{}:
			defer func() { <-d.workers }()
		case <-ctx.Done():
			return ctx.Err()
		}
		p, err := d.source.readPage(ctx, r, d.sourceRevision, limit)
		if err != nil {
			return err
		}
		if p.more {
			end := after(p.kvs[len(p.kvs)-1].Key)
			d.start(ctx, keyRange{end, r.end}, p.nextLimit)
			r.end = end
		}
		return d.compare(ctx, r, p.kvs, limit)
	})
}

// compare reads a range of the target, in which the source has exactly the wanted keys.
func (d *diff) compare(ctx context.Context, r keyRange, wanted []*mvccpb.KeyValue, limit int64) error {
	missing := map[string]*mvccpb.KeyValue{}
	for _, kv := range wanted {
		if isMirrored(kv.Key) {
			missing[string(kv.Key)] = kv
		}
	}
	count := int64(len(missing))
	for more := true; more; {
		p, err := d.target.readPage(ctx, r, d.targetRevision, limit)
		if err != nil {
			return err
		}
		if err := d.found(ctx, match(p.kvs, missing)); err != nil {
			return err
		}
		if more, limit = p.more, p.nextLimit; more {
			r.start = after(p.kvs[len(p.kvs)-1].Key)
		}
	}
	var puts []*mvccpb.Event
	for _, kv := range wanted {
		if missing[string(kv.Key)] != nil {
			puts = append(puts, &mvccpb.Event{Type: mvccpb.PUT, Kv: kv})
		}
	}
	err := d.found(ctx, puts)
	d.counted(count)
	return err
}

// match removes from missing the keys that the target has as wanted, and returns the deletion of those not wanted.
func match(present []*mvccpb.KeyValue, missing map[string]*mvccpb.KeyValue) (deletions []*mvccpb.Event) {
	for _, kv := range present {
		switch want := missing[string(kv.Key)]; {
		case !isMirrored(kv.Key):
		case want == nil:
			deletions = append(deletions, &mvccpb.Event{Type: mvccpb.DELETE, Kv: &mvccpb.KeyValue{Key: kv.Key}})
		case want.Lease == kv.Lease && bytes.Equal(want.Value, kv.Value):
			delete(missing, string(kv.Key))
		}
	}
	return deletions
}
