package report

import "github.com/metapilot/metapilot/scaler/replay"

// This file keeps the names that earlier releases exported.

// Deprecated: use Outcome.
type Course = Outcome

// Deprecated: use BlockedChange.
type Standing = BlockedChange

// Deprecated: use Describe.
func (d *ComponentDifference) Words() { d.Describe() }

// Deprecated: use TotalsOf.
func SideOf(t *replay.Totals) Totals { return TotalsOf(t) }

// Deprecated: use ValidateGrouping.
func CheckBy(by string) error { return ValidateGrouping(by) }

// Deprecated: use Totals.
type Side = Totals
