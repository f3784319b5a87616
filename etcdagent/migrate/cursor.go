package migrate

import (
	"bytes"
	"context"
	"errors"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"

	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

const (
	// etcd limits a page only by its number of keys, so that number is adapted to give about pageBytes. gRPC drops a
	// page above maxPageBytes unread. That is more than the largest value for which etcd can be configured sensibly.
	pageBytes, maxPageBytes    = 2 << 20, 12 << 20
	firstPageKeys, maxPageKeys = 64, 10_000
	// etcd counts all keys in a request's range, whatever the limit. Beyond maxCountedKeys the range is narrowed.
	maxCountedKeys = 50_000
)

// scope is the prefix of the keys that move.
type scope string

func isState(key []byte) bool { return bytes.HasPrefix(key, []byte(agentapi.MigrationKeyPrefix)) }

func (s scope) contains(key []byte) bool { return bytes.HasPrefix(key, []byte(s)) && !isState(key) }

// span returns the range of a request for the prefix.
func (s scope) span() (key, end []byte) {
	if s == "" {
		return []byte{0}, []byte{0}
	}
	return []byte(s), []byte(clientv3.GetPrefixRangeEnd(string(s)))
}

// cursor reads the keys of a scope in order, at one revision.
type cursor struct {
	cluster *cluster
	request pb.RangeRequest
	page    []*mvccpb.KeyValue
	done    bool
	// The requests are for the keys in folder, a prefix within the scope. end is that of the scope.
	folder scope
	end    []byte
}

// newCursor reads at a revision; 0 is the current one.
func (c *cluster) newCursor(s scope, revision int64) *cursor {
	key, end := s.span()
	return &cursor{
		cluster: c, folder: s, end: end, request: pb.RangeRequest{Key: key, RangeEnd: end, Revision: revision, Limit: firstPageKeys},
	}
}

// next returns nil after the last key.
func (c *cursor) next(ctx context.Context) (*mvccpb.KeyValue, error) {
	for len(c.page) == 0 {
		if c.done {
			return nil, nil
		}
		if err := c.fetch(ctx); err != nil {
			return nil, err
		}
	}
	kv := c.page[0]
	c.page = c.page[1:]
	return kv, nil
}

func (c *cursor) fetch(ctx context.Context) error {
	response, err := call(ctx, c.cluster, c.cluster.kv.Range, &c.request, grpc.MaxCallRecvMsgSize(maxPageBytes))
	if errors.Is(err, errTooLarge) && c.request.Limit > 1 {
		c.request.Limit = max(1, c.request.Limit/8)
		return nil
	}
	if err != nil {
		return err
	}
	if c.request.Revision == 0 {
		c.request.Revision = response.Header.Revision
	}
	c.advance(response)
	c.page = slices.DeleteFunc(response.Kvs, func(kv *mvccpb.KeyValue) bool { return isState(kv.Key) })
	return nil
}

// advance prepares the request that follows a response.
func (c *cursor) advance(response *pb.RangeResponse) {
	switch {
	case response.More:
		first, last := response.Kvs[0].Key, response.Kvs[len(response.Kvs)-1].Key
		c.request.Key = keyAfter(last)
		c.request.Limit = max(1, min(c.request.Limit*pageBytes/int64(response.Size()), 4*c.request.Limit, maxPageKeys))
		if shared := commonPrefix(first, last); response.Count > maxCountedKeys && len(shared) > len(c.folder) {
			c.folder = scope(shared)
		}
	case bytes.Equal(c.request.RangeEnd, c.end):
		c.done = true
	default:
		c.request.Key, c.folder = c.request.RangeEnd, c.folder[:len(c.folder)-1]
	}
	_, c.request.RangeEnd = c.folder.span()
}

func commonPrefix(a, b []byte) []byte {
	n := 0
	for n < min(len(a), len(b)) && a[n] == b[n] {
		n++
	}
	return a[:n]
}

func keyAfter(key []byte) []byte { return append(bytes.Clone(key), 0) }

// each visits the remaining keys.
func (c *cursor) each(ctx context.Context, visit func(*mvccpb.KeyValue) error) error {
	for {
		kv, err := c.next(ctx)
		if kv == nil {
			return err
		}
		if err := visit(kv); err != nil {
			return err
		}
	}
}

// merge visits each key that either cursor has. The side that lacks it is nil.
func merge(ctx context.Context, source, target *cursor, visit func(from, to *mvccpb.KeyValue) error) error {
	to, err := target.next(ctx)
	if err != nil {
		return err
	}
	// advance visits the target's key with its counterpart, if it has one.
	advance := func(from *mvccpb.KeyValue) (err error) {
		if err = visit(from, to); err == nil {
			to, err = target.next(ctx)
		}
		return err
	}
	err = source.each(ctx, func(from *mvccpb.KeyValue) error {
		for to != nil && bytes.Compare(to.Key, from.Key) < 0 {
			if err := advance(nil); err != nil {
				return err
			}
		}
		if to != nil && bytes.Equal(to.Key, from.Key) {
			return advance(from)
		}
		return visit(from, nil)
	})
	for err == nil && to != nil {
		err = advance(nil)
	}
	return err
}

func sizeOf(kv *mvccpb.KeyValue) int64 { return int64(len(kv.Key) + len(kv.Value)) }
