package upgrade

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/versions"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/config"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// VersionedPod is a pod with the version of its component.
type VersionedPod struct {
	Component, Version string
	Ready, Terminating bool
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
	running := in.deployedVersions()
	running.Kubernetes = cmp.Or(in.Tenant.Status.Version, running.Kubernetes)
	return running
}

// oldestMinor is the lowest minor version of any Kubernetes component. The skew policy permits one more.
func (in Planner) oldestMinor() int {
	oldest := versions.Minor(in.runningVersions().Kubernetes)
	for _, component := range tenant.Stateless {
		if version := in.DeployedVersion(component); version != "" {
			oldest = min(oldest, versions.Minor(version))
		}
	}
	for _, pod := range in.Seen.Pods {
		if slices.Contains(tenant.Stateless, pod.Component) && !pod.Terminating {
			oldest = min(oldest, versions.Minor(pod.Version))
		}
	}
	return oldest
}

// NextVersions is the target of the next upgrade: the spec's versions, or a step toward them.
func (in Planner) NextVersions() v1alpha1.UpgradeVersions {
	spec, deployed := in.Requested.Spec, in.deployedVersions().Kubernetes
	next := v1alpha1.UpgradeVersions{Kubernetes: spec.Version, Etcd: spec.Etcd.Version}
	switch limit := in.oldestMinor() + 1; {
	case versions.Minor(spec.Version) < versions.Minor(deployed): // New API servers may have written data already.
		next.Kubernetes = deployed
	case versions.Minor(spec.Version) <= limit: // The version skew policy allows the spec's version.
	case versions.Minor(deployed) >= limit: // The other components must catch up with the API servers first.
		next.Kubernetes = deployed
	default:
		next.Kubernetes = in.intermediateVersion(limit)
	}
	return next
}

// intermediateVersion picks a release of a minor version on the way to the spec's: the target of the pending upgrade,
// else the newest release with a configured image, else patch 0.
func (in Planner) intermediateVersion(minor int) string {
	if u := in.Tenant.Status.Upgrade; u.Pending() && versions.Minor(u.To.Kubernetes) == minor {
		return u.To.Kubernetes
	}
	newest := fmt.Sprintf("v1.%d.0", minor)
	for key := range in.Config.Images.Exact {
		name, version, _ := strings.Cut(key, "@")
		isKubernetes := name == "kubernetes" || name == tenant.APIServer
		isRelease := releaseVersion.MatchString(version) && versions.Minor(version) == minor
		if isKubernetes && isRelease && config.CompareVersions(version, newest) > 0 {
			newest = version
		}
	}
	return newest
}
