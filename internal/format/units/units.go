// Package units has the formulas and parsers for quantities and durations that several components share.
package units

import "fmt"

// GoMemLimit returns the GOMEMLIMIT for a container's memory limit, in bytes. It leaves 10% for memory that the Go runtime
// does not account for, as the Go GC guide advises.
func GoMemLimit(limit int64) int64 { return limit / 10 * 9 }

// FormatCount rounds to three digits with an SI suffix, such as 1.25M.
func FormatCount(v float64) string {
	for _, unit := range []string{"", "k", "M"} {
		if v < 999.5 {
			return fmt.Sprintf("%.3g%s", v, unit)
		}
		v /= 1000
	}
	return fmt.Sprintf("%.3gG", v)
}
