package plan

import (
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/config"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// versionFault is why a component must not get the version that the inputs have for it.
func versionFault(o Observed, component string) tenant.Fault {
	version := programOf(o, component).version
	if component != Etcd {
		return kubernetesFault(o.Tenant, version)
	}
	if wrong := etcdset.CheckVersionChange(o.Etcd.Version, version); wrong != "" {
		return tenant.Stall(v1alpha1.UnsupportedVersionReason, "spec.etcd.version: "+wrong)
	}
	return tenant.Fault{}
}

func kubernetesFault(t *v1alpha1.TenantCluster, version string) tenant.Fault {
	if SupportedVersion(version) || config.IsNewerThanKnown(version) && t.Spec.AllowUnsupportedVersion {
		return tenant.Fault{}
	}
	return tenant.Stall(v1alpha1.UnsupportedVersionReason, fmt.Sprintf("spec.version %s is not rolled out, because this release "+
		"of Metapilot supports %s; set the previous version, upgrade Metapilot, or set spec.allowUnsupportedVersion",
		version, config.SupportedVersions))
}

func versionSupported(t *v1alpha1.TenantCluster) metav1.Condition {
	if config.IsNewerThanKnown(t.Spec.Version) && t.Spec.AllowUnsupportedVersion {
		return tenant.ConditionFalse(v1alpha1.VersionSupportedCondition, "Untested", fmt.Sprintf("this release of Metapilot is "+
			"not tested with Kubernetes %s, and cannot check the names of its flags; upgrade Metapilot once it supports that version",
			config.MinorSeries(t.Spec.Version)))
	}
	return tenant.ConditionTrue(v1alpha1.VersionSupportedCondition, "Supported", "this release of Metapilot supports the version")
}
