// Package units has the formulas and parsers for quantities and durations that several components share.
package units

// GoMemLimit returns the GOMEMLIMIT for a container's memory limit, in bytes. It leaves 10% for memory that the Go runtime
// does not account for, as the Go GC guide advises.
func GoMemLimit(limit int64) int64 { return limit / 10 * 9 }
