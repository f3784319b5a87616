package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/kmsplugin"
	"github.com/metapilot/metapilot/internal/controller/disruption"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/config"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/credential"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/expose"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/netpol"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/rotation"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/upgrade"
)

// These functions select what each package of ../internal gets of an observation.

func configOf(o Observed, component string) config.Component {
	return config.Component{Tenant: o.Tenant, Name: component, Version: programOf(o, component).version, State: o.Configuration}
}

func exposureOf(o Observed) expose.Input {
	return expose.Input{Tenant: o.Tenant, Address: o.Address, NodePort: o.NodePort, Workers: o.Workers}
}

func policiesOf(o Observed) netpol.Input {
	in := netpol.Input{Tenant: o.Tenant, State: o.NetworkPolicy}
	in.BackendsUnknown = len(o.EtcdGateway.Gateways) > 0 && mainEtcd(o).Status().Gateway == nil
	for _, e := range allEtcds(o) {
		in.Backends = append(in.Backends, e.GatewayStatus().Backends...)
	}
	return in
}

func credentialsOf(o Observed) credential.Input {
	in := credential.Input{
		Now: o.Now, Tenant: o.Tenant, Credentials: o.Credentials, Copies: o.Copies, OtherNamespaces: o.OtherNamespaces,
		Keyring: o.Rotation.Keyring, Signers: o.Rotation.Signers, Initialized: mainEtcd(o).Initialized(), Endpoint: expose.Endpoint(exposureOf(o)),
	}
	if o.Address != "" {
		in.APIHosts = expose.APIHosts(exposureOf(o))
	}
	in.Further = extraCertificates(o.Tenant)
	if HasTunnel(o.Tenant) {
		in.Further = append(in.Further, tunnelCertificate(o))
	}
	return in
}

// Requests are the credentials of a tenant whose Secrets exist or will, whatever is known of its address yet.
func Requests(t *v1alpha1.TenantCluster) []Request {
	return credential.Requests(credentialsOf(Observed{Tenant: t, Address: "0.0.0.0", NodePort: 1}))
}

// identityOf is nil until the tenant is initialized.
func identityOf(o Observed) *v1alpha1.TenantIdentity {
	current := credential.Identity(credentialsOf(o))
	if current != nil {
		current.Etcd = mainEtcd(o).IdentityInSpec()
	}
	return current
}

func rotationsOf(o Observed) rotation.Input {
	in := rotation.Input{
		Now: o.Now, Tenant: o.Tenant, Keys: credentialsOf(o), State: o.Rotation, Findings: o.Function.Findings,
		HasAPIServer: hasAPIServer(o), UserEncryption: config.EncryptsItself(configOf(o, APIServer)),
		Identities: map[string]*v1alpha1.EtcdIdentity{Etcd: mainEtcd(o).KnownIdentity()}, AcceptedLosses: map[string]string{},
	}
	for _, component := range Components {
		if readyPods(o, component) == 0 || component != Etcd && !o.Deployments[component].rolled() {
			in.Unsettled = append(in.Unsettled, component)
		}
	}
	for _, e := range allEtcds(o) {
		if e.GatewayLacksCAs() {
			in.State.Pods = append(slices.Clip(in.State.Pods), RotationPod{Component: EtcdGatewayName(e.Names())})
		}
	}
	if o.Rotation.Keyring == nil {
		return in
	}
	in.Wait = running(o).Wait(disruption.Rotation)
	for _, c := range []metav1.Condition{available(o, mainEtcd(o)), etcdHealthy(o, mainEtcd(o))} {
		if c.Status != metav1.ConditionTrue {
			in.Unhealthy = cmp.Or(in.Unhealthy, fmt.Sprintf("waiting for the condition %s, which is false with reason %s", c.Type, c.Reason))
		}
	}
	addEtcdHistory(o, &in)
	return in
}

// addEtcdHistory adds what shows that an etcd has older data than before. A migration itself brings none back.
func addEtcdHistory(o Observed, in *rotation.Input) {
	for _, dedicated := range o.Tenant.Status.DedicatedEtcds {
		in.Identities[dedicated.Name] = dedicated.Identity
	}
	in.RestoredPlugins = map[string][]string{}
	addAnnotations := func(key string, annotations map[string]string) {
		in.AcceptedLosses[key] = annotations[v1alpha1.AcceptDataLossAnnotation]
		clusterID, plugins, _ := strings.Cut(annotations[kmsplugin.RestoredAnnotation], " ")
		in.RestoredPlugins[clusterID] = strings.Fields(plugins)
	}
	for _, e := range allEtcds(o) {
		if own := e.Own(); own != nil {
			addAnnotations(e.Name(), own.Annotations)
		}
	}
	for name, target := range o.Split.Targets {
		key := "EtcdCluster/" + name
		in.Identities[key] = target.Status.Identity
		addAnnotations(key, target.Annotations)
	}
}

func hasAPIServer(o Observed) bool {
	_, deployed := o.Deployments[APIServer]
	return deployed || slices.ContainsFunc(o.Pods, func(p Pod) bool { return p.Component == APIServer })
}

func versionsOf(o Observed, c Config) upgrade.Versions {
	in := upgrade.Versions{Tenant: cmp.Or(o.Upgrade.requested, o.Tenant), Pods: o.Upgrade.Pods, Deployed: map[string]string{Etcd: o.Etcd.Version}}
	for _, component := range Components[1:] {
		in.Deployed[component] = o.Deployments[component].Version
	}
	for key := range c.Images.Exact {
		if name, version, _ := strings.Cut(key, "@"); name == "kubernetes" || name == APIServer {
			in.Releases = append(in.Releases, version)
		}
	}
	return in
}
