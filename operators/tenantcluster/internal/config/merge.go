package config

import (
	"maps"
	"slices"
	"strings"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/cmdline"
	"github.com/metapilot/metapilot/operators/internal/etcdflags"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// Flags that are used in several places.
const (
	EnablePluginsFlag  = "enable-admission-plugins"
	DisablePluginsFlag = "disable-admission-plugins"
	AuthorizationFlag  = "authorization-mode"
	FeatureGatesFlag   = "feature-gates"
	IssuerFlag         = "service-account-issuer"
	QuotaFlag          = etcdflags.QuotaFlag

	NodeRestriction = "NodeRestriction"
)

// Values holds the values of flags by name, one for each time that the flag is given.
type Values map[string][]string

// Last returns the effective value of a flag that takes a single value; empty if the flag is not given.
func (f Values) Last(name string) string {
	if len(f[name]) == 0 {
		return ""
	}
	return f[name][len(f[name])-1]
}

// Entries are the elements of a comma-separated list flag.
func (f Values) Entries(name string) []string { return cmdline.SplitEntries(f[name]...) }

func (f Values) args() (args []string) {
	// Sort by "name=", because the hashes of deployed pod templates depend on this order.
	names := slices.SortedFunc(maps.Keys(f), func(a, b string) int { return strings.Compare(a+"=", b+"=") })
	for _, name := range names {
		for _, value := range f[name] {
			args = append(args, "--"+name+"="+value)
		}
	}
	return args
}

// ParseArgs parses a container's --name=value arguments, and undoes the escaping of "$".
func ParseArgs(args []string) Values {
	all := Values{}
	for _, arg := range args {
		name, value, _ := strings.Cut(strings.TrimPrefix(arg, "--"), "=")
		all[name] = append(all[name], strings.ReplaceAll(value, "$$", "$"))
	}
	return all
}

// UserFlags are the flags that a tenant's spec asks for, by its fields or its extraArgs.
func UserFlags(t *v1alpha1.TenantCluster, component string) Values {
	all := Values{}
	for _, arg := range slices.Concat(fieldArgs(t, component), tenant.ComponentSpec(t, component).ExtraArgs) {
		all[arg.Name] = append(all[arg.Name], arg.Value)
	}
	return all
}

// ReplacedArgs lets a user's flag replace Metapilot's, and leaves $(VAR) unescaped. Package render uses it instead of
// MergedArgs for templates older than render.RevisionWorkers, so that upgrading Metapilot does not restart their pods.
func ReplacedArgs(in Component, own Flags) []string {
	all := own.values()
	maps.Copy(all, UserFlags(in.Tenant, in.Name))
	return all.args()
}

// MergedArgs returns Metapilot's flags (own) merged with the user's, which must have passed CheckFlags.
func MergedArgs(in Component, own Flags) []string {
	all, user := own.values(), UserFlags(in.Tenant, in.Name)
	for name := range user {
		all[name] = cmdline.Literals(mergedValues(in, name, all[name], user))
	}
	if slices.Contains(user.Entries(DisablePluginsFlag), NodeRestriction) { // No plugin may be in both lists.
		enabled := slices.DeleteFunc(all.Entries(EnablePluginsFlag), func(p string) bool { return p == NodeRestriction })
		all[EnablePluginsFlag] = joinEntries(enabled)
	}
	// The API server rejects both flags together. checkAuthorizers ensures that the file still lists Node and RBAC.
	if user.Last("authorization-config") != "" {
		delete(all, AuthorizationFlag)
	}
	return all.args()
}

// mergedFlags are the lists that Metapilot sets and users can add to.
var mergedFlags = []string{
	EnablePluginsFlag, AuthorizationFlag, FeatureGatesFlag, IssuerFlag, "controllers", "api-audiences",
	"service-account-key-file",
}

// mergedValues returns the final values of a flag that the user sets. own are Metapilot's values for the same flag.
func mergedValues(in Component, name string, own []string, user Values) []string {
	ourEntries, theirs := cmdline.SplitEntries(own...), user.Entries(name)
	switch name {
	case EnablePluginsFlag:
		return joinEntries(ourEntries, theirs)
	case AuthorizationFlag: // Authorizers run in order, so the user's order is kept, after the modes only we set.
		return joinEntries(slices.DeleteFunc(ourEntries, func(e string) bool { return slices.Contains(theirs, e) }), theirs)
	case "controllers":
		return mergeControllers(ourEntries, theirs)
	case FeatureGatesFlag:
		return joinEntries(cmdline.MergeGates(slices.Concat(ourEntries, theirs)))
	case "api-audiences": // The flag defaults to the issuers, so existing tokens have those as audiences. Keep them.
		return joinEntries(theirs, ourEntries, Issuers(in))
	case "authorization-always-allow-paths": // Keep the default paths, which the kubelet probes.
		return joinEntries([]string{"/healthz", "/readyz", "/livez"}, ourEntries, theirs)
	case IssuerFlag:
		return Issuers(in)
	case "service-account-key-file":
		return slices.Concat(own, user[name])
	}
	return user[name]
}

// optionalControllers are the controllers, with their aliases, that --controllers=* does not enable.
var optionalControllers = []string{
	"bootstrap-signer-controller", "bootstrapsigner", "token-cleaner-controller", "tokencleaner",
	"selinux-warning-controller",
}

// mergeControllers merges --controllers, in which "*" enables all default controllers and "-name" disables one. The
// user's entries come first, because the first match counts. A user who names a default controller wants only the named
// ones, so Metapilot's "*" is then dropped.
func mergeControllers(own, user []string) []string {
	selects := slices.ContainsFunc(user, func(name string) bool {
		return !strings.HasPrefix(name, "-") && !slices.Contains(optionalControllers, name)
	})
	return joinEntries(user, slices.DeleteFunc(own, func(name string) bool {
		return name == "*" && selects || slices.Contains(user, "-"+name)
	}))
}

// joinEntries returns one value with the distinct entries of all lists, or no value if there are none.
func joinEntries(lists ...[]string) []string {
	if entries := withoutDuplicates(slices.Concat(lists...)); len(entries) > 0 {
		return []string{strings.Join(entries, ",")}
	}
	return nil
}

func withoutDuplicates[T comparable](all []T) (distinct []T) {
	for _, entry := range all {
		if !slices.Contains(distinct, entry) {
			distinct = append(distinct, entry)
		}
	}
	return distinct
}
