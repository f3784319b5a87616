package plan

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/podspec"
	tenantplan "github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// maxKubeletSkew is the number of minor versions by which kube-proxy may be newer than the kubelet beside it.
const maxKubeletSkew = 3

// workloadValues are the parameters that all built-in workloads share.
func workloadValues(o Observed, image string, override v1alpha1.ImageReference) (values, error) {
	const minReplicas, maxReplicas, nodesPerReplica = 2, 10, 100
	t := *o.Tenant
	t.Status.Version = o.Tenant.AddonVersion()
	resolved, err := tenantplan.AddonImage(&t, o.Images, image, override)
	return values{
		Endpoint: *t.Spec.ControlPlaneEndpoint, CABundle: o.CABundle, Image: resolved, Domain: t.Spec.Network.ClusterDomain,
		Replicas: min(minReplicas+o.Nodes.Total/nodesPerReplica, maxReplicas),
	}, err
}

func konnectivity(o Observed) Addon {
	v, err := workloadValues(o, tenantplan.TunnelAgent, o.Tenant.Spec.Workers.Konnectivity.Image)
	if err != nil {
		return failed(Konnectivity, err.Error())
	}
	tunnel := tenantplan.TunnelEndpoint(o.Tenant, o.Tunnel)
	if tunnel == nil {
		return Addon{Name: Konnectivity, State: v1alpha1.AddonProgressing, Message: fmt.Sprintf(
			"waiting for the address of Service %s/%s in the meta cluster", o.Tenant.Status.Namespace, tenantplan.TunnelService)}
	}
	v.Tunnel = *tunnel
	return renderReplicated(o, Konnectivity, o.Tenant.Spec.Workers.Konnectivity.Image, v)
}

func coreDNS(o Observed) Addon {
	v, err := workloadValues(o, tenantplan.CoreDNS, o.Tenant.Spec.Workers.CoreDNS.Image)
	if err == nil {
		v.DNSAddress, err = dnsAddress(o.Tenant)
	}
	if err != nil {
		return failed(CoreDNS, err.Error())
	}
	return renderReplicated(o, CoreDNS, o.Tenant.Spec.Workers.CoreDNS.Image, v)
}

// appLabels are the values of the label k8s-app on the pods of the add-ons that are Deployments.
var appLabels = map[string]string{CoreDNS: "kube-dns", Konnectivity: "konnectivity-agent"}

// renderReplicated renders CoreDNS or the tunnel's agents. A new default version of the image waits for an upgrade, so
// that UpgradePolicies pace it.
func renderReplicated(o Observed, name string, override v1alpha1.ImageReference, v values) Addon {
	u, next := o.Tenant.Status.Upgrade, ""
	upgrading := u.InProgress() && u.Phase == v1alpha1.UpgradeAddons
	if previous := previousImage(o.Tenant, name); override == "" && !upgrading && podspec.DifferOnlyInVersion(previous, v.Image) {
		v.Image, next = previous, v.Image
	}
	v.App, v.Budget = appLabels[name], o.Nodes.Total > 1 // A budget would block the drain of an only node for good.
	addon := render(name, v)
	addon.nextImage = next
	return addon
}

// kubeProxy renders the kube-proxy add-on. It keeps the previous image while the new one would be newer than an API
// server or too new for a kubelet. Other changes, such as the CA bundle, are still applied.
func kubeProxy(o Observed) Addon {
	t, spec := o.Tenant, o.Tenant.Spec.Workers.KubeProxy
	v, err := workloadValues(o, tenantplan.KubeProxy, spec.Image)
	if err != nil {
		return failed(KubeProxy, err.Error())
	}
	if v.Configuration, err = kubeProxyConfiguration(t); err != nil {
		return failed(KubeProxy, "spec.workers.kubeProxy.configuration is invalid: "+err.Error())
	}
	skewed := o.Nodes.OldestMinor > 0 && Minor(t.AddonVersion())-o.Nodes.OldestMinor > maxKubeletSkew
	early := spec.Image != "" && t.Spec.Version != t.AddonVersion() // The image may be meant for spec.version.
	if previous := previousImage(t, KubeProxy); previous != "" && (skewed || early) {
		v.Image = previous
	}
	addon := render(KubeProxy, v)
	if skewed {
		addon.State, addon.Message = v1alpha1.AddonFailed, fmt.Sprintf(
			"kube-proxy %s is more than %d minor versions newer than the oldest kubelet, 1.%d; upgrade or delete that node",
			t.AddonVersion(), maxKubeletSkew, o.Nodes.OldestMinor)
	}
	return addon
}

func kubeProxyConfiguration(t *v1alpha1.TenantCluster) (string, error) {
	var user []byte
	if c := t.Spec.Workers.KubeProxy.Configuration; c != nil {
		user = c.Raw
	}
	return configuration("kubeproxy.config.k8s.io/v1alpha1", "KubeProxyConfiguration",
		map[string]any{"clusterCIDR": v1alpha1.JoinCIDRs(t.Spec.Network.PodCIDRs), "mode": "iptables"}, user)
}

func previousImage(t *v1alpha1.TenantCluster, name string) string {
	if t.Status.Workers != nil {
		for _, addon := range t.Status.Workers.Addons {
			if addon.Name == name {
				return addon.Image
			}
		}
	}
	return ""
}

// Minor returns the minor version of a Kubernetes version such as v1.36.3-eks, or 0 if it has none.
// The version must start with "v1.".
func Minor(version string) int {
	rest, found := strings.CutPrefix(version, "v1.")
	text, _, _ := strings.Cut(rest, ".")
	minor, err := strconv.Atoi(text)
	if !found || err != nil {
		return 0
	}
	return minor
}
