package plan

import (
	"cmp"
	"fmt"
	"strconv"

	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/config"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/sizing"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// addPresetFlags turns the flags of preset S into those of the tenant's preset.
func addPresetFlags(o Observed, component string, f config.Flags) {
	p := sizing.Presets[o.Tenant.Spec.Preset]
	f.Add(p.Flags[component])
	if gates := config.Minors[config.MinorSeries(o.Tenant.Spec.Version)].WarmCacheGates; component == APIServer && p.WarmCache && gates != "" {
		f[config.FeatureGatesFlag] = gates
	}
}

// quotaFault checks etcd's quota. A defragmentation writes a second copy of the database, so the volume needs twice as
// much. A tenant that uses only extraArgs is not checked against its volume, as it never was.
func quotaFault(o Observed) tenant.Fault {
	t := o.Tenant
	presetQuota := sizing.Presets[t.Spec.Preset].Flags[Etcd][config.QuotaFlag]
	quota, err := strconv.ParseInt(cmp.Or(config.UserFlags(t, Etcd).Last(config.QuotaFlag), presetQuota, fmt.Sprint(config.DefaultQuota)), 0, 64)
	if err != nil || quota <= 0 { // The preflight pod reports the one, and etcd gives the other a meaning of its own.
		return tenant.Fault{}
	}
	if volume := t.Spec.Etcd.Storage.Size; presetQuota != "" && volume.Value()/2 < quota {
		return tenant.Stall(v1alpha1.QuotaDoesNotFitReason, fmt.Sprintf("etcd's quota of %s (preset %s) needs a volume of twice "+
			"that size, and spec.etcd.storage.size is %s; raise it, or lower --%s in spec.etcd.extraArgs",
			binaryBytes(quota), t.Spec.Preset, &volume, config.QuotaFlag))
	}
	for _, m := range mainEtcd(o).Status().Members {
		if m.DBSizeBytes >= quota && quota < deployedQuota(o) {
			return tenant.Stall(v1alpha1.QuotaDoesNotFitReason, fmt.Sprintf("etcd's quota is not lowered to %s, because %s has "+
				"%d MiB of data and would refuse writes; keep the preset, or set --%s in spec.etcd.extraArgs",
				binaryBytes(quota), m.Name, m.DBSizeBytes>>20, config.QuotaFlag))
		}
	}
	return tenant.Fault{}
}

// deployedQuota is the quota in etcd's StatefulSet; 0 if there is none.
func deployedQuota(o Observed) int64 {
	if o.Etcd.Spec == nil || len(o.Etcd.Spec.Template.Spec.Containers) == 0 {
		return 0
	}
	quota, _ := strconv.ParseInt(config.ParseArgs(o.Etcd.Spec.Template.Spec.Containers[0].Args).Last(config.QuotaFlag), 0, 64)
	return quota
}

func binaryBytes(n int64) string { return resource.NewQuantity(n, resource.BinarySI).String() }

// networkFitsPreset covers what the CRD does not refuse: a preset that is raised later, and the Service range.
func networkFitsPreset(t *v1alpha1.TenantCluster) metav1.Condition {
	p, user := sizing.Presets[t.Spec.Preset], config.UserFlags(t, ControllerManager)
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
