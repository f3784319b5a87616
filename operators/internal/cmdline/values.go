package cmdline

import (
	"maps"
	"slices"
	"strconv"
	"strings"
)

// MergeGates keeps the last value of each gate.
func MergeGates(entries []string) []string {
	gates := map[string]string{}
	for _, entry := range entries {
		name, value := SplitGate(entry)
		gates[name] = value
	}
	var all []string
	for _, name := range slices.Sorted(maps.Keys(gates)) {
		all = append(all, name+"="+gates[name])
	}
	return all
}

// SplitGate splits name=value. It drops the prefix "kube:", as Kubernetes rejects a list where only some gates have it.
func SplitGate(entry string) (name, value string) {
	name, value, _ = strings.Cut(strings.TrimPrefix(entry, "kube:"), "=")
	return strings.TrimSpace(name), strings.TrimSpace(value)
}

// SplitEntries returns the elements of comma-separated lists.
func SplitEntries(values ...string) (entries []string) {
	for entry := range strings.SplitSeq(strings.Join(values, ","), ",") {
		entry = strings.TrimSpace(entry)
		if entry != "" {
			entries = append(entries, entry)
		}
	}
	return entries
}

// Literals escapes values, so that the kubelet does not expand $(NAME) in them.
func Literals(values []string) (escaped []string) {
	for _, value := range values {
		escaped = append(escaped, strings.ReplaceAll(value, "$", "$$"))
	}
	return escaped
}

// CheckGateSyntax returns what is wrong with a value of --feature-gates, or "".
func CheckGateSyntax(value string) string {
	for _, entry := range SplitEntries(value) {
		_, on := SplitGate(entry)
		if _, err := strconv.ParseBool(on); err != nil {
			return "each entry must be <gate>=true or <gate>=false"
		}
	}
	return ""
}
