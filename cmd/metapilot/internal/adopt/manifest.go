package adopt

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	utiljson "k8s.io/apimachinery/pkg/util/json"
	utilversion "k8s.io/apimachinery/pkg/util/version"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
)

const (
	issuerFlag     = "service-account-issuer"
	nodeMaskFlag   = "node-cidr-mask-size"
	encryptionFlag = "encryption-provider-config"
	encryptionPath = "/etc/kubernetes/encryption.yaml"
	encryptionKey  = "encryption.yaml"

	// The etcd quota and the node count that the default size preset (S) is meant for.
	defaultQuotaBytes = 2 << 30
	defaultNodes      = 100
)

// copiedFlags are the component flags that are copied to the tenant. They affect how objects and tokens are
// interpreted, and refer to no file or address of the source.
var copiedFlags = []string{
	"api-audiences", "cloud-provider", "disable-admission-plugins", "enable-admission-plugins", "feature-gates", "runtime-config",
	"service-node-port-range",
}

// toManifest builds the TenantCluster manifest for the cluster, merges the overrides file into it, and stores it in s.
// It returns an error if the resulting spec is incompatible with the cluster's data.
func (c *cluster) toManifest(s *source, overridesFile string) error {
	var base object
	raw, err := json.Marshal(object{"spec": c.spec(s.snapshots[0].EtcdVersion)})
	if err = cmp.Or(err, utiljson.Unmarshal(raw, &base)); err != nil {
		return err
	}
	if err := s.setManifest(base, overridesFile); err != nil {
		return err
	}
	spec, err := s.spec()
	if err != nil {
		return err
	}
	if err := cmp.Or(c.checkFlags(s, spec), c.checkVersion(spec), c.checkNetwork(spec)); err != nil {
		return err
	}
	c.warnAboutEndpoint(s, spec)
	if spec.Preset == "" && (len(c.nodeRanges) > defaultNodes || s.snapshots[0].SizeBytes >= defaultQuotaBytes/2) {
		s.warn("the cluster has %d nodes and %d MiB of data; set spec.preset with -f, because the default is for %d nodes and "+
			"has a quota of 2 GiB.", len(c.nodeRanges), s.snapshots[0].SizeBytes>>20, defaultNodes)
	}
	return errors.Join(s.addEncryption(), s.addFlags("apiServer", c.APIServer.ExtraArgs, spec.APIServer.ExtraArgs),
		s.addFlags("controllerManager", c.ControllerManager.ExtraArgs, spec.ControllerManager.ExtraArgs),
		s.addFlags("scheduler", c.Scheduler.ExtraArgs, spec.Scheduler.ExtraArgs))
}

// spec returns the TenantCluster spec that matches the cluster. The CoreDNS and kube-proxy add-ons are disabled,
// because the cluster already has its own.
func (c *cluster) spec(etcdVersion string) object {
	host, _ := c.endpoint()
	// Keep the old endpoint's name in the certificate, even if the user gives the tenant another host name.
	names := slices.DeleteFunc(append([]string{host}, c.servingNames...), func(name string) bool {
		return name == "" || name == "kubernetes" || strings.HasPrefix(name, "kubernetes.default")
	})
	workers := object{"coreDNS": object{"disabled": true}, "kubeProxy": object{"disabled": true}, "takeOverJoinConfig": true}
	if len(c.kubelet) > 0 {
		workers["kubeletConfiguration"] = c.kubelet
	}
	spec := object{
		"version": c.KubernetesVersion,
		"expose":  withoutEmpty(object{"type": "LoadBalancer", "hostname": host, "extraSANs": slices.Compact(slices.Sorted(slices.Values(names)))}),
		"workers": workers,
	}
	network := object{
		"serviceCIDRs": splitList(c.Networking.ServiceSubnet), "podCIDRs": splitList(c.Networking.PodSubnet), "clusterDomain": c.Networking.DNSDomain,
	}
	for _, mask := range slices.Concat(c.ControllerManager.ExtraArgs.values(nodeMaskFlag), c.ControllerManager.ExtraArgs.values(nodeMaskFlag+"-ipv4")) {
		network["nodeCIDRMaskSize"], _ = strconv.Atoi(mask) // An invalid mask becomes 0, which the CRD rejects.
	}
	spec["network"] = withoutEmpty(network)
	if issuers := c.APIServer.ExtraArgs.values(issuerFlag); len(issuers) > 0 {
		spec["authentication"] = withoutEmpty(object{"serviceAccountIssuer": issuers[0], "acceptedIssuers": issuers[1:]})
	}
	if strings.HasPrefix(etcdVersion, "3.7.") {
		spec["etcd"] = object{"version": etcdnames.Release37} // The snapshot has no patch level.
	}
	return spec
}

func splitList(list string) []string {
	return strings.FieldsFunc(list, func(r rune) bool { return r == ',' || r == ' ' })
}

func withoutEmpty(fields object) object {
	maps.DeleteFunc(fields, func(_ string, value any) bool {
		list, isList := value.([]string)
		return value == "" || isList && len(list) == 0
	})
	return fields
}

func (c *cluster) checkFlags(s *source, spec v1alpha1.TenantClusterSpec) error {
	switch flags := c.APIServer.ExtraArgs; {
	case len(flags.values("etcd-servers-overrides")) > 0:
		return errors.New("the source is incomplete: with --etcd-servers-overrides, some of its objects are in another etcd")
	case len(flags.values(encryptionFlag)) > 0 && s.encryptionConfig == nil:
		return fmt.Errorf("the source is incomplete: its API servers have --%s; pass that file with --encryption-config", encryptionFlag)
	case s.encryptionConfig != nil && spec.Encryption != nil:
		return errors.New("spec.encryption cannot be combined with the source's own encryption configuration; remove it")
	}
	return nil
}

