package adopt

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/url"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// clusterDomainPrefix precedes the cluster's DNS domain in a name of the API servers' certificate.
const clusterDomainPrefix = "kubernetes.default.svc."

// cluster describes the kubeadm cluster that is being adopted. Any field may be empty if the source does not provide
// it. The exported fields are decoded from kubeadm's ClusterConfiguration.
type cluster struct {
	KubernetesVersion    string `json:"kubernetesVersion"`
	ControlPlaneEndpoint string `json:"controlPlaneEndpoint"`
	Networking           struct {
		ServiceSubnet string `json:"serviceSubnet"`
		PodSubnet     string `json:"podSubnet"`
		DNSDomain     string `json:"dnsDomain"`
	} `json:"networking"`
	APIServer         component `json:"apiServer"`
	ControllerManager component `json:"controllerManager"`
	Scheduler         component `json:"scheduler"`

	// servingNames are the DNS names and IP addresses in the API servers' certificate.
	servingNames []string
	// kubelet is the KubeletConfiguration for joining nodes.
	kubelet object
	// nodeRanges maps each node's name to its pod CIDRs.
	nodeRanges map[string][]string
}

type component struct {
	ExtraArgs extraArgs `json:"extraArgs"`
}

type extraArgs []v1alpha1.Arg

// UnmarshalJSON accepts both forms of extraArgs: a list in kubeadm's v1beta4, and a map in v1beta3.
func (a *extraArgs) UnmarshalJSON(raw []byte) error {
	var byName map[string]string
	if json.Unmarshal(raw, &byName) != nil {
		return json.Unmarshal(raw, (*[]v1alpha1.Arg)(a))
	}
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		*a = append(*a, v1alpha1.Arg{Name: name, Value: byName[name]})
	}
	return nil
}

func (a extraArgs) values(name string) (values []string) {
	for _, arg := range a {
		if arg.Name == name {
			values = append(values, arg.Value)
		}
	}
	return values
}

func describeCluster(data snapshotContent, servingNames []string) (*cluster, error) {
	c := &cluster{servingNames: servingNames, nodeRanges: map[string][]string{}}
	var services networkingv1.ServiceCIDR
	config, configErr := data.configMap(kubeadmConfigKey)
	info, infoErr := data.configMap(clusterInfoKey)
	kubelet, kubeletErr := data.configMap(kubeletConfigKey)
	if err := errors.Join(configErr, infoErr, kubeletErr, data.decode(serviceCIDRKey, &services)); err != nil {
		return nil, err
	}
	if err := yaml.Unmarshal([]byte(config["ClusterConfiguration"]), c); err != nil {
		return nil, fmt.Errorf("reading the source's ConfigMap kube-system/kubeadm-config: %w", err)
	}
	if err := yaml.Unmarshal([]byte(kubelet["kubelet"]), &c.kubelet); err != nil {
		return nil, fmt.Errorf("reading the source's ConfigMap kube-system/kubelet-config: %w", err)
	}
	c.Networking.ServiceSubnet = cmp.Or(strings.Join(services.Spec.CIDRs, ","), c.Networking.ServiceSubnet)
	c.ControlPlaneEndpoint = cmp.Or(publishedEndpoint(info["kubeconfig"]), c.ControlPlaneEndpoint)
	for _, name := range servingNames {
		if domain, found := strings.CutPrefix(name, clusterDomainPrefix); found {
			c.Networking.DNSDomain = cmp.Or(c.Networking.DNSDomain, domain)
		}
	}
	for _, key := range data.keysWithPrefix(nodePrefix) {
		var node corev1.Node
		if err := data.decode(key, &node); err != nil {
			return nil, err
		}
		c.nodeRanges[node.Name] = node.Spec.PodCIDRs
	}
	return c, nil
}

// publishedEndpoint returns the host and port in the cluster-info kubeconfig, or "" if there is none.
func publishedEndpoint(kubeconfig string) string {
	config, err := clientcmd.Load([]byte(kubeconfig))
	if err != nil {
		return ""
	}
	for _, cluster := range config.Clusters {
		if server, err := url.Parse(cluster.Server); err == nil && server.Host != "" {
			return net.JoinHostPort(server.Hostname(), cmp.Or(server.Port(), "443"))
		}
	}
	return ""
}

func (c *cluster) endpoint() (host, port string) {
	host, port, err := net.SplitHostPort(c.ControlPlaneEndpoint)
	if err != nil {
		host, port = c.ControlPlaneEndpoint, "6443"
	}
	return strings.ToLower(host), port
}
