package report

import (
	"cmp"
	"fmt"
	"strings"
)

// grouping assigns each component to a line of a summary.
type grouping struct {
	name     string
	lineName func(*component) string
}

// groupings are the fixed values of Options.By. parseBy also accepts label=<key>.
var groupings = []grouping{
	{"owner", func(comp *component) string { return comp.tenant.namespace }},
	{"namespace", func(comp *component) string { return comp.tenant.namespace }},
	{"component", func(comp *component) string { return cmp.Or(comp.name, "(not yet reconciled)") }},
}

// byLabel is the prefix of a grouping by label.
const byLabel = "label="

// CheckBy validates a grouping: namespace, owner, component or label=<key>.
func CheckBy(by string) error {
	_, err := parseBy(by)
	return err
}

func parseBy(by string) (grouping, error) {
	for _, g := range groupings {
		if g.name == by {
			return g, nil
		}
	}
	if key, ok := strings.CutPrefix(by, byLabel); ok && key != "" {
		return grouping{by, func(comp *component) string { return cmp.Or(comp.tenant.labels[key], "(no "+key+" label)") }}, nil
	}
	return grouping{}, fmt.Errorf("cannot group by %q: use namespace (or owner), component, or label=<TenantCluster label key>", by)
}
