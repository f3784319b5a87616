package workload

import (
	"context"
	"fmt"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/controllerutil"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// finalizer is only on clusters whose data is to be deleted. Garbage collection removes the rest of any cluster.
const finalizer = "metapilot.io/delete-etcd-data"

const deletionInterval = 2 * time.Second

func deletesData(ec *v1alpha1.EtcdCluster) bool {
	return ec.Spec.Managed.DeletionPolicy == v1alpha1.DeletionPolicyDelete
}

func (r *Reconciler) setFinalizer(ctx context.Context, ec *v1alpha1.EtcdCluster, wanted bool) error {
	if controllerutil.ContainsFinalizer(ec, finalizer) == wanted {
		return nil
	}
	patch := client.MergeFromWithOptions(ec.DeepCopy(), client.MergeFromWithOptimisticLock{})
	if wanted {
		controllerutil.AddFinalizer(ec, finalizer)
	} else {
		controllerutil.RemoveFinalizer(ec, finalizer)
	}
	return r.Client.Patch(ctx, ec, patch, client.FieldOwner(fieldManager))
}

// finalize deletes all objects of the cluster and waits until they are gone, so that a new cluster of the same name
// finds nothing to adopt.
func (r *Reconciler) finalize(ctx context.Context, ec *v1alpha1.EtcdCluster) (reconcile.Result, error) {
	if deletesData(ec) && controllerutil.ContainsFinalizer(ec, finalizer) {
		s, err := r.readObjects(ctx, ec)
		if err != nil {
			return reconcile.Result{}, err
		}
		if err := r.deleteAll(ctx, s.objects); err != nil {
			return reconcile.Result{}, err
		}
		if len(s.objects) > 0 {
			return reconcile.Result{RequeueAfter: deletionInterval}, nil
		}
	}
	return reconcile.Result{}, client.IgnoreNotFound(r.setFinalizer(ctx, ec, false))
}

func (r *Reconciler) deleteAll(ctx context.Context, objects []client.Object) error {
	for _, o := range objects {
		if !o.GetDeletionTimestamp().IsZero() {
			continue
		}
		if err := r.Client.Delete(ctx, o, client.Preconditions{UID: new(o.GetUID())}); client.IgnoreNotFound(err) != nil {
			return fmt.Errorf("deleting %s: %w", o.GetName(), err)
		}
	}
	return nil
}
