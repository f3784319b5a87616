package source

import (
	"math"
	"time"

	"github.com/metapilot/metapilot/recommender/model"
)

// maxClockSkew is how far in the future a reading may be. It matches the model's tolerance.
const maxClockSkew = time.Minute

// MergedReading is a reading with the name of its source.
type MergedReading struct {
	Reading
	Source string
}

type seriesKey struct {
	namespace, pod, container string
	resource                  model.Resource
}

// Merge picks one reading per container and resource from results, which are in order of precedence: the first that is at
// most maxAge old, or else the one closest to now. Invalid readings never displace a valid one, but are returned too, so
// that the model can count them.
func Merge(now time.Time, maxAge time.Duration, results []NamedResult) []MergedReading {
	var merged []MergedReading
	chosen := map[seriesKey]int{} // index in merged
	for _, t := range results {
		for _, r := range t.Answer.Readings {
			s := seriesKey{r.Namespace, r.Pod, r.Container, r.Resource}
			i, seen := chosen[s]
			switch {
			case isInvalid(r.Amount):
				merged = append(merged, MergedReading{r, t.Source})
			case !seen:
				chosen[s] = len(merged)
				merged = append(merged, MergedReading{r, t.Source})
			case replaces(now.Sub(r.At), now.Sub(merged[i].At), maxAge):
				merged[i] = MergedReading{r, t.Source}
			}
		}
	}
	return merged
}

// isInvalid reports a NaN, infinite or negative amount. Implausibly large amounts are left to the model.
func isInvalid(amount float64) bool {
	return math.IsNaN(amount) || math.IsInf(amount, 0) || amount < 0
}

// replaces reports whether a reading of the given age wins over one from a source with higher precedence.
func replaces(age, preferredAge, maxAge time.Duration) bool {
	isFresh := func(d time.Duration) bool { return d <= maxAge && d >= -maxClockSkew }
	switch {
	case isFresh(preferredAge):
		return false
	case isFresh(age):
		return true
	}
	return age.Abs() < preferredAge.Abs()
}
