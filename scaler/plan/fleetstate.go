package plan

import (
	"slices"

	"github.com/metapilot/metapilot/scaler/model"
)

// NeedsFleetState reports whether a plan could change once the nodes and the fleet's recent disruptions are known
// (Observed.Nodes, Moves and GroupMoves). They are expensive to load, so the controller loads them only in that case.
//
// Their readers are the guards node-capacity and fleet-budget and the replicas estimator. A new reader must be covered
// here; TestFleetStateChangesNoOtherPlan checks that.
func NeedsFleetState(o *model.Observed, p *model.Plan) bool {
	switch {
	case o.Replaced: // every change replaces pods
		return true
	case p.Decision == model.Restart, p.Decision == model.Revert, p.Debt != "": // Debt: a restart is pending
		return true
	case p.Decision == model.Up && p.To.Pod() != p.From.Pod():
		return true
	}
	// Adding only a replica needs no fleet state. That matters because one policy can add replicas to every tenant.
	return slices.ContainsFunc(p.Proposals, func(proposal model.Proposal) bool {
		return proposal.Resource != model.Replicas && proposal.Value > o.Size.Amount(proposal.Resource)
	})
}
