// Package etcdwriter writes checksummed keys to etcd, remembers which writes were acknowledged, and finds the lost ones.
package etcdwriter

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	prefix       = "/writer/"
	writePeriod  = 100 * time.Millisecond
	writeTimeout = time.Second
)

// Write is an acknowledged write.
type Write struct {
	Key      string
	Revision int64
	Acked    time.Time
}

// Writer writes through every member concurrently, to detect a member that acknowledges writes without a quorum.
type Writer struct {
	cancel  context.CancelFunc
	stopped sync.WaitGroup

	mu    sync.Mutex
	acked []Write
}

// Start writes until Stop is called or the context ends.
func Start(ctx context.Context, members []*clientv3.Client) *Writer {
	ctx, cancel := context.WithCancel(ctx)
	w := &Writer{cancel: cancel}
	run := time.Now().UnixNano()
	for i, member := range members {
		w.stopped.Go(func() { w.write(ctx, member, fmt.Sprintf("%s%d/%d/", prefix, run, i)) })
	}
	return w
}

func (w *Writer) write(ctx context.Context, member *clientv3.Client, keyPrefix string) {
	ticker := time.NewTicker(writePeriod)
	defer ticker.Stop()
	for n := 0; ; n++ {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		key := fmt.Sprintf("%s%09d", keyPrefix, n)
		putCtx, cancel := context.WithTimeout(ctx, writeTimeout)
		response, err := member.Put(putCtx, key, checksum(key))
		cancel()
		if err != nil {
			member.ActiveConnection().ResetConnectBackoff()
			continue
		}
		w.mu.Lock()
		w.acked = append(w.acked, Write{Key: key, Revision: response.Header.Revision, Acked: time.Now()})
		w.mu.Unlock()
	}
}

func checksum(key string) string { return fmt.Sprintf("%x", sha256.Sum256([]byte(key))) }

// Stop ends the writes and waits for those in flight.
func (w *Writer) Stop() {
	w.cancel()
	w.stopped.Wait()
}

// Acked returns the writes that have been acknowledged so far.
func (w *Writer) Acked() []Write {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.acked)
}

// Lost returns the acknowledged writes that a linearizable read from a member does not find with their checksum and
// revision.
func (w *Writer) Lost(ctx context.Context, member *clientv3.Client) ([]Write, error) {
	acked := w.Acked()
	member.ActiveConnection().ResetConnectBackoff()
	response, err := member.Get(ctx, prefix, clientv3.WithPrefix())
	if err != nil {
		return nil, err
	}
	intact := make(map[string]int64, len(response.Kvs))
	for _, kv := range response.Kvs {
		if string(kv.Value) == checksum(string(kv.Key)) {
			intact[string(kv.Key)] = kv.ModRevision
		}
	}
	return slices.DeleteFunc(acked, func(write Write) bool { return intact[write.Key] == write.Revision }), nil
}
