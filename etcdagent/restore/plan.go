package restore

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"time"

	"github.com/metapilot/metapilot/etcdagent/internal/format"
	"github.com/metapilot/metapilot/etcdagent/internal/store"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

// plan is what a restore reads: a snapshot and the deltas that follow it.
type plan struct {
	snapshot store.Snapshot
	archived bool
	// deltas follow the snapshot without a gap, up to the revision reached.
	deltas  []store.Delta
	reached int64
	// end is where the timeline is known to end. If that is after reached, deltas are missing.
	end format.Position
	// missingUntil is the last revision of the first gap.
	missingUntil int64
	highest      int64
	checkpoints  []format.Checkpoint
}

func (b *Backup) catalog(ctx context.Context) (*store.Catalog, error) {
	catalog, err := b.store.Catalog(ctx)
	if err != nil || len(catalog.Snapshots) > 0 {
		return catalog, err
	}
	if catalog.Head.Snapshot != "" {
		return nil, missingManifest(catalog.Head.Snapshot)
	}
	return nil, agentapi.Refuse(agentapi.ReasonNoBackup, "there is no snapshot in %s; check the prefix", b.store)
}

func missingManifest(id string) error {
	return agentapi.Refuse(agentapi.ReasonMissingSnapshot, "the latest snapshot is missing: there is no %s",
		store.ManifestName(id))
}

func (b *Backup) plan(ctx context.Context, request Request) (*plan, error) {
	if request.Revision < 0 || request.Revision > 0 && !request.Time.IsZero() {
		return nil, agentapi.Refuse(agentapi.ReasonInvalidConfig, "set either a positive revision or a time")
	}
	catalog, err := b.catalogUntil(ctx, request)
	if err != nil {
		return nil, err
	}
	if request.Revision > 0 || !request.Time.IsZero() {
		return b.planPoint(ctx, catalog, request)
	}
	snapshot, err := latestSnapshot(catalog)
	if err != nil {
		return nil, err
	}
	p, err := b.planFrom(ctx, catalog, snapshot)
	switch {
	case err != nil:
		return nil, err
	case catalog.HeadDamage != nil:
		return nil, unknownEnd(catalog.HeadDamage, p.reached)
	case p.reached < p.end.Revision:
		return nil, p.missingDeltas()
	}
	return p, nil
}

// latestSnapshot returns the snapshot that the head names, or a newer one that the head does not record yet.
func latestSnapshot(catalog *store.Catalog) (store.Snapshot, error) {
	head := catalog.Head
	for _, snapshot := range slices.Backward(catalog.Snapshots) {
		switch {
		case snapshot.ID < head.Snapshot:
		case snapshot.Damage != nil:
			return snapshot, snapshot.Damage
		case head.Owner != "" && snapshot.Owner != head.Owner:
			return snapshot, agentapi.Refuse(agentapi.ReasonForeign, "%s belongs to %q, but the backup belongs to %q",
				store.ManifestName(snapshot.ID), snapshot.Owner, head.Owner)
		case snapshot.Timeline == head.Timeline || snapshot.Until.After(head.Until):
			return snapshot, nil
		}
	}
	return store.Snapshot{}, missingManifest(head.Snapshot)
}

func unknownEnd(damage error, reached int64) error {
	refusal := agentapi.AsRefusal(damage)
	if errors.Is(damage, fs.ErrNotExist) {
		refusal = &Refusal{Reason: agentapi.ReasonTruncated, Message: "the backup's head is missing"}
	}
	return agentapi.Refuse(refusal.Reason, "%s, so later deltas may be missing; to accept that, restore revision %d",
		refusal.Message, reached)
}

func (p *plan) missingDeltas() error {
	return agentapi.Refuse(agentapi.ReasonMissingDelta, "the deltas with revisions %d to %d are missing; "+
		"the last revision before them that can be restored is %d", p.reached+1, p.missingUntil, p.reached)
}

// planFrom returns the plan for a snapshot and the deltas that follow it.
func (b *Backup) planFrom(ctx context.Context, catalog *store.Catalog, snapshot store.Snapshot) (*plan, error) {
	deltas, err := b.store.Deltas(ctx, snapshot.Timeline, snapshot.Revision)
	if err != nil {
		return nil, err
	}
	return newPlan(catalog, snapshot, deltas), nil
}

func newPlan(catalog *store.Catalog, snapshot store.Snapshot, deltas []store.Delta) *plan {
	p := &plan{snapshot: snapshot, archived: catalog.Archived(snapshot), end: catalog.End(snapshot.Timeline)}
	if p.archived {
		p.end, deltas = snapshot.Position, nil
		p.end.Until = snapshot.Time
	}
	p.deltas, p.reached = store.Contiguous(deltas, snapshot.Revision)
	if len(deltas) > 0 {
		p.end.Revision = max(p.end.Revision, deltas[len(deltas)-1].Last)
	}
	p.missingUntil, p.highest = p.end.Revision, max(p.end.Revision, catalog.HighestRevision())
	for _, delta := range deltas {
		if delta.First > p.reached {
			p.missingUntil = min(p.missingUntil, delta.First-1)
		}
	}
	p.checkpoints = []format.Checkpoint{snapshot.Checkpoint}
	if catalog.Head.Timeline == snapshot.Timeline {
		p.checkpoints = append(p.checkpoints, catalog.Head.Checkpoint)
	}
	return p
}

// planPoint uses the newest snapshot before the requested point whose timeline reaches that point.
func (b *Backup) planPoint(ctx context.Context, catalog *store.Catalog, request Request) (*plan, error) {
	for _, snapshot := range slices.Backward(catalog.Readable()) {
		if !request.notBefore(snapshot) {
			continue
		}
		p, err := b.planFrom(ctx, catalog, snapshot)
		switch {
		case err != nil:
			return nil, err
		case request.Revision > p.end.Revision || request.Time.After(p.end.Until):
		case request.Revision > p.reached:
			return nil, p.missingDeltas()
		default:
			return p, nil
		}
	}
	return nil, outOfRange(catalog, request)
}

func (r Request) notBefore(snapshot store.Snapshot) bool {
	if r.Revision > 0 {
		return snapshot.Revision <= r.Revision
	}
	return !snapshot.Time.After(r.Time)
}

func outOfRange(catalog *store.Catalog, request Request) error {
	var ranges []string
	seen := map[string]bool{}
	for _, snapshot := range catalog.Snapshots {
		if snapshot.Damage != nil { // The point may be in this chain.
			return snapshot.Damage
		}
		if catalog.Archived(snapshot) {
			ranges = append(ranges, fmt.Sprintf("%d (%s)", snapshot.Revision, timestamp(snapshot.Time)))
		} else if end := catalog.End(snapshot.Timeline); !seen[snapshot.Timeline] {
			seen[snapshot.Timeline] = true
			ranges = append(ranges, fmt.Sprintf("%d to %d (%s to %s)",
				snapshot.Revision, end.Revision, timestamp(snapshot.Time), timestamp(end.Until)))
		}
	}
	point := fmt.Sprint("revision ", request.Revision)
	if request.Revision == 0 {
		point = timestamp(request.Time)
	}
	if extra := len(ranges) - 8; extra > 0 {
		ranges = append([]string{ranges[0], "..."}, ranges[extra+1:]...)
	}
	return agentapi.Refuse(agentapi.ReasonOutOfRange, "the backup does not cover %s; it has the revisions %s",
		point, strings.Join(ranges, ", "))
}

func timestamp(t time.Time) string { return t.UTC().Format("2006-01-02T15:04:05.999Z") }
