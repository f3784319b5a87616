package etcdbackup

import (
	"slices"
	"time"

	"github.com/metapilot/metapilot/internal/contract/agentapi"
	"github.com/metapilot/metapilot/operators/etcdbackup/plan"
)

// restorable returns the part of the stored history that the keys in keyIDs can decrypt. The agent cannot determine
// that, because it may know only the key with which it encrypts, the first of keyIDs.
func restorable(stored *agentapi.History, keyIDs []string) *plan.History {
	unreadable := func(s agentapi.StoredSnapshot) bool { return s.KeyID != "" && !slices.Contains(keyIDs, s.KeyID) }
	all := slices.Concat(stored.Archives, stored.Chains)
	h := &plan.History{
		RetainedSince: stored.Retained.Since.Truncate(time.Second),
		KeyMissing:    slices.ContainsFunc(all, unreadable),
		LostArchives:  max(0, stored.Retained.Archives-len(slices.DeleteFunc(slices.Clone(stored.Archives), unreadable))),
		PreviousKeyNeeded: slices.ContainsFunc(all, func(s agentapi.StoredSnapshot) bool {
			return s.KeyID != "" && slices.Index(keyIDs, s.KeyID) != 0
		}),
	}
	for _, chain := range slices.Backward(stored.Chains) { // The restore window reaches back to an unreadable chain.
		if unreadable(chain) {
			break
		}
		h.OldestRevision, h.OldestTime = chain.Revision, chain.Time.Truncate(time.Second)
	}
	return h
}
