package main

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"golang.org/x/sync/errgroup"
)

const (
	// objectBytes is the size of a value. Three of them fill two 4 KiB pages of etcd's database almost exactly.
	objectBytes = 2600
	smallBytes  = 512
	writers     = 16
)

// compressibleValue returns data that compresses to about a quarter, like Kubernetes objects. A third of it is random.
func compressibleValue(size int) string {
	var b strings.Builder
	for b.Len() < size {
		b.WriteString(`"metadata":{"labels":{"app.kubernetes.io/name":"` + rand.Text() + `"}},`)
	}
	return b.String()[:size]
}

// write puts the given amount of data under a prefix, as fast as etcd takes it.
func (m *member) write(ctx context.Context, prefix string, bytes int) error {
	const perTransaction = 100
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(4)
	for batch := range bytes/objectBytes/perTransaction + 1 {
		group.Go(func() error {
			var puts []clientv3.Op
			for i := range perTransaction {
				puts = append(puts, clientv3.OpPut(fmt.Sprintf("%s/%d/%d", prefix, batch, i), compressibleValue(objectBytes)))
			}
			_, err := m.client.Txn(ctx).Then(puts...).Commit()
			return err
		})
	}
	return group.Wait()
}

// throughput returns the small puts per second that concurrent writers achieve. It writes ConfigMap keys, because the
// backup's RPO does not apply to Leases and Events.
func (m *member) throughput(ctx context.Context, duration time.Duration) (float64, error) {
	var count atomic.Int64
	group, ctx := errgroup.WithContext(ctx)
	start := time.Now()
	for range writers {
		group.Go(func() error {
			for time.Since(start) < duration {
				key := fmt.Sprint("/registry/configmaps/default/", count.Add(1)%1000)
				if _, err := m.client.Put(ctx, key, compressibleValue(smallBytes)); err != nil {
					return err
				}
			}
			return nil
		})
	}
	err := group.Wait()
	return float64(count.Load()) / time.Since(start).Seconds(), err
}

// contentHash reads all keys through etcd's API, so that it does not depend on the agent's own hash.
func (m *member) contentHash(ctx context.Context) (string, error) {
	sum := sha256.New()
	for from := "\x00"; ; {
		page, err := m.client.Get(ctx, from, clientv3.WithFromKey(), clientv3.WithLimit(10_000))
		if err != nil {
			return "", err
		}
		for _, kv := range page.Kvs {
			fmt.Fprintf(sum, "%s %s %d %d %d %d\n", kv.Key, kv.Value, kv.CreateRevision, kv.ModRevision, kv.Version, kv.Lease)
			from = string(kv.Key) + "\x00"
		}
		if !page.More {
			return fmt.Sprintf("%x", sum.Sum(nil)), nil
		}
	}
}
