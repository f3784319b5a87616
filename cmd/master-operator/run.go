package main

import (
	"context"
	"errors"
	_ "time/tzdata" // Schedules use time zones, and container images have no zone files.

	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/cache"

	"github.com/metapilot/metapilot/internal/controller/dedupe"
	"github.com/metapilot/metapilot/internal/controller/prober"
	"github.com/metapilot/metapilot/internal/controller/program"
	"github.com/metapilot/metapilot/internal/controller/secretscope"
	etcdplan "github.com/metapilot/metapilot/operators/etcdcluster/workload/plan"
	"github.com/metapilot/metapilot/operators/etcdfleet"
	"github.com/metapilot/metapilot/operators/nodefleet"
	"github.com/metapilot/metapilot/operators/tenantcluster"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
	"github.com/metapilot/metapilot/operators/tenantrotation"
	"github.com/metapilot/metapilot/operators/tenantworkers"
	"github.com/metapilot/metapilot/operators/upgradepolicy"
)

func run(ctx context.Context, o options) error {
	if err := o.jitter.Apply(); err != nil {
		return err
	}
	prober.SetRate(o.probeRate)
	m, err := o.Manager(tenantcluster.Owner,
		cache.Options{ByObject: cachedKinds(), DefaultTransform: dedupe.Transform})
	if err != nil {
		return err
	}
	if err := requireCRDs(m.GetRESTMapper()); err != nil {
		return err
	}
	if m, err = secretscope.Wrap(m, o.scope); err != nil {
		return err
	}
	err = errors.Join(setupTenantControllers(m, o), etcdfleet.SetupWithManager(m, tenantcluster.Owner, etcdfleet.Options{
		Pods: etcdplan.Config{
			Images: o.images, PullSecrets: o.pullSecrets, OmitUserIDs: !o.fixedUserIDs, GuardSinglePods: o.followDrains,
		},
		AgentImage: o.agentImage, GatewayImage: o.etcdGatewayImage, Workers: o.Workers, Shard: o.Shard(),
		RequireSecretLabel: o.requireSecretLabel,
		Sizer:              &tenantcluster.Sizer{Client: m.GetClient(), Clock: clock.RealClock{}, Workers: o.Workers, StoreOnly: !o.sizingPolicy},
	}))
	if err == nil && o.Shard().IsDefault() {
		err = setupFleetControllers(m, o)
	}
	if err != nil {
		return err
	}
	return program.Run(ctx, m)
}

// setupFleetControllers registers the controllers that act across all shards. Only the default shard runs them.
func setupFleetControllers(m ctrl.Manager, o options) error {
	policies := &upgradepolicy.Reconciler{
		Client: m.GetClient(), Direct: m.GetAPIReader(), Recorder: m.GetEventRecorder(tenantcluster.Owner), Clock: clock.RealClock{},
	}
	return errors.Join(policies.SetupWithManager(m), nodefleet.SetupWithManager(m, tenantcluster.Owner, nodefleet.Options{
		Namespace: o.network.SystemNamespace, FollowDrains: o.followDrains,
	}))
}

func setupTenantControllers(m ctrl.Manager, o options) (err error) {
	cached, apiReader, clk := m.GetClient(), m.GetAPIReader(), clock.RealClock{}
	recorder := m.GetEventRecorder(tenantcluster.Owner)
	config := plan.Config{
		Images: o.images, SizeInTemplate: !o.sizingPolicy, PullSecrets: o.pullSecrets, OmitUserIDs: !o.fixedUserIDs,
		APIGatewayImage: o.apiGatewayImage, GuardSinglePods: o.followDrains,
		NamespaceLabels: o.template.labels, NamespaceQuota: o.template.quota,
	}
	for _, controller := range []interface{ SetupWithManager(ctrl.Manager) error }{
		&tenantcluster.Reconciler{
			Client: cached, Direct: apiReader, Recorder: recorder, Clock: clk, Config: config, Network: o.network,
			Workers: o.Workers, StartQueue: &tenantcluster.StartQueue{Limit: o.maxStarting}, RequireSecretLabel: o.requireSecretLabel,
		},
		&tenantworkers.Reconciler{
			Client: cached, Direct: apiReader, Clock: clk, Images: o.images, Workers: o.Workers, RequireSecretLabel: o.requireSecretLabel,
		},
		&tenantrotation.Reconciler{Client: cached, Direct: apiReader, Workers: o.Workers},
	} {
		err = errors.Join(err, controller.SetupWithManager(m))
	}
	return errors.Join(err, tenantcluster.SetupSafeguards(m, o.Workers), tenantcluster.SetupClusterAPI(m, o.Workers, o.clusterAPI))
}
