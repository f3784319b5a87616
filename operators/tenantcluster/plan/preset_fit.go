package plan

import (
	"cmp"
	"fmt"
	"net/netip"
	"strconv"

	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// addPresetFlags turns the flags of preset S into those of the tenant's preset.
func addPresetFlags(o Observed, component string, f flags) {
	p := presets[o.Tenant.Spec.Preset]
	f.add(p.flags[component])
	if gates := minors[minorSeries(o.Tenant.Spec.Version)].warmCacheGates; component == APIServer && p.warmCache && gates != "" {
		f[featureGatesFlag] = gates
	}
}

// quotaFault checks etcd's quota. A defragmentation writes a second copy of the database, so the volume needs twice as
// much. A tenant that uses only extraArgs is not checked against its volume, as it never was.
func quotaFault(o Observed) fault {
	t := o.Tenant
	presetQuota := presets[t.Spec.Preset].flags[Etcd][quotaFlag]
	quota, err := strconv.ParseInt(cmp.Or(userFlags(t, Etcd).last(quotaFlag), presetQuota, fmt.Sprint(quotaS)), 0, 64)
	if err != nil || quota <= 0 { // The preflight pod reports the one, and etcd gives the other a meaning of its own.
		return fault{}
	}
	if volume := t.Spec.Etcd.Storage.Size; presetQuota != "" && volume.Value()/2 < quota {
		return stallWith(v1alpha1.QuotaDoesNotFitReason, fmt.Sprintf("etcd's quota of %s (preset %s) needs a volume of twice "+
			"that size, and spec.etcd.storage.size is %s; raise it, or lower --%s in spec.etcd.extraArgs",
			binaryBytes(quota), t.Spec.Preset, &volume, quotaFlag))
	}
	for _, m := range o.Function.Members {
		if m.DBSize >= quota && quota < deployedQuota(o) {
			return stallWith(v1alpha1.QuotaDoesNotFitReason, fmt.Sprintf("etcd's quota is not lowered to %s, because %s has "+
				"%d MiB of data and would refuse writes; keep the preset, or set --%s in spec.etcd.extraArgs",
				binaryBytes(quota), m.Pod, m.DBSize>>20, quotaFlag))
		}
	}
	return fault{}
}

// deployedQuota is the quota in etcd's StatefulSet; 0 if there is none.
func deployedQuota(o Observed) int64 {
	if o.Etcd.Spec == nil || len(o.Etcd.Spec.Template.Spec.Containers) == 0 {
		return 0
	}
	quota, _ := strconv.ParseInt(parseArgs(o.Etcd.Spec.Template.Spec.Containers[0].Args).last(quotaFlag), 0, 64)
	return quota
}

func binaryBytes(n int64) string { return resource.NewQuantity(n, resource.BinarySI).String() }

// parsedCIDRs leaves out what the CRD would not have admitted.
func parsedCIDRs(all []v1alpha1.CIDR) (prefixes []netip.Prefix) {
	for _, cidr := range all {
		if prefix, err := netip.ParsePrefix(string(cidr)); err == nil {
			prefixes = append(prefixes, prefix)
		}
	}
	return prefixes
}

// networkFitsPreset covers what the CRD does not refuse: a preset that is raised later, and the Service range.
func networkFitsPreset(t *v1alpha1.TenantCluster) metav1.Condition {
	p, user := presets[t.Spec.Preset], userFlags(t, ControllerManager)
	count := func(bits int) int64 { return 1 << max(0, min(bits, 32)) }
	for _, pods := range parsedCIDRs(t.Spec.Network.PodCIDRs) {
		if nodes := count(nodeMask(user, pods) - pods.Bits()); nodes < p.nodes {
			return conditionFalse(v1alpha1.NetworkFitsPresetCondition, "PodRangeTooSmall", fmt.Sprintf(
				"the pod range %s holds %d nodes, and preset %s is meant for %d; further nodes get no pod CIDR, so use a "+
					"network plugin with its own address management, or create a tenant with a larger range",
				pods, nodes, t.Spec.Preset, p.nodes))
		}
	}
	for _, services := range parsedCIDRs(t.Spec.Network.ServiceCIDRs) {
		if addresses := count(services.Addr().BitLen() - services.Bits()); addresses < p.services {
			return conditionFalse(v1alpha1.NetworkFitsPresetCondition, "ServiceRangeTooSmall", fmt.Sprintf(
				"the Service range %s has %d addresses, and preset %s is meant for %d; add a ServiceCIDR in the tenant "+
					"before they run out", services, addresses, t.Spec.Preset, p.services))
		}
	}
	return conditionTrue(v1alpha1.NetworkFitsPresetCondition, "Fits", "the pod and Service ranges fit the preset")
}
