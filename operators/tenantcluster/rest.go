package tenantcluster

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/prober"
	"github.com/metapilot/metapilot/internal/sizing/podresize"
	tenantinfo "github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// How often a tenant at rest is checked. A plan that waits longer than checkPeriod is at rest.
const checkPeriod, hibernatedCheckPeriod = 30 * time.Second, 5 * time.Minute

// rest has the prober check what no watch reports. The next reconcile is at the deadline, unless something changes.
func (r *Reconciler) rest(ctx context.Context, obs *plan.Observed, deadline time.Duration) reconcile.Result {
	key, serving, expected := client.ObjectKeyFromObject(obs.Tenant), obs.Function.Asked, unwatchedDigest(obs)
	period := checkPeriod
	if !serving {
		period = hibernatedCheckPeriod
	}
	result := prober.Rest(ctx, period, func(ctx context.Context) bool {
		now, err := r.observeUnwatched(ctx, key, serving)
		if err != nil || unwatchedDigest(now) != expected {
			return false
		}
		measure(now.Tenant, now.Function)
		return true
	})
	result.RequeueAfter = podresize.Sooner(result.RequeueAfter, deadline)
	return result
}

var errPaused = errors.New("the tenant is paused")

// observeUnwatched probes the tenant's API, and reads the objects that it refers to. The controller of its EtcdCluster
// probes the members.
func (r *Reconciler) observeUnwatched(ctx context.Context, key client.ObjectKey, serving bool) (*plan.Observed, error) {
	tc := &v1alpha1.TenantCluster{}
	if err := r.Client.Get(ctx, key, tc, client.UnsafeDisableDeepCopy); err != nil {
		return nil, err
	}
	if cause, err := r.pauseCause(ctx, tc); cause != "" || err != nil {
		return nil, errors.Join(errPaused, err)
	}
	obs := &plan.Observed{Now: r.Clock.Now(), Tenant: tc}
	v, err := r.open(ctx, tc)
	err = errors.Join(err, r.observePods(ctx, obs), r.observeSizing(ctx, obs), r.observePullSecrets(ctx, obs),
		r.observeFileSources(ctx, obs), r.observeUpgradePolicies(ctx, obs))
	if err != nil || !serving {
		return obs, err
	}
	obs.Function = r.probeAPI(ctx, tc, v)
	if obs.Function.Fault != "" {
		return obs, nil
	}
	obs.Function.Members = r.reportedSizes(ctx, tc)
	return obs, errors.Join(r.observeAPIGateways(ctx, obs, v), r.inspectWithin(ctx, obs, v, probeLimit))
}

// reportedSizes returns the database sizes in the status of the tenant's EtcdCluster.
func (r *Reconciler) reportedSizes(ctx context.Context, tc *v1alpha1.TenantCluster) (members []plan.Member) {
	cluster := &v1alpha1.EtcdCluster{}
	_ = r.Client.Get(ctx, client.ObjectKeyFromObject(tc), cluster, client.UnsafeDisableDeepCopy) // Its deletion is watched.
	for _, m := range cluster.Status.Members {
		members = append(members, plan.Member{DBSize: m.DBSizeBytes})
	}
	return members
}

// unwatchedDigest covers what observeUnwatched finds out, without the figures that change every time.
func unwatchedDigest(obs *plan.Observed) [sha256.Size]byte {
	f := obs.Function
	f.Members, f.Took, f.Findings.Started = nil, 0, time.Time{}
	gateways := map[string]plan.APIGatewayPod{} // The cache lists pods in any order.
	for _, pod := range obs.APIGateway.Pods {
		gateways[pod.Name] = pod
	}
	text, _ := json.Marshal([]any{ // These types always encode.
		plan.Serving(obs.Tenant.Status.Conditions), f, gateways, obs.Sizing, obs.PullSecrets, obs.Configuration.Sources,
		obs.Upgrade.WaitsFor, obs.Upgrade.PolicyTemplates, tenantinfo.EndpointReason(obs.Tenant),
	})
	return sha256.Sum256(text)
}
