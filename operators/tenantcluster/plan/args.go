package plan

import (
	"fmt"
	"path"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/operators/internal/etcdflags"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/config"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/credential"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

func baseFlags(o Observed, component string) config.Flags {
	switch component {
	case APIServer:
		return apiServerIdentity(o).Add(config.APIServerDefaults())
	case ControllerManager:
		return controllerFlags(o.Tenant).Add(config.ControllerDefaults())
	default:
		return schedulerFlags()
	}
}

// POD_NAME is expanded by the kubelet from the container's environment.
const podName = "$(POD_NAME)"

// etcdFlags has the member list that the first release's templates were hashed with. ForbidEmptyStart replaces it.
func etcdFlags(o Observed, name string, r revision) etcdflags.Member {
	names, spec := etcdnames.ForTenantComponent(Namespace(o.Tenant), name), o.Tenant.Spec.Etcd
	overrides := config.Flags{"initial-cluster": names.InitialCluster(spec.Members), "initial-cluster-state": "new"}
	addPresetFlags(o, Etcd, overrides)
	return etcdflags.Member{
		Names: names, Version: spec.Version, Overrides: overrides, Extra: spec.ExtraArgs,
		ServerDir: path.Join(tenant.PKIFolder, credential.EtcdServer), PeerDir: path.Join(tenant.PKIFolder, credential.EtcdPeer),
		Without: etcdflags.Without{Merging: r < revisionWorkers, HashChecks: r < revisionIntegrity, SlowProgress: r < revisionIdle},
	}
}

// apiServerIdentity are the flags that tie API servers to their tenant.
func apiServerIdentity(o Observed) config.Flags {
	t := o.Tenant
	return apiServerTrust().Add(frontProxyFlags()).Add(serviceAccountFlags(t)).Add(config.Flags{
		"advertise-address":           o.Address,
		"secure-port":                 fmt.Sprint(tenant.APIPort),
		"service-cluster-ip-range":    v1alpha1.JoinCIDRs(t.Spec.Network.ServiceCIDRs),
		"authorization-mode":          "Node,RBAC",
		"enable-admission-plugins":    "NodeRestriction",
		"enable-bootstrap-token-auth": "true",
	})
}

// apiServerTrust returns the TLS flags for connections with etcd, clients and kubelets.
func apiServerTrust() config.Flags {
	return config.Flags{
		"etcd-cafile": tenant.CAFile(credential.APIServerEtcd), "etcd-certfile": tenant.CertFile(credential.APIServerEtcd), "etcd-keyfile": tenant.KeyFile(credential.APIServerEtcd),
		"tls-cert-file": tenant.CertFile(credential.APIServerServing), "tls-private-key-file": tenant.KeyFile(credential.APIServerServing), "client-ca-file": tenant.CAFile(credential.APIServerServing),
		"kubelet-client-certificate": tenant.CertFile(credential.APIServerKubelet), "kubelet-client-key": tenant.KeyFile(credential.APIServerKubelet),
		"kubelet-preferred-address-types": "InternalIP,Hostname,ExternalIP",
	}
}

func frontProxyFlags() config.Flags {
	return config.Flags{
		"requestheader-client-ca-file": tenant.CAFile(credential.FrontProxyClient), "requestheader-allowed-names": credential.FrontProxyClient,
		"requestheader-username-headers": "X-Remote-User", "requestheader-group-headers": "X-Remote-Group",
		"requestheader-extra-headers-prefix": "X-Remote-Extra-",
		"proxy-client-cert-file":             tenant.CertFile(credential.FrontProxyClient), "proxy-client-key-file": tenant.KeyFile(credential.FrontProxyClient),
	}
}

func serviceAccountFlags(t *v1alpha1.TenantCluster) config.Flags {
	return config.Flags{
		"service-account-issuer":           config.DefaultIssuer(t),
		"service-account-key-file":         path.Join(tenant.PKIFolder, ServiceAccount, "sa.pub"),
		"service-account-signing-key-file": path.Join(tenant.PKIFolder, ServiceAccount, "sa.key"),
	}
}

func controllerFlags(t *v1alpha1.TenantCluster) config.Flags {
	return kubeconfigFlags().Add(config.Flags{
		"secure-port":                      fmt.Sprint(tenant.ControllerPort),
		"client-ca-file":                   tenant.CAFile(credential.ControllerIdentity),
		"cluster-name":                     t.Name,
		"cluster-signing-cert-file":        path.Join(tenant.PKIFolder, CA, "tls.crt"),
		"cluster-signing-key-file":         path.Join(tenant.PKIFolder, CA, "tls.key"),
		"root-ca-file":                     tenant.CAFile(credential.ControllerIdentity),
		"service-account-private-key-file": path.Join(tenant.PKIFolder, ServiceAccount, "sa.key"),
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

func componentArgs(o Observed, component string) []string {
	return argsAt(o, component, latestRevision)
}

func argsAt(o Observed, component string, r revision) []string {
	if IsEtcd(component) {
		return etcdFlags(o, component, r).Args()
	}
	own := ours(o, component)
	if (component == ControllerManager || component == Scheduler) && r >= revisionIdle {
		own.Add(controllerTuningFlags(o.Tenant, component))
	}
	if r < revisionWorkers {
		return config.ReplacedArgs(configOf(o, component), own)
	}
	return config.MergedArgs(configOf(o, component), own)
}

// checkArgs returns what is wrong with the first of the user's flags that the component would not start with.
func checkArgs(o Observed, component string) string {
	if component != Etcd {
		return config.CheckFlags(configOf(o, component), ours(o, component))
	}
	if _, err := config.KnownFlags(Etcd, o.Tenant.Spec.Etcd.Version); err != nil {
		return err.Error()
	}
	if wrong := etcdFlags(o, Etcd, latestRevision).Check(); wrong != "" {
		return "spec.etcd.extraArgs: " + wrong
	}
	return ""
}
