package rules

import (
	"fmt"
	"slices"
	"strings"
)

// minUsefulBudget is the size below which a list budget is most likely missing its unit.
const minUsefulBudget = 1 << 10

// warnings describes the settings of a valid rule that do not have the effect that their author probably expects.
func (r *Rule) warnings() (found []string) {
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

func budgetWarnings(budget int64) []string {
	if budget == 0 || budget >= minUsefulBudget {
		return nil
	}
	return []string{FileSource + ": listBudget is below 1Ki, so lists run one at a time; write mebibytes as in 32Mi"}
}
