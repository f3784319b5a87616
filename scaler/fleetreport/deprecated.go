package fleetreport

// This file keeps the names that earlier releases exported.

// Deprecated: use Measurer.
type Measured = Measurer

// Deprecated: use ErrNoUsage.
var ErrNothing = ErrNoUsage
