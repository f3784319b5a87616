package replica

import (
	"bytes"
	"cmp"
	"context"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"
	"golang.org/x/sync/errgroup"
)

// These limit how far split searches: it stops after maxFolders folders, or maxLooseKeys keys outside any folder.
const maxFolders, maxLooseKeys = 64, 4

// Pair is one key as it is in the source (From) and in the target (To). A side that lacks the key is nil.
type Pair struct{ From, To *mvccpb.KeyValue }

// Key returns the key.
func (p Pair) Key() []byte { return cmp.Or(p.From, p.To).Key }

// Difference describes how the target's content differs, or is "". It ignores revisions.
func (p Pair) Difference() string {
	switch {
	case p.To == nil:
		return "is missing from the target"
	case p.From == nil:
		return "exists only in the target"
	case !bytes.Equal(p.From.Value, p.To.Value):
		return "has another value in the target"
	case p.From.Lease != p.To.Lease:
		return "has another lease in the target"
	}
	return ""
}

// Diff pairs the keys of a scope in two clusters, one page of the source at a time.
type Diff struct {
	Source, Target *Member
	Scope          Scope
	// SourceRevision and TargetRevision are the revisions to read. A TargetRevision of 0 means the current one.
	SourceRevision, TargetRevision int64
	// Workers is a semaphore that limits the pages in progress, and so the memory. If it is set, pages are visited
	// concurrently. If it is nil, the keys are visited in order.
	Workers chan struct{}
}

type visitFunc = func(context.Context, []Pair) error

// Copy makes the target equal to the source by writing or deleting the keys for which stale returns true. Keys that are
// already equal are skipped, so it also resumes an interrupted copy.
func (d Diff) Copy(ctx context.Context, stale func(Pair) bool, write WriteFunc) error {
	return d.Run(ctx, func(ctx context.Context, pairs []Pair) error {
		var ops []*pb.RequestOp
		for _, p := range pairs {
			switch {
			case !stale(p):
			case p.From == nil:
				ops = append(ops, DeleteOp(p.Key()))
			default:
				ops = append(ops, CopyOp(p.From))
			}
		}
		return WriteAll(ctx, ops, write)
	})
}

// Run visits each key that either cluster has.
func (d Diff) Run(ctx context.Context, visit visitFunc) (err error) {
	if d.Workers != nil {
		group, ctx := errgroup.WithContext(ctx)
		group.Go(func() error {
			return d.split(ctx, func(key, end []byte) {
				d.start(ctx, group, d.Source.newCursor(d.Scope, d.SourceRevision).within(key, end), visit)
			})
		})
		return group.Wait()
	}
	for from := d.Source.newCursor(d.Scope, d.SourceRevision); err == nil && !from.done; {
		err = d.comparePage(ctx, from, visit, func() {})
	}
	return err
}

// split divides the scope into consecutive ranges that each end with a folder, such as /registry/pods/, and calls start
// for each of them.
func (d Diff) split(ctx context.Context, start func(key, end []byte)) error {
	key, end := Span(d.Scope.Prefix)
	depth := max(3, strings.Count(d.Scope.Prefix, "/")+1)
	for folders, loose := 0, 0; folders < maxFolders && loose < maxLooseKeys; {
		first, err := Call(ctx, d.Source, d.Source.KV.Range,
			&pb.RangeRequest{Key: key, RangeEnd: end, Revision: d.SourceRevision, Limit: 1, KeysOnly: true})
		if err != nil {
			return err
		}
		if !first.More {
			break
		}
		cut := keyAfter(first.Kvs[0].Key)
		if parts := strings.SplitAfterN(string(first.Kvs[0].Key), "/", depth+1); len(parts) > depth {
			_, cut = Span(strings.Join(parts[:depth], ""))
			folders++
		} else {
			loose++
		}
		start(key, cut)
		key = cut
	}
	start(key, end)
	return nil
}

// start compares the next page of a cursor, and leaves the rest to the next free worker.
func (d Diff) start(ctx context.Context, group *errgroup.Group, from *cursor, visit visitFunc) {
	group.Go(func() error {
		select {
		case d.Workers <- struct{}{}:
			defer func() { <-d.Workers }()
		case <-ctx.Done():
			return ctx.Err()
		}
		return d.comparePage(ctx, from, visit, func() { d.start(ctx, group, from, visit) })
	})
}

// comparePage reads a page of the source and the same range of the target, and visits the pairs. If the source has more
// pages, it calls handOver as soon as it no longer needs the cursor, so that another worker can continue.
func (d Diff) comparePage(ctx context.Context, from *cursor, visit visitFunc, handOver func()) error {
	key := from.request.Key
	sourceKVs, err := from.next(ctx)
	if err != nil {
		return err
	}
	to := d.Target.newCursor(d.Scope, d.TargetRevision).within(key, from.request.Key)
	to.request.Limit = max(1, int64(len(sourceKVs)))
	if !from.done {
		handOver()
	}
	for !to.done {
		targetKVs, err := to.next(ctx)
		if err != nil {
			return err
		}
		var pairs []Pair
		pairs, sourceKVs = merge(sourceKVs, targetKVs, to.done)
		if err := visit(ctx, pairs); err != nil {
			return err
		}
	}
	return nil
}

// merge pairs the sorted keys of the source with a page of the target. Unless that is the target's
// last page, the source keys that sort after it are returned as rest.
func merge(sourceKVs, targetKVs []*mvccpb.KeyValue, last bool) (pairs []Pair, rest []*mvccpb.KeyValue) {
	for len(targetKVs) > 0 || last && len(sourceKVs) > 0 {
		switch {
		case len(targetKVs) == 0 || len(sourceKVs) > 0 && bytes.Compare(sourceKVs[0].Key, targetKVs[0].Key) < 0:
			pairs, sourceKVs = append(pairs, Pair{From: sourceKVs[0]}), sourceKVs[1:]
		case len(sourceKVs) > 0 && bytes.Equal(sourceKVs[0].Key, targetKVs[0].Key):
			pairs, sourceKVs, targetKVs = append(pairs, Pair{sourceKVs[0], targetKVs[0]}), sourceKVs[1:], targetKVs[1:]
		default:
			pairs, targetKVs = append(pairs, Pair{To: targetKVs[0]}), targetKVs[1:]
		}
	}
	return pairs, sourceKVs
}
