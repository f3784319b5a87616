package store

import (
	"context"
	"errors"
	"slices"
	"time"
)

// abandonedAfter is the age at which a partial upload is removed.
const abandonedAfter = time.Hour

// Retention limits the chains that are kept. Zero values mean no limit.
type Retention struct {
	Chains int
	MaxAge time.Duration
	// MinAge keeps a chain beyond Chains for this long after its end. MaxAge takes precedence.
	MinAge time.Duration
	// Daily and Weekly are the numbers of past days and weeks of which one snapshot stays. Zero means none.
	Daily, Weekly int
}

// keep returns the snapshots to keep, newest first. The caller has verified latest, which is always kept. Damaged
// snapshots do not count towards the limit.
func (r Retention) keep(snapshots []Snapshot, latest Snapshot, now time.Time) []Snapshot {
	kept, next := []Snapshot{latest}, latest
	for _, snapshot := range slices.Backward(snapshots) {
		if snapshot.ID >= latest.ID || snapshot.StoredBytes != snapshot.SizeBytes {
			continue
		}
		// After a restore, the old cluster's last chain is the way back. It stays until the next snapshot.
		wayBack := len(kept) == 1 && snapshot.ClusterID != latest.ClusterID
		expired := r.MaxAge > 0 && now.Sub(next.Time) > r.MaxAge
		surplus := r.Chains > 0 && len(kept) >= r.Chains && now.Sub(next.Time) >= r.MinAge
		if !wayBack && (expired || surplus) {
			break
		}
		kept, next = append(kept, snapshot), snapshot
	}
	return kept
}

// Prune removes the chains that retention does not keep, and the remains of interrupted snapshots. The caller must
// have verified the snapshot with the ID latest. Manifests go first, so an interruption leaves no broken chain.
// Before a snapshot that stays loses its deltas, recordFirstChain must store the head's FirstChain.
func (s *Store) Prune(ctx context.Context, r Retention, latest string, now time.Time, recordFirstChain func(string) error) error {
	catalog, err := s.Catalog(ctx)
	if err != nil {
		return err
	}
	verified, found := catalog.Find(latest)
	if !found || catalog.Head.Snapshot != latest {
		return errors.New("the latest snapshot has changed")
	}
	kept, archived := r.keep(catalog.Chains(), verified, now), r.archive(catalog.Readable(), now)
	if first := kept[len(kept)-1].ID; len(archived) > 0 && archived[0] < first {
		if err := recordFirstChain(first); err != nil {
			return err
		}
	}
	manifests, data := expiredSnapshots(catalog, kept, archived)
	deltas, err := s.expiredDeltas(ctx, kept)
	if err != nil {
		return err
	}
	for _, names := range [][]string{manifests, data, deltas} {
		if err := s.Delete(ctx, names); err != nil {
			return err
		}
	}
	before := now.Add(-abandonedAfter)
	return errors.Join(s.Sweep(ctx, snapshotFolder, before), s.Sweep(ctx, deltaFolder, before))
}

func expiredSnapshots(catalog *Catalog, kept []Snapshot, archived []string) (manifests, data []string) {
	latest, oldest := kept[0], kept[len(kept)-1]
	for _, snapshot := range catalog.Snapshots {
		if snapshot.ID < oldest.ID && !slices.Contains(archived, snapshot.ID) && (snapshot.Damage != nil || snapshot.Owner == latest.Owner) {
			manifests, data = append(manifests, ManifestName(snapshot.ID)), append(data, SnapshotName(snapshot.ID))
		}
	}
	for _, id := range catalog.uncommitted {
		if id < latest.ID {
			data = append(data, SnapshotName(id))
		}
	}
	return manifests, data
}

// expiredDeltas returns the deltas that follow no kept snapshot.
func (s *Store) expiredDeltas(ctx context.Context, kept []Snapshot) ([]string, error) {
	start := map[string]int64{}
	for _, snapshot := range kept {
		start[snapshot.Timeline] = snapshot.Revision
	}
	deltas, err := s.listDeltas(ctx, "", "")
	var names []string
	for _, delta := range deltas {
		from, live := start[delta.Timeline]
		if live && delta.Last <= from || !live && delta.Timeline < kept[0].ID {
			names = append(names, delta.Name())
		}
	}
	return names, err
}
