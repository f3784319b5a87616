package feed

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

const (
	// maxAlarms limits the targets that one alarm expression returns.
	maxAlarms = 2000
	// maxSeries limits the sums of one target, because a tenant chooses how many webhooks and resources it has.
	maxSeries = 2000

	// familyLabel carries the metric's name through aggregation and the "or" operator, which both ignore __name__.
	familyLabel = "family"
	// timestampFamily is the family of the series whose value is the time of the scrape.
	timestampFamily = "timestamp"
)

// targetLabels identify a Target.
func (s *Spec) targetLabels() []string {
	if s.Containers {
		return []string{"namespace", "pod", "container"}
	}
	return []string{"namespace", "pod"}
}

// alarmQuery returns one series for each target under pressure, in any namespace.
func (s *Spec) alarmQuery(matchers string) string {
	var terms []string
	for _, alarm := range s.Alarms(func(name, own string) string { return selector(name, own, s.Matchers, matchers) }) {
		terms = append(terms, fmt.Sprintf("topk(%d, max by (%s) (%s))", maxAlarms, strings.Join(s.targetLabels(), ","), alarm))
	}
	return strings.Join(terms, " or ")
}

// snapshotQuery returns the PromQL query for the summed series of all targets in the namespaces. It returns at most
// maxSeries+1 series per target, so that a truncated target can be detected.
func (s *Spec) snapshotQuery(matchers string, namespaces []string, urgent bool) string {
	scope := oneOf("namespace", namespaces)
	identity := s.targetLabels()
	if s.Containers {
		// The series of a container that has ended linger for minutes, and must not be added to its successor's.
		identity = append(identity, "id")
	}
	sum := func(family, expr string, by []string) string {
		return fmt.Sprintf(`label_replace(sum by (%s) (%s), %q, %q, "", "")`,
			strings.Join(slices.Concat(identity, by), ","), expr, familyLabel, family)
	}
	// If Prometheus scrapes a target twice, all sums are doubled. The doubled timestamp lies in the future, so the
	// snapshot is discarded.
	terms := []string{sum(timestampFamily, "timestamp("+selector(s.Timestamp, s.Matchers, matchers, scope)+")", nil)}
	for _, f := range s.Families {
		if f.UrgentOnly && !urgent {
			continue
		}
		term := sum(f.Name, selector(f.Name, f.Matchers, s.Matchers, matchers, scope), f.By)
		if !f.Required && !f.KeepZeros {
			term += " != 0"
		}
		terms = append(terms, term)
	}
	return fmt.Sprintf("topk by (%s) (%d, %s)", strings.Join(identity, ","), maxSeries+1, strings.Join(terms, " or "))
}

func selector(name string, matchers ...string) string {
	return name + "{" + strings.Join(slices.DeleteFunc(matchers, func(m string) bool { return m == "" }), ",") + "}"
}

// oneOf returns a matcher for exactly the given values, whatever characters they contain.
func oneOf(label string, values []string) string {
	literals := make([]string, len(values))
	for i, value := range values {
		literals[i] = regexp.QuoteMeta(value)
	}
	return label + "=~" + strconv.Quote(strings.Join(literals, "|"))
}
