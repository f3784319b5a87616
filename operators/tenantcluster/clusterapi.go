package tenantcluster

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/conditions"
	"github.com/metapilot/metapilot/operators/internal/status"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/clusterapi"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// Names from Cluster API's control plane contract, v1beta2.
const (
	clusterAPIPausedAnnotation = clusterapi.PausedAnnotation
	clusterAPINameLabel        = clusterapi.NameLabel
	clusterAPISecretType       = "cluster.x-k8s.io/secret"
	clusterAPIPausedCondition  = "Paused"
)

// pausedPollPeriod is how soon a Cluster that is no longer paused is noticed. Clusters are not watched, because their
// CRD need not exist.
const pausedPollPeriod = 15 * time.Second

// SetupClusterAPI registers the controller for the Clusters that own tenants. Unless manage is set, it only reports.
func SetupClusterAPI(m ctrl.Manager, workers int, manage bool) error {
	r := &clusterapi.Reconciler{Client: m.GetClient(), Direct: m.GetAPIReader(), Recorder: m.GetEventRecorder(Owner), Manage: manage}
	return r.SetupWithManager(m, workers)
}

// stopIfPaused ends the reconcile of a tenant that Cluster API has paused, and keeps its Paused condition current.
func (r *Reconciler) stopIfPaused(ctx context.Context, tc *v1alpha1.TenantCluster) (stop bool, _ reconcile.Result, _ error) {
	cause, err := r.pauseCause(ctx, tc)
	if err != nil {
		return true, reconcile.Result{}, err
	}
	condition := conditions.IsNot(clusterAPIPausedCondition, "NotPaused", "the tenant is reconciled")
	switch {
	case cause != "":
		condition = conditions.Is(clusterAPIPausedCondition, "Paused",
			"the tenant is not reconciled, and its other conditions are not updated, because "+cause)
	case clusterapi.Owner(tc) == nil && apimeta.FindStatusCondition(tc.Status.Conditions, clusterAPIPausedCondition) == nil:
		return false, reconcile.Result{}, nil
	}
	before := tc.DeepCopy()
	condition.ObservedGeneration = tc.Generation
	condition.LastTransitionTime = metav1.NewTime(r.Clock.Now().Truncate(time.Second))
	apimeta.SetStatusCondition(&tc.Status.Conditions, condition)
	if err := r.patchStatus(ctx, before, tc); err != nil {
		result, err := retry(err)
		return true, result, err
	}
	return cause != "", reconcile.Result{RequeueAfter: pausedPollPeriod}, nil
}

func (r *Reconciler) pauseCause(ctx context.Context, tc *v1alpha1.TenantCluster) (string, error) {
	if _, paused := tc.Annotations[clusterAPIPausedAnnotation]; paused {
		return "it has the annotation " + clusterAPIPausedAnnotation, nil
	}
	owner := clusterapi.Owner(tc)
	if owner == nil {
		return "", nil
	}
	cluster := &unstructured.Unstructured{}
	cluster.SetGroupVersionKind(schema.FromAPIVersionAndKind(owner.APIVersion, owner.Kind))
	switch err := r.Direct.Get(ctx, client.ObjectKey{Namespace: tc.Namespace, Name: owner.Name}, cluster); {
	case apierrors.IsNotFound(err), apimeta.IsNoMatchError(err):
		return "", nil
	case err != nil:
		return "", fmt.Errorf("reading Cluster %s: %w", owner.Name, err)
	}
	if paused, _, _ := unstructured.NestedBool(cluster.Object, "spec", "paused"); paused {
		return "Cluster " + owner.Name + " has spec.paused", nil
	}
	return "", nil
}

// withheldKey stands for the CA's key, which stays in the tenant's namespace. The kubeadm bootstrap provider demands one
// that is not empty, but does not use it for a worker.
const withheldKey = "# Metapilot does not publish the key of a tenant's CA.\n"

// publishClusterSecrets maintains the Secrets that Cluster API looks up by the Cluster's name. The CA Secret has the
// trust bundle, whose hashes a worker needs to join.
func (r *Reconciler) publishClusterSecrets(ctx context.Context, tc *v1alpha1.TenantCluster, v *vault, _ plan.Plan) (bool, error) {
	owner := clusterapi.Owner(tc)
	if owner == nil {
		return false, nil
	}
	var problem error
	if serving := v.secrets[plan.APIServer]; serving != nil {
		problem = r.writeClusterSecret(ctx, tc, owner.Name, owner.Name+"-ca",
			map[string][]byte{certKey: serving.Data[caKey], keyKey: []byte(withheldKey)})
	}
	if admin := v.secrets[plan.Admin]; admin != nil && owner.Name != tc.Name { // Otherwise it is the tenant's own.
		problem = errors.Join(problem, r.writeClusterSecret(ctx, tc, owner.Name, plan.KubeconfigSecret(owner.Name),
			map[string][]byte{kubeconfigKey: admin.Data[kubeconfigKey]}))
	}
	return false, problem
}

// writeClusterSecret never overwrites a Secret that the tenant does not own. It is garbage-collected with the tenant.
func (r *Reconciler) writeClusterSecret(
	ctx context.Context, tc *v1alpha1.TenantCluster, cluster, name string, data map[string][]byte,
) error {
	secret, at := &corev1.Secret{}, client.ObjectKey{Namespace: tc.Namespace, Name: name}
	err := r.Client.Get(ctx, at, secret)
	if apierrors.IsNotFound(err) { // The cache has only Secrets with a tenant's labels.
		err = r.Direct.Get(ctx, at, secret)
	}
	ownedByTenant := func(o metav1.OwnerReference) bool { return o.Kind == "TenantCluster" && o.Name == tc.Name }
	switch {
	case client.IgnoreNotFound(err) != nil:
		return fmt.Errorf("reading Secret %s: %w", at, err)
	case err == nil && !slices.ContainsFunc(secret.OwnerReferences, ownedByTenant):
		return fmt.Errorf("the Secret %s, which Cluster %s needs, exists and is not this tenant's; "+
			"rename the Cluster, or delete the Secret if no cluster uses it",
			at, cluster)
	}
	before := secret.DeepCopy()
	secret.Namespace, secret.Name, secret.Type, secret.Data = at.Namespace, name, clusterAPISecretType, data
	secret.OwnerReferences = []metav1.OwnerReference{{
		APIVersion: v1alpha1.GroupVersion.String(), Kind: "TenantCluster", Name: tc.Name, UID: tc.UID,
	}}
	marks := metav1.ObjectMeta{Labels: map[string]string{clusterAPINameLabel: cluster}, Annotations: plan.KeepAnnotations()}
	maps.Copy(marks.Labels, plan.Labels(tc))
	identify(secret, &corev1.Secret{ObjectMeta: marks})
	switch {
	case err != nil:
		err = r.Client.Create(ctx, secret, client.FieldOwner(Owner))
	case !equality.Semantic.DeepEqual(before, secret):
		err = r.Client.Update(ctx, secret, client.FieldOwner(Owner))
	}
	if status.IgnoreConflict(err) != nil {
		return fmt.Errorf("writing Secret %s: %w", at, err)
	}
	return nil
}
