package store

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/metapilot/metapilot/etcdagent/internal/format"
	"github.com/metapilot/metapilot/internal/contract/agentapi"
)

// Summarize returns a snapshot's entry in a history.
func Summarize(m format.Manifest) agentapi.StoredSnapshot {
	return agentapi.StoredSnapshot{Time: m.Time, Revision: m.Revision, KeyID: m.KeyID}
}

func (s Snapshot) isIntact() bool { return s.Damage == nil && s.StoredBytes == s.SizeBytes }

// History returns what can be restored: chains, which are snapshots with the deltas that follow them, and archives,
// which are snapshots alone. It lists the deltas of all timelines (runs of revisions without a gap), which is costly.
func (s *Store) History(ctx context.Context, c *Catalog) (*agentapi.History, error) {
	all, err := s.listDeltas(ctx, "", "")
	if err != nil {
		return nil, err
	}
	deltas := map[string][]Delta{}
	for _, delta := range all {
		deltas[delta.Timeline] = append(deltas[delta.Timeline], delta)
	}
	history := &agentapi.History{Retained: c.Head.Retained}
	for _, snapshot := range c.completeChains(deltas) {
		history.Chains = append(history.Chains, Summarize(snapshot.Manifest))
	}
	for _, snapshot := range c.Snapshots {
		if snapshot.isIntact() && snapshot.Time.Before(history.Retained.Since) {
			history.Archives = append(history.Archives, Summarize(snapshot.Manifest))
		}
	}
	return history, nil
}

// completeChains returns the most recent chains that are complete, going back to the last missing snapshot or delta.
func (c *Catalog) completeChains(deltas map[string][]Delta) []Snapshot {
	if _, found := c.Find(c.Head.Snapshot); !found && c.HeadDamage == nil {
		return nil
	}
	// A snapshot can be ahead of the deltas, so only the head and the start of the next timeline show where they end.
	ends := map[string]int64{c.Head.Timeline: c.Head.Revision}
	chains := c.Chains()
	for _, chain := range chains {
		ends[chain.Previous.Timeline] = max(ends[chain.Previous.Timeline], chain.Previous.Revision)
	}
	for i, chain := range slices.Backward(chains) {
		if _, reached := Contiguous(deltas[chain.Timeline], chain.Revision); !chain.isIntact() || reached < ends[chain.Timeline] {
			return chains[i+1:]
		}
		preceding := cmp.Or(chain.Previous.Timeline, chain.Timeline)
		if !slices.ContainsFunc(chains[:i], func(older Snapshot) bool { return older.Timeline == preceding }) {
			return chains[i:] // No older chain leads up to this one.
		}
	}
	return nil
}

// Outcome returns what Prune will keep at the given time. Since advances only if an intact chain is removed, so that
// deleting the remains of a damaged chain does not hide the loss.
func (r Retention) Outcome(c *Catalog, now time.Time) agentapi.Retained {
	latest, found := c.Find(c.Head.Snapshot)
	if !found {
		return c.Head.Retained
	}
	kept := r.keep(c.Chains(), latest, now)
	oldest, outcome := kept[len(kept)-1], agentapi.Retained{Since: c.Head.Retained.Since}
	if slices.ContainsFunc(c.Chains(), func(s Snapshot) bool { return s.isIntact() && s.ID < oldest.ID }) {
		outcome.Since = oldest.Time
	}
	for _, id := range r.archiveIDs(c.Readable(), now) {
		if snapshot, _ := c.Find(id); snapshot.Time.Before(outcome.Since) {
			outcome.Archives++
		}
	}
	return outcome
}
