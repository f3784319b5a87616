package replay

import "time"

// This file keeps the names that earlier releases exported.

// Deprecated: use Demand.
type Need = Demand

// Deprecated: use Shortage.
type Short = Shortage

// Deprecated: use Advance.
func (r *Run) Go(length time.Duration, demand Demand) Step { return r.Advance(length, demand) }
