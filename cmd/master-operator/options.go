package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/pflag"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/metapilot/metapilot/internal/controller/prober"
	"github.com/metapilot/metapilot/internal/controller/program"
	"github.com/metapilot/metapilot/internal/controller/secretscope"
	"github.com/metapilot/metapilot/operators/tenantcluster"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

type options struct {
	program.Options
	images       plan.Images
	sizingPolicy bool // the MutatingAdmissionPolicy of the chart gives pods their sizes

	maxStarting, probeRate                        int
	agentImage, apiGatewayImage, etcdGatewayImage string

	pullSecrets  []types.NamespacedName
	fixedUserIDs bool
	followDrains bool
	clusterAPI   bool
	jitter       program.Jitter

	scope              secretscope.Scope
	network            plan.MetaNetwork
	template           namespaceTemplate
	requireSecretLabel bool

	imageFlags, pullSecretFlags, dnsFlags []string // as given, before parsing
}

func (o *options) flagSet() *pflag.FlagSet {
	f := pflag.NewFlagSet("master-operator", pflag.ContinueOnError)
	f.StringVar(&o.images.Repository, "image-repository", "registry.k8s.io",
		"Registry and path of the control plane images. If empty, only the images given with --image are used.")
	f.StringArrayVar(&o.imageFlags, "image", nil,
		"Image for one version, as <name>@<version>=<image>. The name is etcd, a component such as kube-apiserver, "+
			"kube-proxy, coredns, konnectivity-server, konnectivity-agent, "+
			"or kubernetes for an image with all Kubernetes components. May be repeated.")
	f.StringVar(&o.agentImage, "etcd-agent-image", "",
		"Image of etcd-agent, which runs backups and restores. EtcdBackups and EtcdRestores need it.")
	f.StringVar(&o.apiGatewayImage, "api-gateway-image", "",
		"Image of api-gateway. TenantClusters with spec.apiGateway need it.")
	f.StringVar(&o.etcdGatewayImage, "etcd-gateway-image", "",
		"Image of etcd-gateway. EtcdClusters with spec.gateway need it.")
	f.IntVar(&o.maxStarting, "max-starting-tenants", 0,
		"Number of new or waking tenants that may start at the same time. 0 allows one for every two cores of the meta cluster.")
	f.IntVar(&o.probeRate, "probe-rate", prober.DefaultRate,
		"Most probes of tenants, etcd clusters and agents that start in a second. Each needs one every 30 seconds.")
	f.BoolVar(&o.sizingPolicy, "sizing-policy", true,
		"Set pod resources through the MutatingAdmissionPolicy sizing.metapilot.io. "+
			"If false, resources are part of the pod template, and every resize restarts the pods.")
	f.StringArrayVar(&o.pullSecretFlags, "image-pull-secret", nil,
		"Image pull secret for all tenants, standalone etcd clusters and etcd agents, as <namespace>/<name>. "+
			"It is copied to their namespaces. May be repeated.")
	f.BoolVar(&o.fixedUserIDs, "fixed-user-ids", true,
		"Run the pods of tenants, standalone etcd clusters and etcd agents as user and group 65532. "+
			"Set to false on OpenShift, which assigns the IDs itself.")
	f.BoolVar(&o.followDrains, "follow-node-drains", false,
		"Move tenants off nodes that are cordoned, or that cluster-autoscaler or Karpenter is emptying. "+
			"Single API servers and etcd members then always have a PodDisruptionBudget.")
	f.BoolVar(&o.clusterAPI, "cluster-api", false,
		"Give a tenant's endpoint to the infrastructure of its Cluster API Cluster, "+
			"and let its MachineSets scale up and remediate while its upgrade waits.")
	o.registerIsolation(f)
	o.template.register(f)
	o.jitter.Register(f)
	o.RegisterShard(f, false, shardRules())
	o.Register(f, "TenantClusters")
	return f
}

func parse(args []string) (options, error) {
	var o options
	if err := o.flagSet().Parse(args); err != nil {
		return o, err
	}
	if o.probeRate <= 0 {
		return o, fmt.Errorf("invalid --probe-rate %d: expected a positive number", o.probeRate)
	}
	o.images.Exact = map[string]string{}
	for _, pair := range o.imageFlags {
		nameAndVersion, image, ok := strings.Cut(pair, "=")
		if !ok || !strings.Contains(nameAndVersion, "@v") || image == "" {
			return o, fmt.Errorf("invalid --image %q: expected <name>@<version>=<image>, "+
				"such as kubernetes@v1.36.3=example.org/kubernetes:v1.36.3", pair)
		}
		o.images.Exact[nameAndVersion] = image
	}
	var err error
	if o.pullSecrets, err = parsePullSecrets(o.pullSecretFlags); err != nil {
		return o, err
	}
	return o, cmp.Or(o.Check(), o.parseIsolation(), o.template.parse())
}

func (o *options) registerIsolation(f *pflag.FlagSet) {
	f.StringSliceVar(&o.scope.Namespaces, "fleet-namespaces", nil,
		"Namespaces that may contain TenantClusters and EtcdClusters. If set, Secrets are accessed only there and in "+
			"tenant namespaces, through RoleBindings that the master-operator creates.")
	f.BoolVar(&o.scope.Labeled, "labeled-fleet-namespaces", false,
		"Like --fleet-namespaces, for all namespaces with the label metapilot.io/fleet-namespace=true.")
	f.BoolVar(&o.requireSecretLabel, "require-secret-label", false,
		"Use a Secret as a tenant's file or add-on only if it has the label metapilot.io/tenant-readable=true.")
	f.StringVar(&o.network.SystemNamespace, "system-namespace", "",
		"Namespace of Metapilot's controllers, which the NetworkPolicies of tenants admit, and of NodeOperations. "+
			"If empty, that of the leader election Lease is used.")
	f.StringSliceVar(&o.dnsFlags, "cluster-dns", nil,
		"Addresses that the NetworkPolicies of tenants allow for DNS, besides the cluster's DNS pods. "+
			"If empty, the name servers of the master-operator's own pod are used.")
}

func (o *options) parseIsolation() (err error) {
	o.network.SystemNamespace = cmp.Or(o.network.SystemNamespace, o.Lease(tenantcluster.Owner).Namespace)
	o.scope.Account = types.NamespacedName{Namespace: o.network.SystemNamespace, Name: tenantcluster.Owner}
	for _, name := range append([]string{o.network.SystemNamespace}, o.scope.Namespaces...) {
		if len(validation.IsDNS1123Label(name)) > 0 {
			return fmt.Errorf("invalid --fleet-namespaces or --system-namespace: %q is not a namespace name", name)
		}
	}
	o.network.Nameservers, err = nameservers(o.dnsFlags)
	return err
}

func parsePullSecrets(values []string) (all []types.NamespacedName, err error) {
	for _, value := range values {
		namespace, name, _ := strings.Cut(value, "/")
		if len(validation.IsDNS1123Label(namespace)) > 0 || len(validation.IsDNS1123Subdomain(name)) > 0 {
			return nil, fmt.Errorf("invalid --image-pull-secret %q: expected <namespace>/<name>, such as metapilot-system/registry", value)
		}
		if secret := (types.NamespacedName{Namespace: namespace, Name: name}); !slices.Contains(all, secret) {
			all = append(all, secret)
		}
	}
	return all, nil
}
