package restore

import (
	"context"
	"time"

	"github.com/metapilot/metapilot/etcdagent/internal/format"
	"github.com/metapilot/metapilot/etcdagent/internal/store"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

// Chain is a full snapshot and the deltas up to the next one.
type Chain struct {
	ID          string `json:"id"`
	Owner       string `json:"owner,omitempty"`
	Cluster     string `json:"cluster,omitempty"`
	ClusterID   string `json:"clusterID,omitempty"`
	EtcdVersion string `json:"etcdVersion,omitempty"`
	// Time and Revision are the snapshot's, and Until and LastRevision are the chain's end.
	Time         time.Time `json:"time,omitzero"`
	Until        time.Time `json:"until,omitzero"`
	Revision     int64     `json:"revision,omitempty"`
	LastRevision int64     `json:"lastRevision,omitempty"`
	SizeBytes    int64     `json:"sizeBytes"`
	Deltas       int       `json:"deltas"`
	Encrypted    bool      `json:"encrypted"`
	// Problem is damage that is evident from the names and sizes of objects. Only Verify reads the data.
	Problem *Refusal `json:"problem,omitempty"`
}

// List returns the chains, oldest first. It needs no key, but flags the chains whose key is not in a given key file.
func (b *Backup) List(ctx context.Context) ([]Chain, error) {
	catalog, err := b.catalog(ctx)
	if err != nil {
		return nil, err
	}
	var chains []Chain
	deltas := map[string][]store.Delta{}
	for i, snapshot := range catalog.Snapshots {
		if snapshot.Damage != nil {
			chains = append(chains, Chain{ID: snapshot.ID, Problem: agentapi.AsRefusal(snapshot.Damage)})
			continue
		}
		if _, listed := deltas[snapshot.Timeline]; !listed {
			if deltas[snapshot.Timeline], err = b.store.Deltas(ctx, snapshot.Timeline, snapshot.Revision); err != nil {
				return nil, err
			}
		}
		chain := newChain(newPlan(catalog, snapshot, deltas[snapshot.Timeline]), catalog.Snapshots[i+1:])
		if chain.Problem == nil && b.store.Keys.Lacks(snapshot.KeyID) {
			chain.Problem = &Refusal{Reason: agentapi.ReasonWrongKey, Message: "it is encrypted with a key that the key file does not list"}
		}
		chains = append(chains, chain)
	}
	if last := chains[len(chains)-1]; last.ID < catalog.Head.Snapshot {
		id := catalog.Head.Snapshot
		chains = append(chains, Chain{ID: id, Problem: agentapi.AsRefusal(missingManifest(id))})
	}
	return chains, nil
}

func newChain(p *plan, later []store.Snapshot) Chain {
	snapshot, end := p.snapshot, p.end
	for _, next := range later {
		if next.Timeline == snapshot.Timeline && !p.archived {
			end = next.Position
			break
		}
	}
	chain := Chain{
		ID: snapshot.ID, Owner: snapshot.Owner, Cluster: snapshot.Cluster, ClusterID: snapshot.ClusterID,
		EtcdVersion: snapshot.EtcdVersion, Time: snapshot.Time, Until: end.Until, Revision: snapshot.Revision,
		LastRevision: min(end.Revision, p.reached), SizeBytes: snapshot.SizeBytes, Encrypted: snapshot.KeyID != "",
		Problem: agentapi.AsRefusal(visibleProblem(p, end)),
	}
	for _, delta := range p.deltas {
		if max(delta.First, snapshot.Revision+1) <= end.Revision {
			chain.Deltas, chain.SizeBytes = chain.Deltas+1, chain.SizeBytes+delta.Size
		}
	}
	return chain
}

func visibleProblem(p *plan, end format.Position) error {
	name, stored, written := store.SnapshotName(p.snapshot.ID), p.snapshot.StoredBytes, p.snapshot.SizeBytes
	switch {
	case stored < 0:
		return agentapi.Refuse(agentapi.ReasonMissingSnapshot, "%s is missing", name)
	case stored < written:
		return agentapi.Refuse(agentapi.ReasonTruncated, "%s has %d of %d bytes", name, stored, written)
	case stored > written:
		return format.Corrupt(name, "it is larger than when it was written")
	case p.reached < end.Revision:
		return p.missingDeltas()
	}
	return nil
}
