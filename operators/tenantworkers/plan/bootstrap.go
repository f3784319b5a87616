package plan

import (
	"encoding/base64"
	"fmt"
	"net/netip"
	"strings"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// bootstrap returns the add-on with the ConfigMaps that kubeadm reads on nodes, and the RBAC for kubelet certificates.
func bootstrap(o Observed) Addon {
	t := o.Tenant
	dns, err := dnsAddress(t)
	if err != nil {
		return failed(Bootstrap, err.Error())
	}
	kubelet, err := kubeletConfiguration(t, dns)
	if err != nil {
		return failed(Bootstrap, "spec.workers.kubeletConfiguration is invalid: "+err.Error())
	}
	addon := render(Bootstrap, values{
		ClusterInfo: clusterInfo(t, o.CABundle), ClusterConfiguration: clusterConfiguration(t), Configuration: kubelet,
	})
	addon.Existing = Skip
	if t.Spec.Workers != nil && t.Spec.Workers.TakeOverJoinConfig {
		addon.Existing = Adopt
	}
	return addon
}

func clusterInfo(t *v1alpha1.TenantCluster, bundle string) string {
	return fmt.Sprintf(`apiVersion: v1
kind: Config
clusters:
- name: ""
  cluster:
    server: %q
    certificate-authority-data: %s
`, "https://"+t.Spec.ControlPlaneEndpoint.HostPort(), base64.StdEncoding.EncodeToString([]byte(bundle)))
}

// clusterConfiguration returns kubeadm's ClusterConfiguration in v1beta4, which kubeadm reads from 1.31 on.
func clusterConfiguration(t *v1alpha1.TenantCluster) string {
	network := t.Spec.Network
	return fmt.Sprintf(`apiVersion: kubeadm.k8s.io/v1beta4
kind: ClusterConfiguration
clusterName: %q
kubernetesVersion: %q
controlPlaneEndpoint: %q
networking:
  dnsDomain: %q
  podSubnet: %q
  serviceSubnet: %q
`, t.Name, t.AddonVersion(), t.Spec.ControlPlaneEndpoint.HostPort(),
		network.ClusterDomain, v1alpha1.JoinCIDRs(network.PodCIDRs), v1alpha1.JoinCIDRs(network.ServiceCIDRs))
}

// kubeletConfiguration leaves serverTLSBootstrap off: nothing here can verify the addresses that a node claims.
func kubeletConfiguration(t *v1alpha1.TenantCluster, dns string) (string, error) {
	var user []byte
	if w := t.Spec.Workers; w != nil && w.KubeletConfiguration != nil {
		user = w.KubeletConfiguration.Raw
	}
	return configuration("kubelet.config.k8s.io/v1beta1", "KubeletConfiguration", map[string]any{
		"authentication": map[string]any{
			"anonymous": map[string]any{"enabled": false},
			"webhook":   map[string]any{"enabled": true},
			"x509":      map[string]any{"clientCAFile": "/etc/kubernetes/pki/ca.crt"},
		},
		"authorization":      map[string]any{"mode": "Webhook"},
		"cgroupDriver":       "systemd",
		"clusterDNS":         []string{dns},
		"clusterDomain":      t.Spec.Network.ClusterDomain,
		"rotateCertificates": true,
		"staticPodPath":      "/etc/kubernetes/manifests",
	}, user)
}

// dnsAddress is the tenth address of the primary Service range, as in kubeadm.
func dnsAddress(t *v1alpha1.TenantCluster) (string, error) {
	primary, _, _ := strings.Cut(v1alpha1.JoinCIDRs(t.Spec.Network.ServiceCIDRs), ",")
	prefix, err := netip.ParsePrefix(primary)
	if err != nil {
		return "", fmt.Errorf("spec.network.serviceCIDRs is invalid: %w", err)
	}
	address := prefix.Masked().Addr()
	for range 10 {
		address = address.Next()
	}
	if !prefix.Contains(address) {
		return "", fmt.Errorf("the Service range %s has no tenth address for the cluster DNS; "+
			"create the tenant with a larger one", prefix)
	}
	return address.String(), nil
}
