package migrate

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"hash"

	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/metapilot/metapilot/etcdagent/internal/replica"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

// difference describes how a key in the target differs from the source, or returns "" if the copy is acceptable. With
// exact, the key's revisions and version must be equal too.
func difference(p replica.Pair, exact bool) string {
	switch from, to, content := p.From, p.To, p.Difference(); {
	case content != "":
		return content
	case to.ModRevision < from.ModRevision:
		return "has a lower revision in the target"
	case exact && (from.ModRevision != to.ModRevision || from.CreateRevision != to.CreateRevision || from.Version != to.Version):
		return "has another history in the target"
	}
	return ""
}

// copyDifferences makes the target equal to the source at a revision.
func (s *session) copyDifferences(ctx context.Context, revision int64) error {
	s.setPhase(agentapi.MigrateCopying)
	s.writing.Lock()
	defer s.writing.Unlock()
	// The empty write advances the state key, so that delayed writes of earlier sessions fail their condition.
	if err := s.target.write(ctx, nil); err != nil {
		return err
	}
	if err := s.target.raiseAbove(ctx, revision); err != nil {
		return err
	}
	diff := replica.Diff{Source: s.source, Target: s.target.Member, Scope: s.scope, SourceRevision: revision}
	err := diff.Copy(ctx, func(p replica.Pair) bool {
		s.processed.Add(replica.SizeOf(p.From))
		return difference(p, false) != ""
	}, s.leases.Wrap(s.target.write))
	if errors.Is(err, replica.ErrCompacted) {
		return errRestart
	}
	if err == nil {
		s.applied.Store(revision)
	}
	return err
}

// verify compares all keys at a matching pair of revisions while the replay continues, and then allows the cutover.
func (s *session) verify(ctx context.Context) error {
	for {
		s.writing.Lock()
		v := agentapi.Verification{SourceRevision: s.applied.Load(), TargetRevision: s.target.lastRevision}
		s.writing.Unlock()
		err := s.compare(ctx, &v)
		if err == nil {
			err = s.reportProgress(ctx)
		}
		if err == nil {
			s.becomeReady(v, func(callCtx context.Context, fence string) (*agentapi.Seal, error) {
				callCtx, cancel := context.WithCancel(callCtx)
				defer cancel()
				defer context.AfterFunc(ctx, cancel)()
				return s.seal(callCtx, fence)
			})
		}
		if !errors.Is(err, replica.ErrCompacted) {
			return err
		}
		if err := replica.Sleep(ctx, retryInterval); err != nil {
			return err
		}
	}
}

func (s *session) compare(ctx context.Context, v *agentapi.Verification) error {
	content := newDigest()
	diff := replica.Diff{
		Source: s.source, Target: s.target.Member, Scope: s.scope, SourceRevision: v.SourceRevision, TargetRevision: v.TargetRevision,
	}
	err := diff.Run(ctx, func(_ context.Context, pairs []replica.Pair) error {
		for _, p := range pairs {
			if problem := difference(p, s.exact); problem != "" {
				return diverged("the key %.200q %s", p.Key(), problem)
			}
			s.processed.Add(replica.SizeOf(p.From))
			content.add(p.From)
		}
		return nil
	})
	content.store(v)
	return err
}

// digest summarizes the keys that were found equal.
type digest struct {
	sum         hash.Hash
	keys, bytes int64
}

func newDigest() *digest { return &digest{sum: sha256.New()} }

func (d *digest) add(kv *mvccpb.KeyValue) {
	d.keys, d.bytes = d.keys+1, d.bytes+replica.SizeOf(kv)
	for _, field := range [][]byte{kv.Key, kv.Value} {
		d.sum.Write(binary.BigEndian.AppendUint64(nil, uint64(len(field))))
		d.sum.Write(field)
	}
}

func (d *digest) store(v *agentapi.Verification) {
	v.Keys, v.SizeBytes, v.Hash = d.keys, d.bytes, hex.EncodeToString(d.sum.Sum(nil))
}
