package upgrade

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// VersionedPod is a pod with the version of its component.
type VersionedPod struct {
	Component, Version string
	Ready, Terminating bool
}

// MinorAndPatch splits a version such as v1.36.3. Anything else is 0, 0.
func MinorAndPatch(version string) (minor, patch int) {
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

// MinorNumber returns 36 for v1.36.3.
func MinorNumber(version string) int {
	minor, _ := MinorAndPatch(version)
	return minor
}

// CompareReleases orders two versions.
func CompareReleases(a, b string) int {
	minorA, patchA := MinorAndPatch(a)
	minorB, patchB := MinorAndPatch(b)
	return cmp.Or(cmp.Compare(minorA, minorB), cmp.Compare(patchA, patchB))
}

// Versions is what decides the versions of an upgrade.
type Versions struct {
	// Tenant has the versions that its user has requested.
	Tenant *v1alpha1.TenantCluster
	// Deployed is the version in the template of each component that has a workload.
	Deployed map[string]string
	// Pods are the control plane pods that have not finished.
	Pods []VersionedPod
	// Releases are the Kubernetes versions for which the operator has an image.
	Releases []string
}

// DeployedVersions are those of the workloads' templates or, if a workload was deleted, the last reported ones.
func DeployedVersions(in Versions) v1alpha1.UpgradeVersions {
	return v1alpha1.UpgradeVersions{
		Kubernetes: cmp.Or(in.Deployed[tenant.APIServer], in.Tenant.Status.Version),
		Etcd:       cmp.Or(in.Deployed[tenant.Etcd], in.Tenant.Status.Etcd.Version, in.Tenant.Spec.Etcd.Version),
	}
}

// RunningVersions are the versions that an upgrade starts from. An unfinished rollout does not count.
func RunningVersions(in Versions) v1alpha1.UpgradeVersions {
	versions := DeployedVersions(in)
	versions.Kubernetes = cmp.Or(in.Tenant.Status.Version, versions.Kubernetes)
	return versions
}

// oldestMinor is the lowest minor version of any Kubernetes component. The skew policy permits one more.
func oldestMinor(in Versions) int {
	oldest := MinorNumber(RunningVersions(in).Kubernetes)
	for _, component := range tenant.Components[1:] {
		if version := in.Deployed[component]; version != "" {
			oldest = min(oldest, MinorNumber(version))
		}
	}
	for _, pod := range in.Pods {
		if slices.Contains(tenant.Components[1:], pod.Component) && !pod.Terminating {
			oldest = min(oldest, MinorNumber(pod.Version))
		}
	}
	return oldest
}

// NextVersions is the target of the next upgrade: the spec's versions, or a step toward them.
func NextVersions(in Versions) v1alpha1.UpgradeVersions {
	spec, deployed := in.Tenant.Spec, DeployedVersions(in).Kubernetes
	next := v1alpha1.UpgradeVersions{Kubernetes: spec.Version, Etcd: spec.Etcd.Version}
	switch limit := oldestMinor(in) + 1; {
	case MinorNumber(spec.Version) < MinorNumber(deployed): // New API servers may have written data already.
		next.Kubernetes = deployed
	case MinorNumber(spec.Version) <= limit: // The version skew policy allows the spec's version.
	case MinorNumber(deployed) >= limit: // The other components must catch up with the API servers first.
		next.Kubernetes = deployed
	default:
		next.Kubernetes = intermediateVersion(in, limit)
	}
	return next
}

// intermediateVersion picks a release of a minor version on the way to the spec's: the target of the pending upgrade,
// else the newest release with a configured image, else patch 0.
func intermediateVersion(in Versions, minor int) string {
	if u := in.Tenant.Status.Upgrade; u.Pending() && MinorNumber(u.To.Kubernetes) == minor {
		return u.To.Kubernetes
	}
	newest := fmt.Sprintf("v1.%d.0", minor)
	for _, version := range in.Releases {
		if MinorNumber(version) == minor && CompareReleases(version, newest) > 0 {
			newest = version
		}
	}
	return newest
}
