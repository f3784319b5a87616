package main

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	mathrand "math/rand/v2"
	"slices"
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

// fill puts the given amount of data, and ages the database. As in a cluster that has run for a while, most of the data
// then lies in pages that compactions have freed, so that its order in the file is not that of its revisions.
func (m *member) fill(ctx context.Context, bytes int) error {
	const agingRounds = 4
	err := m.write(ctx, bytes, 1)
	for round := 0; round < agingRounds && err == nil; round++ {
		err = errors.Join(m.rewriteQuarter(ctx, bytes), m.compact(ctx))
	}
	return err
}

func (m *member) rewriteQuarter(ctx context.Context, bytes int) error { return m.write(ctx, bytes, 4) }

// write puts one in so many keys of the given amount of data, chosen at random, as fast as etcd takes it.
func (m *member) write(ctx context.Context, bytes, oneIn int) error {
	const perTransaction = 100
	keys := mathrand.Perm(bytes / objectBytes)
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(4)
	for batch := range slices.Chunk(keys[:len(keys)/oneIn], perTransaction) {
		group.Go(func() error {
			var puts []clientv3.Op
			for _, key := range batch {
				puts = append(puts, clientv3.OpPut(fmt.Sprint("/registry/pods/default/", key), compressibleValue(objectBytes)))
			}
			_, err := m.client.Txn(ctx).Then(puts...).Commit()
			return err
		})
	}
	return group.Wait()
}

// compact removes the history, and records that as kube-apiserver does. A restore would add the key if it were missing.
func (m *member) compact(ctx context.Context) error {
	put, err := m.client.Put(ctx, "compact_rev_key", "0")
	if err == nil {
		_, err = m.client.Compact(ctx, put.Header.Revision, clientv3.WithCompactPhysical())
	}
	return err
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
