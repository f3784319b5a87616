package prepare

import (
	"context"

	"github.com/metapilot/metapilot/etcdagent/internal/blob"
	"github.com/metapilot/metapilot/etcdagent/internal/store"
	"github.com/metapilot/metapilot/etcdagent/restore"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

// compareSnapshots checks that each snapshot equals the previous one plus its deltas (the previous chain). It covers the
// snapshots that the backup agent could not check without the private key. It overwrites the restored database.
func (p *preparer) compareSnapshots(ctx context.Context) error {
	s, err := store.Open(p.options.Storage)
	if err != nil {
		return err
	}
	s.Store = blob.WithRetries(s.Store)
	catalog, err := s.Catalog(ctx)
	if err != nil {
		return err
	}
	var previous store.Snapshot
	for _, snapshot := range catalog.Chains() {
		current := snapshot.ClusterID == catalog.Head.ClusterID // Damage from before a restore no longer matters.
		if current && snapshot.UncomparedHash != "" && snapshot.Timeline == previous.Timeline && snapshot.Time.After(p.options.CompareSince) {
			if err := p.compare(ctx, previous, snapshot); err != nil {
				return err
			}
		}
		previous = snapshot
	}
	return nil
}

func (p *preparer) compare(ctx context.Context, previous, snapshot store.Snapshot) error {
	p.log.Info("comparing a snapshot with the chain before it", "id", snapshot.ID)
	storage := p.options.Storage
	storage.BeforeSnapshot = snapshot.ID
	chain, err := restore.Open(storage)
	if err != nil {
		return err
	}
	replayed, err := chain.Restore(ctx, restore.Request{Revision: snapshot.Revision, KeepHistory: true}, p.path)
	if err == nil && replayed.Hash == snapshot.UncomparedHash {
		return nil
	}
	if err == nil || agentapi.AsRefusal(err).Reason == agentapi.ReasonHashMismatch {
		return agentapi.Refuse(agentapi.ReasonHashMismatch, "the snapshot of revision %d differs from that of revision %d with "+
			"all changes since, so an etcd member is probably damaged; restore revision %d, or choose another prefix to back up its present data",
			snapshot.Revision, previous.Revision, max(previous.Revision, snapshot.Revision-1))
	}
	switch agentapi.AsRefusal(err).Reason {
	case agentapi.ReasonNoBackup, agentapi.ReasonMissingSnapshot, agentapi.ReasonMissingDelta, agentapi.ReasonOutOfRange:
		p.log.Warn("cannot compare the snapshot; retention may have removed the chain", "id", snapshot.ID, "error", err)
		return nil
	}
	return err
}
