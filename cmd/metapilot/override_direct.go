package main

import (
	"context"
	"fmt"
	"io"
	"slices"

	apimeta "k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler"
	"github.com/metapilot/metapilot/scaler/actuator"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/plan"
)

// writeDirectly raises spec.sizing of the tenant to an override. It writes as the cluster-scaler's field manager, so
// that the scaler continues from that size when it is back, and does not yield to another writer.
func writeDirectly(ctx context.Context, out io.Writer, c client.Client, cs *v1alpha1.ClusterScaler, o *v1alpha1.SizeOverride) error {
	key := client.ObjectKey{Namespace: cs.Namespace, Name: scaler.TenantOf(cs)}
	tenant := actuator.Tenant{Client: c, Live: c}
	var tc v1alpha1.TenantCluster
	if err := c.Get(ctx, key, &tc); err != nil {
		return fmt.Errorf("reading TenantCluster %s: %w", key, err)
	}
	i := slices.IndexFunc(tc.Status.Sizes, func(s v1alpha1.ComponentSize) bool { return s.Name == o.Name })
	if i < 0 || !sizesAreCurrent(&tc) {
		return fmt.Errorf("the master-operator has not reported the current size of %s yet; retry, or run metapilot doctor", o.Name)
	}
	size := plan.SizeOf(tc.Status.Sizes[i].Size)
	floor := plan.SizeOf(v1alpha1.Size{Requests: v1alpha1.Quantities{CPU: o.CPU, Memory: o.Memory}}).Requests
	for _, r := range [...]model.Resource{model.CPU, model.Memory} {
		if floor.Of(r) > size.Steered(r) {
			size = size.With(r, floor.Of(r), 0)
		}
	}
	change := actuator.Change{Resources: new(plan.ResourcesOf(size))}
	if _, err := tenant.Apply(ctx, tenant.Read(ctx, key), o.Name, change); err != nil {
		return err
	}
	fmt.Fprintf(out, "Written to the TenantCluster, without a ScalingRecord or a quota check: %s\n", formatSize(plan.InAPI(size)))
	return nil
}

// sizesAreCurrent reports whether status.sizes reflects the current spec. During a rollout, status.observedGeneration
// lags behind, but the SizeApplied condition does not.
func sizesAreCurrent(tc *v1alpha1.TenantCluster) bool {
	applied := apimeta.FindStatusCondition(tc.Status.Conditions, v1alpha1.SizeAppliedCondition)
	return tc.Status.ObservedGeneration == tc.Generation || applied != nil && applied.ObservedGeneration == tc.Generation
}
