package config

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/metapilot/metapilot/operators/internal/cmdline"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// tunable are the flags that Metapilot sets and users may override.
var tunable = map[string][]string{
	tenant.APIServer:         tenant.SortedKeys(APIServerDefaults()),
	tenant.ControllerManager: append(tenant.SortedKeys(ControllerDefaults()), "endpoint-updates-batch-period", "endpointslice-updates-batch-period"),
	tenant.Scheduler:         {"kube-api-qps", "kube-api-burst", "profiling"},
}

// dangerous are flags that would break any tenant.
var dangerous = map[string]map[string]string{
	tenant.APIServer: {
		"etcd-prefix":            "hides all existing data",
		"etcd-servers-overrides": "points to an etcd that Metapilot does not manage",
		"admission-control":      "conflicts with --enable-admission-plugins",
	},
	tenant.Scheduler: {"write-config-to": "makes kube-scheduler exit"},
}

// CheckFlags describes the first invalid flag of the user; "" if all are valid. own are the flags that Metapilot sets.
func CheckFlags(in Component, own Flags) string {
	user := UserFlags(in.Tenant, in.Name)
	if len(user) == 0 && SupportedVersion(in.Version) {
		return ""
	}
	types, err := knownFlagTypes(in.Name, in.Version)
	if err != nil {
		return err.Error()
	}
	problem := ""
	for _, name := range tenant.SortedKeys(user) {
		problem = cmp.Or(problem, checkArg(in, own, name, types), checkValues(in, name, types[name], user[name]))
	}
	if in.Name == tenant.ControllerManager {
		problem = cmp.Or(problem, checkNodeMasks(ParsedCIDRs(in.Tenant.Spec.Network.PodCIDRs), user))
	}
	if problem == "" {
		return ""
	}
	return fmt.Sprintf("spec.%s.extraArgs: %s", tenant.SpecField[in.Name], problem)
}

func checkArg(in Component, own Flags, name string, types map[string]string) string {
	if _, exists := types[name]; !exists && !IsNewerThanKnown(in.Version) {
		return fmt.Sprintf("%s %s has no flag --%s%s", in.Name, in.Version, name, cmdline.DidYouMean(name, tenant.SortedKeys(types)))
	}
	if why := dangerous[in.Name][name]; why != "" {
		return fmt.Sprintf("--%s is not allowed because it %s; remove it", name, why)
	}
	if _, set := own[name]; set && !slices.Contains(slices.Concat(tunable[in.Name], mergedFlags), name) {
		return fmt.Sprintf("--%s of %s is managed by Metapilot and cannot be overridden; remove it", name, in.Name)
	}
	return ""
}
