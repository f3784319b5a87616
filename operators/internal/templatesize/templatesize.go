// Package templatesize gives the controllers of etcd gateways and backup agents the size for their pod templates.
//
// No admission policy sizes these pods. The Sizer resizes them in place, and stores a size for the template only when
// they have to be replaced anyway.
package templatesize

import (
	"context"
	"maps"

	corev1 "k8s.io/api/core/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/auxiliary"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// Of returns the size for a component's pod template. The tenant is nil for a standalone etcd cluster.
func Of(
	ctx context.Context, reader client.Reader, t *v1alpha1.TenantCluster, c auxiliary.Component,
	initial corev1.ResourceRequirements,
) (corev1.ResourceRequirements, error) {
	if t == nil {
		return initial, nil
	}
	if _, hasSize := t.Spec.Sizing.Auxiliary.Lookup(c.Name); !hasSize {
		return initial, nil
	}
	var ns corev1.Namespace
	if err := reader.Get(ctx, client.ObjectKey{Name: plan.Namespace(t)}, &ns); err != nil {
		return initial, err
	}
	if stored, found := plan.ReadStoredSizes(ns.Annotations)[c.Name]; found {
		return auxiliary.KeepInitialLimit(stored.Size.Requirements(), initial), nil
	}
	return c.Size(t, initial), nil
}

// Set copies the requests and limits in size to a container. Resources that size does not list are kept.
func Set(container *corev1.Container, size corev1.ResourceRequirements) {
	maps.Copy(container.Resources.Requests, size.Requests)
	maps.Copy(container.Resources.Limits, size.Limits)
}

// Watch enqueues the requests for each EtcdCluster of a tenant whose stored sizes have changed.
func Watch(
	b *builder.Builder, reader client.Reader, requests func(context.Context, client.ObjectKey) []reconcile.Request,
) *builder.Builder {
	ofNamespace := func(ctx context.Context, ns client.Object) (all []reconcile.Request) {
		var t v1alpha1.TenantCluster
		key := client.ObjectKey{Namespace: ns.GetLabels()[v1alpha1.FleetLabel], Name: ns.GetLabels()[v1alpha1.TenantLabel]}
		if err := reader.Get(ctx, key, &t); client.IgnoreNotFound(err) != nil {
			ctrl.LoggerFrom(ctx).Error(err, "Failed to read the TenantCluster of a namespace")
		} else if err == nil {
			for _, name := range plan.EtcdClusterNames(&t) {
				all = append(all, requests(ctx, client.ObjectKey{Namespace: t.Namespace, Name: name})...)
			}
		}
		return all
	}
	skipCreates := predicate.Funcs{CreateFunc: func(event.CreateEvent) bool { return false }}
	return b.Watches(&corev1.Namespace{}, handler.EnqueueRequestsFromMapFunc(ofNamespace),
		builder.WithPredicates(skipCreates, predicate.AnnotationChangedPredicate{}))
}
