package plan

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/kmsplugin"
	"github.com/metapilot/metapilot/internal/controller/disruption"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/config"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/controlplane"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/credential"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/datastore"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/expose"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/extra"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/finding"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/hibernation"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/netpol"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/render"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/rollout"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/rotation"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/split"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/upgrade"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan/keyring"
)

// These functions select what each package of ../internal gets of an observation.

func controlPlaneOf(o Observed) controlplane.State {
	return controlplane.State{
		Now: o.Now, Tenant: o.Tenant, Deployments: o.Deployments, Etcds: allEtcds(o), Pods: o.Pods, Sizing: o.Sizing,
	}
}

func healthOf(o Observed) finding.Input {
	probe := o.Function
	return finding.Input{
		State: controlPlaneOf(o), Findings: probe.Findings, Probed: probe.Asked, NoDefaultRoles: probe.NoDefaultRoles,
		CanaryFault: probe.Fault, ControllerFault: probe.Controller, SchedulerFault: probe.Scheduler, ProberFault: probe.Prober,
	}
}

func renderOf(o Observed, c Config) render.Input {
	keys := credentialsOf(o)
	return render.Input{
		State: controlPlaneOf(o), Config: c, Keys: keys, Exposure: exposureOf(o), Files: o.Configuration,
		ControllersVersion: o.controllersVersion, Latest: o.latestTemplates,
		DeployedTunnelImage: o.Upgrade.Images[TunnelServer], MissingPlugin: extra.MissingPlugin(keys, o.Extra),
	}
}

func upgradeOf(o Observed, c Config) upgrade.Planner {
	return upgrade.Planner{Input: renderOf(o, c), Requested: o.requested, Seen: o.Upgrade, Health: healthOf(o)}
}

func hibernationOf(o Observed) hibernation.Input {
	return hibernation.Input{
		State: controlPlaneOf(o), Schedule: o.schedule, Wait: o.hibernationWait, Queued: o.StartQueue.Position > 0,
		NeedsKeys: rotation.EncryptionOf(credentialsOf(o)).Restored || o.Extra.KMSFailure != nil, Targets: o.Split.Targets,
	}
}

func rolloutOf(o Observed, c Config) rollout.Input {
	u := upgradeOf(o, c)
	return rollout.Input{
		Input: u.Input, Hibernation: hibernationOf(o), CanRender: o.Address != "" && (o.Sized || c.SizeInTemplate),
		AwaitsPolicies: netpol.AwaitsPolicies(policiesOf(o)), AwaitsUpgrade: u.Defers,
	}
}

func splitsOf(o Observed) split.Input {
	etcds := allEtcds(o)
	return split.Input{Tenant: o.Tenant, Main: etcds[0], Dedicated: etcds[1:], Migrations: o.Split.Migrations}
}

func exposureOf(o Observed) expose.Input {
	return expose.Input{Tenant: o.Tenant, Address: o.Address, NodePort: o.NodePort, Workers: o.Workers}
}

func policiesOf(o Observed) netpol.Input {
	in := netpol.Input{Tenant: o.Tenant, State: o.NetworkPolicy}
	for _, e := range allEtcds(o) {
		_, hasGateway := o.EtcdGateway.Gateways[e.Name()]
		in.BackendsUnknown = in.BackendsUnknown || hasGateway && e.Status().Gateway == nil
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
	in.ExtraRequests = extra.Certificates(o.Tenant)
	if HasTunnel(o.Tenant) {
		in.ExtraRequests = append(in.ExtraRequests, render.TunnelCertificate(exposureOf(o)))
	}
	return in
}

// Requests lists all of a tenant's credentials. It uses a placeholder address, because some of them need one.
func Requests(t *v1alpha1.TenantCluster) []Request {
	return credential.Requests(credentialsOf(Observed{Tenant: t, Address: "0.0.0.0", NodePort: 1}))
}

// identityOf is nil until the tenant is initialized.
func identityOf(keys credential.Input, main datastore.Etcd) *v1alpha1.TenantIdentity {
	current := credential.Identity(keys)
	if current != nil {
		current.Etcd = main.IdentityInSpec()
	}
	return current
}

func rotationsOf(o Observed) rotation.Input {
	state := renderOf(o, Config{})
	in := rotation.Input{
		Now: o.Now, Tenant: o.Tenant, Keys: state.Keys, State: o.Rotation, Findings: o.Function.Findings,
		HasAPIServer: state.HasAPIServer(), UserEncryption: config.EncryptsItself(state.Configuration(APIServer)),
		Identities: map[string]*v1alpha1.EtcdIdentity{Etcd: state.MainEtcd().KnownIdentity()}, AcceptedLosses: map[string]string{},
	}
	for _, component := range Components {
		if state.ReadyPods(component) == 0 || component != Etcd && !state.Rolled(component) {
			in.Unsettled = append(in.Unsettled, component)
		}
	}
	for _, e := range state.Etcds {
		if e.GatewayLacksCAs() { // List the gateway as an unready pod, so that rotations wait for it.
			in.State.Pods = append(slices.Clip(in.State.Pods), RotationPod{Component: EtcdGatewayName(e.Names())})
		}
	}
	if o.Rotation.Keyring == nil {
		return in
	}
	in.Wait = runningOperations(o).WaitMessage(disruption.Rotation)
	healthy, available := healthOf(o).EtcdConditions(slices.DeleteFunc(state.Etcds, func(e datastore.Etcd) bool { return !e.HasData() }))
	for _, c := range []metav1.Condition{available, healthy} {
		if c.Status != metav1.ConditionTrue {
			in.Unhealthy = cmp.Or(in.Unhealthy, fmt.Sprintf("waiting for the condition %s, which is false with reason %s", c.Type, c.Reason))
		}
	}
	addEtcdHistory(o, &in)
	return in
}

// addEtcdHistory adds the cluster IDs and annotations that reveal restored etcd data. A migration is not a restore.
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

// runningOperations returns the operations that are under way on a tenant and on any of its etcds.
func runningOperations(o Observed) disruption.Running {
	clusters := slices.Collect(maps.Values(o.Split.Targets))
	for _, e := range allEtcds(o) {
		clusters = append(clusters, e.Own())
	}
	r := disruption.Of(o.Tenant, clusters...)
	for _, m := range o.Split.Migrations { // A new migration may not have claimed its EtcdClusters yet.
		if split.IsActive(m) {
			r = r.With(disruption.Split, "EtcdMigration "+m.Name)
		}
	}
	if !o.Tenant.Awake() {
		r = r.With(disruption.Hibernation, "the tenant's hibernation")
	}
	return withRotations(r, o.Rotation.Keyring)
}

// withRotations adds the running rotations to r. It reads them from the keyring, because the status lags behind.
// The keyring may be nil.
func withRotations(r disruption.Running, k *keyring.Keyring) disruption.Running {
	for _, name := range v1alpha1.Credentials() {
		if k.Rotation(name).Running() {
			r = r.With(disruption.Rotation, "the rotation of "+string(name))
		}
	}
	return r
}
