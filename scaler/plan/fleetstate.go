package plan

import (
	"slices"

	"github.com/metapilot/metapilot/scaler/model"
)

// NeedsFleetState reports whether a plan that was decided without Observed.Nodes, Moves and GroupMoves could be different
// with them. They are expensive to load, so the controller does that only if this is true, and then decides again.
//
// Their readers are the guards node-capacity and fleet-budget and the replicas estimator. A new reader must be covered
// here; TestFleetStateChangesNoOtherPlan checks that.
func NeedsFleetState(o *model.Observed, p *model.Plan) bool {
	switch {
	case o.Replaced: // every change replaces pods
		return true
	case p.Decision == model.Restart, p.Decision == model.Revert, p.Debt != "":
		return true
	case p.Decision == model.Up && p.To.Pod() != p.From.Pod():
		return true
	}
	// Adding a replica alone needs neither, which matters because one policy can request it for the whole fleet.
	return slices.ContainsFunc(p.Proposals, func(proposal model.Proposal) bool {
		return proposal.Resource != model.Replicas && proposal.Value > o.Size.Amount(proposal.Resource)
	})
}
