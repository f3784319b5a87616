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

// versionsInput is what decides the versions of an upgrade.
type versionsInput struct {
	// Tenant has the versions that its user has requested.
	Tenant *v1alpha1.TenantCluster
	// Deployed is the version in the template of each component that has a workload.
	Deployed map[string]string
	// Pods are the control plane pods that have not finished.
	Pods []VersionedPod
	// Releases are the Kubernetes versions for which the operator has an image.
	Releases []string
}

// deployedVersions are those of the workloads' templates or, if a workload was deleted, the last reported ones.
func deployedVersions(in versionsInput) v1alpha1.UpgradeVersions {
	return v1alpha1.UpgradeVersions{
		Kubernetes: cmp.Or(in.Deployed[APIServer], in.Tenant.Status.Version),
		Etcd:       cmp.Or(in.Deployed[Etcd], in.Tenant.Status.Etcd.Version, in.Tenant.Spec.Etcd.Version),
	}
}

// runningVersions are the versions that an upgrade starts from. An unfinished rollout does not count.
func runningVersions(in versionsInput) v1alpha1.UpgradeVersions {
	versions := deployedVersions(in)
	versions.Kubernetes = cmp.Or(in.Tenant.Status.Version, versions.Kubernetes)
	return versions
}

// oldestMinor is the lowest minor version of any Kubernetes component. The skew policy permits one more.
func oldestMinor(in versionsInput) int {
	oldest := minorNumber(runningVersions(in).Kubernetes)
	for _, component := range Components[1:] {
		if version := in.Deployed[component]; version != "" {
			oldest = min(oldest, minorNumber(version))
		}
	}
	for _, pod := range in.Pods {
		if slices.Contains(Components[1:], pod.Component) && !pod.Terminating {
			oldest = min(oldest, minorNumber(pod.Version))
		}
	}
	return oldest
}

// nextVersions is the target of the next upgrade: the spec's versions, or a step toward them.
func nextVersions(in versionsInput) v1alpha1.UpgradeVersions {
	spec, deployed := in.Tenant.Spec, deployedVersions(in).Kubernetes
	next := v1alpha1.UpgradeVersions{Kubernetes: spec.Version, Etcd: spec.Etcd.Version}
	switch limit := oldestMinor(in) + 1; {
	case minorNumber(spec.Version) < minorNumber(deployed): // New API servers may have written data already.
		next.Kubernetes = deployed
	case minorNumber(spec.Version) <= limit:
	case minorNumber(deployed) >= limit:
		next.Kubernetes = deployed
	default:
		next.Kubernetes = intermediateVersion(in, limit)
	}
	return next
}

// intermediateVersion picks a release of a minor version that the spec has already passed: the one that it had, else
// the newest with a configured image, else the first.
func intermediateVersion(in versionsInput, minor int) string {
	if u := in.Tenant.Status.Upgrade; u.Pending() && minorNumber(u.To.Kubernetes) == minor {
		return u.To.Kubernetes
	}
	newest := fmt.Sprintf("v1.%d.0", minor)
	for _, version := range in.Releases {
		if minorNumber(version) == minor && compareReleases(version, newest) > 0 {
			newest = version
		}
	}
	return newest
}
