package snapshot

// This file keeps the names that earlier releases exported.

// Deprecated: use MaxSteps.
const MostSteps = MaxSteps

// Deprecated: use AdviceSeries.
type Advised = AdviceSeries
