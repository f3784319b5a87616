package restore

import (
	"cmp"
	"context"
	"time"

	"github.com/metapilot/metapilot/etcdagent/internal/store"
)

// HasOnlyPublicKey reports whether the backup was opened with a key file that has no private key.
func (b *Backup) HasOnlyPublicKey() bool { return b.store.Keys.WriteOnly() }

// VerifyChecksums reads every object that a restore of the latest revision needs. It needs no key, so it shows that
// they are stored as they were written, but not that they can be decrypted.
func (b *Backup) VerifyChecksums(ctx context.Context, request Request) (Result, error) {
	start := time.Now()
	p, err := b.plan(ctx, Request{})
	if err != nil {
		return Result{}, err
	}
	result, err := request.checkOrigin(p.snapshot.Origin)
	if err != nil {
		return Result{}, err
	}
	head, _, err := b.store.Head(ctx)
	if err != nil {
		return Result{}, err
	}
	var names []string
	result.HasBundle = head.Credentials
	if result.HasBundle {
		names = append(names, cmp.Or(head.Bundle, store.V1BundleName))
	}
	names = append(names, store.SnapshotName(p.snapshot.ID))
	for _, delta := range p.deltas {
		names = append(names, delta.Name())
	}
	for _, name := range names {
		if err := b.store.ReadObject(ctx, name, p.snapshot.Owner, nil); err != nil {
			return Result{}, err
		}
	}
	result.Done, result.ChecksumsOnly = true, true
	result.Revision, result.DataTime = p.reached, p.end.Until
	result.StartTime, result.Seconds = start.UTC(), time.Since(start).Seconds()
	return result, nil
}
