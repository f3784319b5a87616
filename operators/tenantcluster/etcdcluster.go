package tenantcluster

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/etcd/etcdnames"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/related"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// createEtcdCluster never updates: the rest of the spec is the user's.
func (r *Reconciler) createEtcdCluster(ctx context.Context, cluster *v1alpha1.EtcdCluster) error {
	if cluster == nil {
		return nil
	}
	if err := r.Client.Create(ctx, cluster, client.FieldOwner(Owner)); client.IgnoreAlreadyExists(err) != nil {
		return fmt.Errorf("creating EtcdCluster %s: %w", client.ObjectKeyFromObject(cluster), err)
	}
	return nil
}

// removeEtcdClusters deletes the tenant's EtcdClusters, and names one that is still there.
func (r *Reconciler) removeEtcdClusters(ctx context.Context, tc *v1alpha1.TenantCluster) (left string, problem error) {
	for _, resource := range related.EtcdResources() {
		cluster, err := related.EtcdCluster(ctx, r.Direct, tc, resource)
		if cluster != nil && cluster.TenantName() == tc.Name {
			if len(cluster.Finalizers) > 0 {
				left = "EtcdCluster " + cluster.Name
			}
			err = client.IgnoreNotFound(r.Client.Delete(ctx, cluster, client.Preconditions{UID: &cluster.UID}))
		}
		problem = errors.Join(problem, err)
	}
	return left, problem
}

func bootstrapKey(names etcdnames.Cluster) client.ObjectKey {
	return client.ObjectKey{Namespace: names.Namespace, Name: names.BootstrapConfigMap()}
}

// observeBootstrap bypasses the cache while the ConfigMap's absence would let etcd or its first client be created.
func (r *Reconciler) observeBootstrap(ctx context.Context, obs *plan.Observed) error {
	var reader client.Reader = r.Client
	if _, hasClients := obs.Deployments[plan.APIServer]; !hasClients || obs.Etcd.Spec == nil {
		reader = r.Direct
	}
	err := reader.Get(ctx, bootstrapKey(plan.EtcdNames(*obs)), &corev1.ConfigMap{})
	obs.BootstrapExists = err == nil
	return client.IgnoreNotFound(err)
}

// setBootstrap writes or deletes the bootstrap ConfigMap.
func (r *Reconciler) setBootstrap(ctx context.Context, tc *v1alpha1.TenantCluster, p plan.Plan) error {
	return r.setEtcdBootstrap(ctx, tc, plan.EtcdSteps{Bootstrap: p.Bootstrap, EndBootstrap: p.EndBootstrap})
}

func (r *Reconciler) setEtcdBootstrap(ctx context.Context, tc *v1alpha1.TenantCluster, p plan.EtcdSteps) error {
	if key := bootstrapKey(etcdnames.ForTenantComponent(plan.Namespace(tc), p.Resource.Component())); p.EndBootstrap {
		configMap := &corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: key.Namespace, Name: key.Name}}
		return client.IgnoreNotFound(r.Client.Delete(ctx, configMap))
	}
	if p.Bootstrap == nil {
		return nil
	}
	// The identity is stored before the ConfigMap is deleted, but the cache may show only the deletion so far.
	current := &v1alpha1.TenantCluster{}
	if err := r.Direct.Get(ctx, client.ObjectKeyFromObject(tc), current); err != nil {
		return err
	}
	if current.UID != tc.UID || !plan.MayBootstrap(current, p.Resource) {
		resource := v1alpha1.GroupVersion.WithResource("tenantclusters").GroupResource()
		return apierrors.NewConflict(resource, tc.Name, errStaleTenant)
	}
	_, err := r.meta().ApplyAll(ctx, []metav1.Object{p.Bootstrap})
	return err
}

var errStaleTenant = errors.New("it has been initialized meanwhile")

// observeClaims reads etcd's claims, which are not cached, while a member is down or the tenant is being adopted. It
// also protects them against pruning, which the immutable claim template of an older StatefulSet does not.
func (r *Reconciler) observeClaims(ctx context.Context, obs *plan.Observed) error {
	tc := obs.Tenant
	allReady := len(obs.EtcdPods) > 0 && !slices.ContainsFunc(obs.EtcdPods, func(p etcdset.Pod) bool { return !p.Ready })
	if !plan.HasHadData(tc) || allReady && obs.Etcd.Spec != nil && tc.Status.Identity != nil {
		return nil
	}
	names := plan.EtcdNames(*obs)
	var list corev1.PersistentVolumeClaimList
	if err := r.Direct.List(ctx, &list, client.InNamespace(names.Namespace)); err != nil {
		return err
	}
	obs.Claims = &plan.Claims{}
	for i := range list.Items {
		claim := &list.Items[i]
		ordinal, ours := names.Ordinal(strings.TrimPrefix(claim.Name, etcdnames.DataVolume+"-"))
		if ours && ordinal < etcdnames.MaxMembers {
			obs.Claims.Add(ordinal, claim.CreationTimestamp.Time)
			r.protectClaim(ctx, claim)
		}
	}
	return nil
}

func (r *Reconciler) protectClaim(ctx context.Context, claim *corev1.PersistentVolumeClaim) {
	before := claim.DeepCopy()
	for key, value := range plan.KeepAnnotations() {
		metav1.SetMetaDataAnnotation(&claim.ObjectMeta, key, value)
	}
	if maps.Equal(before.Annotations, claim.Annotations) {
		return
	}
	err := r.Client.Patch(ctx, claim, client.MergeFrom(before), client.FieldOwner(Owner))
	if client.IgnoreNotFound(err) != nil { // It must not hold up repairs.
		ctrl.LoggerFrom(ctx).Error(err, "Failed to annotate a claim against pruning", "claim", client.ObjectKeyFromObject(claim))
	}
}
