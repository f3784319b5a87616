package main

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/tools/events"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/shard"
	"github.com/metapilot/metapilot/internal/credentials/tenanttrust"
	"github.com/metapilot/metapilot/scaler/actuator"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/source"
	"github.com/metapilot/metapilot/scaler/source/probes"
)

// prober returns the source that probes the API servers of this shard's tenants, or nil if probes are disabled.
func (b *sourceBuilder) prober() (source.Source, error) {
	if b.probes.Period == 0 {
		return nil, nil
	}
	tenants := func(ctx context.Context, visit func(*v1alpha1.TenantCluster)) error {
		return eachProbedTenant(ctx, b.cluster.GetCache(), visit)
	}
	return probes.New(tenants, b.cluster.GetAPIReader(), clock.RealClock{}, b.probes, b.outageReporter(b.recorder)), nil
}

// eachProbedTenant calls visit for each tenant of this shard. It skips a tenant whose status.namespace names a
// namespace that does not belong to it, because a probe uses the credentials in that namespace.
func eachProbedTenant(ctx context.Context, cache client.Reader, visit func(*v1alpha1.TenantCluster)) error {
	var list v1alpha1.TenantClusterList
	if err := cache.List(ctx, &list, client.UnsafeDisableDeepCopy); err != nil {
		return err
	}
	for i := range list.Items {
		tc := &list.Items[i]
		if namespace, err := tenanttrust.Namespace(ctx, cache, tc); err != nil || namespace == "" {
			continue
		}
		// Enter keeps the tenant in this shard until release. After a failover, it waits until ownership is known.
		if release, owned := shard.From(ctx).Enter(ctx, client.ObjectKeyFromObject(tc)); owned {
			visit(tc)
			release()
		}
	}
	return nil
}

// outageReporter returns a callback that emits an event when failing probes suspend scale-down, and one when it
// resumes. Each shard decides that for its own tenants.
func (o *options) outageReporter(recorder events.EventRecorder) func(model.Fleet) {
	lease, prefix, scope := o.Lease(actuator.Owner), "", "fleet-wide"
	if s := o.Shard(); s != nil {
		lease, prefix, scope = o.Lease(s.LeaseName()), "shard "+s.LeaseName()+": ", "in shard "+s.LeaseName()
	}
	return func(probeSummary model.Fleet) {
		if probeSummary.Outage {
			recorder.Eventf(lease, nil, corev1.EventTypeWarning, "FleetStopped", "Scale", "%s%s", prefix, probeSummary.ScaleDownBlockedReason())
			return
		}
		recorder.Eventf(lease, nil, corev1.EventTypeNormal, "FleetGoesOn", "Scale",
			"scale-down resumed %s: API probes are failing for %d of %d tenants", scope, probeSummary.Failing, probeSummary.Tenants)
	}
}
