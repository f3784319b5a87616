package render

import (
	"cmp"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/auxiliary"
	"github.com/metapilot/metapilot/operators/internal/etcdflags"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/internal/podspec"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/config"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/expose"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/metadata"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/netpol"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/sizing"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

const invalidExtraComponentReason = "InvalidExtraComponent"

// TemplateFault is why a component must not get the template of the spec.
func (in Input) TemplateFault(component string) tenant.Fault {
	return cmp.Or(in.ConfigurationFault(component), netpol.Check(in.Tenant.Spec.NetworkPolicy))
}

// ConfigurationFault is what is wrong with a component's version, flags, files, placement or sidecars.
func (in Input) ConfigurationFault(component string) tenant.Fault {
	if fault := in.versionFault(component); fault != (tenant.Fault{}) {
		return fault
	}
	if message := in.CheckArgs(component); message != "" {
		return tenant.Stall(v1alpha1.InvalidExtraArgsReason, message)
	}
	c := in.Configuration(component)
	fault := cmp.Or(PlacementFault(in.Tenant), metadata.Check(in.Tenant), config.FilesFault(c), config.FileFlagsFault(c))
	switch component {
	case tenant.Etcd:
		return cmp.Or(fault, in.quotaFault())
	case tenant.APIServer:
		return cmp.Or(fault, config.IssuerFault(c), in.sidecarsFault())
	}
	return fault
}

// FirstFault checks the requested Kubernetes version, and the configuration of components that have no Deployment.
func (in Input) FirstFault(version string) tenant.Fault {
	fault := kubernetesFault(in.Tenant, version)
	for _, component := range tenant.Components {
		if fault == (tenant.Fault{}) && !in.HasDeployment(component) {
			fault = in.ConfigurationFault(component)
		}
	}
	return fault
}

// SpecFault is the part of ConfigurationFault that needs nothing but the spec, as a message.
func (in Input) SpecFault(component string) string {
	if message := in.CheckArgs(component); message != "" || component != tenant.Etcd {
		return message
	}
	return cmp.Or(PlacementFault(in.Tenant), metadata.Check(in.Tenant), in.quotaFault()).Message
}

// versionFault returns why a component must not run in.Version(component).
func (in Input) versionFault(component string) tenant.Fault {
	version := in.Version(component)
	if component != tenant.Etcd {
		return kubernetesFault(in.Tenant, version)
	}
	if message := etcdset.CheckVersionChange(in.MainEtcd().Version, version); message != "" {
		return tenant.Stall(v1alpha1.UnsupportedVersionReason, "spec.etcd.version: "+message)
	}
	return tenant.Fault{}
}

func kubernetesFault(t *v1alpha1.TenantCluster, version string) tenant.Fault {
	if config.SupportedVersion(version) || config.IsNewerThanKnown(version) && t.Spec.AllowUnsupportedVersion {
		return tenant.Fault{}
	}
	return tenant.Stall(v1alpha1.UnsupportedVersionReason, fmt.Sprintf("spec.version %s is not rolled out, because this release "+
		"of Metapilot supports %s; set the previous version, upgrade Metapilot, or set spec.allowUnsupportedVersion",
		version, config.SupportedVersions))
}

// PlacementFault is what is wrong with spec.placement.
func PlacementFault(t *v1alpha1.TenantCluster) tenant.Fault {
	if err := podspec.CheckPlacement(t.Spec.Placement); err != nil {
		return tenant.Stall(v1alpha1.InvalidPlacementReason, "spec.placement."+err.Error())
	}
	return tenant.Fault{}
}

// quotaFault checks the quota, which all etcds share, against their data and volumes. A volume needs twice the quota, because
// a defragmentation copies the database. For compatibility, the volume is checked only if the preset sets a quota.
func (in Input) quotaFault() tenant.Fault {
	t := in.Tenant
	presetQuota := sizing.Presets[t.Spec.Preset].Flags[tenant.Etcd][config.QuotaFlag]
	quota := etcdflags.ParseQuota(cmp.Or(config.UserFlags(t, tenant.Etcd).Last(config.QuotaFlag), presetQuota))
	if volume := t.Spec.Etcd.Storage.Size; quota != etcdflags.NoQuota && presetQuota != "" && volume.Value()/2 < quota {
		return tenant.Stall(v1alpha1.QuotaDoesNotFitReason, fmt.Sprintf("etcd's quota of %s (preset %s) needs a volume of twice "+
			"that size, and spec.etcd.storage.size is %s; raise it, or lower --%s in spec.etcd.extraArgs",
			binaryBytes(quota), t.Spec.Preset, &volume, config.QuotaFlag))
	}
	for _, e := range in.Etcds {
		if why := etcdset.CheckQuotaChange(e.Deployed, e.Status().Members, quota); why != "" {
			remedy := "set a higher " + config.QuotaFlag + " in spec.etcd.extraArgs, or a larger preset without that flag"
			if e.MovedTo() != "" {
				remedy = fmt.Sprintf("it is unused since its migration, so empty it with \"metapilot etcd restore %s --namespace %s --empty\"",
					e.ClusterName(), t.Namespace)
			}
			return tenant.Stall(v1alpha1.QuotaDoesNotFitReason, why+"; "+remedy)
		}
	}
	return tenant.Fault{}
}

func binaryBytes(n int64) string { return resource.NewQuantity(n, resource.BinarySI).String() }

// ExtraFault is why an extra component must not get the template of the spec.
func (in Input) ExtraFault(spec v1alpha1.ExtraComponent) tenant.Fault {
	if limit := spec.MemoryLimit; limit != nil && limit.Value() < auxiliary.MinExtraMemory {
		return tenant.Stall(invalidExtraComponentReason,
			fmt.Sprintf("spec.extraComponents[%s].memoryLimit is %s; raise it to at least 32Mi", spec.Name, limit))
	}
	return config.FilesFault(in.extraFiles(spec))
}

// sidecarsFault is why the API servers must not get the sidecars of the spec.
func (in Input) sidecarsFault() (first tenant.Fault) {
	taken := []int32{tenant.APIPort, apiGatewayPort, expose.TunnelPort, expose.TunnelAdminPort, expose.TunnelHealthPort}
	for _, spec := range Sidecars(in.Tenant) {
		if i := slices.IndexFunc(spec.Ports, func(port int32) bool { return slices.Contains(taken, port) }); i >= 0 {
			return tenant.Stall(invalidExtraComponentReason, fmt.Sprintf("spec.extraComponents[%s].ports: %d belongs to "+
				"another container of the API servers' pods; choose another port", spec.Name, spec.Ports[i]))
		}
		taken, first = append(taken, spec.Ports...), cmp.Or(first, in.ExtraFault(spec))
	}
	return cmp.Or(in.MissingPlugin, first)
}

// ConfigurationStatus adds the warnings about the spec, and reports the wait between the rollouts of a new issuer.
func (in Input) ConfigurationStatus(desired []metav1.Condition) []metav1.Condition {
	for _, c := range []metav1.Condition{
		in.nodeRestrictionEnabled(), in.quorumSpread(), NetworkFitsPreset(in.Tenant), versionSupported(in.Tenant),
	} {
		if c.Status == metav1.ConditionFalse || tenant.FindCondition(in.Tenant.Status.Conditions, c.Type) != nil {
			desired = append(desired, c)
		}
	}
	rolling, signing := tenant.FindCondition(desired, v1alpha1.RollingOutCondition), config.DesiredIssuers(in.Tenant)[0]
	if rolling == nil || rolling.Status == metav1.ConditionTrue || config.Issuers(in.Configuration(tenant.APIServer))[0] == signing ||
		!tenant.IsTrue(desired, v1alpha1.ReadyCondition) {
		return desired
	}
	// The first of two rollouts is done, but its old pods have not exited yet.
	*rolling = tenant.ConditionTrue(rolling.Type, "RollingOut", "waiting for all API servers to accept the issuer "+signing)
	return append(desired, tenant.ConditionTrue(v1alpha1.ReconcilingCondition, rolling.Reason, rolling.Message))
}

func (in Input) nodeRestrictionEnabled() metav1.Condition {
	const risk = "API servers run without NodeRestriction, so a node can change other nodes and their pods: "
	deployed := config.ParseArgs(in.Files.APIServerArgs)
	switch {
	case len(deployed) == 0 || slices.Contains(deployed.Entries(config.EnablePluginsFlag), config.NodeRestriction):
		return tenant.ConditionTrue(v1alpha1.NodeRestrictionEnabledCondition, "Enabled", "NodeRestriction is enabled")
	case slices.Contains(deployed.Entries(config.DisablePluginsFlag), config.NodeRestriction):
		return tenant.ConditionFalse(v1alpha1.NodeRestrictionEnabledCondition, "Disabled",
			risk+"--disable-admission-plugins names it; remove it from spec.apiServer.extraArgs")
	}
	return tenant.ConditionFalse(v1alpha1.NodeRestrictionEnabledCondition, "Replaced", risk+"--enable-admission-plugins has "+
		"replaced it; their next rollout adds it, and adding it to that flag in spec.apiServer.extraArgs starts one")
}

// quorumSpread copies the most serious warning that members share a node or a zone, from the EtcdClusters that have the
// tenant's data. A single member is the user's choice, and gets no warning.
func (in Input) quorumSpread() metav1.Condition {
	spread := metav1.Condition{
		Type: v1alpha1.QuorumSpreadCondition, Status: metav1.ConditionUnknown, Reason: "NotApplicable",
		Message: "etcd has one member, or its EtcdCluster has not reported the members' nodes",
	}
	severity := map[string]int{"SharedZone": 1, "SharedNode": 2}
	for _, e := range slices.Backward(in.Etcds) {
		c := tenant.FindCondition(e.ServingStatus().Conditions, spread.Type)
		if c == nil || c.Reason == "SingleMember" || severity[c.Reason] < severity[spread.Reason] {
			continue
		}
		spread.Status, spread.Reason, spread.Message = c.Status, c.Reason, e.Named(c.Message)
	}
	return spread
}

// NetworkFitsPreset warns if the pod or Service range is too small for the preset, in cases that the CRD admits.
func NetworkFitsPreset(t *v1alpha1.TenantCluster) metav1.Condition {
	p, user := sizing.Presets[t.Spec.Preset], config.UserFlags(t, tenant.ControllerManager)
	count := func(bits int) int64 { return 1 << max(0, min(bits, 32)) }
	for _, pods := range config.ParsedCIDRs(t.Spec.Network.PodCIDRs) {
		if nodes := count(config.NodeMask(user, pods) - pods.Bits()); nodes < p.Nodes {
			return tenant.ConditionFalse(v1alpha1.NetworkFitsPresetCondition, "PodRangeTooSmall", fmt.Sprintf(
				"the pod range %s holds %d nodes, and preset %s is meant for %d; further nodes get no pod CIDR, so use a "+
					"network plugin with its own address management, or create a tenant with a larger range",
				pods, nodes, t.Spec.Preset, p.Nodes))
		}
	}
	for _, services := range config.ParsedCIDRs(t.Spec.Network.ServiceCIDRs) {
		if addresses := count(services.Addr().BitLen() - services.Bits()); addresses < p.Services {
			return tenant.ConditionFalse(v1alpha1.NetworkFitsPresetCondition, "ServiceRangeTooSmall", fmt.Sprintf(
				"the Service range %s has %d addresses, and preset %s is meant for %d; add a ServiceCIDR in the tenant "+
					"before they run out", services, addresses, t.Spec.Preset, p.Services))
		}
	}
	return tenant.ConditionTrue(v1alpha1.NetworkFitsPresetCondition, "Fits", "the pod and Service ranges fit the preset")
}

func versionSupported(t *v1alpha1.TenantCluster) metav1.Condition {
	if config.IsNewerThanKnown(t.Spec.Version) && t.Spec.AllowUnsupportedVersion {
		return tenant.ConditionFalse(v1alpha1.VersionSupportedCondition, "Untested", fmt.Sprintf("this release of Metapilot is "+
			"not tested with Kubernetes %s, and cannot check the names of its flags; upgrade Metapilot once it supports that version",
			config.MinorSeries(t.Spec.Version)))
	}
	return tenant.ConditionTrue(v1alpha1.VersionSupportedCondition, "Supported", "this release of Metapilot supports the version")
}
