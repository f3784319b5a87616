package plan

import (
	"fmt"
	"path"
	"strings"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
)

// Folders inside the containers.
const (
	pkiFolder  = "/etc/metapilot/pki"  // one folder a Secret below it
	confFolder = "/etc/metapilot/conf" // kubeconfig of the controller manager and the scheduler
	tmpFolder  = "/tmp"
)

// quotaS is the database quota of preset S, in bytes (research: 2 GiB up to 100 nodes; etcd's own default).
const quotaS = 2 << 30

func certFile(secret string) string { return path.Join(pkiFolder, secret, "tls.crt") }
func keyFile(secret string) string  { return path.Join(pkiFolder, secret, "tls.key") }
func caFile(secret string) string   { return path.Join(pkiFolder, secret, "ca.crt") }

// flags is a set of flags by name.
type flags map[string]string

func (f flags) values() flagValues {
	all := flagValues{}
	for name, value := range f {
		all[name] = []string{value}
	}
	return all
}

// args lists the flags in a stable order.
func (f flags) args() []string { return f.values().args() }

func (f flags) add(more flags) flags {
	for name, value := range more {
		f[name] = value
	}
	return f
}

func baseFlags(o Observed, component string) flags {
	switch component {
	case Etcd:
		return etcdFlags(o)
	case APIServer:
		return apiServerIdentity(o).add(apiServerPresetS())
	case ControllerManager:
		return controllerFlags(o.Tenant).add(controllerPresetS())
	default:
		return schedulerFlags()
	}
}

func extra(t *v1alpha1.TenantCluster, component string) []v1alpha1.Arg {
	return map[string][]v1alpha1.Arg{
		Etcd: t.Spec.Etcd.ExtraArgs, APIServer: t.Spec.APIServer.ExtraArgs,
		ControllerManager: t.Spec.ControllerManager.ExtraArgs, Scheduler: t.Spec.Scheduler.ExtraArgs,
	}[component]
}

// POD_NAME is expanded by the kubelet from the container's environment.
const podName = "$(POD_NAME)"

// etcdFlags are the flags that the first release's templates were hashed with. forbidEmptyStart replaces two of them.
func etcdFlags(o Observed) flags {
	names := EtcdNames(o)
	f := etcdset.Cluster(names).Flags(names.ClusterToken(), path.Join(pkiFolder, etcdServer), path.Join(pkiFolder, etcdPeer))
	f["initial-cluster"], f["initial-cluster-state"] = names.InitialCluster(o.Tenant.Spec.Etcd.Members), "new"
	return f
}

// addEtcdServers points the API servers at the members or the gateway of each etcd that they use.
func addEtcdServers(o Observed, f flags) {
	servers := func(view Observed) []string {
		if usesEtcdGateway(view) {
			return []string{EtcdGatewayURL(EtcdNames(view))}
		}
		return EtcdNames(view).ClientURLs(etcdServers(view))
	}
	f["etcd-servers"] = strings.Join(servers(o), ",")
	var overrides []string
	for _, view := range dedicatedViews(o) {
		if isRouted(view) {
			overrides = append(overrides, overrideKey(view.DedicatedEtcd.viewed)+"#"+strings.Join(servers(view), ";"))
		}
	}
	if len(overrides) > 0 {
		f[overridesFlag] = strings.Join(overrides, ",")
	}
}

// apiServerIdentity are the flags that tie API servers to their tenant.
func apiServerIdentity(o Observed) flags {
	t := o.Tenant
	return apiServerTrust().add(frontProxyFlags()).add(serviceAccountFlags(t)).add(flags{
		"advertise-address":           o.Address,
		"secure-port":                 fmt.Sprint(apiPort),
		"service-cluster-ip-range":    v1alpha1.JoinCIDRs(t.Spec.Network.ServiceCIDRs),
		"authorization-mode":          "Node,RBAC",
		"enable-admission-plugins":    "NodeRestriction",
		"enable-bootstrap-token-auth": "true",
	})
}

// apiServerTrust: towards etcd, clients and kubelets.
func apiServerTrust() flags {
	return flags{
		"etcd-cafile": caFile(apiServerEtcd), "etcd-certfile": certFile(apiServerEtcd), "etcd-keyfile": keyFile(apiServerEtcd),
		"tls-cert-file": certFile(apiServerServing), "tls-private-key-file": keyFile(apiServerServing), "client-ca-file": caFile(apiServerServing),
		"kubelet-client-certificate": certFile(apiServerKubelet), "kubelet-client-key": keyFile(apiServerKubelet),
		"kubelet-preferred-address-types": "InternalIP,Hostname,ExternalIP",
	}
}

