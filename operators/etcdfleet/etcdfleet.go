// Package etcdfleet registers the controllers of the etcd kinds, which share a cache and their settings.
package etcdfleet

import (
	"errors"

	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/metapilot/metapilot/internal/controller/shard"
	"github.com/metapilot/metapilot/operators/etcdbackup"
	"github.com/metapilot/metapilot/operators/etcdcluster"
	"github.com/metapilot/metapilot/operators/etcdcluster/workload"
	"github.com/metapilot/metapilot/operators/etcdcluster/workload/plan"
	"github.com/metapilot/metapilot/operators/etcdgateway"
	"github.com/metapilot/metapilot/operators/etcdinspection"
	"github.com/metapilot/metapilot/operators/etcdmigration"
	"github.com/metapilot/metapilot/operators/etcdmirror"
	"github.com/metapilot/metapilot/operators/etcdrestore"
	"github.com/metapilot/metapilot/operators/internal/etcdcache"
	"github.com/metapilot/metapilot/operators/tenantcluster"
)

// Options configure the controllers.
type Options struct {
	// Pods configures the members of standalone clusters. Its pull secrets and user ID setting also apply to agents.
	Pods plan.Config
	// AgentImage is the image of etcd-agent.
	AgentImage string
	// GatewayImage is the image of etcd-gateway.
	GatewayImage string
	// Workers is the number of objects that each controller reconciles at the same time.
	Workers int
	// Sizer, if set, is registered too. It finds the pods of backup agents in the shared cache.
	Sizer *tenantcluster.Sizer
	// Shard, if set, limits the shared cache to its tenants.
	Shard *shard.Shard
	// RequireSecretLabel gives the KMS plugins of a restore only Secrets with v1alpha1.TenantReadableLabel.
	RequireSecretLabel bool
}

// SetupWithManager registers the controllers. The name is the source of their events.
func SetupWithManager(m ctrl.Manager, name string, o Options) error {
	cache, err := etcdcache.New(m, o.Shard)
	if err != nil {
		return err
	}
	cached, apiReader, recorder, clk := m.GetClient(), m.GetAPIReader(), m.GetEventRecorder(name), clock.RealClock{}
	agentConfig := etcdbackup.Config{Image: o.AgentImage, PullSecrets: o.Pods.PullSecrets, OmitUserIDs: o.Pods.OmitUserIDs}
	gatewayConfig := agentConfig
	gatewayConfig.Image = o.GatewayImage
	gateways := &etcdgateway.Reconciler{
		Client: cached, Direct: apiReader, Cache: cache, Recorder: recorder, Clock: clk, Config: gatewayConfig, Workers: o.Workers,
	}
	for _, controller := range []interface{ SetupWithManager(ctrl.Manager) error }{
		&etcdcluster.Reconciler{
			Client: cached, Direct: apiReader, Cache: cache, Recorder: recorder, Clock: clk, Workers: o.Workers,
		},
		&workload.Reconciler{
			Client: cached, Direct: apiReader, Cache: cache, Recorder: recorder, Clock: clk, Config: o.Pods, Workers: o.Workers,
		},
		&etcdbackup.Reconciler{
			Client: cached, Direct: apiReader, Cache: cache, Recorder: recorder, Clock: clk, Config: agentConfig, Workers: o.Workers,
		},
		&etcdmirror.Reconciler{
			Client: cached, Direct: apiReader, Cache: cache, Recorder: recorder, Clock: clk, Config: agentConfig,
			Images: o.Pods.Images, Workers: o.Workers,
		},
		&etcdrestore.Reconciler{
			Client: cached, Direct: apiReader, Recorder: recorder, Clock: clk, Config: agentConfig, Workers: o.Workers,
			Images: o.Pods.Images, RequireSecretLabel: o.RequireSecretLabel,
		},
		gateways,
		&etcdmigration.Reconciler{
			Client: cached, Direct: apiReader, Gateways: gateways, Recorder: recorder, Clock: clk, Config: agentConfig, Workers: o.Workers,
		},
		&etcdinspection.Reconciler{Client: cached, Direct: apiReader, Recorder: recorder, Clock: clk, Workers: o.Workers},
	} {
		err = errors.Join(err, controller.SetupWithManager(m))
	}
	if o.Sizer != nil {
		o.Sizer.Agents = cache
		err = errors.Join(err, o.Sizer.SetupWithManager(m))
	}
	return err
}
