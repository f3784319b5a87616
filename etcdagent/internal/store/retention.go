package store

import (
	"context"
	"errors"
	"regexp"
	"slices"
	"time"
)

const (
	// abandonedAfter is the age at which a partial upload is removed.
	abandonedAfter = time.Hour
	deleteBatch    = 64
)

// ErrDeleteRefused means that retention has removed what it could, and that a lock or a policy protects the rest.
var ErrDeleteRefused = errors.New("the storage has refused to delete expired objects")

// Retention limits the chains (a snapshot and the deltas that follow it) that are kept. Zero values mean no limit.
type Retention struct {
	Chains int
	MaxAge time.Duration
	// MinAge keeps a chain beyond Chains for this long after its end. MaxAge takes precedence.
	MinAge time.Duration
	// Daily and Weekly are the numbers of past days and weeks for which one snapshot each is kept. Zero means none.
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
		// After a restore, keep the old cluster's last chain until the next snapshot, so the restore can be undone.
		beforeRestore := len(kept) == 1 && snapshot.ClusterID != latest.ClusterID
		expired := r.MaxAge > 0 && now.Sub(next.Time) > r.MaxAge
		surplus := r.Chains > 0 && len(kept) >= r.Chains && now.Sub(next.Time) >= r.MinAge
		if !beforeRestore && (expired || surplus) {
			break
		}
		kept, next = append(kept, snapshot), snapshot
	}
	return kept
}

// Prune deletes the chains that retention does not keep, and the remains of interrupted snapshots. The caller must have
// verified the snapshot with the ID latest. Manifests are deleted first, so an interruption leaves no broken chain.
// Before Prune deletes the deltas of a snapshot that it keeps, it calls recordFirstChain to store Head.FirstChain.
func (s *Store) Prune(ctx context.Context, r Retention, latest string, now time.Time, recordFirstChain func(string) error) error {
	catalog, err := s.Catalog(ctx)
	if err != nil {
		return err
	}
	verified, found := catalog.Find(latest)
	if !found || catalog.Head.Snapshot != latest {
		return errors.New("the latest snapshot has changed")
	}
	p := &pruner{Store: s, catalog: catalog, kept: r.keep(catalog.Chains(), verified, now)}
	if err := p.removeSnapshots(ctx, r.archiveIDs(catalog.Readable(), now)); err != nil {
		return err
	}
	if first := p.kept[len(p.kept)-1].ID; len(p.archived) > 0 && slices.Min(p.archived) < first {
		if err := recordFirstChain(first); err != nil {
			return err
		}
	}
	if err := p.removeUnused(ctx); err != nil {
		return err
	}
	for _, folder := range []string{snapshotFolder, deltaFolder, headFolder, bundleFolder} {
		err = errors.Join(err, s.Sweep(ctx, folder, now.Add(-abandonedAfter)))
	}
	if err == nil && p.refused {
		return ErrDeleteRefused
	}
	return err
}

// pruner is one run of retention.
type pruner struct {
	*Store
	catalog *Catalog
	// kept are the chains to keep, newest first. archived are the IDs of the snapshots that are kept without deltas.
	kept     []Snapshot
	archived []string
	// unusedData are the names of snapshot objects that have no manifest.
	unusedData []string
	refused    bool
}

// removeSnapshots deletes the manifests of expired snapshots, newest first, except the exempt ones. If a manifest
// is locked, its whole chain is kept. Once a later snapshot has been deleted, only the locked snapshot is kept, because
// one object under a legal hold must not retain all deltas since.
func (p *pruner) removeSnapshots(ctx context.Context, exempt []string) error {
	latest, oldest := p.kept[0], p.kept[len(p.kept)-1]
	first, noneDeleted := oldest.ID, true
	for _, snapshot := range slices.Backward(p.catalog.Snapshots) {
		if snapshot.ID >= oldest.ID || slices.Contains(exempt, snapshot.ID) || snapshot.Damage == nil && snapshot.Owner != latest.Owner {
			continue
		}
		switch refused, err := p.Delete(ctx, []string{ManifestName(snapshot.ID)}); {
		case err != nil:
			return err
		case len(refused) == 0:
			noneDeleted, p.unusedData = false, append(p.unusedData, SnapshotName(snapshot.ID))
		case noneDeleted:
			first, p.refused = snapshot.ID, true
		default:
			p.archived, p.refused = append(p.archived, snapshot.ID), true
		}
	}
	p.archived = append(p.archived, exempt...)
	p.keepFrom(first)
	return nil
}

// keepFrom adds the older chains whose IDs are at least first to p.kept.
func (p *pruner) keepFrom(first string) {
	for _, chain := range slices.Backward(p.catalog.Chains()) {
		if chain.ID >= first && chain.ID < p.kept[len(p.kept)-1].ID {
			p.kept = append(p.kept, chain)
		}
	}
}

// removeUnused deletes what neither a manifest nor the head needs.
func (p *pruner) removeUnused(ctx context.Context) error {
	for _, id := range p.catalog.uncommitted {
		if id < p.kept[0].ID {
			p.unusedData = append(p.unusedData, SnapshotName(id))
		}
	}
	slices.Sort(p.unusedData)
	deltas, deltasErr := p.expiredDeltas(ctx, p.kept)
	heads, headsErr := p.olderNames(ctx, headFolder, headPattern, HeadName(p.catalog.HeadSequence))
	bundles, bundlesErr := p.olderNames(ctx, bundleFolder, bundlePattern, p.catalog.Head.Bundle)
	if err := errors.Join(deltasErr, headsErr, bundlesErr); err != nil {
		return err
	}
	for _, names := range [][]string{p.unusedData, deltas, heads, bundles} {
		if err := p.deleteOldestFirst(ctx, names); err != nil {
			return err
		}
	}
	v1 := []string{V1HeadName}
	if p.catalog.Head.Bundle != "" {
		v1 = append(v1, V1BundleName)
	}
	_, err := p.Delete(ctx, v1) // They may not exist, so a refused deletion is ignored.
	return err
}

func (s *Store) olderNames(ctx context.Context, folder string, pattern *regexp.Regexp, current string) ([]string, error) {
	names, err := s.listNames(ctx, folder, pattern)
	return slices.DeleteFunc(names, func(name string) bool { return name >= current }), err
}

// deleteOldestFirst stops when a whole batch is refused, because younger objects are locked for longer.
func (p *pruner) deleteOldestFirst(ctx context.Context, names []string) error {
	for batch := range slices.Chunk(names, deleteBatch) {
		refused, err := p.Delete(ctx, batch)
		p.refused = p.refused || len(refused) > 0
		if err != nil || len(refused) == len(batch) {
			return err
		}
	}
	return nil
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
