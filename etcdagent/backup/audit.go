package backup

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/metapilot/metapilot/etcdagent/internal/format"
	"github.com/metapilot/metapilot/etcdagent/internal/store"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

// The agent periodically checks the storage for objects that something else, such as a lifecycle rule, has removed. S3
// charges as much for a listing as for a write, so checks that list more objects run less often.
const (
	// statInterval is how often the latest snapshot is checked, without which no current data can be restored.
	statInterval = 30 * time.Second
	// auditInterval is how often all snapshots and the deltas of the latest chain are checked.
	auditInterval = 5 * time.Minute
	// historyInterval is how often the deltas of the older chains are checked.
	historyInterval = time.Hour
)

// audits records when each check has last succeeded. A failed one stays due, because a pass without any request would
// clear its error.
type audits struct {
	statTime, auditTime, historyTime time.Time
	// inventory is a fingerprint of the catalog when the history was last read. A change triggers a new read.
	inventory string
}

func (s *session) auditIfDue(ctx context.Context) error {
	if time.Since(s.audits.auditTime) > auditInterval {
		return s.reaudit(ctx)
	}
	if time.Since(s.audits.statTime) < statInterval {
		return nil
	}
	_, latest := s.headAndManifest()
	if size, err := s.store.Size(ctx, store.SnapshotName(latest.ID)); err != nil || size != latest.SizeBytes {
		return s.reaudit(ctx)
	}
	s.audits.statTime = time.Now()
	return nil
}

// reaudit reads the catalog again, and returns errRestart if the latest chain has become incomplete.
func (s *session) reaudit(ctx context.Context) error {
	head, _ := s.headAndManifest()
	catalog, err := s.store.Catalog(ctx)
	if err != nil {
		return err
	}
	if catalog.HeadDamage == nil && catalog.Head.Writer != s.writerID {
		return s.conflict()
	}
	if s.bundle.name != "" && s.store.ReadObject(ctx, s.bundle.name, s.origin.Owner, nil) != nil {
		s.bundle = storedBundle{} // Store it again.
	}
	intact, err := s.audit(ctx, catalog)
	if err == nil && (!intact || catalog.Head.Revision < head.Revision) {
		s.log.Warn("the latest chain is incomplete; a new snapshot follows")
		return errRestart
	}
	return err
}

// audit reports whether all objects of the latest chain exist, and updates the history in the status.
func (s *session) audit(ctx context.Context, catalog *store.Catalog) (intact bool, _ error) {
	if latest, found := catalog.Find(catalog.Head.Snapshot); found && latest.StoredBytes == latest.SizeBytes {
		deltas, err := s.store.Deltas(ctx, latest.Timeline, latest.Revision)
		if err != nil {
			return false, err
		}
		_, reached := store.Contiguous(deltas, latest.Revision)
		intact = reached >= catalog.Head.Revision
	}
	inventory := fmt.Sprint(intact, catalog.Head.Retained, catalog.Head.FirstChain)
	for _, snapshot := range catalog.Snapshots {
		inventory += fmt.Sprintln(snapshot.ID, snapshot.StoredBytes)
	}
	if inventory != s.audits.inventory || time.Since(s.audits.historyTime) >= historyInterval {
		history, err := s.store.History(ctx, catalog)
		if err != nil {
			return false, err
		}
		s.audits.inventory, s.audits.historyTime = inventory, time.Now()
		s.locked(func() { s.status.History = history })
	}
	s.audits.statTime, s.audits.auditTime = time.Now(), time.Now()
	return intact, nil
}

// withSnapshot returns a history that ends with a snapshot which has just been stored and read back.
func withSnapshot(history agentapi.History, manifest format.Manifest) *agentapi.History {
	history.Chains = append(slices.Clone(history.Chains), store.Summarize(manifest))
	return &history
}
