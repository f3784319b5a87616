package model

import "time"

// This file keeps the names that earlier releases exported.

// Deprecated: use IdlePeriods.
type Spells = IdlePeriods

// Deprecated: use HeadroomPercent.
const Spare = HeadroomPercent

// Deprecated: use MinAmounts.
var Least = MinAmounts

// Deprecated: use Amount.
func (s Size) Steered(r Resource) int64 { return s.Amount(r) }

// Deprecated: use ComparableTo.
func (s Size) As(now Size) Size { return s.ComparableTo(now) }

// Deprecated: use HadCause.
func (o *Observed) Told(cause string) bool { return o.HadCause(cause) }

// Deprecated: use StillUnserved.
func (o *Observed) Vain(before int64) bool { return o.StillUnserved(before) }

// Deprecated: use FreshReading.
func (p *Pod) Told(now time.Time) *Reading { return p.FreshReading(now) }

// Deprecated: use Problem.
func (p *Probe) Doubt() string { return p.Problem() }

// Deprecated: use Problem.
func (p *Profile) Doubt(now time.Time) string { return p.Problem(now) }

// Deprecated: use HistoryProblem.
func (p *Profile) Thin(r Resource, now time.Time, least time.Duration) string {
	return p.HistoryProblem(r, now, least)
}

// Deprecated: use SafeSize.
func (r *Recommendation) Worth() int64 { return r.SafeSize() }

// Deprecated: use UpperEstimate.
func (r *Recommendation) Needs() int64 { return r.UpperEstimate() }

// Deprecated: use Reduced.
func (d *PastDecision) Took(r Resource, size Size) bool { return d.Reduced(r, size) }

// Deprecated: use Describe.
func (s *Scale) Says() string { return s.Describe() }

// Deprecated: use FormatAmount.
func Short(r Resource, amount int64) string { return FormatAmount(r, amount) }

// Deprecated: use NoChange.
const Stay = NoChange

// Deprecated: use ReplicaRange.
type Count = ReplicaRange

// Deprecated: use OutageRecoveryPeriod.
const CalmFor = OutageRecoveryPeriod

// Deprecated: use QueueState.
type Turn = QueueState

// Deprecated: use PastDecision.
type Decided = PastDecision

// Deprecated: use RestoreChangeTimes.
func (o *Observed) DateChanges() { o.RestoreChangeTimes() }

// Deprecated: use ScaleDownBlockedReason.
func (f *Fleet) Stopped() string { return f.ScaleDownBlockedReason() }
