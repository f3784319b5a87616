package render

import (
	"fmt"
	"net/netip"
	"path"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/operators/internal/etcdflags"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/config"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/credential"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/datastore"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/expose"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/rotation"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/sizing"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// podName is expanded by the kubelet from the container's environment.
const podName = "$(POD_NAME)"

// Args returns the arguments of a component in the latest revision.
func (in Input) Args(component string) []string { return in.argsAt(component, LatestRevision) }

func (in Input) argsAt(component string, r Revision) []string {
	if tenant.IsEtcd(component) {
		return in.etcdFlags(component, r).Args()
	}
	own := in.ownFlags(component)
	if (component == tenant.ControllerManager || component == tenant.Scheduler) && r >= RevisionIdle {
		own.Add(controllerTuningFlags(in.Tenant, component))
	}
	if r < RevisionWorkers {
		return config.ReplacedArgs(in.Configuration(component), own)
	}
	return config.MergedArgs(in.Configuration(component), own)
}

// CheckArgs returns what is wrong with the first of the user's flags that the component would not start with.
func (in Input) CheckArgs(component string) string {
	if component != tenant.Etcd {
		return config.CheckFlags(in.Configuration(component), in.ownFlags(component))
	}
	if _, err := config.KnownFlags(tenant.Etcd, in.Tenant.Spec.Etcd.Version); err != nil {
		return err.Error()
	}
	if message := in.etcdFlags(tenant.Etcd, LatestRevision).Check(); message != "" {
		return "spec.etcd.extraArgs: " + message
	}
	return ""
}

// Configuration is what package config needs of a component.
func (in Input) Configuration(component string) config.Component {
	return config.Component{Tenant: in.Tenant, Name: component, Version: in.Version(component), State: in.Files}
}

// ownFlags are those that Metapilot sets for a Kubernetes component, before the user's are merged in.
func (in Input) ownFlags(component string) config.Flags {
	switch component {
	case tenant.ControllerManager:
		return in.withPreset(component, controllerFlags(in.Tenant).Add(config.ControllerDefaults()))
	case tenant.Scheduler:
		return in.withPreset(component, schedulerFlags())
	}
	f := in.withPreset(component, in.apiServerIdentity().Add(config.APIServerDefaults()))
	f.Add(datastore.ServerFlags(in.Etcds))
	rotation.EncryptionFlags(in.Keys, f)
	if expose.HasTunnel(in.Tenant) {
		f["egress-selector-config-file"] = path.Join(expose.TunnelConfigFolder, egressSelectorKey(in.Tenant))
	}
	if in.Tenant.Spec.APIGateway != nil { // The gateway passes on the UID of a client certificate.
		f["requestheader-uid-headers"] = "X-Remote-Uid"
	}
	return f
}

// withPreset turns the flags of preset S into those of the tenant's preset.
func (in Input) withPreset(component string, f config.Flags) config.Flags {
	p := sizing.Presets[in.Tenant.Spec.Preset]
	f.Add(p.Flags[component])
	gates := config.Minors[config.MinorSeries(in.Tenant.Spec.Version)].WarmCacheGates
	if component == tenant.APIServer && p.WarmCache && gates != "" {
		f[config.FeatureGatesFlag] = gates
	}
	return f
}

// etcdFlags returns a member's flags. The member list is kept for old template hashes; forbidEmptyStart replaces it.
func (in Input) etcdFlags(name string, r Revision) etcdflags.Member {
	names, spec := etcdnames.ForTenantComponent(tenant.Namespace(in.Tenant), name), in.Tenant.Spec.Etcd
	overrides := config.Flags{"initial-cluster": names.InitialCluster(spec.Members), "initial-cluster-state": "new"}
	return etcdflags.Member{
		Names: names, Version: spec.Version, Overrides: in.withPreset(tenant.Etcd, overrides), Extra: spec.ExtraArgs,
		ServerDir: path.Join(tenant.PKIFolder, credential.EtcdServer), PeerDir: path.Join(tenant.PKIFolder, credential.EtcdPeer),
		Without: etcdflags.Without{Merging: r < RevisionWorkers, HashChecks: r < RevisionIntegrity, SlowProgress: r < RevisionIdle},
	}
}

// apiServerIdentity are the flags that tie API servers to their tenant.
func (in Input) apiServerIdentity() config.Flags {
	t := in.Tenant
	return apiServerTrust().Add(config.Flags{
		"advertise-address":           in.Exposure.Address,
		"secure-port":                 fmt.Sprint(tenant.APIPort),
		"service-cluster-ip-range":    v1alpha1.JoinCIDRs(t.Spec.Network.ServiceCIDRs),
		"authorization-mode":          "Node,RBAC",
		"enable-admission-plugins":    "NodeRestriction",
		"enable-bootstrap-token-auth": "true",

		"service-account-issuer":           config.DefaultIssuer(t),
		"service-account-key-file":         path.Join(tenant.PKIFolder, credential.ServiceAccount, "sa.pub"),
		"service-account-signing-key-file": path.Join(tenant.PKIFolder, credential.ServiceAccount, "sa.key"),
	})
}

// apiServerTrust returns the TLS flags for connections with etcd, clients, kubelets and aggregated API servers.
func apiServerTrust() config.Flags {
	const etcd, kubelet, proxy = credential.APIServerEtcd, credential.APIServerKubelet, credential.FrontProxyClient
	return frontFlags().Add(config.Flags{
		"etcd-cafile": tenant.CAFile(etcd), "etcd-certfile": tenant.CertFile(etcd), "etcd-keyfile": tenant.KeyFile(etcd),
		"kubelet-client-certificate": tenant.CertFile(kubelet), "kubelet-client-key": tenant.KeyFile(kubelet),
		"kubelet-preferred-address-types": "InternalIP,Hostname,ExternalIP",
		"requestheader-client-ca-file":    tenant.CAFile(proxy), "requestheader-allowed-names": proxy,
		"requestheader-username-headers": "X-Remote-User", "requestheader-group-headers": "X-Remote-Group",
		"requestheader-extra-headers-prefix": "X-Remote-Extra-",
	})
}

// frontFlags are those with which an API server and its gateway serve clients, and pass their requests on.
func frontFlags() config.Flags {
	const serving, proxy = credential.APIServerServing, credential.FrontProxyClient
	return config.Flags{
		"tls-cert-file": tenant.CertFile(serving), "tls-private-key-file": tenant.KeyFile(serving),
		"client-ca-file":         tenant.CAFile(serving),
		"proxy-client-cert-file": tenant.CertFile(proxy), "proxy-client-key-file": tenant.KeyFile(proxy),
	}
}

func controllerFlags(t *v1alpha1.TenantCluster) config.Flags {
	return kubeconfigFlags().Add(config.Flags{
		"secure-port":                      fmt.Sprint(tenant.ControllerPort),
		"client-ca-file":                   tenant.CAFile(credential.ControllerIdentity),
		"cluster-name":                     t.Name,
		"cluster-signing-cert-file":        tenant.CertFile(credential.CA),
		"cluster-signing-key-file":         tenant.KeyFile(credential.CA),
		"root-ca-file":                     tenant.CAFile(credential.ControllerIdentity),
		"service-account-private-key-file": path.Join(tenant.PKIFolder, credential.ServiceAccount, "sa.key"),
		"use-service-account-credentials":  "true",
		"controllers":                      "*,bootstrapsigner,tokencleaner",
		"allocate-node-cidrs":              "true",
		"cluster-cidr":                     v1alpha1.JoinCIDRs(t.Spec.Network.PodCIDRs),
		"service-cluster-ip-range":         v1alpha1.JoinCIDRs(t.Spec.Network.ServiceCIDRs),
		"flex-volume-plugin-dir":           tenant.TmpFolder + "/flex", // the default one is not writable here
	})
}

// schedulerFlags returns the scheduler's flags, with the QPS limit of preset S.
func schedulerFlags() config.Flags {
	return kubeconfigFlags().Add(config.Flags{
		"secure-port": fmt.Sprint(tenant.SchedulerPort), "kube-api-qps": "100", "kube-api-burst": "100", "profiling": "false",
	})
}

// kubeconfigFlags are those of a client of the tenant's API that also serves metrics.
func kubeconfigFlags() config.Flags {
	file := path.Join(tenant.ConfFolder, "kubeconfig")
	return config.Flags{
		"kubeconfig": file, "authentication-kubeconfig": file, "authorization-kubeconfig": file,
		"leader-elect": "true",
	}
}

// leaseTiming lets a standby lead within a minute of a node's loss. At worst it needs 15 seconds to drop its connection
// to an API server on that node, 2.2 retry periods to read the Lease, the Lease's duration, and 2.2 more to take it.
var leaseTiming = config.Flags{
	"leader-elect-lease-duration": "20s", "leader-elect-renew-deadline": "14s", "leader-elect-retry-period": "5s",
}

// controllerTuningFlags returns defaults for the controller manager and the scheduler, in groups of flags that depend
// on each other. If the user sets one flag of a group, or its alternative, the whole group is left out.
func controllerTuningFlags(t *v1alpha1.TenantCluster, component string) config.Flags {
	all, user := config.Flags{}, config.UserFlags(t, component)
	addGroup := func(group config.Flags, alternative string) {
		if !slices.ContainsFunc(append(tenant.SortedKeys(group), alternative), func(name string) bool { return len(user[name]) > 0 }) {
			all.Add(group)
		}
	}
	secret := podSettingsOf[component].secrets[0] // its own certificate
	// Without a certificate, a controller generates RSA keys at each start, and every probe costs an RSA signature.
	addGroup(config.Flags{"tls-cert-file": tenant.CertFile(secret), "tls-private-key-file": tenant.KeyFile(secret)}, "cert-dir")
	addGroup(leaseTiming, "config") // Flags would override the timing in the scheduler's file.
	return all
}

// ManagedEndpointAnnotation marks an API server pod that leaves the endpoints of the "kubernetes" Service to Metapilot.
const ManagedEndpointAnnotation = "metapilot.io/managed-endpoint"

// addWorkerSupport adds the flags and the tunnel that nodes need to an API server.
func (in Input) addWorkerSupport(r Revision, t *corev1.PodTemplateSpec) error {
	if r >= RevisionWorkers {
		addDefaultArg(&t.Spec.Containers[0], "allow-privileged", "true")
		if !in.canAdvertiseService() && addDefaultArg(&t.Spec.Containers[0], "endpoint-reconciler-type", "none") {
			t.Annotations[ManagedEndpointAnnotation] = "true"
		}
		if e := in.Keys.Endpoint; e != nil && expose.IsExposed(in.Tenant) { // The default is at the advertised cluster IP.
			addDefaultArg(&t.Spec.Containers[0], "service-account-jwks-uri", "https://"+e.HostPort()+"/openid/v1/jwks")
		}
	}
	if expose.HasTunnel(in.Tenant) {
		return in.addTunnel(t)
	}
	return nil
}

// addDefaultArg adds a flag unless the user has set it, and reports whether it did.
func addDefaultArg(c *corev1.Container, name, value string) bool {
	prefix := "--" + name + "="
	if slices.ContainsFunc(c.Args, func(arg string) bool { return strings.HasPrefix(arg, prefix) }) {
		return false
	}
	c.Args = append(c.Args, prefix+value)
	return true
}

// canAdvertiseService reports whether API servers may publish their Service's cluster IP as the tenant's endpoint.
// Workers outside the meta cluster cannot reach it, and kube-apiserver exits if it is of another IP family than the
// tenant's Services.
func (in Input) canAdvertiseService() bool {
	if expose.IsExposed(in.Tenant) {
		return false
	}
	address, err := netip.ParseAddr(in.Exposure.Address)
	return err != nil || address.Is6() == HasIPv6Services(in.Tenant)
}

// HasIPv6Services reports whether the tenant's primary Service range is IPv6.
func HasIPv6Services(t *v1alpha1.TenantCluster) bool {
	ranges := t.Spec.Network.ServiceCIDRs
	return len(ranges) > 0 && strings.Contains(string(ranges[0]), ":")
}
