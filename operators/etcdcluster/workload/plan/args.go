package plan

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	tenantplan "github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// minorOf returns the minor version of "v3.6.8" or "3.6.8", or 0 if it is not known.
func minorOf(version string) int {
	_, rest, _ := strings.Cut(version, ".")
	minor, _, _ := strings.Cut(rest, ".")
	n, _ := strconv.Atoi(minor)
	return n
}

// versionProblem compares the desired version with what all members have run, not with the previous spec, so that an
// upgrade that did not complete can be reverted.
func versionProblem(o Observed) problem {
	current := o.Cluster.Status.Version
	if good := templateHistory(o).Good; good != nil && minorOf(good.Annotations[tenantplan.VersionAnnotation]) >= minorOf(current) {
		current = good.Annotations[tenantplan.VersionAnnotation]
	}
	if wrong := etcdset.CheckVersionChange(current, o.Cluster.Spec.Managed.Version); wrong != "" {
		return problem{UnsupportedVersionChangeReason, "spec.managed.version: " + wrong}
	}
	return problem{}
}

// forVersion translates flags of etcd 3.6 for an older version.
func forVersion(flags map[string]string, version string) map[string]string {
	if minorOf(version) >= 6 {
		return flags
	}
	for _, name := range []string{"peer-skip-client-san-verification", etcdset.ProgressFlag} {
		if value, set := flags[name]; set {
			flags["experimental-"+name] = value
			delete(flags, name)
		}
	}
	delete(flags, "feature-gates")
	flags["experimental-initial-corrupt-check"] = "true"
	return flags
}

// args returns the command line of a member, with the user's flags in place of the defaults.
func args(ec *v1alpha1.EtcdCluster, r revision) ([]string, problem) {
	spec := ec.Spec.Managed
	flags := etcdset.Cluster(Names(ec)).Flags(Names(ec).ClusterToken(), serverDir, peerDir)
	if r >= revisionIdle {
		flags[etcdset.ProgressFlag] = etcdset.IdleProgress
	}
	flags = forVersion(flags, spec.Version)
	managed := maps.Clone(flags)
	if r >= revisionIntegrity {
		if flags["auto-compaction-retention"] = "1h"; minorOf(spec.Version) >= 6 {
			flags["feature-gates"] = etcdset.FeatureGates
		}
	}
	for _, arg := range spec.ExtraArgs {
		if wrong := checkArg(arg.Name, spec.Version, managed); wrong != "" {
			return nil, problem{InvalidExtraArgsReason, "spec.managed.extraArgs: " + wrong}
		}
		flags[arg.Name] = arg.Value
	}
	if wrong := etcdset.CheckTiming(flags["heartbeat-interval"], flags["election-timeout"]); wrong != "" {
		return nil, problem{InvalidExtraArgsReason, "spec.managed.extraArgs: " + wrong}
	}
	var all []string
	for _, name := range slices.Sorted(maps.Keys(flags)) {
		all = append(all, "--"+name+"="+flags[name])
	}
	return all, problem{}
}

func checkArg(name, version string, defaults map[string]string) string {
	if why := etcdset.ForbiddenFlag(name); why != "" {
		return fmt.Sprintf("--%s is not allowed because it %s; remove it", name, why)
	}
	_, set := defaults[name]
	if _, tunable := forVersion(etcdset.TunableFlags(), version)[name]; set && !tunable {
		return fmt.Sprintf("--%s is managed by Metapilot and cannot be overridden; remove it", name)
	}
	return tenantplan.UnknownEtcdFlag(version, name)
}
