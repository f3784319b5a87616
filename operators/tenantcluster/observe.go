package tenantcluster

import (
	"context"
	"errors"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/auxiliary"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/finding"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/namespaces"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/secrets"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/sizer"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/startqueue"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenantapi"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/upgradestate"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/workload"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// inspectionWait is how long a reconcile waits for an inspection that it started. A later reconcile gets the result.
const inspectionWait = time.Second

// observation is the input of a decision while it is being gathered.
type observation struct {
	plan.Observed
	vault         *secrets.Vault
	objects       workload.Objects
	periodicCheck bool   // made for a periodic check of a tenant in steady state, not for a reconcile
	polls         []poll // the observers that such a check runs again
}

// An observer fills in one part of an observation. It returns the data it has read that no watch covers, without values
// that change on every read, or nil. While the tenant is in steady state (see rest.go), the observers that
// returned data are run again in order, and a different result triggers a reconcile. Those observers may depend on
// beginObservation and on each other, but not on observers that return nil.
type observer func(context.Context, *observation) (unwatched any, err error)

func (r *Reconciler) observers() []observer {
	return []observer{
		observeCredentials, r.observeNamespace, r.observeSizing,
		r.observePullSecrets, r.observeAPI, r.observeWorkloads, r.observeFileSources, observeRotation, r.observeWorkers,
		r.observeEtcds, r.observeAPIGateways,
		r.observeUpgradePolicies, r.observeUpgrade, r.observeFindings, r.observeStartQueue,
	}
}

// observe reads the input of a decision: cached objects, credentials and, once an API server is ready, the tenant API.
func (r *Reconciler) observe(ctx context.Context, located plan.Observed) (*observation, error) {
	o, err := r.beginObservation(ctx, located)
	if err != nil {
		return nil, err
	}
	for _, observe := range r.observers() {
		unwatched, err := observe(ctx, o)
		if err != nil {
			return nil, err
		}
		if unwatched != nil {
			o.polls = append(o.polls, poll{observe, digest(unwatched)})
		}
	}
	return o, nil
}

// beginObservation reads the tenant's Secrets and workloads from the cache.
func (r *Reconciler) beginObservation(ctx context.Context, located plan.Observed) (*observation, error) {
	vault, err := secrets.Open(ctx, r.meta(), r.Clock, located.Tenant)
	if err != nil {
		return nil, err
	}
	objects, err := workload.Read(ctx, r.meta(), plan.Namespace(located.Tenant))
	if err != nil {
		return nil, err
	}
	o := &observation{Observed: located, vault: vault, objects: objects}
	o.Deployments = objects.Deployments()
	service := objects.Service(plan.APIServer)
	o.Address, o.NodePort = service.Spec.ClusterIP, plan.ReadService(service).NodePort
	r.addPods(&o.Observed, objects.Pods)
	return o, nil
}

func (r *Reconciler) addPods(obs *plan.Observed, pods []corev1.Pod) {
	for i := range pods {
		if component := pods[i].Labels[plan.PreflightLabel]; component != "" {
			obs.Preflights = append(obs.Preflights, workload.ReadPod(&pods[i], component))
		}
		if component := pods[i].Labels[v1alpha1.ComponentLabel]; component != "" {
			pod := workload.ReadPod(&pods[i], component)
			if !r.Config.SizeInTemplate && !auxiliary.IsExtra(component) { // sizer.State covers extra components.
				pod.Unsized = sizer.WhyNotResized(&pods[i], component, plan.EffectiveSize(obs.Tenant, component).Requirements())
			}
			pod.Empty = plan.IsEtcd(component) && etcdset.ReadPod(&pods[i]).Empty
			obs.Pods = append(obs.Pods, pod)
		}
	}
}

func observeCredentials(ctx context.Context, o *observation) (_ any, err error) {
	o.Copies, err = o.vault.FindCopies(ctx)
	o.Credentials = o.vault.Credentials(o.Now)
	return nil, err
}

// observeNamespace treats a namespace that has vanished since it was located as terminating, so it is not recreated.
func (r *Reconciler) observeNamespace(ctx context.Context, o *observation) (any, error) {
	if o.NamespaceMissing {
		return nil, nil
	}
	ns, err := namespaces.Read(ctx, r.meta(), r.Client, plan.Namespace(o.Tenant))
	o.Terminating = apierrors.IsNotFound(err) || !ns.DeletionTimestamp.IsZero()
	return nil, client.IgnoreNotFound(err)
}

func (r *Reconciler) observeSizing(ctx context.Context, o *observation) (_ any, err error) {
	var sizing corev1.ConfigMap
	key := client.ObjectKey{Namespace: plan.Namespace(o.Tenant), Name: plan.SizingConfigMap}
	if err := r.Client.Get(ctx, key, &sizing); client.IgnoreNotFound(err) != nil {
		return nil, err
	}
	o.Sized = sizing.Name != ""
	o.Sizing, err = sizer.State(ctx, r.Client, r.agentIndex, o.Tenant)
	if r.Config.SizeInTemplate { // A resize is a rollout, which has its own condition.
		o.Sizing.Resizing = nil
	}
	return o.Sizing, err
}

// observeEtcds reads the tenant's etcds. It bypasses the cache only in an adoption or a split, so it needs no polling.
func (r *Reconciler) observeEtcds(ctx context.Context, o *observation) (any, error) {
	etcds := r.etcds(o.Tenant)
	_, hasAPIServers := o.Deployments[plan.APIServer]
	main, mainErr := etcds.Read(ctx, "") // The empty resource stands for the main etcd.
	dedicated, err := etcds.ReadDedicated(ctx, hasAPIServers)
	if err = errors.Join(mainErr, err); err != nil {
		return nil, err
	}
	o.EtcdCluster, o.Etcd, o.EtcdHash, o.DedicatedEtcd.Clusters = main.Cluster, main.StatefulSet, main.Hash, dedicated
	migrations, migrationErr := etcds.Migrations(ctx, plan.WithDedicatedEtcds(o.Observed).Tenant.Status.DedicatedEtcds)
	targets, targetErr := etcds.Targets(ctx, main.Cluster, dedicated)
	o.Split.Migrations, o.Split.Targets = migrations, targets
	o.EtcdGateway.Gateways, err = etcds.Gateways(ctx, o.objects, o.Rotation.Keyring != nil)
	return nil, errors.Join(migrationErr, targetErr, err)
}

func (r *Reconciler) observePullSecrets(ctx context.Context, o *observation) (_ any, err error) {
	o.UnusedPullSecrets = o.objects.UnusedPullSecrets(tenant.SortedKeys(o.vault.Labeled(plan.PullSecretLabel)))
	o.PullSecrets, err = r.sources.PullSecrets(ctx, r.Direct, plan.PullSecrets(o.Tenant, r.Config))
	return o.PullSecrets, err
}

// observeAPI probes the tenant through its Service. Failures are part of the result.
func (r *Reconciler) observeAPI(ctx context.Context, o *observation) (any, error) {
	if o.Deployments[plan.APIServer].Ready == 0 || o.Tenant.Spec.ControlPlaneEndpoint == nil || shouldDelayFirstProbe(o.Observed) {
		return nil, nil
	}
	o.Function = r.api(o.Tenant, o.vault).Probe(ctx)
	result := o.Function
	result.Took = 0
	return result, nil
}

// observeWorkloads lists the workloads again, because the probe before it can take seconds. It sends requests only for
// API servers that are not ready, and for a tenant that is about to hibernate.
func (r *Reconciler) observeWorkloads(ctx context.Context, o *observation) (_ any, err error) {
	o.objects, err = workload.Read(ctx, r.meta(), plan.Namespace(o.Tenant))
	if err != nil {
		return nil, err
	}
	o.Configuration = o.objects.Configuration(o.vault.Labeled(plan.FilesLabel), o.Now)
	o.NetworkPolicy = plan.NetworkPolicyState{MetaNetwork: r.Network, Existing: o.objects.NetworkPolicies()}
	o.Extra = o.objects.Extra(o.vault.Labeled(secrets.KindLabel))
	o.Extra.KMSFailure = r.api(o.Tenant, o.vault).ProbeKMS(ctx, o.objects.ActiveAPIServers())
	if o.Tenant.HibernationRequested() {
		err = o.objects.AddLastReady(ctx, r.Direct, o.Deployments, o.Pods)
	}
	return nil, err
}

// observeRotation reads the state of rotations. It reads EtcdBackups only for a rotation, so it needs no polling.
func observeRotation(ctx context.Context, o *observation) (_ any, err error) {
	o.Rotation, err = o.vault.RotationState(ctx)
	o.Rotation.Pods = o.objects.RotationPods()
	return nil, err
}

func (r *Reconciler) observeWorkers(ctx context.Context, o *observation) (any, error) {
	o.Workers = o.objects.Workers(plan.HasTunnel(o.Tenant))
	return nil, r.routeWatches.Observe(ctx, r.meta(), o.Tenant, &o.Workers)
}

func (r *Reconciler) observeFileSources(ctx context.Context, o *observation) (_ any, err error) {
	o.Configuration.Sources, err = r.sources.Files(ctx, r.Direct, o.Tenant, r.RequireSecretLabel)
	return o.Configuration.Sources, err
}

func (r *Reconciler) observeAPIGateways(ctx context.Context, o *observation) (any, error) {
	o.APIGateway.Pods = r.api(o.Tenant, o.vault).Gateways(ctx, o.objects.APIServers())
	return o.APIGateway, nil
}

func (r *Reconciler) observeUpgradePolicies(ctx context.Context, o *observation) (any, error) {
	verdict, err := upgradestate.Verdict(ctx, r.meta(), o.Tenant)
	o.Upgrade.WaitsFor, o.Upgrade.PolicyTemplates = verdict.WaitsFor, verdict.LatestTemplates
	return []any{verdict.WaitsFor, verdict.LatestTemplates}, err
}

// observeUpgrade sends requests only for a pending upgrade or a dry run of its checks, so it needs no polling.
func (r *Reconciler) observeUpgrade(ctx context.Context, o *observation) (any, error) {
	o.Upgrade.Images = o.objects.Images(o.Etcd.Spec, o.Deployments)
	upgradestate.AddVersions(&o.Upgrade, o.objects.Pods)
	checker := upgradestate.Checker{Client: r.meta(), Tenant: o.Tenant, Pods: o.objects.Pods}
	return nil, checker.Run(ctx, &o.Upgrade, func() plan.UpgradeRequirements { return plan.UpgradeNeeds(o.Observed, r.Config) })
}

func (r *Reconciler) observeFindings(ctx context.Context, o *observation) (any, error) {
	wait := inspectionWait
	if o.periodicCheck { // Waiting delays no reconcile here, while an unfinished inspection would trigger one.
		wait = tenantapi.ProbeTimeout
	}
	o.Function.Findings = r.api(o.Tenant, o.vault).Inspect(ctx, tenantapi.InspectionInput{
		Now: o.Now, Probe: o.Function, Pods: o.Pods, Sources: o.Configuration.Sources,
		LastRestart: o.objects.Template(plan.APIServer).Annotations[finding.RestartAnnotation],
	}, wait)
	result := o.Function.Findings
	result.Started = time.Time{}
	return result, nil
}

// observeStartQueue updates the tenant's place in the start queue. It lists nodes only for a tenant that must start.
func (r *Reconciler) observeStartQueue(ctx context.Context, o *observation) (any, error) {
	o.StartQueue = startqueue.Update(ctx, r.StartQueue, r.Direct, startqueue.Input{
		Now: o.Now, Tenant: o.Tenant, Serves: tenantapi.Serves(o.Function), Empty: o.Etcd.Spec == nil && len(o.Pods) == 0,
	})
	return nil, nil
}
