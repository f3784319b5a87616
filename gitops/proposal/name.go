package proposal

import (
	"strings"
	"time"
)

// prefix starts the name of every proposed policy.
const prefix = "proposed-until-"

// Name returns the name of a proposal that expires on a date.
func Name(until time.Time) string { return prefix + until.UTC().Format(time.DateOnly) }

// Until returns the expiry date in a policy's name, and false if the policy is not a proposal.
func Until(policy string) (until time.Time, ok bool) {
	_, day, proposed := strings.Cut(policy, prefix) // Kustomize may add a prefix and a suffix.
	if !proposed {
		return until, false
	}
	until, err := time.Parse(time.DateOnly, day[:min(len(day), len(time.DateOnly))])
	return until, err == nil
}
