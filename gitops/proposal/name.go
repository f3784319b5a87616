package proposal

import (
	"strings"
	"time"
)

// prefix of the names of proposed policies.
const prefix = "proposed-until-"

// Name of a policy that is proposed until a day.
func Name(until time.Time) string { return prefix + until.UTC().Format(time.DateOnly) }

// Until when a policy of this name is proposed; not ok if it is none.
func Until(policy string) (until time.Time, ok bool) {
	_, day, proposed := strings.Cut(policy, prefix) // Kustomize may add a prefix and a suffix.
	if !proposed {
		return until, false
	}
	until, err := time.Parse(time.DateOnly, day[:min(len(day), len(time.DateOnly))])
	return until, err == nil
}
