package backup

import (
	"context"
	"errors"
	"io/fs"
	"time"

	"github.com/metapilot/metapilot/etcdagent/internal/format"
	"github.com/metapilot/metapilot/etcdagent/internal/store"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

const (
	// takeoverDelay is how long another agent must not have written, in addition to the idle interval, before the agent
	// that it displaced writes again.
	takeoverDelay = 30 * time.Second
	claimAttempts = 10
)

// otherWriter tracks another agent that writes to the same store. The newest head, one of a series of numbered objects
// that record the backup's state, names the agent that may write. A new agent takes over at once, because its
// predecessor has normally exited. An agent that has been displaced waits until the other one stops writing.
type otherWriter struct {
	claimed bool      // this agent has been the writer before
	written time.Time // the other agent's last Head.Written
	seenAt  time.Time // when this agent first saw that value
}

func (s *session) checkOtherWriter() error {
	if !s.otherWriter.claimed || s.head.Writer == "" || s.head.Writer == s.writerID {
		return nil
	}
	if !s.head.Written.Equal(s.otherWriter.written) {
		s.otherWriter.written, s.otherWriter.seenAt = s.head.Written, time.Now()
	}
	if time.Since(s.otherWriter.seenAt) < takeoverDelay+s.options.IdleInterval {
		return s.conflict()
	}
	return nil
}

func (s *session) conflict() error {
	return agentapi.Refuse(agentapi.ReasonConflict, "another agent writes to %s; give each backup its own prefix", s.store)
}

// recordMove records in the head that a migration has moved the cluster's data. It runs before the agent connects,
// because the old etcd may already be unavailable.
func (s *session) recordMove(ctx context.Context) error {
	if id := s.options.ClusterID; id == "" || id != s.head.ClusterID || s.head.Moved == s.options.Moved {
		return nil
	}
	return s.claim(ctx, s.head.Diverged)
}

// claim makes this agent the writer by storing the next head. It stores none if the current head is already this
// agent's and unchanged, so that failing sessions do not pile up heads.
func (s *session) claim(ctx context.Context, diverged bool) error {
	head := s.head
	head.Owner, head.Cluster, head.Moved, head.Diverged = s.options.Owner, s.options.Cluster, s.options.Moved, diverged
	head.Credentials = head.Credentials && s.store.Keys.CanEncrypt()
	if head == s.head && head.Writer == s.writerID {
		s.otherWriter.claimed = true
		return nil
	}
	for range claimAttempts { // The previous writer may still store heads.
		last, err := s.store.LastHead(ctx)
		if err != nil {
			return err
		}
		s.headSequence = last
		if err := s.putHead(ctx, head); !errors.Is(err, fs.ErrExist) {
			s.otherWriter.claimed = s.otherWriter.claimed || err == nil
			return err
		}
	}
	return s.conflict()
}

func (s *session) putHead(ctx context.Context, head format.Head) (err error) {
	head.Writer, head.Written, head.Next = s.writerID, time.Now().UTC(), (time.Time{})
	if s.options.IdleInterval > 0 {
		head.Next = head.Written.Add(s.options.IdleInterval)
	}
	if s.headSequence == 0 && head.Snapshot != "" { // The backup has format 1, whose only head has no number.
		err = s.store.LeaveV1(ctx, head)
	} else {
		err = s.store.PutHead(ctx, s.headSequence+1, head)
	}
	if err == nil {
		s.head, s.headSequence = head, s.headSequence+1
	}
	return err
}

// checkWriter fails unless this agent wrote the newest head. It reads heads by sequence number instead of listing them,
// because S3 charges as much for a listing as for a write. The caller holds headMu.
func (s *session) checkWriter(ctx context.Context) error {
	for sequence := s.headSequence; ; sequence++ {
		switch stored, err := s.store.GetHead(ctx, sequence); {
		case errors.Is(err, fs.ErrNotExist) && sequence > s.headSequence:
			return nil
		case err != nil && store.IsDamage(err):
			s.log.Warn("the head was removed or damaged; reading the backup again", "error", err)
			return errRestart
		case err != nil:
			return err
		case stored.Writer != s.writerID:
			return s.conflict()
		}
		s.headSequence = sequence // A write may have succeeded although its response was lost.
	}
}

// confirmWriter fails if another agent has taken over.
func (s *session) confirmWriter(ctx context.Context) error {
	s.headMu.Lock()
	defer s.headMu.Unlock()
	return s.checkWriter(ctx)
}

// updateHead applies a change and stores a new head, unless another agent has taken over. The change runs under headMu.
func (s *session) updateHead(ctx context.Context, change func(*format.Head)) error {
	s.headMu.Lock()
	defer s.headMu.Unlock()
	if err := s.checkWriter(ctx); err != nil {
		return err
	}
	head := s.head
	change(&head)
	if s.streamed.Timeline != "" && s.streamed.Timeline == head.Timeline {
		head.Position = s.streamed // the end of the stored deltas
	}
	if err := s.putHead(ctx, head); errors.Is(err, fs.ErrExist) {
		return s.conflict()
	} else if err != nil {
		return err
	}
	if s.latest.ID != "" {
		s.reportHead(head, s.latest)
	}
	return nil
}

// advanceHead moves the in-memory head to the end of a stored delta. The delta's name records that position, so no new
// head is stored.
func (s *session) advanceHead(position format.Position) {
	s.headMu.Lock()
	defer s.headMu.Unlock()
	s.streamed = position
	if s.head.Timeline == position.Timeline && s.latest.ID != "" {
		s.head.Position = position
		s.reportHead(s.head, s.latest)
	}
}
