package estimator

import (
	"time"

	"github.com/metapilot/metapilot/scaler/model"
)

// This file keeps the names that earlier releases exported.

// Deprecated: use ScaleDownRule.
type Shrinking = ScaleDownRule

// Deprecated: use ScaleDownRuleFor.
func Shrinks(o *model.Observed, p *model.Policy, r model.Resource) ScaleDownRule {
	return ScaleDownRuleFor(o, p, r)
}

// Deprecated: use MissingUsage.
func Blind(o *model.Observed) string { return MissingUsage(o) }

// Deprecated: use MissingSeatMetrics.
func Unseated(o *model.Observed) string { return MissingSeatMetrics(o) }

// Deprecated: use Rollback.
func Regret(o *model.Observed, p *model.Policy, now *model.IdlePeriods) []model.Proposal {
	return Rollback(o, p, now)
}

// Deprecated: use ScaleDownTarget.
func Enough(o *model.Observed, p *model.Policy, r model.Resource, idle *model.Idle) int64 {
	return ScaleDownTarget(o, p, r, idle)
}

// Deprecated: use ProfileRaises.
func Asks(o *model.Observed, p *model.Policy, r model.Resource) bool { return ProfileRaises(o, p, r) }

// Deprecated: use ReplicaDidNotHelp.
func Useless(o *model.Observed, p *model.Policy, causes []model.Cause) bool {
	return ReplicaDidNotHelp(o, p, causes)
}

// Deprecated: use LinearFit.
func Line(usage []model.Sample) (slope, fit float64) { return LinearFit(usage) }

// Deprecated: use TrackReplicas.
func NextServers(o *model.Observed, p *model.Policy, causes []model.Cause, next *model.IdlePeriods) {
	TrackReplicas(o, p, causes, next)
}

// Deprecated: use ScaleUpThresholds.
func Bears(o *model.Observed, p *model.Policy) model.Amounts { return ScaleUpThresholds(o, p) }

// Deprecated: use ListHeadroom.
func ListRoom(o *model.Observed, p *model.Policy) model.Proposal { return ListHeadroom(o, p) }

// Deprecated: use RollbackWindow.
func Watched(o *model.Observed, p *model.Policy) (until time.Time, watched bool) {
	return RollbackWindow(o, p)
}

// Deprecated: use CPUFollowsLoad.
func Follows(o *model.Observed, p *model.Policy) bool { return CPUFollowsLoad(o, p) }
