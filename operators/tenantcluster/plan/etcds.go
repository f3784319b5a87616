package plan

import (
	"cmp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/format/timeutil"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/controlplane"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/datastore"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/rollout"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// DedicatedEtcdState is what was observed of the dedicated etcds.
type DedicatedEtcdState struct {
	Clusters map[v1alpha1.DedicatedResource]ObservedEtcd

	viewed v1alpha1.DedicatedResource // set by EtcdView
}

// EtcdGatewayState is what was observed of the etcd gateways.
type EtcdGatewayState struct {
	// Gateways are those that exist or that API servers use, by the name of their etcd.
	Gateways map[string]ObservedEtcdGateway
}

// observedEtcd returns what was observed of the etcd for a resource. "" stands for the main etcd.
func observedEtcd(o Observed, resource v1alpha1.DedicatedResource) ObservedEtcd {
	if resource != "" {
		return o.DedicatedEtcd.Clusters[resource]
	}
	return ObservedEtcd{
		StatefulSet: o.Etcd, Hash: o.EtcdHash, Cluster: o.EtcdCluster,
		Pods: o.EtcdPods, BootstrapExists: o.BootstrapExists, Claims: o.Claims, Members: o.Function.Members,
	}
}

// etcdOf selects what package datastore needs of one etcd.
func etcdOf(o Observed, resource v1alpha1.DedicatedResource) datastore.Etcd {
	seen := observedEtcd(o, resource)
	set := seen.StatefulSet
	e := datastore.Etcd{
		Tenant: o.Tenant, Resource: resource, Cluster: seen.Cluster, Version: set.Version,
		Deployed: etcdset.Deployed{Spec: set.Spec, Hash: seen.Hash, StartDigest: set.StartDigest, History: set.History},
		Pods:     slices.DeleteFunc(slices.Clone(o.Pods), func(p Pod) bool { return p.Component != resource.Component() }),
		Gateway:  o.EtcdGateway.Gateways[resource.Component()], Clients: clientsOf(o, resource),
	}
	e.Target = o.Split.Targets[e.MovedTo()]
	return e
}

func clientsOf(o Observed, resource v1alpha1.DedicatedResource) datastore.Clients {
	api, deployed := o.Deployments[APIServer]
	c := datastore.Clients{Deployed: deployed, Settled: controlplane.IsRolled(api), InTemplate: api.EtcdServers}
	for _, pod := range o.Pods {
		if pod.Component == APIServer && !pod.Finished {
			c.Settled, c.InPods = c.Settled && pod.Hash == api.Hash, max(c.InPods, pod.EtcdServers)
		}
	}
	if resource != "" {
		c.InTemplate, c.InPods = datastore.CountOverrideServers(o.Configuration.APIServerArgs, resource), 0
		for _, pod := range o.Configuration.Pods {
			c.InPods = max(c.InPods, datastore.CountOverrideServers(pod.Args, resource))
		}
	}
	return c
}

func mainEtcd(o Observed) datastore.Etcd { return etcdOf(o, "") }

// allEtcds has the main etcd, and then one for each entry of status.dedicatedEtcds.
func allEtcds(o Observed) []datastore.Etcd {
	all := []datastore.Etcd{mainEtcd(o)}
	for _, s := range o.Tenant.Status.DedicatedEtcds {
		all = append(all, etcdOf(o, s.Resource))
	}
	return all
}

// CountEtcdServers returns the number of members in the --etcd-servers of an API server's pod; 0 for other pods.
func CountEtcdServers(spec corev1.PodSpec) int32 {
	for _, c := range spec.Containers {
		for _, arg := range c.Args {
			if servers, found := strings.CutPrefix(arg, "--etcd-servers="); found && c.Name == APIServer {
				return int32(strings.Count(servers, ",") + 1)
			}
		}
	}
	return 0
}

// WithDedicatedEtcds returns the observation with a copy of the tenant, whose status.dedicatedEtcds lists the etcds that
// it has now. Everything else reads the set from there.
func WithDedicatedEtcds(o Observed) Observed {
	t := *o.Tenant
	in := datastore.Evidence{
		Tenant: o.Tenant, Copies: o.Copies, NamespaceMissing: o.NamespaceMissing, APIServerArgs: o.Configuration.APIServerArgs,
	}
	_, in.HasAPIServers = o.Deployments[APIServer]
	for resource, seen := range o.DedicatedEtcd.Clusters {
		if seen.Found {
			in.Found = append(in.Found, resource)
		}
	}
	t.Status.DedicatedEtcds = nil
	for _, record := range in.Records() {
		s := o.Tenant.DedicatedEtcdStatus(record.Resource)
		s.Name, s.DedicatedEtcd = record.Resource.Component(), record
		s.Initialized = s.Initialized || s.Routed && in.HasAPIServers || etcdOf(o, s.Resource).Status().Bootstrapped
		t.Status.DedicatedEtcds = append(t.Status.DedicatedEtcds, s)
	}
	o.Tenant = &t
	return o
}

// ComponentsOf returns the components of a tenant in starting order: Components and its dedicated etcds.
func ComponentsOf(t *v1alpha1.TenantCluster) (all []string) {
	for _, resource := range datastore.Resources(t) {
		all = append(all, resource.Component())
	}
	return append(all, tenant.Stateless...)
}

// EtcdClusterNames returns the names of all of a tenant's EtcdClusters, the main one first.
func EtcdClusterNames(t *v1alpha1.TenantCluster) (all []string) {
	for _, resource := range datastore.Resources(t) {
		all = append(all, resource.ClusterName(t.Name))
	}
	return all
}

// planEtcds plans the workload Spec of each EtcdCluster. It returns why the main etcd cannot get the desired template.
func planEtcds(o Observed, in rollout.Input, p *Plan) tenant.Fault {
	main, invalid := in.DesiredTemplate(Etcd)
	casCreated := timeutil.Later(o.Credentials[EtcdClientCA].NotBefore, o.Credentials[EtcdPeerCA].NotBefore)
	for _, e := range allEtcds(o) {
		s := e.Spec()
		s.Template, s.CAsCreated, s.Stop = main, casCreated.UTC(), in.Hibernation.ShouldStopEtcd()
		s.GuardSingle = in.Config.GuardSinglePods && e.Clients.Deployed
		if e.Resource != "" {
			s.Template = dedicatedTemplate(o, in, e, p.etcds[""])
		}
		p.addEtcdSpec(o, e, s)
	}
	return invalid
}

// dedicatedTemplate returns a dedicated etcd's template; nil to keep the deployed one. A new image or new flags must
// first pass the main etcd's preflight (accepted) and run there (proven). An etcd that is down needs only the former,
// and so does the new one of a split.
func dedicatedTemplate(o Observed, in rollout.Input, e datastore.Etcd, main etcdset.Spec) *corev1.PodTemplateSpec {
	pods, _ := in.DesiredTemplate(e.Name())
	isNewSplit := !e.Routed() && !o.Tenant.DedicatedEtcdStatus(e.Resource).Initialized && o.Etcd.StartDigest != ""
	if pods == nil || e.Deployed.Spec == nil && !isNewSplit || e.Deployed.StartDigest == StartDigest(pods.Spec) {
		return pods
	}
	accepted, proven := true, false
	if good := o.Etcd.History.Good; main.Template != nil {
		wanted := StartDigest(main.Template.Spec)
		accepted, proven = o.Etcd.StartDigest == wanted, good != nil && StartDigest(good.Spec) == wanted
	}
	if proven || accepted && in.ReadyPods(e.Name()) == 0 {
		return pods
	}
	return nil
}

// addEtcdSpec adds the ConfigMap that holds an etcd's Spec, and the EtcdCluster update with that Spec's digest.
func (p *Plan) addEtcdSpec(o Observed, e datastore.Etcd, s etcdset.Spec) {
	s.Source = o.source
	if !s.Fits(e.Deployed) {
		s.Replaces = e.Deployed.Hash
	}
	stored, digest := s.ConfigMap()
	p.etcds[e.Resource], p.Objects = s, append(p.Objects, stored)
	if c := e.ClusterToWrite(digest); c != nil {
		p.EtcdClusters = append(p.EtcdClusters, c)
	}
}

// etcdFaults returns the first loss of data, the first refusal of a Spec, and the first other problem of the etcds.
func etcdFaults(o Observed, p Plan) (lost, refused, other tenant.Fault) {
	for _, e := range allEtcds(o) {
		named := func(f tenant.Fault) tenant.Fault { return tenant.Stall(f.Reason, e.Named(f.Message)) }
		lost, other = cmp.Or(lost, named(e.DataLoss())), cmp.Or(other, named(e.ClusterFault()))
		refused = cmp.Or(refused, e.WorkloadFault(p.etcds[e.Resource], o.Preflights, o.Now))
		if e.Resource != "" && e.ServingStatus().Lock == nil {
			other = cmp.Or(other, named(controlPlaneOf(o).StartFault(e.Name())))
		}
	}
	return lost, refused, other
}