func frontProxyFlags() flags {
	return flags{
		"requestheader-client-ca-file": caFile(frontProxyClient), "requestheader-allowed-names": frontProxyClient,
		"requestheader-username-headers": "X-Remote-User", "requestheader-group-headers": "X-Remote-Group",
		"requestheader-extra-headers-prefix": "X-Remote-Extra-",
		"proxy-client-cert-file":             certFile(frontProxyClient), "proxy-client-key-file": keyFile(frontProxyClient),
	}
}

func serviceAccountFlags(t *v1alpha1.TenantCluster) flags {
	return flags{
		"service-account-issuer":           defaultIssuer(t),
		"service-account-key-file":         path.Join(pkiFolder, ServiceAccount, "sa.pub"),
		"service-account-signing-key-file": path.Join(pkiFolder, ServiceAccount, "sa.key"),
	}
}

// apiServerPresetS are the flags of preset S, up to 100 nodes (docs/adr/0009): 400/200 in flight as Kubernetes' own default, 15 s for the
// Service to stop sending clients to a pod that ends, the rest bounds what one client can hold.
func apiServerPresetS() flags {
	return flags{
		"max-requests-inflight":                   "400",
		"max-mutating-requests-inflight":          "200",
		"goaway-chance":                           "0",
		"event-ttl":                               "1h",
		"min-request-timeout":                     "1800",
		"request-timeout":                         "60s",
		"delete-collection-workers":               "1",
		"etcd-compaction-interval":                "5m",
		"etcd-count-metric-poll-period":           "1m",
		"storage-media-type":                      "application/vnd.kubernetes.protobuf",
		"http2-max-streams-per-connection":        "1000",
		"shutdown-delay-duration":                 fmt.Sprintf("%ds", shutdownDelay),
		"shutdown-send-retry-after":               "true",
		"shutdown-watch-termination-grace-period": fmt.Sprintf("%ds", watchDrain),
		"profiling":                               "false",
	}
}

// shutdownDelay and watchDrain, in seconds, are the steps of an API server's graceful end (hosted-control-planes report, section 4.3).
const (
	shutdownDelay = 15
	watchDrain    = 25
)

func controllerFlags(t *v1alpha1.TenantCluster) flags {
	return kubeconfigFlags().add(flags{
		"secure-port":                      fmt.Sprint(controllerPort),
		"client-ca-file":                   caFile(controllerIdentity),
		"cluster-name":                     t.Name,
		"cluster-signing-cert-file":        path.Join(pkiFolder, CA, "tls.crt"),
		"cluster-signing-key-file":         path.Join(pkiFolder, CA, "tls.key"),
		"root-ca-file":                     caFile(controllerIdentity),
		"service-account-private-key-file": path.Join(pkiFolder, ServiceAccount, "sa.key"),
		"use-service-account-credentials":  "true",
		"controllers":                      "*,bootstrapsigner,tokencleaner",
		"allocate-node-cidrs":              "true",
		"cluster-cidr":                     v1alpha1.JoinCIDRs(t.Spec.Network.PodCIDRs),
		"service-cluster-ip-range":         v1alpha1.JoinCIDRs(t.Spec.Network.ServiceCIDRs),
		"flex-volume-plugin-dir":           tmpFolder + "/flex", // the default one is not writable here
	})
}

func controllerPresetS() flags {
	return flags{
		"kube-api-qps": "50", "kube-api-burst": "100",
		"concurrent-deployment-syncs": "5", "concurrent-replicaset-syncs": "5", "concurrent-service-endpoint-syncs": "5",
		"concurrent-gc-syncs": "20", "concurrent-job-syncs": "5", "concurrent-namespace-syncs": "10",
		"profiling": "false",
	}
}

// schedulerFlags: the queries per second of preset S.
func schedulerFlags() flags {
	return kubeconfigFlags().add(flags{
		"secure-port": fmt.Sprint(schedulerPort), "kube-api-qps": "100", "kube-api-burst": "100", "profiling": "false",
	})
}

// kubeconfigFlags are those of a client of the tenant's API that also serves metrics.
func kubeconfigFlags() flags {
	file := path.Join(confFolder, "kubeconfig")
	return flags{
		"kubeconfig": file, "authentication-kubeconfig": file, "authorization-kubeconfig": file,
		"leader-elect": "true",
	}
}

func componentArgs(o Observed, component string) []string {
	return argsAt(o, component, latestRevision)
}

func argsAt(o Observed, component string, r revision) []string {
	own := ours(o, component)
	if component == Etcd && r >= revisionIntegrity {
		own[featureGatesFlag] = etcdset.FeatureGates
	}
	if r < revisionWorkers {
		return replacedArgs(configOf(o, component), own)
	}
	return mergedArgs(configOf(o, component), own)
}

// checkArgs returns what is wrong with the first of the user's flags that the component would not start with.
func checkArgs(o Observed, component string) string {
	return checkFlags(configOf(o, component), ours(o, component))
}
