package main

import (
	"context"

	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/cache"

	"github.com/metapilot/metapilot/internal/program"
	"github.com/metapilot/metapilot/internal/secretscope"
	etcdplan "github.com/metapilot/metapilot/operators/etcdcluster/workload/plan"
	"github.com/metapilot/metapilot/operators/etcdfleet"
	"github.com/metapilot/metapilot/operators/tenantcluster"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

func run(ctx context.Context, o options) error {
	if err := o.jitter.Apply(); err != nil {
		return err
	}
	m, err := o.Manager(tenantcluster.Owner, cache.Options{ByObject: tenantcluster.Cached(), DefaultTransform: cache.TransformStripManagedFields()})
	if err != nil {
		return err
	}
	if err := requireCRDs(m.GetRESTMapper()); err != nil {
		return err
	}
	if m, err = secretscope.Wrap(m, o.scope); err != nil {
		return err
	}
	r := &tenantcluster.Reconciler{
		Client: m.GetClient(), Direct: m.GetAPIReader(), Recorder: m.GetEventRecorder(tenantcluster.Owner), Clock: clock.RealClock{},
		Config:  plan.Config{Images: o.images, SizeInTemplate: !o.policy, PullSecrets: o.pullSecrets, OmitUserIDs: !o.fixedUserIDs, APIGatewayImage: o.apiGatewayImage},
		Network: o.network, Workers: o.Workers,
	}
	if err := r.SetupWithManager(m); err != nil {
		return err
	}
	sizer := &tenantcluster.Sizer{Client: m.GetClient(), Clock: clock.RealClock{}, Workers: o.Workers, StoreOnly: r.Config.SizeInTemplate}
	if err := sizer.SetupWithManager(m); err != nil {
		return err
	}
	err = etcdfleet.SetupWithManager(m, tenantcluster.Owner, etcdfleet.Options{
		Pods:       etcdplan.Config{Images: o.images, PullSecrets: o.pullSecrets, OmitUserIDs: !o.fixedUserIDs},
		AgentImage: o.agentImage, Workers: o.Workers,
	})
	if err != nil {
		return err
	}
	return program.Run(ctx, m)
}
