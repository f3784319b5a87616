package plan

import (
	"embed"
	"fmt"
	"slices"
	"strings"

	"github.com/metapilot/metapilot/operators/internal/etcdpod"
)

// known holds the flags of each component and minor version (hack/known-flags).
//
//go:embed known
var known embed.FS

// tunable are flags that Metapilot sets and users may set otherwise; the rest of what it sets holds a tenant together.
var tunable = map[string][]string{
	Etcd:              append(sortedKeys(etcdPresetS()), "tls-min-version"),
	APIServer:         append(sortedKeys(apiServerPresetS()), "enable-admission-plugins"),
	ControllerManager: append(sortedKeys(controllerPresetS()), "controllers"),
	Scheduler:         {"kube-api-qps", "kube-api-burst", "profiling"},
}

// dangerous are flags that no tenant survives. etcdpod has those of etcd.
var dangerous = map[string]map[string]string{
	APIServer: {
		"etcd-prefix":            "hides all existing data",
		"etcd-servers-overrides": "points to an etcd that Metapilot does not manage",
	},
}

// checkArgs says what is wrong with the first extra flag that the component would not start with; empty if nothing is.
func checkArgs(o Observed, component string) string {
	version := programOf(o, component).version
	flagsOf, err := knownFlags(component, version)
	if err != nil {
		return err.Error()
	}
	for _, arg := range extra(o.Tenant, component) {
		if wrong := checkArg(o, component, version, arg.Name, flagsOf); wrong != "" {
			return fmt.Sprintf("spec.%s.extraArgs: %s", field[component], wrong)
		}
	}
	return ""
}

func checkArg(o Observed, component, version, name string, flagsOf []string) string {
	if !slices.Contains(flagsOf, name) {
		return fmt.Sprintf("%s %s has no flag --%s%s", component, version, name, didYouMean(name, flagsOf))
	}
	why := dangerous[component][name]
	if component == Etcd {
		why = etcdpod.ForbiddenFlag(name)
	}
	if why != "" {
		return fmt.Sprintf("--%s is not allowed because it %s; remove it", name, why)
	}
	if _, set := ours(o, component)[name]; set && !slices.Contains(tunable[component], name) {
		return fmt.Sprintf("--%s of %s is managed by Metapilot and cannot be overridden; remove it", name, component)
	}
	return ""
}

// field is the name of a component's part of the spec.
var field = map[string]string{Etcd: "etcd", APIServer: "apiServer", ControllerManager: "controllerManager", Scheduler: "scheduler"}

// knownFlags are those of the version's minor.
func knownFlags(component, version string) ([]string, error) {
	minor := strings.TrimPrefix(version, "v")
	if i := strings.LastIndex(minor, "."); i > 0 {
		minor = minor[:i]
	}
	raw, err := known.ReadFile(fmt.Sprintf("known/%s-%s.txt", component, minor))
	if err != nil {
		return nil, fmt.Errorf("unsupported version: %s %s; use Kubernetes 1.35 or 1.36, and etcd 3.6", component, version)
	}
	return strings.Fields(string(raw)), nil
}

// didYouMean names the known flag that differs least, if it is near.
func didYouMean(name string, flagsOf []string) string {
	best, nearest := "", 4
	for _, f := range flagsOf {
		if d := distance(name, f); d < nearest {
			best, nearest = f, d
		}
	}
	if best == "" {
		return "; check its documentation, or remove the flag"
	}
	return fmt.Sprintf("; did you mean --%s?", best)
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
