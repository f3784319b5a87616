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
	// takeoverDelay is how long another agent must be silent, besides the idle interval, before a displaced agent
	// writes again.
	takeoverDelay = 30 * time.Second
	claimAttempts = 10
)

// rival is what an agent has seen of another that writes to its store. A new agent takes over at once, because its
// predecessor has normally ended. An agent that is displaced waits for the other to stop.
type rival struct {
	claimed bool
	written time.Time
	seenAt  time.Time
}

func (s *session) checkRival() error {
	if !s.rival.claimed || s.head.Writer == "" || s.head.Writer == s.writerID {
		return nil
	}
	if !s.head.Written.Equal(s.rival.written) {
		s.rival.written, s.rival.seenAt = s.head.Written, time.Now()
	}
	if time.Since(s.rival.seenAt) < takeoverDelay+s.options.IdleInterval {
		return s.conflict()
	}
	return nil
}

func (s *session) conflict() error {
	return agentapi.Refuse(agentapi.ReasonConflict, "another agent writes to %s; give each backup its own prefix", s.store)
}

// recordMove does not wait for etcd, which no client needs after a migration.
func (s *session) recordMove(ctx context.Context) error {
	if id := s.options.ClusterID; id == "" || id != s.head.ClusterID || s.head.Moved == s.options.Moved {
		return nil
	}
	return s.claim(ctx, s.head.Diverged)
}

// claim makes this agent the writer, by storing the next head. An agent that keeps failing stores only one.
func (s *session) claim(ctx context.Context, diverged bool) error {
	head := s.head
	head.Owner, head.Cluster, head.Moved, head.Diverged = s.options.Owner, s.options.Cluster, s.options.Moved, diverged
	head.Credentials = head.Credentials && s.store.Keys.CanEncrypt()
	if head == s.head && head.Writer == s.writerID {
		s.rival.claimed = true
		return nil
	}
	for range claimAttempts { // The previous writer may still store heads.
		last, err := s.store.LastHead(ctx)
		if err != nil {
			return err
		}
		s.headSequence = last
		if err := s.putHead(ctx, head); !errors.Is(err, fs.ErrExist) {
			s.rival.claimed = s.rival.claimed || err == nil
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
	if s.headSequence == 0 && head.Snapshot != "" {
		err = s.store.LeaveV1(ctx, head)
	} else {
		err = s.store.PutHead(ctx, s.headSequence+1, head)
	}
	if err == nil {
		s.head, s.headSequence = head, s.headSequence+1
	}
	return err
}

// checkWriter fails unless the newest head is this agent's. It reads by number, because S3 charges for a listing as
// for a write. The caller holds headMu.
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
		s.headSequence = sequence // It is higher if a write has succeeded without a response.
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
		head.Position = s.streamed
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

// advanceHead publishes the position of a stored delta. Its name records that, so no head is stored.
func (s *session) advanceHead(position format.Position) {
	s.headMu.Lock()
	defer s.headMu.Unlock()
	s.streamed = position
	if s.head.Timeline == position.Timeline && s.latest.ID != "" {
		s.head.Position = position
		s.reportHead(s.head, s.latest)
	}
}
