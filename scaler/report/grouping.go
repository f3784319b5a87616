package report

import (
	"cmp"
	"fmt"
	"strings"
)

// grouping returns the name of the line of a summary that a component belongs to.
type grouping func(*component) string

// byLabel is the prefix of a grouping by label.
const byLabel = "label="

// ValidateGrouping validates a grouping: namespace, owner, component or label=<key>.
func ValidateGrouping(by string) error {
	_, err := parseBy(by)
	return err
}

func parseBy(by string) (grouping, error) {
	switch key, isLabel := strings.CutPrefix(by, byLabel); {
	case by == "namespace", by == "owner":
		return func(comp *component) string { return comp.tenant.namespace }, nil
	case by == "component":
		return func(comp *component) string {
			if comp.tenant.hibernated {
				return cmp.Or(comp.name, "(hibernated)")
			}
			return cmp.Or(comp.name, "(not yet reconciled)")
		}, nil
	case isLabel && key != "":
		return func(comp *component) string { return cmp.Or(comp.tenant.labels[key], "(no "+key+" label)") }, nil
	}
	return nil, fmt.Errorf("cannot group by %q: use namespace (or owner), component, or label=<TenantCluster label key>", by)
}
