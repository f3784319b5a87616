package migrate

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"hash"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

// difference describes how the target's key falls short of the source's, or is "". Either may be nil.
func difference(from, to *mvccpb.KeyValue, exact bool) string {
	switch {
	case to == nil:
		return "is missing from the target"
	case from == nil:
		return "exists only in the target"
	case !bytes.Equal(from.Value, to.Value):
		return "has another value in the target"
	case from.Lease != to.Lease:
		return "has another lease in the target"
	case to.ModRevision < from.ModRevision:
		return "has a lower revision in the target"
	case exact && (from.ModRevision != to.ModRevision || from.CreateRevision != to.CreateRevision || from.Version != to.Version):
		return "has another history in the target"
	}
	return ""
}

// copyDifferences makes the target equal to the source at a revision. It writes only what differs, so it resumes an
// interrupted copy.
func (s *session) copyDifferences(ctx context.Context, revision int64) error {
	s.enter(agentapi.MigrateCopying)
	s.writing.Lock()
	defer s.writing.Unlock()
	// The empty write keeps the writes of earlier sessions from arriving later.
	if err := s.target.write(ctx, nil); err != nil {
		return err
	}
	if err := s.target.raiseAbove(ctx, revision); err != nil {
		return err
	}
	changes := batch{write: s.writeWithLeases}
	err := merge(ctx, s.source.newCursor(s.scope, revision), s.target.newCursor(s.scope, 0), func(from, to *mvccpb.KeyValue) error {
		if from == nil {
			return changes.add(ctx, to.Key, deleteOp(to.Key))
		}
		if s.processed.Add(sizeOf(from)); difference(from, to, false) == "" {
			return nil
		}
		return changes.add(ctx, from.Key, putOp(from))
	})
	if err == nil {
		err = changes.flush(ctx)
	}
	if errors.Is(err, rpctypes.ErrCompacted) {
		return errRestart
	}
	if err == nil {
		s.applied.Store(revision)
	}
	return err
}

// verify compares all keys at a pair of revisions while the replay goes on, and then makes the agent ready.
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
		if !errors.Is(err, rpctypes.ErrCompacted) {
			return err
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(retryInterval):
		}
	}
}

func (s *session) compare(ctx context.Context, v *agentapi.Verification) error {
	content := newDigest()
	from, to := s.source.newCursor(s.scope, v.SourceRevision), s.target.newCursor(s.scope, v.TargetRevision)
	err := merge(ctx, from, to, func(from, to *mvccpb.KeyValue) error {
		if problem := difference(from, to, s.exact); problem != "" {
			if from == nil {
				from = to
			}
			return diverged("the key %.200q %s", from.Key, problem)
		}
		s.processed.Add(sizeOf(from))
		content.add(from)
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
	d.keys, d.bytes = d.keys+1, d.bytes+sizeOf(kv)
	for _, field := range [][]byte{kv.Key, kv.Value} {
		d.sum.Write(binary.BigEndian.AppendUint64(nil, uint64(len(field))))
		d.sum.Write(field)
	}
}

func (d *digest) store(v *agentapi.Verification) {
	v.Keys, v.SizeBytes, v.Hash = d.keys, d.bytes, hex.EncodeToString(d.sum.Sum(nil))
}
