package report

// This file keeps the names that earlier releases exported.

// Deprecated: use Outcome.
type Course = Outcome

// Deprecated: use BlockedChange.
type Standing = BlockedChange

// Deprecated: use Describe.
func (d *ComponentDifference) Words() { d.Describe() }
