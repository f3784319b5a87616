package tenantcluster

import (
	"context"
	"fmt"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

const (
	removePeriod = time.Second
	// namespacePeriod is longer, because the end of a namespace is seen by its watch.
	namespacePeriod = 10 * time.Second
	namespacePrefix = "namespace "
	// podGraceSeconds is short, because a deleted tenant has no clients to drain.
	podGraceSeconds = int64(1)
	page            = int64(500)
)

// remove applies the deletion policy, and lets the TenantCluster go when nothing is left: objects, pods, volumes.
func (r *Reconciler) remove(ctx context.Context, tc *v1alpha1.TenantCluster) (reconcile.Result, error) {
	if !controllerutil.ContainsFinalizer(tc, Finalizer) {
		return reconcile.Result{}, nil
	}
	left, err := r.deleteResources(ctx, tc)
	if err != nil {
		return reconcile.Result{}, fmt.Errorf("deleting the tenant: %w", err)
	}
	if strings.HasPrefix(left, namespacePrefix) {
		return reconcile.Result{RequeueAfter: namespacePeriod}, r.reportDeleting(ctx, tc, left)
	}
	if left != "" {
		return reconcile.Result{RequeueAfter: removePeriod}, r.reportDeleting(ctx, tc, left)
	}
	forget(client.ObjectKeyFromObject(tc))
	r.writes.Forget(plan.Namespace(tc))
	before := tc.DeepCopy()
	controllerutil.RemoveFinalizer(tc, Finalizer)
	return reconcile.Result{}, client.IgnoreNotFound(r.Client.Patch(ctx, tc, client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{})))
}

// deleteResources returns a description of what remains, or "". It never touches a namespace of another owner.
func (r *Reconciler) deleteResources(ctx context.Context, tc *v1alpha1.TenantCluster) (string, error) {
	if left, err := r.removeEtcdClusters(ctx, tc); left != "" || err != nil {
		return left, err
	}
	namespace := plan.Namespace(tc)
	state, err := r.namespaceState(ctx, r.Direct, tc, namespace)
	if err != nil {
		return "", err
	}
	switch {
	case tc.Spec.DeletionPolicy == v1alpha1.DeletionPolicyRetain && state == plan.NamespaceOwned:
		return "", r.removeKeepFinalizers(ctx, namespace)
	case tc.Spec.DeletionPolicy == v1alpha1.DeletionPolicyRetain:
		return "", nil
	}
	if err := r.removeFleetSecrets(ctx, tc); err != nil || state == plan.NamespaceForeign {
		return "", err
	}
	if state == plan.NamespaceMissing {
		return r.volumesLeft(ctx, namespace)
	}
	if err := r.removeKeepFinalizers(ctx, namespace); err != nil {
		return "", err
	}
	return r.clearNamespace(ctx, namespace)
}

// removeFleetSecrets deletes the tenant's Secrets next to the TenantCluster.
func (r *Reconciler) removeFleetSecrets(ctx context.Context, tc *v1alpha1.TenantCluster) error {
	kubeconfig, err := r.ownKubeconfig(ctx, tc)
	if err == nil && kubeconfig != nil {
		err = r.drop(ctx, kubeconfig)
	}
	if err != nil {
		return err
	}
	return r.discardRestored(ctx, tc)
}

// removeKeepFinalizers lets a namespace be deleted without the operator. The Secrets stay.
func (r *Reconciler) removeKeepFinalizers(ctx context.Context, namespace string) error {
	var secrets corev1.SecretList
	if err := r.Direct.List(ctx, &secrets, client.InNamespace(namespace)); err != nil {
		return err
	}
	for i := range secrets.Items {
		if s := &secrets.Items[i]; controllerutil.RemoveFinalizer(s, keepFinalizer) {
			if err := r.Client.Update(ctx, s); client.IgnoreNotFound(err) != nil {
				return fmt.Errorf("removing the finalizer from Secret %s: %w", client.ObjectKeyFromObject(s), err)
			}
		}
	}
	return nil
}

func (r *Reconciler) clearNamespace(ctx context.Context, name string) (string, error) {
	ns := &corev1.Namespace{}
	if err := r.Direct.Get(ctx, client.ObjectKey{Name: name}, ns); err != nil {
		return namespacePrefix + name, client.IgnoreNotFound(err)
	}
	if ns.DeletionTimestamp.IsZero() {
		if err := r.Client.Delete(ctx, ns); err != nil {
			return "", client.IgnoreNotFound(err)
		}
	}
	grace := podGraceSeconds
	err := r.Client.DeleteAllOf(ctx, &corev1.Pod{}, client.InNamespace(name), &client.DeleteAllOfOptions{
		DeleteOptions: client.DeleteOptions{GracePeriodSeconds: &grace},
	})
	return namespacePrefix + name, err
}

// volumesLeft names a volume of the tenant that is still to be deleted. It ignores volumes whose policy is Retain.
func (r *Reconciler) volumesLeft(ctx context.Context, namespace string) (string, error) {
	var list corev1.PersistentVolumeList
	options := []client.ListOption{client.Limit(page)}
	for {
		if err := r.Direct.List(ctx, &list, options...); err != nil {
			return "", err
		}
		for _, v := range list.Items {
			if c := v.Spec.ClaimRef; c != nil && c.Namespace == namespace && v.Spec.PersistentVolumeReclaimPolicy == corev1.PersistentVolumeReclaimDelete {
				return "PersistentVolume " + v.Name, nil
			}
		}
		if list.Continue == "" {
			return "", nil
		}
		options = []client.ListOption{client.Limit(page), client.Continue(list.Continue)}
	}
}
