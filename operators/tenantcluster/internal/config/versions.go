package config

import (
	"embed"
	"fmt"
	"path"
	"strconv"
	"strings"

	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// kubernetesMinor is what differs between Kubernetes versions, besides the names in known.
type kubernetesMinor struct {
	// configVersions are the API versions in which a kind of configuration file is read, the preferred one first.
	ConfigVersions map[string][]string
	// warmCacheGates make an API server wait for its watch caches before it is ready; empty if that is the default.
	WarmCacheGates string
}

// Supported versions, and their feature gates.
const (
	SupportedVersions = "Kubernetes 1.33 to 1.38, and etcd 3.6 and 3.7"
	// newestMinor also stands in for the versions after it.
	newestMinor = 38

	WarmCacheGate   = "WatchCacheInitializationPostStartHook=true"
	serverConfigAPI = "apiserver.config.k8s.io/"
)

// Minors has what differs between the supported minor versions.
var Minors = map[string]kubernetesMinor{
	"1.33": {ConfigVersions: configVersions("v1beta1", "v1alpha1"), WarmCacheGates: WarmCacheGate},
	"1.34": {ConfigVersions: configVersions("v1", "v1beta1", "v1alpha1"), WarmCacheGates: WarmCacheGate},
	"1.35": {ConfigVersions: configVersions("v1", "v1beta1", "v1alpha1"), WarmCacheGates: WarmCacheGate},
	"1.36": {ConfigVersions: configVersions("v1", "v1beta1", "v1alpha1")},
	"1.37": {ConfigVersions: configVersions("v1", "v1beta1", "v1alpha1")},
	"1.38": {ConfigVersions: configVersions("v1", "v1beta1", "v1alpha1")},
}

// configVersions adds the kinds that are the same in all versions to the versions of AuthenticationConfiguration.
func configVersions(authentication ...string) map[string][]string {
	all := map[string][]string{
		auditPolicyKind:     {"audit.k8s.io/v1"},
		schedulerConfigKind: {"kubescheduler.config.k8s.io/v1"},
		AuthorizationKind:   {serverConfigAPI + "v1", serverConfigAPI + "v1beta1", serverConfigAPI + "v1alpha1"},
	}
	for _, version := range authentication {
		all[AuthenticationKind] = append(all[AuthenticationKind], serverConfigAPI+version)
	}
	return all
}

// SupportedVersion reports whether tenants can run a Kubernetes version, such as v1.36.3.
func SupportedVersion(version string) bool {
	_, found := Minors[MinorSeries(version)]
	return found
}

// IsNewerThanKnown reports whether a Kubernetes version is of a later minor version than all supported ones.
func IsNewerThanKnown(version string) bool {
	minor, err := strconv.Atoi(strings.TrimPrefix(MinorSeries(version), "1."))
	return err == nil && minor > newestMinor
}

// nearestSeries is MinorSeries, with the newest supported one in place of a later one.
func nearestSeries(version string) string {
	if IsNewerThanKnown(version) {
		return fmt.Sprint("1.", newestMinor)
	}
	return MinorSeries(version)
}

// MinorSeries returns 1.36 for v1.36.3.
func MinorSeries(version string) string {
	return strings.TrimSuffix(strings.TrimPrefix(version, "v"), path.Ext(version))
}

func patchLevel(version string) int {
	patch, _ := strconv.Atoi(strings.TrimPrefix(path.Ext(version), ".")) // The CRD admits only digits.
	return patch
}

// known is written by hack/known-flags. Each line is a name and its type: in <component>-<minor>.txt a flag, and in
// names-<minor>.txt a gate, a plugin, or the version that the files describe.
//
//go:embed known
var known embed.FS

// knownTable returns the second word of each line of a file in known, by the first.
func knownTable(component, version string) (map[string]string, error) {
	raw, err := known.ReadFile(fmt.Sprintf("known/%s-%s.txt", component, nearestSeries(version)))
	if err != nil {
		return nil, fmt.Errorf("unsupported version: %s %s; use %s", component, version, SupportedVersions)
	}
	types := map[string]string{}
	for line := range strings.Lines(string(raw)) {
		name, kind, _ := strings.Cut(strings.TrimSpace(line), " ")
		types[name] = kind
	}
	return types, nil
}

// KnownFlags lists the flags of a component's minor version.
func KnownFlags(component, version string) ([]string, error) {
	types, err := knownTable(component, version)
	return tenant.SortedKeys(types), err
}

// knownNames lists the names of one type, such as gate, of a minor version; nothing if that is not supported.
func knownNames(series, kind string) (names []string) {
	raw, _ := known.ReadFile("known/names-" + series + ".txt")
	for line := range strings.Lines(string(raw)) {
		if name, found := strings.CutSuffix(strings.TrimSpace(line), " "+kind); found {
			names = append(names, name)
		}
	}
	return names
}
