package store

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strconv"
	"strings"

	"github.com/metapilot/metapilot/etcdagent/internal/format"
	"github.com/metapilot/metapilot/internal/format/timeutil"
)

// These names belong to backup format 1, which overwrites its head and its bundle in place.
const (
	V1HeadName   = "head.json"
	V1BundleName = "credentials.bin"
	// v1BlockerID is the ID of a placeholder manifest in format 2. A release that knows only format 1 rejects it as too
	// new. Without it, such a release would ignore the new deltas and restore old data.
	v1BlockerID = "0000000000-00000000"
)

// HeadName returns the object name of a head. Heads are numbered from 1 without gaps; 0 is the head of format 1.
func HeadName(sequence int64) string {
	if sequence == 0 {
		return V1HeadName
	}
	return fmt.Sprintf("%s/%019d.json", headFolder, sequence)
}

// LastHead returns the number of the newest head, or 0.
func (s *Store) LastHead(ctx context.Context) (int64, error) {
	names, err := s.listNames(ctx, headFolder, headPattern)
	if err != nil || len(names) == 0 {
		return 0, err
	}
	return strconv.ParseInt(strings.TrimSuffix(path.Base(names[len(names)-1]), ".json"), 10, 64)
}

// GetHead reads a head as it was stored.
func (s *Store) GetHead(ctx context.Context, sequence int64) (head format.Head, err error) {
	err = s.getDocument(ctx, HeadName(sequence), &head)
	return head, err
}

// PutHead stores a head. It returns fs.ErrExist if another writer has already used the sequence number.
func (s *Store) PutHead(ctx context.Context, sequence int64, head format.Head) error {
	err := s.putDocument(ctx, HeadName(sequence), head)
	if !errors.Is(err, fs.ErrExist) {
		return err
	}
	stored, getErr := s.GetHead(ctx, sequence)
	if getErr != nil || stored.Writer == head.Writer && stored.Written.Equal(head.Written) {
		return getErr
	}
	return err
}

// LeaveV1 upgrades an existing backup from format 1. It stores the v1BlockerID manifest, which stops the agents and
// readers of that format, and then the first numbered head.
func (s *Store) LeaveV1(ctx context.Context, head format.Head) error {
	err := s.getDocument(ctx, ManifestName(v1BlockerID), &format.Manifest{})
	if errors.Is(err, fs.ErrNotExist) {
		err = s.PutManifest(ctx, format.Manifest{ID: v1BlockerID})
	}
	if err != nil && !IsDamage(err) {
		return err
	}
	if err := s.PutHead(ctx, 1, head); err != nil {
		return err
	}
	_, _ = s.Delete(ctx, []string{V1HeadName}) // Retention tries again.
	return nil
}

// Head returns the newest head, advanced to the end of the deltas stored after it, and its sequence number. If that
// head is missing or unusable, the error satisfies IsDamage and the sequence number is still valid.
func (s *Store) Head(ctx context.Context) (head format.Head, sequence int64, err error) {
	for range 2 { // An agent may remove the head between the listing and the read.
		if sequence, err = s.LastHead(ctx); err != nil {
			return format.Head{}, 0, err
		}
		if head, err = s.GetHead(ctx, sequence); !errors.Is(err, fs.ErrNotExist) {
			break
		}
	}
	if err != nil || head.Timeline == "" {
		return head, sequence, err
	}
	deltas, err := s.Deltas(ctx, head.Timeline, head.Revision)
	for _, delta := range deltas {
		if delta.Digest != "" {
			advance(&head, delta)
		}
	}
	return head, sequence, err
}

// advance gives a head the values that it would have if it had been written after the delta.
func advance(head *format.Head, delta Delta) {
	head.Revision, head.Digest = delta.Last, delta.Digest
	head.Until = timeutil.Later(head.Until, delta.Until)
	if elapsed := delta.Until.Sub(head.Written); elapsed > 0 {
		head.Written = delta.Until
		if !head.Next.IsZero() {
			head.Next = head.Next.Add(elapsed)
		}
	}
}
