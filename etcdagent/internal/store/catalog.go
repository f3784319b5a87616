package store

import (
	"context"
	"errors"
	"io/fs"
	"slices"
	"strings"

	"github.com/metapilot/metapilot/etcdagent/internal/format"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/internal/format/timeutil"
)

// Snapshot is a committed snapshot. If Damage is set, only its ID is known.
type Snapshot struct {
	format.Manifest
	Damage error
	// StoredBytes is the size of the data object, or -1 if that is missing.
	StoredBytes int64
}

// Catalog is what a store has: the head, which records the backup's state, and the manifest of each snapshot.
type Catalog struct {
	Head format.Head
	// HeadSequence is the number of the newest head.
	HeadSequence int64
	// HeadDamage is set if the head is missing (fs.ErrNotExist), truncated or corrupt. Head is then zero.
	HeadDamage error
	// Snapshots are ordered from oldest to newest.
	Snapshots []Snapshot
	// LastID is the highest snapshot ID in use, committed or not.
	LastID string

	uncommitted []string // IDs of the snapshots that have data but no manifest
}

// Catalog reads the head and the manifests. It reads the head first, so that every snapshot the head names is listed.
func (s *Store) Catalog(ctx context.Context) (*Catalog, error) {
	c := &Catalog{}
	c.Head, c.HeadSequence, c.HeadDamage = s.Head(ctx)
	if c.HeadDamage != nil && !IsDamage(c.HeadDamage) {
		return nil, c.HeadDamage
	}
	ids, sizes, err := s.listSnapshots(ctx)
	if err != nil {
		return nil, err
	}
	c.LastID = c.Head.Snapshot
	for _, id := range ids {
		snapshot, err := s.readManifest(ctx, id)
		if err != nil {
			return nil, err
		}
		if size, found := sizes[id]; found {
			snapshot.StoredBytes = size
		}
		delete(sizes, id)
		c.Snapshots, c.LastID = append(c.Snapshots, snapshot), max(c.LastID, id)
	}
	for id := range sizes {
		c.uncommitted, c.LastID = append(c.uncommitted, id), max(c.LastID, id)
	}
	return c, nil
}

// listSnapshots returns the IDs of the manifests, and the sizes of the data objects by ID.
func (s *Store) listSnapshots(ctx context.Context) (ids []string, sizes map[string]int64, err error) {
	objects, err := s.List(ctx, snapshotFolder, "", "")
	sizes = map[string]int64{}
	for _, object := range objects {
		switch id, extension, _ := strings.Cut(object.Name, "."); {
		case !snapshotPattern.MatchString(object.Name), id == v1BlockerID:
		case s.beforeSnapshot != "" && id >= s.beforeSnapshot:
		case extension == "json":
			ids = append(ids, id)
		default:
			sizes[id] = object.Size
		}
	}
	return ids, sizes, err
}

func (s *Store) readManifest(ctx context.Context, id string) (Snapshot, error) {
	snapshot := Snapshot{StoredBytes: -1}
	err := s.getDocument(ctx, ManifestName(id), &snapshot.Manifest)
	switch {
	case err == nil && snapshot.ID != id:
		err = format.Corrupt(ManifestName(id), "it describes snapshot "+snapshot.ID)
	case errors.Is(err, fs.ErrNotExist):
		err = agentapi.Refuse(agentapi.ReasonMissingSnapshot, "%s has just been removed", ManifestName(id))
	case err == nil || !IsDamage(err):
		return snapshot, err
	}
	return Snapshot{ID: id, Damage: err}, nil
}

// IsDamage reports whether an error means that an object is missing or unusable, rather than inaccessible.
func IsDamage(err error) bool {
	reason := agentapi.AsRefusal(err).Reason
	return errors.Is(err, fs.ErrNotExist) || reason == agentapi.ReasonCorrupt || reason == agentapi.ReasonTruncated
}

// Readable returns the snapshots whose manifests are intact.
func (c *Catalog) Readable() []Snapshot {
	return slices.DeleteFunc(slices.Clone(c.Snapshots), func(s Snapshot) bool { return s.Damage != nil })
}

// Find returns the snapshot with an ID, if its manifest is intact.
func (c *Catalog) Find(id string) (Snapshot, bool) {
	for _, snapshot := range c.Snapshots {
		if snapshot.ID == id {
			return snapshot, snapshot.Damage == nil
		}
	}
	return Snapshot{}, false
}

// End returns the furthest position that a timeline, a run of revisions without a gap, is known to have reached.
func (c *Catalog) End(timeline string) format.Position {
	end := format.Position{Timeline: timeline}
	for _, position := range c.positions() {
		if position.Timeline == timeline {
			end.Revision = max(end.Revision, position.Revision)
			end.Until = timeutil.Later(end.Until, position.Until)
		}
	}
	return end
}

// HighestRevision returns the highest revision that the head or a manifest records.
func (c *Catalog) HighestRevision() (highest int64) {
	for _, position := range c.positions() {
		highest = max(highest, position.Revision)
	}
	return highest
}

func (c *Catalog) positions() []format.Position {
	positions := []format.Position{c.Head.Position}
	for _, snapshot := range c.Snapshots {
		positions = append(positions, snapshot.Position, snapshot.Previous)
	}
	return positions
}
