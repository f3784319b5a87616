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

// groupings are those without a parameter.
var groupings = []grouping{
	{"owner", func(p *component) string { return p.tenant.namespace }},
	{"namespace", func(p *component) string { return p.tenant.namespace }},
	{"component", func(p *component) string { return cmp.Or(p.name, "(not yet reconciled)") }},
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
		return grouping{by, func(p *component) string { return cmp.Or(p.tenant.labels[key], "(no "+key+" label)") }}, nil
	}
	return grouping{}, fmt.Errorf("cannot group by %q: use namespace (or owner), component, or label=<TenantCluster label key>", by)
}