func (c *cluster) checkVersion(spec v1alpha1.TenantClusterSpec) error {
	if spec.Version == "" {
		return errors.New("the source has no ConfigMap kube-system/kubeadm-config; set spec.version and spec.network.podCIDRs with -f")
	}
	sourceVersion, sourceErr := utilversion.ParseGeneric(c.KubernetesVersion)
	specVersion, specErr := utilversion.ParseGeneric(spec.Version)
	if sourceErr == nil && specErr == nil && sourceVersion.Minor() != specVersion.Minor() {
		return fmt.Errorf("the source runs %s, so spec.version cannot be %s; upgrade the tenant afterwards", c.KubernetesVersion, spec.Version)
	}
	return nil
}

func (c *cluster) checkNetwork(spec v1alpha1.TenantClusterSpec) error {
	oldCIDRs, newCIDRs := strings.Join(splitList(c.Networking.ServiceSubnet), ","), v1alpha1.JoinCIDRs(spec.Network.ServiceCIDRs)
	if oldCIDRs != "" && oldCIDRs != newCIDRs {
		return fmt.Errorf("the source's Services are in %s, so spec.network.serviceCIDRs cannot be %s", oldCIDRs, newCIDRs)
	}
	if domain := c.Networking.DNSDomain; domain != "" && domain != spec.Network.ClusterDomain {
		return fmt.Errorf("the source's DNS domain is %s, so spec.network.clusterDomain cannot be %s", domain, spec.Network.ClusterDomain)
	}
	for _, node := range slices.Sorted(maps.Keys(c.nodeRanges)) {
		for _, pods := range c.nodeRanges[node] {
			if !slices.ContainsFunc(spec.Network.PodCIDRs, func(all v1alpha1.CIDR) bool { return covers(string(all), pods) }) {
				return fmt.Errorf("node %s has the pod range %s, which is outside %s; set spec.network.podCIDRs with -f",
					node, pods, v1alpha1.JoinCIDRs(spec.Network.PodCIDRs))
			}
		}
	}
	return nil
}

func covers(outer, inner string) bool {
	o, outerErr := netip.ParsePrefix(outer)
	i, innerErr := netip.ParsePrefix(inner)
	return outerErr == nil && innerErr == nil && o.Bits() <= i.Bits() && o.Contains(i.Addr())
}

func (c *cluster) warnAboutEndpoint(s *source, spec v1alpha1.TenantClusterSpec) {
	host, oldPort := c.endpoint()
	if _, err := netip.ParseAddr(host); err == nil {
		s.warn("nodes use the address %s, which has to move to the tenant; otherwise change their kubeconfigs.", host)
	}
	newPort := map[v1alpha1.ExposeType]int32{v1alpha1.ExposeLoadBalancer: 6443, v1alpha1.ExposeTLSRoute: 443, v1alpha1.ExposeOpenShiftRoute: 443}[spec.Expose.Type]
	if route := spec.Expose.Route; route != nil {
		newPort = cmp.Or(route.Port, newPort)
	}
	if e := spec.ControlPlaneEndpoint; e != nil {
		newPort = e.Port
	}
	if host == "" {
		s.warn("the source does not name its endpoint; set spec.expose.hostname with -f to the name that its nodes use.")
	} else if fmt.Sprint(newPort) != oldPort {
		s.warn("nodes use port %s, at which the tenant will not listen; change spec.expose with -f, or forward that port.", oldPort)
	}
}

// addFlags copies a component's copiedFlags to the manifest unless the user has set them, and warns about other flags.
func (s *source) addFlags(field string, sourceArgs, userArgs extraArgs) error {
	for _, arg := range sourceArgs {
		handledElsewhere := arg.Name == issuerFlag || arg.Name == encryptionFlag || arg.Name == nodeMaskFlag || arg.Name == nodeMaskFlag+"-ipv4"
		switch {
		case handledElsewhere || len(userArgs.values(arg.Name)) > 0:
		case slices.Contains(copiedFlags, arg.Name):
			if err := s.appendTo(field, "extraArgs", object{"name": arg.Name, "value": arg.Value}); err != nil {
				return err
			}
		default:
			s.warn("--%s of the source's %s does not carry over; if it is needed, configure it with -f.", arg.Name, field)
		}
	}
	return nil
}

func (s *source) addEncryption() error {
	if s.encryptionConfig == nil {
		return nil
	}
	s.encryptionRef = v1alpha1.FileKeyRef{Name: s.key.Name + "-encryption-config", Key: encryptionKey}
	secret := object{"name": s.encryptionRef.Name, "key": s.encryptionRef.Key}
	return errors.Join(s.appendTo("apiServer", "files", object{"path": encryptionPath, "secret": secret}),
		s.appendTo("apiServer", "extraArgs", object{"name": encryptionFlag, "value": encryptionPath}))
}

// appendTo adds an entry to a list of a component, unless the list has it.
func (s *source) appendTo(component, list string, entry object) error {
	entries, _, err := unstructured.NestedSlice(s.manifest.Object, "spec", component, list)
	if err != nil || slices.ContainsFunc(entries, func(other any) bool { return fmt.Sprint(other) == fmt.Sprint(entry) }) {
		return err
	}
	return unstructured.SetNestedSlice(s.manifest.Object, append(entries, entry), "spec", component, list)
}
