package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// minorAndPatch splits a version such as v1.36.3. Anything else is 0, 0.
func minorAndPatch(version string) (minor, patch int) {
	parts := strings.Split(version, ".")
	if len(parts) != 3 {
		return 0, 0
	}
	minor, minorErr := strconv.Atoi(parts[1])
	patch, patchErr := strconv.Atoi(parts[2])
	if minorErr != nil || patchErr != nil {
		return 0, 0
	}
	return minor, patch
}

func minorNumber(version string) int {
	minor, _ := minorAndPatch(version)
	return minor
}

func compareReleases(a, b string) int {
	minorA, patchA := minorAndPatch(a)
	minorB, patchB := minorAndPatch(b)
	return cmp.Or(cmp.Compare(minorA, minorB), cmp.Compare(patchA, patchB))
}

// deployedVersions are those of the workloads' templates or, if a workload was deleted, the last reported ones.
func deployedVersions(o Observed) v1alpha1.UpgradeVersions {
	return v1alpha1.UpgradeVersions{
		Kubernetes: cmp.Or(o.Deployments[APIServer].Version, o.Tenant.Status.Version),
		Etcd:       cmp.Or(o.Etcd.Version, o.Tenant.Status.Etcd.Version, o.Upgrade.requested.Spec.Etcd.Version),
	}
}

// runningVersions are the versions that an upgrade starts from. An unfinished rollout does not count.
func runningVersions(o Observed) v1alpha1.UpgradeVersions {
	versions := deployedVersions(o)
	versions.Kubernetes = cmp.Or(o.Tenant.Status.Version, versions.Kubernetes)
	return versions
}

// oldestMinor is the lowest minor version of any Kubernetes component. The skew policy permits one more.
func oldestMinor(o Observed) int {
	oldest := minorNumber(runningVersions(o).Kubernetes)
	for _, component := range Components[1:] {
		if version := o.Deployments[component].Version; version != "" {
			oldest = min(oldest, minorNumber(version))
		}
	}
	for _, pod := range o.Upgrade.Pods {
		if slices.Contains(Components[1:], pod.Component) && !pod.Terminating {
			oldest = min(oldest, minorNumber(pod.Version))
		}
	}
	return oldest
}

// nextVersions is the target of the next upgrade: the spec's versions, or a step toward them.
func nextVersions(o Observed, c Config) v1alpha1.UpgradeVersions {
	spec, deployed := o.Upgrade.requested.Spec, deployedVersions(o).Kubernetes
	next := v1alpha1.UpgradeVersions{Kubernetes: spec.Version, Etcd: spec.Etcd.Version}
	switch limit := oldestMinor(o) + 1; {
	case minorNumber(spec.Version) < minorNumber(deployed): // New API servers may have written data already.
		next.Kubernetes = deployed
	case minorNumber(spec.Version) <= limit:
	case minorNumber(deployed) >= limit:
		next.Kubernetes = deployed
	default:
		next.Kubernetes = intermediateVersion(o, c, limit)
	}
	return next
}

// intermediateVersion picks a release of a minor version that the spec has already passed: the one that it had, else
// the newest with a configured image, else the first.
func intermediateVersion(o Observed, c Config, minor int) string {
	if u := o.Tenant.Status.Upgrade; u.Pending() && minorNumber(u.To.Kubernetes) == minor {
		return u.To.Kubernetes
	}
	newest := fmt.Sprintf("v1.%d.0", minor)
	for key := range c.Images.Exact {
		name, version, _ := strings.Cut(key, "@")
		if (name == "kubernetes" || name == APIServer) && minorNumber(version) == minor && compareReleases(version, newest) > 0 {
			newest = version
		}
	}
	return newest
}

// outdatedTemplates lists the components whose deployed template is that of an older revision, and differs.
func outdatedTemplates(o Observed, c Config) (outdated []string) {
	o.Upgrade.latestTemplates = nil
	for _, component := range Components {
		deployed := deployedHash(o, component)
		if deployed == "" {
			continue
		}
		if latest, err := templateAt(o, c, component, latestRevision); err != nil || latest.Annotations[HashAnnotation] == deployed {
			continue
		}
		if kept, err := template(o, c, component); err == nil && kept.Annotations[HashAnnotation] == deployed {
			outdated = append(outdated, component)
		}
	}
	return outdated
}

func wantsLatestTemplates(o Observed) bool {
	own := upgradeSpec(o.Tenant).PodTemplates
	return own == v1alpha1.PodTemplatesLatest || own == "" && o.Upgrade.PolicyTemplates
}
