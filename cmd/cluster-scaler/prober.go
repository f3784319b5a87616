package main

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/tools/events"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/actuator"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/source"
	"github.com/metapilot/metapilot/scaler/source/probes"
)

// prober asks tenants from outside.
func (w *wiring) prober() (source.Source, error) {
	if w.probes.Period == 0 {
		return nil, nil
	}
	tenants := func(ctx context.Context, take func(*v1alpha1.TenantCluster)) error {
		var list v1alpha1.TenantClusterList
		if err := w.cluster.GetCache().List(ctx, &list, client.UnsafeDisableDeepCopy); err != nil {
			return err
		}
		for i := range list.Items {
			take(&list.Items[i])
		}
		return nil
	}
	return probes.New(tenants, w.cluster.GetAPIReader(), clock.RealClock{}, w.probes, w.outage(w.recorder)), nil
}

// outage tells once that nothing is made smaller in the whole fleet, and once that it goes on.
func (o *options) outage(recorder events.EventRecorder) func(model.Fleet) {
	lease := o.Lease(actuator.Owner)
	return func(f model.Fleet) {
		if f.Outage {
			recorder.Eventf(lease, nil, corev1.EventTypeWarning, "FleetStopped", "Scale", "%s", f.Stopped())
			return
		}
		recorder.Eventf(lease, nil, corev1.EventTypeNormal, "FleetGoesOn", "Scale",
			"scale-down resumed fleet-wide: API probes are failing for %d of %d tenants", f.Failing, f.Tenants)
	}
}
