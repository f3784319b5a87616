package upgrade

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/config"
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

// deployedVersions are those of the workloads' templates or, if a workload was deleted, the last reported ones.
func (in Planner) deployedVersions() v1alpha1.UpgradeVersions {
	t := in.Requested
	return v1alpha1.UpgradeVersions{
		Kubernetes: cmp.Or(in.DeployedVersion(tenant.APIServer), t.Status.Version),
		Etcd:       cmp.Or(in.DeployedVersion(tenant.Etcd), t.Status.Etcd.Version, t.Spec.Etcd.Version),
	}
}

// runningVersions are the versions that an upgrade starts from. An unfinished rollout does not count.
func (in Planner) runningVersions() v1alpha1.UpgradeVersions {
	versions := in.deployedVersions()
	versions.Kubernetes = cmp.Or(in.Tenant.Status.Version, versions.Kubernetes)
	return versions
}

// oldestMinor is the lowest minor version of any Kubernetes component. The skew policy permits one more.
func (in Planner) oldestMinor() int {
	oldest := MinorNumber(in.runningVersions().Kubernetes)
	for _, component := range tenant.Stateless {
		if version := in.DeployedVersion(component); version != "" {
			oldest = min(oldest, MinorNumber(version))
		}
	}
	for _, pod := range in.Seen.Pods {
		if slices.Contains(tenant.Stateless, pod.Component) && !pod.Terminating {
			oldest = min(oldest, MinorNumber(pod.Version))
		}
	}
	return oldest
}

// NextVersions is the target of the next upgrade: the spec's versions, or a step toward them.
func (in Planner) NextVersions() v1alpha1.UpgradeVersions {
	spec, deployed := in.Requested.Spec, in.deployedVersions().Kubernetes
	next := v1alpha1.UpgradeVersions{Kubernetes: spec.Version, Etcd: spec.Etcd.Version}
	switch limit := in.oldestMinor() + 1; {
	case MinorNumber(spec.Version) < MinorNumber(deployed): // New API servers may have written data already.
		next.Kubernetes = deployed
	case MinorNumber(spec.Version) <= limit: // The version skew policy allows the spec's version.
	case MinorNumber(deployed) >= limit: // The other components must catch up with the API servers first.
		next.Kubernetes = deployed
	default:
		next.Kubernetes = in.intermediateVersion(limit)
	}
	return next
}

// intermediateVersion picks a release of a minor version on the way to the spec's: the target of the pending upgrade,
// else the newest release with a configured image, else patch 0.
func (in Planner) intermediateVersion(minor int) string {
	if u := in.Tenant.Status.Upgrade; u.Pending() && MinorNumber(u.To.Kubernetes) == minor {
		return u.To.Kubernetes
	}
	newest := fmt.Sprintf("v1.%d.0", minor)
	for key := range in.Config.Images.Exact {
		name, version, _ := strings.Cut(key, "@")
		isKubernetes := name == "kubernetes" || name == tenant.APIServer
		if isKubernetes && MinorNumber(version) == minor && config.CompareVersions(version, newest) > 0 {
			newest = version
		}
	}
	return newest
}
