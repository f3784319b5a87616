package model

// Deprecated: use SustainedCPU.
func (c *Container) Lasting() float64 { return c.SustainedCPU() }

// Deprecated: use MergeFloor.
func (c *Container) Heed(other Floor) { c.MergeFloor(other) }

// Deprecated: use LongSlot.
const Long = LongSlot
