package rules

import (
	"fmt"
	"slices"
	"strings"
)

// leastUsefulBudget is far below any budget that is meant.
const leastUsefulBudget = 1 << 10

// mistakes names what is valid in a rule, and cannot do what it seems to.
func (r *Rule) mistakes() (found []string) {
	for _, user := range r.Users {
		if strings.Contains(strings.TrimSuffix(user, "*"), "*") {
			found = append(found, fmt.Sprintf("%s: in user %.70q, * is an ordinary character; it is a wildcard only at the end",
				r.ID(), user))
		}
	}
	if r.Resource == "leases" && slices.ContainsFunc(r.Verbs, func(verb string) bool { return verb != List && verb != Watch }) {
		found = append(found, r.ID()+": writes to Leases are never limited; keep only the verbs list and watch")
	}
	return found
}

func budgetMistakes(budget int64) []string {
	if budget == 0 || budget >= leastUsefulBudget {
		return nil
	}
	return []string{FileSource + ": listBudget is below 1Ki, so lists run one at a time; write mebibytes as in 32Mi"}
}
