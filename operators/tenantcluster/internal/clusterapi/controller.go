// Package clusterapi keeps the workers of a Cluster API Cluster working with its tenant: they must join at the tenant's
// endpoint, and be added and remediated while the tenant's upgrade waits.
package clusterapi

import (
	"context"
	"errors"
	"fmt"
	"time"

	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/tools/events"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/backoff"
	"github.com/metapilot/metapilot/internal/controller/shard"
	"github.com/metapilot/metapilot/operators/internal/watches"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/metacluster"
)

// Names from Cluster API's contracts.
const (
	NameLabel        = "cluster.x-k8s.io/cluster-name"
	PausedAnnotation = "cluster.x-k8s.io/paused"
)

// Cluster API's objects are polled, because their CRDs need not exist.
const (
	activePeriod = 15 * time.Second
	steadyPeriod = 5 * time.Minute
)

var groupVersion = schema.GroupVersion{Group: "cluster.x-k8s.io", Version: "v1beta2"}

// Owner is the reference that Cluster API sets on the object in a Cluster's controlPlaneRef; nil without one.
func Owner(tc *v1alpha1.TenantCluster) *metav1.OwnerReference {
	for i, owner := range tc.OwnerReferences {
		if gvk := schema.FromAPIVersionAndKind(owner.APIVersion, owner.Kind); gvk.Group == groupVersion.Group && gvk.Kind == "Cluster" {
			return &tc.OwnerReferences[i]
		}
	}
	return nil
}

// Reconciler writes the condition ClusterEndpointMatches. It sends no request for a tenant without a Cluster.
type Reconciler struct {
	Client   client.Client // reads come from the cache
	Direct   client.Reader
	Recorder events.EventRecorder
	// Manage allows the controller to read and patch MachineSets and infrastructure clusters.
	Manage bool
}

// SetupWithManager registers the controller.
func (r *Reconciler) SetupWithManager(m ctrl.Manager, workers int) error {
	inputs := func(tc *v1alpha1.TenantCluster) any { return []any{tc.Generation, upgradeWaits(tc), Owner(tc) == nil} }
	gate := &shard.Gate{}
	return ctrl.NewControllerManagedBy(m).Named("clusterapi").
		For(&v1alpha1.TenantCluster{}, watches.OnChange(inputs)).
		WatchesRawSource(gate).
		WithOptions(backoff.Options(workers)).
		Complete(gate.Wrap(r))
}

// Reconcile handles the Cluster of one tenant.
func (r *Reconciler) Reconcile(ctx context.Context, request reconcile.Request) (reconcile.Result, error) {
	tc := &v1alpha1.TenantCluster{}
	if err := r.Client.Get(ctx, request.NamespacedName, tc); err != nil || !tc.DeletionTimestamp.IsZero() {
		return reconcile.Result{}, client.IgnoreNotFound(err)
	}
	owned := []string{endpointCondition}
	if Owner(tc) == nil {
		return reconcile.Result{}, r.meta().WriteConditions(ctx, r.Recorder, tc, owned)
	}
	cluster, err := r.activeCluster(ctx, tc)
	if err != nil {
		return reconcile.Result{}, err
	}
	if cluster == nil {
		return reconcile.Result{RequeueAfter: activePeriod}, nil
	}
	condition := r.syncEndpoint(ctx, tc, cluster)
	condition.ObservedGeneration = tc.Generation
	err = r.syncMachineSets(ctx, tc, cluster.GetName())
	if err := errors.Join(err, r.meta().WriteConditions(ctx, r.Recorder, tc, owned, condition)); err != nil {
		return reconcile.Result{}, err
	}
	if condition.Status != metav1.ConditionTrue || upgradeWaits(tc) {
		return reconcile.Result{RequeueAfter: activePeriod}, nil
	}
	return reconcile.Result{RequeueAfter: steadyPeriod}, nil
}

// activeCluster returns nil if the Cluster is gone or paused, or does not name the tenant as its control plane. The
// owner reference alone proves nothing, because a tenant's author can write it.
func (r *Reconciler) activeCluster(ctx context.Context, tc *v1alpha1.TenantCluster) (*unstructured.Unstructured, error) {
	cluster, paused, err := readCluster(ctx, r.Direct, tc, groupVersion.String())
	if err != nil {
		return nil, err
	}
	ref, _, _ := unstructured.NestedStringMap(cluster.Object, "spec", "controlPlaneRef")
	if ref["apiGroup"] != v1alpha1.GroupVersion.Group || ref["kind"] != "TenantCluster" || ref["name"] != tc.Name {
		return nil, nil
	}
	if paused || metav1.HasAnnotation(tc.ObjectMeta, PausedAnnotation) {
		return nil, nil
	}
	return cluster, nil
}

// PauseCause returns why Cluster API has paused the tenant; "" if it has not.
func PauseCause(ctx context.Context, apiReader client.Reader, tc *v1alpha1.TenantCluster) (string, error) {
	if _, paused := tc.Annotations[PausedAnnotation]; paused {
		return "it has the annotation " + PausedAnnotation, nil
	}
	owner := Owner(tc)
	if owner == nil {
		return "", nil
	}
	if _, paused, err := readCluster(ctx, apiReader, tc, owner.APIVersion); !paused {
		return "", err
	}
	return "Cluster " + owner.Name + " has spec.paused", nil
}

// readCluster reads the tenant's owner, which is empty if it or its CRD does not exist.
func readCluster(
	ctx context.Context, apiReader client.Reader, tc *v1alpha1.TenantCluster, apiVersion string,
) (cluster *unstructured.Unstructured, paused bool, _ error) {
	cluster, name := &unstructured.Unstructured{}, Owner(tc).Name
	cluster.SetGroupVersionKind(schema.FromAPIVersionAndKind(apiVersion, "Cluster"))
	err := apiReader.Get(ctx, client.ObjectKey{Namespace: tc.Namespace, Name: name}, cluster)
	if client.IgnoreNotFound(err) != nil && !apimeta.IsNoMatchError(err) {
		return nil, false, fmt.Errorf("reading Cluster %s: %w", name, err)
	}
	paused, _, _ = unstructured.NestedBool(cluster.Object, "spec", "paused")
	return cluster, paused, nil
}

func (r *Reconciler) meta() metacluster.Client {
	return metacluster.Client{Client: r.Client, Direct: r.Direct}
}
