package plan

import (
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/credential"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/datastore"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/expose"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/extra"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/gatewayrules"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/rotation"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/sizing"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/upgrade"
)

// status computes the tenant's status. A condition keeps its transition time while its status is unchanged.
func status(o Observed, p Plan, fault tenant.Fault) v1alpha1.TenantClusterStatus {
	t, in := o.Tenant, upgradeOf(o, Config{})
	s := v1alpha1.TenantClusterStatus{
		ObservedGeneration: t.Generation, Namespace: p.Namespace, Version: t.Status.Version,
		Replicas: o.Deployments[APIServer].Total, ReadyReplicas: o.Deployments[APIServer].Ready,
		Selector: metav1.FormatLabelSelector(&metav1.LabelSelector{MatchLabels: tenant.Selector(APIServer)}),
		Etcd:     in.MainEtcd().Summary(), Initialization: t.Status.Initialization, ExternalManagedControlPlane: true,
		KubeconfigSecretRef: t.Status.KubeconfigSecretRef, Sizes: append(sizing.Status(t, ComponentsOf(t)), o.Sizing.Auxiliary...),
		Certificates: credential.CertificateStatus(in.Keys), APIGateway: gatewayrules.Status(t, o.APIGateway.Pods),
		Workers: t.Status.Workers, Idle: t.Status.Idle,
		Conditions: slices.Clone(t.Status.Conditions), Identity: identityOf(in.Keys, in.MainEtcd()),
	}
	if in.Rolled(APIServer) {
		s.Version = in.DeployedVersion(APIServer)
	}
	in.ReportAPIServers(p.pending[APIServer], &s)
	kubeconfig := tenant.ConditionFalse(v1alpha1.KubeconfigReadyCondition, "NoEndpoint", "waiting for the API server endpoint")
	if _, issued := o.Credentials[Admin]; issued && p.Endpoint != nil {
		s.KubeconfigSecretRef = &v1alpha1.SecretRef{Name: KubeconfigSecret(t.Name)}
		kubeconfig = tenant.ConditionTrue(kubeconfig.Type, "Written", "the admin kubeconfig is in Secret "+KubeconfigSecret(t.Name))
	}
	etcds := p.plannedEtcds(in.Etcds)
	healthy, available := in.Health.EtcdConditions(etcds)
	desired := slices.Concat([]metav1.Condition{
		credential.Condition(in.Keys, p.Issue), healthy, available, in.Health.ComponentsHealthy(), kubeconfig,
		in.SizeApplied(), in.RollingOut(etcds, p.pending),
	}, in.Health.OptionalConditions(), extra.Input{Input: in.Input, Seen: o.Extra}.Conditions())
	desired = withOptionalParts(o, in, p, &s, append(desired, tenant.Summarize(t, desired, fault)...))
	s.Conditions = tenant.Merge(s.Conditions, desired, t.Generation, o.Now)
	datastore.ReportRestore(in.Etcds, &s)
	s.Initialization.ControlPlaneInitialized = s.Initialization.ControlPlaneInitialized || Serving(desired)
	return s
}

// withOptionalParts adds the status fields and conditions of optional features, such as rotations and upgrades.
func withOptionalParts(
	o Observed, in upgrade.Planner, p Plan, s *v1alpha1.TenantClusterStatus, desired []metav1.Condition,
) []metav1.Condition {
	s.DedicatedEtcds = slices.Clone(o.Tenant.Status.DedicatedEtcds)
	for i, e := range p.plannedEtcds(in.Etcds)[1:] {
		s.DedicatedEtcds[i].EtcdStatus = e.Summary()
	}
	s.DedicatedEtcds = append(s.DedicatedEtcds, p.Split.records...)
	desired = in.ConfigurationStatus(desired)
	desired = rotation.Status(rotationsOf(o), s, desired)
	desired = append(expose.WithExposed(in.Exposure, desired), datastore.GatewayConditions(in.Etcds)...)
	// Each of the following replaces the message of Reconciling, so the last one that applies is reported.
	for _, e := range in.Etcds {
		if c := e.WorkloadCondition(); c.Reason == etcdset.ActFailedReason && !tenant.IsTrue(desired, v1alpha1.StalledCondition) {
			desired = tenant.WithReconciling(desired, c.Reason, e.Name()+": "+c.Message)
		}
	}
	if p.Split.wait != "" && tenant.IsTrue(desired, v1alpha1.ReadyCondition) {
		desired = tenant.WithReconciling(desired, "SplitWaiting", "the split is "+p.Split.wait)
	}
	desired = in.Report(p.Upgrade.decided, s, desired)
	desired = hibernationOf(o).Status(p.etcds != nil, s, desired)
	if o.StartQueue.Position == 0 || tenant.IsTrue(desired, v1alpha1.StalledCondition) {
		return desired
	}
	return tenant.InProgress(desired, StartQueuedReason, fmt.Sprintf(
		"waiting for other tenants to start; at most %d start at the same time (--max-starting-tenants)", o.StartQueue.Slots))
}

// plannedEtcds returns only the main etcd if the namespace was not observed, so the others keep their stored status.
func (p *Plan) plannedEtcds(all []datastore.Etcd) []datastore.Etcd {
	if p.etcds == nil {
		return all[:1]
	}
	return all
}
