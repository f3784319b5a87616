package migrate

import (
	"bytes"
	"context"
	"hash/maphash"
	"slices"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/metapilot/metapilot/etcdagent/internal/replica"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

// v2LeasePeriod groups keys with a TTL: those that expire in the same period share a lease, which ends up to two
// periods later than the key would have.
const v2LeasePeriod = time.Minute

// v2Session copies a v2 store. The store's history is too short to replay, so a change starts the copy again.
type v2Session struct {
	*agent
	store *v2Store
	scope replica.Scope

	// writing guards target and index, which is the store's index up to which the target has all changes.
	writing sync.Mutex
	target  *target
	index   int64
}

func (a *agent) copyV2(ctx context.Context, t *target) error {
	store, err := connectV2(ctx, a.Source)
	if err != nil {
		return err
	}
	if err := t.checkSource(store.id); err != nil {
		return err
	}
	s := &v2Session{agent: a, store: store, target: t, scope: scope(a.Prefix)}
	a.setPhase(agentapi.MigrateCopying)
	if err := t.write(ctx, nil); err != nil { // The empty write makes delayed writes of earlier sessions fail.
		return err
	}
	if err := t.raiseAbove(ctx, store.firstIndex); err != nil {
		return err
	}
	if _, _, err := s.syncOnce(ctx); err != nil { // The first pass copies, and the second must find no difference.
		return err
	}
	a.setPhase(agentapi.MigrateVerifying)
	verification, differed, err := s.syncOnce(ctx)
	if err != nil {
		return err
	}
	if differed {
		return errV2Changed
	}
	a.becomeReady(verification, s.seal)
	return replica.Every(ctx, time.Second, func(ctx context.Context) error {
		s.writing.Lock()
		defer s.writing.Unlock()
		return s.checkUnchanged(ctx)
	})
}

var errV2Changed = notReady("the v2 store has changed while it was copied; stop its clients")

func (s *v2Session) checkUnchanged(ctx context.Context) error {
	index, unchanged, err := s.store.unchangedSince(ctx, s.scope, s.index)
	switch {
	case err != nil:
		return err
	case !unchanged:
		return errV2Changed
	}
	s.index = index
	s.update(func(status *agentapi.MigrateStatus) { status.SourceRevision, status.AppliedRevision = index, index })
	return nil
}

// seal marks the copy as final for the cutover attempt with the ID fence, if the v2 store has not changed.
func (s *v2Session) seal(ctx context.Context, fence string) (*agentapi.Seal, error) {
	s.writing.Lock()
	defer s.writing.Unlock()
	if err := s.checkUnchanged(ctx); err != nil {
		return nil, err
	}
	if err := s.target.raiseAbove(ctx, s.index); err != nil {
		return nil, err
	}
	return s.writeSeal(ctx, s.target, fence, s.index)
}

// v2Pass compares every key of the v2 store with the target, and writes those that differ. v2 sorts keys differently
// from v3, so it looks up each key, and keeps an 8-byte hash of each to find the keys that only the target has.
type v2Pass struct {
	target   *target
	content  *digest
	seed     maphash.Seed
	seen     []uint64
	differed bool
}

func (s *v2Session) syncOnce(ctx context.Context) (v agentapi.Verification, differed bool, err error) {
	p := &v2Pass{target: s.target, content: newDigest(), seed: maphash.MakeSeed()}
	keys := replica.Batch{Write: p.writeDifferences}
	s.index, err = s.store.walk(ctx, s.scope, func(n v2Node) error {
		kv := n.keyValue()
		if !n.Expiration.IsZero() { // The lease ID is its expiry in Unix time, so every pass picks the same ID.
			kv.Lease = n.Expiration.Truncate(v2LeasePeriod).Add(2 * v2LeasePeriod).Unix()
		}
		p.seen = append(p.seen, maphash.Bytes(p.seed, kv.Key))
		p.content.add(kv)
		s.processed.Add(replica.SizeOf(kv))
		return keys.Add(ctx, replica.CopyOp(kv))
	})
	if err == nil {
		err = keys.Flush(ctx)
	}
	if err == nil {
		err = p.deleteOthers(ctx, s.scope)
	}
	v = agentapi.Verification{SourceRevision: s.index, TargetRevision: s.target.lastRevision}
	p.content.store(&v)
	return v, p.differed, err
}

func (p *v2Pass) writeDifferences(ctx context.Context, puts []*pb.RequestOp) error {
	t, reads := p.target, &pb.TxnRequest{}
	for _, op := range puts {
		read := &pb.RequestOp_RequestRange{RequestRange: &pb.RangeRequest{Key: replica.KeyOf(op)}}
		reads.Success = append(reads.Success, &pb.RequestOp{Request: read})
	}
	response, err := replica.Call(ctx, t.Member, t.KV.Txn, reads)
	if err != nil {
		return err
	}
	var changed []*pb.RequestOp
	for i, op := range puts {
		put, have := op.GetRequestPut(), response.Responses[i].GetResponseRange().GetKvs()
		if len(have) == 0 || !bytes.Equal(have[0].Value, put.Value) || have[0].Lease != put.Lease {
			changed = append(changed, op)
		}
	}
	if len(changed) == 0 {
		return nil
	}
	p.differed = true
	leases := replica.LeaseCopier{Target: t.Member, TTL: func(_ context.Context, end int64) (int64, error) {
		return max(end-time.Now().Unix(), replica.EndedLeaseTTL), nil
	}}
	return leases.Wrap(t.write)(ctx, changed)
}

func (p *v2Pass) deleteOthers(ctx context.Context, s replica.Scope) error {
	slices.Sort(p.seen)
	deletions := replica.Batch{Write: p.target.write}
	err := p.target.ScanKeys(ctx, s, func(kv *mvccpb.KeyValue) error {
		if _, found := slices.BinarySearch(p.seen, maphash.Bytes(p.seed, kv.Key)); found {
			return nil
		}
		return deletions.Add(ctx, replica.DeleteOp(kv.Key))
	})
	if err != nil {
		return err
	}
	return deletions.Flush(ctx)
}
