package v1alpha1

import "strings"

// JoinCIDRs returns address ranges as Kubernetes' flags take them, separated by commas.
func JoinCIDRs(all []CIDR) string {
	text := make([]string, len(all))
	for i, cidr := range all {
		text[i] = string(cidr)
	}
	return strings.Join(text, ",")
}
