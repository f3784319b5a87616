package config

import (
	"cmp"
	"fmt"
	"net/netip"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/cmdline"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// listTypes are the types of flags that can be repeated, as the components' help names them.
var listTypes = []string{
	"strings", "stringArray", "int32Slice", "mapStringString", "stringToString", "namedCertKey",
	"colonSeparatedMultimapStringString",
}

// expectedValue returns "" if value is valid for the flag's type, and otherwise describes the valid values.
func expectedValue(flagType, value string) string {
	var err error
	var expected string
	switch flagType {
	case "bool":
		_, err = strconv.ParseBool(value)
		expected = "true or false"
	case "int":
		_, err = strconv.ParseInt(value, 0, 64)
		expected = "a whole number without a unit"
	case "int32", "Level":
		_, err = strconv.ParseInt(value, 0, 32)
		expected = "a whole number without a unit, below 2147483648"
	case "float", "float32":
		_, err = strconv.ParseFloat(value, 64)
		expected = "a number"
	case "duration":
		_, err = time.ParseDuration(value)
		expected = "a duration in h, m, s or ms, such as 90s"
	}
	if err == nil {
		return ""
	}
	return expected
}

// valueRule returns why a well-formed value is refused, and the remedy; empty if it is not.
type valueRule func(value string) string

var valueRules = map[string]valueRule{
	"anonymous-auth": func(value string) string {
		on, _ := strconv.ParseBool(value)
		return refusedUnless(on, "the kubelet's probes are anonymous; remove the flag, and limit anonymous requests to "+
			"/livez and /readyz in spec.authentication.config")
	},
	"bind-address": func(value string) string {
		address, _ := netip.ParseAddr(value)
		return refusedUnless(address.IsUnspecified(), "probes and clients use the pod's address; use 0.0.0.0 or ::")
	},
	"goaway-chance": func(value string) string {
		chance, _ := strconv.ParseFloat(value, 64)
		return refusedUnless(chance >= 0 && chance <= 0.02, "it must be between 0 and 0.02")
	},
	"audit-log-path": func(value string) string {
		value = path.Clean(value)
		writable := value == "-" || value == "." || strings.HasPrefix(value, tenant.TmpFolder+"/") || path.Dir(value) == "/dev"
		return refusedUnless(writable, "the root file system is read-only; use - for standard output, or spec.audit.webhook")
	},
	AuthorizationFlag: func(value string) string {
		return refusedUnless(len(slices.DeleteFunc(cmdline.SplitEntries(value), func(mode string) bool {
			return slices.Contains([]string{"Node", "RBAC", "Webhook", "ABAC", "AlwaysDeny"}, mode)
		})) == 0, "only Webhook, ABAC and AlwaysDeny can be added to Node and RBAC")
	},
	IssuerFlag:       func(value string) string { return refusedUnless(value != "", "it must not be empty") },
	FeatureGatesFlag: cmdline.CheckGateSyntax,
}

func refusedUnless(ok bool, why string) string {
	if ok {
		return ""
	}
	return why
}

// checkValues returns what is wrong with the values of a flag; "" if it finds no problem.
func checkValues(in Component, name, flagType string, values []string) string {
	if len(values) > 1 && !slices.Contains(listTypes, flagType) {
		return fmt.Sprintf("--%s takes one value, and is set %d times by extraArgs or by a field of the spec; keep one",
			name, len(values))
	}
	for _, value := range values {
		if expected := expectedValue(flagType, value); expected != "" {
			return fmt.Sprintf("--%s has the invalid value %.80q; use %s", name, value, expected)
		}
		if rule := valueRules[name]; rule != nil && !runsUnchanged(in, name, value) {
			if why := rule(value); why != "" {
				return fmt.Sprintf("--%s cannot be %.80q: %s", name, value, why)
			}
		}
	}
	return checkNames(in, name, cmdline.SplitEntries(values...))
}

// checkNames rejects unknown feature gates and admission plugins. It skips a custom image, which may have more.
func checkNames(in Component, flag string, entries []string) string {
	kind := map[string]string{FeatureGatesFlag: "gate", EnablePluginsFlag: "plugin", DisablePluginsFlag: "plugin"}[flag]
	if kind == "" || tenant.ComponentSpec(in.Tenant, in.Name).Image != "" || IsNewerThanKnown(in.Version) {
		return ""
	}
	names := cmdline.KnownNames(MinorSeries(in.Version), kind)
	for _, entry := range entries {
		name, _ := cmdline.SplitGate(entry)
		if !slices.Contains(names, name) && !mayBeBackported(in.Version, kind, name) {
			hint := "check its documentation, or remove it"
			if near := cmdline.NearestName(name, names); near != "" {
				hint = "did you mean " + near + "?"
			}
			return fmt.Sprintf("--%s: %s %s has no %s %.80q; %s", flag, in.Name, in.Version, kind, name, hint)
		}
	}
	return ""
}

// mayBeBackported reports whether a patch release that is newer than the recorded one may have added a gate.
func mayBeBackported(version, kind, name string) bool {
	series := MinorSeries(version)
	if kind != "gate" || CompareVersions(version, cmdline.KnownNames(series, "version")[0]) <= 0 {
		return false
	}
	return !slices.ContainsFunc(tenant.SortedKeys(Minors), func(earlier string) bool {
		return earlier < series && slices.Contains(cmdline.KnownNames(earlier, kind), name) // a removed gate
	})
}

const maskFlag = "node-cidr-mask-size"

// NodeMask is the prefix length of the part of a pod range that each node gets.
func NodeMask(user Values, pods netip.Prefix) int {
	mask := cmp.Or(user.Last(maskFlag+"-ipv6"), user.Last(maskFlag), "64")
	if pods.Addr().Is4() {
		mask = cmp.Or(user.Last(maskFlag+"-ipv4"), user.Last(maskFlag), "24")
	}
	bits, _ := strconv.ParseInt(mask, 0, 32) // checkValues reports a value that does not parse.
	return int(bits)
}

// checkNodeMasks validates node CIDR masks early: a new kube-controller-manager does so only once it is the leader.
func checkNodeMasks(podCIDRs []netip.Prefix, user Values) string {
	given := slices.DeleteFunc(tenant.SortedKeys(user), func(name string) bool { return !strings.HasPrefix(name, maskFlag) })
	if len(given) == 0 {
		return ""
	}
	if problem := checkMaskFamilies(podCIDRs, given); problem != "" {
		return problem
	}
	for _, pods := range podCIDRs {
		longest := pods.Addr().BitLen()
		if pods.Addr().Is6() {
			longest = min(longest, pods.Bits()+16)
		}
		if mask := NodeMask(user, pods); mask != 0 && (mask < pods.Bits() || mask > longest) {
			return fmt.Sprintf("a node CIDR mask size of %d does not fit the pod range %s; use %d to %d",
				mask, pods, pods.Bits(), longest)
		}
	}
	return ""
}

func checkMaskFamilies(podCIDRs []netip.Prefix, given []string) string {
	var usable []string
	for _, pods := range podCIDRs {
		usable = append(usable, maskFlag+map[bool]string{true: "-ipv4", false: "-ipv6"}[pods.Addr().Is4()])
	}
	for _, name := range given {
		alone := name == maskFlag && len(given) == 1 && len(podCIDRs) == 1
		if !alone && !slices.Contains(usable, name) {
			return fmt.Sprintf("--%s does not suit spec.network; use only --%s", name, strings.Join(usable, " and --"))
		}
	}
	return ""
}

// ParsedCIDRs parses CIDRs. It skips invalid ones, which the CRD's validation does not admit.
func ParsedCIDRs(all []v1alpha1.CIDR) (prefixes []netip.Prefix) {
	for _, cidr := range all {
		if prefix, err := netip.ParsePrefix(string(cidr)); err == nil {
			prefixes = append(prefixes, prefix)
		}
	}
	return prefixes
}
