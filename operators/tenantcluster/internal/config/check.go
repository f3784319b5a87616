package config

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// tunable are flags that Metapilot sets and users may set otherwise; the rest of what it sets holds a tenant together.
var tunable = map[string][]string{
	tenant.Etcd:              tenant.SortedKeys(etcdset.TunableFlags()),
	tenant.APIServer:         tenant.SortedKeys(APIServerDefaults()),
	tenant.ControllerManager: append(tenant.SortedKeys(ControllerDefaults()), "endpoint-updates-batch-period", "endpointslice-updates-batch-period"),
	tenant.Scheduler:         {"kube-api-qps", "kube-api-burst", "profiling"},
}

// dangerous are flags that no tenant survives. etcdset has those of etcd.
var dangerous = map[string]map[string]string{
	tenant.APIServer: {
		"etcd-prefix":            "hides all existing data",
		"etcd-servers-overrides": "points to an etcd that Metapilot does not manage",
		"admission-control":      "conflicts with --enable-admission-plugins",
	},
	tenant.Scheduler: {"write-config-to": "makes kube-scheduler exit"},
}

// CheckFlags returns what is wrong with the first of the user's flags that the component would not start with.
func CheckFlags(in Component, own Flags) string {
	user := UserFlags(in.Tenant, in.Name)
	if len(user) == 0 && SupportedVersion(in.Version) {
		return ""
	}
	types, err := knownTable(in.Name, in.Version)
	if err != nil {
		return err.Error()
	}
	wrong := ""
	for _, name := range tenant.SortedKeys(user) {
		wrong = cmp.Or(wrong, checkArg(in, own, name, types), checkValues(in, name, types[name], user[name]))
	}
	if in.Name == tenant.ControllerManager {
		wrong = cmp.Or(wrong, checkNodeMasks(ParsedCIDRs(in.Tenant.Spec.Network.PodCIDRs), user))
	}
	if in.Name == tenant.Etcd {
		value := func(name string) string { return cmp.Or(user.Last(name), own[name]) }
		wrong = cmp.Or(wrong, etcdset.CheckTiming(value("heartbeat-interval"), value("election-timeout")))
	}
	if wrong == "" {
		return ""
	}
	return fmt.Sprintf("spec.%s.extraArgs: %s", tenant.SpecField[in.Name], wrong)
}

func checkArg(in Component, own Flags, name string, types map[string]string) string {
	if _, exists := types[name]; !exists && !IsNewerThanKnown(in.Version) {
		return fmt.Sprintf("%s %s has no flag --%s%s", in.Name, in.Version, name, didYouMean(name, tenant.SortedKeys(types)))
	}
	why := dangerous[in.Name][name]
	if in.Name == tenant.Etcd {
		why = etcdset.ForbiddenFlag(name)
	}
	if why != "" {
		return fmt.Sprintf("--%s is not allowed because it %s; remove it", name, why)
	}
	if _, set := own[name]; set && !slices.Contains(slices.Concat(tunable[in.Name], mergedFlags), name) {
		return fmt.Sprintf("--%s of %s is managed by Metapilot and cannot be overridden; remove it", name, in.Name)
	}
	return ""
}

// didYouMean names the known flag that differs least, if it is near.
func didYouMean(name string, flagsOf []string) string {
	if best := nearestName(name, flagsOf); best != "" {
		return fmt.Sprintf("; did you mean --%s?", best)
	}
	return "; check its documentation, or remove the flag"
}

// nearestName returns the candidate that differs least from a name; empty if none is near.
func nearestName(name string, candidates []string) (best string) {
	nearest := 4
	for _, candidate := range candidates {
		if d := distance(name, candidate); d < nearest {
			best, nearest = candidate, d
		}
	}
	return best
}

// distance is Levenshtein's: how many letters have to be changed, added or removed.
func distance(a, b string) int {
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		diagonal := row[0]
		row[0] = i + 1
		for j := range len(b) {
			change := diagonal
			if a[i] != b[j] {
				change++
			}
			diagonal = row[j+1]
			row[j+1] = min(change, row[j]+1, row[j+1]+1)
		}
	}
	return row[len(b)]
}

// UnknownEtcdFlag describes a flag that an etcd version does not have. It returns "" if the flag exists, or if the
// flags of that version are not known.
func UnknownEtcdFlag(version, name string) string {
	flags, err := KnownFlags(tenant.Etcd, version)
	if err != nil || slices.Contains(flags, name) {
		return ""
	}
	return fmt.Sprintf("etcd %s has no flag --%s%s", version, name, didYouMean(name, flags))
}
