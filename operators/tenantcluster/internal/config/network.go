package config

import (
	"net/netip"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// ParsedCIDRs leaves out what the CRD would not have admitted.
func ParsedCIDRs(all []v1alpha1.CIDR) (prefixes []netip.Prefix) {
	for _, cidr := range all {
		if prefix, err := netip.ParsePrefix(string(cidr)); err == nil {
			prefixes = append(prefixes, prefix)
		}
	}
	return prefixes
}
