package etcdkeys

import (
	"context"
	"fmt"
	"time"

	"go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
)

// Limits of one range request. etcd limits a response only by its number of keys, so a scan starts with a small page
// and adapts it to the sizes that it sees.
const (
	firstPageKeys   = 8
	maxPageKeys     = 500
	targetPageBytes = 2 << 20
	maxPageBytes    = 16 << 20
	requestTimeout  = 30 * time.Second
)

// Range selects keys.
type Range struct {
	// Prefix selects the keys that start with it. If empty, all keys are selected.
	Prefix string
	// After skips the keys up to and including this one.
	After string
}

// Scan calls visit for each key in order, until visit returns false. It holds one page in memory at a time. Each page
// is read from the member's latest data, so a scan needs no quorum and a compaction does not interrupt it.
func Scan(ctx context.Context, c *clientv3.Client, r Range, visit func(*mvccpb.KeyValue) bool) error {
	request := &etcdserverpb.RangeRequest{
		Key:      []byte(max(r.Prefix, r.After+"\x00")),
		RangeEnd: []byte(clientv3.GetPrefixRangeEnd(r.Prefix)),
		Limit:    firstPageKeys, Serializable: true,
	}
	for {
		page, err := read(ctx, c, request)
		if status.Code(err) == codes.ResourceExhausted && request.Limit > 1 {
			request.Limit = max(1, request.Limit/16)
			continue
		}
		if err != nil {
			return fmt.Errorf("reading keys: %w", rpctypes.Error(err))
		}
		for _, kv := range page.Kvs {
			if !visit(kv) {
				return nil
			}
		}
		if !page.More || len(page.Kvs) == 0 {
			return nil
		}
		request.Key = append(page.Kvs[len(page.Kvs)-1].Key, 0)
		request.Limit = max(1, min(maxPageKeys, request.Limit*2, request.Limit*targetPageBytes/int64(proto.Size(page))))
	}
}

// read bypasses clientv3.KV, which has no limit on the size of a response and reports every connection error as a
// timeout.
func read(ctx context.Context, c *clientv3.Client, r *etcdserverpb.RangeRequest) (*etcdserverpb.RangeResponse, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	return etcdserverpb.NewKVClient(c.ActiveConnection()).Range(ctx, r, grpc.MaxCallRecvMsgSize(maxPageBytes))
}

// Key is the metadata of a key.
type Key struct {
	// Key is the key as Quote returns it.
	Key            string `json:"key"`
	CreateRevision int64  `json:"createRevision"`
	ModRevision    int64  `json:"modRevision"`
	// Version is the number of writes since the key was created.
	Version int64 `json:"version"`
	// Lease is the lease ID in hexadecimal.
	Lease string `json:"lease,omitempty"`
	// SizeBytes is the size of the stored value.
	SizeBytes int `json:"sizeBytes"`
}

func keyOf(kv *mvccpb.KeyValue) Key {
	key := Key{
		Key: Quote(string(kv.Key)), CreateRevision: kv.CreateRevision, ModRevision: kv.ModRevision,
		Version: kv.Version, SizeBytes: len(kv.Value),
	}
	if kv.Lease != 0 {
		key.Lease = fmt.Sprintf("%x", kv.Lease)
	}
	return key
}

// Page is a part of a listing.
type Page struct {
	Items []Key `json:"items"`
	// Continue is set if there are more keys. Unquoted, it is the Range.After of the next page.
	Continue string `json:"continue,omitempty"`
}

// List returns up to limit keys. The limit must be positive.
func List(ctx context.Context, c *clientv3.Client, r Range, limit int) (Page, error) {
	page := Page{Items: []Key{}}
	err := Scan(ctx, c, r, func(kv *mvccpb.KeyValue) bool {
		if len(page.Items) == limit {
			page.Continue = page.Items[limit-1].Key
			return false
		}
		page.Items = append(page.Items, keyOf(kv))
		return true
	})
	return page, err
}

// Get reads and decodes one key, at the given revision or at the member's latest if that is 0.
func Get(ctx context.Context, c *clientv3.Client, key string, revision int64) (Entry, error) {
	response, err := read(ctx, c, &etcdserverpb.RangeRequest{Key: []byte(key), Revision: revision, Serializable: true})
	if err != nil {
		return Entry{}, fmt.Errorf("reading key %s: %w", Quote(key), rpctypes.Error(err))
	}
	if len(response.Kvs) == 0 {
		return Entry{}, fmt.Errorf("key %s not found", Quote(key))
	}
	return Decode(response.Kvs[0]), nil
}
