package replica

import (
	"bytes"
	"context"
	"errors"
	"math"
	"slices"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"
)

const (
	// etcd limits a page only by its number of keys, so the cursor adapts that number to get pages of about pageBytes.
	// gRPC rejects a page above maxPageBytes before allocating it, unless the page has only one key.
	pageBytes, maxPageBytes    = 1 << 20, 3 << 20
	firstPageKeys, maxPageKeys = 32, 10_000
	// etcd counts all keys in a request's range, whatever the limit. Beyond maxCountedKeys the range is narrowed.
	maxCountedKeys = 50_000
	// noEnd is etcd's range end for "all following keys".
	noEnd = "\x00"
)

// Scope selects the keys with a prefix, except those for which the optional Exclude returns true.
type Scope struct {
	Prefix  string
	Exclude func(key []byte) bool
}

// Contains reports whether a key is in the scope.
func (s Scope) Contains(key []byte) bool {
	return bytes.HasPrefix(key, []byte(s.Prefix)) && (s.Exclude == nil || !s.Exclude(key))
}

// Span returns the key and the range end with which a request covers a prefix.
func Span(prefix string) (key, end []byte) {
	if prefix == "" {
		return []byte{0}, []byte(noEnd)
	}
	return []byte(prefix), []byte(clientv3.GetPrefixRangeEnd(prefix))
}

// SizeOf returns the bytes of a key and its value, or 0 for nil.
func SizeOf(kv *mvccpb.KeyValue) int64 {
	if kv == nil {
		return 0
	}
	return int64(len(kv.Key) + len(kv.Value))
}

// Scan visits the keys of a scope in order, at a revision or, for 0, at the current one.
func (m *Member) Scan(ctx context.Context, s Scope, revision int64, visit func(*mvccpb.KeyValue) error) error {
	return m.newCursor(s, revision).each(ctx, visit)
}

// ScanKeys visits the current keys of a scope in order, without their values.
func (m *Member) ScanKeys(ctx context.Context, s Scope, visit func(*mvccpb.KeyValue) error) error {
	c := m.newCursor(s, 0)
	c.request.KeysOnly = true
	return c.each(ctx, visit)
}

// cursor reads a range in pages of bounded size, all at one revision.
type cursor struct {
	member *Member
	scope  Scope
	// request is the request for the next page. end is the end of the whole range. If prefix is not empty, the request
	// is narrowed to the keys with that prefix, so that etcd has fewer keys to count.
	request     pb.RangeRequest
	end, prefix []byte
	done        bool
}

func (m *Member) newCursor(s Scope, revision int64) *cursor {
	c := &cursor{member: m, scope: s, request: pb.RangeRequest{Revision: revision, Limit: firstPageKeys}}
	return c.within(Span(s.Prefix))
}

// within sets the range of a cursor that has not been read.
func (c *cursor) within(key, end []byte) *cursor {
	c.request.Key, c.request.RangeEnd, c.end = key, end, end
	return c
}

func (c *cursor) each(ctx context.Context, visit func(*mvccpb.KeyValue) error) error {
	for !c.done {
		page, err := c.next(ctx)
		if err != nil {
			return err
		}
		for _, kv := range page {
			if err := visit(kv); err != nil {
				return err
			}
		}
	}
	return nil
}

// next returns a page, which may be empty. Afterwards request.Key is where that page ends.
func (c *cursor) next(ctx context.Context) ([]*mvccpb.KeyValue, error) {
	maxBytes := maxPageBytes
	if c.request.Limit == 1 {
		maxBytes = math.MaxInt32
	}
	pageCtx, cancel := WithTimeout(ctx, scanTimeout)
	defer cancel()
	response, err := c.member.KV.Range(pageCtx, &c.request, grpc.MaxCallRecvMsgSize(maxBytes))
	if err = c.member.Explain("reading from", err); errors.Is(err, ErrTooLarge) && c.request.Limit > 1 {
		c.request.Limit = max(1, c.request.Limit/8)
		return c.next(ctx)
	} else if err != nil {
		return nil, err
	}
	if c.request.Revision == 0 {
		c.request.Revision = response.Header.Revision
	}
	c.advance(response)
	return slices.DeleteFunc(response.Kvs, func(kv *mvccpb.KeyValue) bool { return !c.scope.Contains(kv.Key) }), nil
}

// advance prepares the request that follows a response.
func (c *cursor) advance(response *pb.RangeResponse) {
	if response.More {
		first, last := response.Kvs[0].Key, response.Kvs[len(response.Kvs)-1].Key
		c.request.Key = keyAfter(last)
		c.request.Limit = max(1, min(c.request.Limit*pageBytes/int64(proto.Size(response)), 8*c.request.Limit, maxPageKeys))
		if shared := commonPrefix(first, last); response.Count > maxCountedKeys && len(shared) > len(c.prefix) {
			c.prefix = shared
		}
	} else { // This range is exhausted. Continue after it, with a prefix that is one byte shorter.
		c.request.Key, c.prefix = c.request.RangeEnd, c.prefix[:max(0, len(c.prefix)-1)]
		c.done = bytes.Equal(c.request.RangeEnd, c.end)
	}
	_, c.request.RangeEnd = Span(string(c.prefix))
	if !isBefore(c.request.RangeEnd, c.end) {
		c.request.RangeEnd = c.end
	}
}

// isBefore reports whether the range end a is before b, where noEnd is after every key.
func isBefore(a, b []byte) bool {
	return string(a) != noEnd && (string(b) == noEnd || bytes.Compare(a, b) < 0)
}

func commonPrefix(a, b []byte) []byte {
	n := 0
	for n < min(len(a), len(b)) && a[n] == b[n] {
		n++
	}
	return a[:n]
}

func keyAfter(key []byte) []byte { return append(bytes.Clone(key), 0) }
