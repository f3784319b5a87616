// Package metacluster has the reads and writes in the meta cluster that the parts of the tenant controller share.
package metacluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	fluxmeta "github.com/fluxcd/pkg/apis/meta"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	networkingv1 "k8s.io/api/networking/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/internal/apply"
	"github.com/metapilot/metapilot/operators/internal/status"
	"github.com/metapilot/metapilot/operators/tenantcluster/plan"
)

// Owner is the controller's name: in field management, events and metrics.
const Owner = "master-operator"

// Client reads from the cache. Its field Direct reads from the API server.
type Client struct {
	client.Client
	Direct client.Reader
	// History has the earlier results of ApplyAll. It may be nil.
	History *apply.History
	// Indexed is true if the cache has the indexes of package namespaces.
	Indexed bool
}

// ListShared reads a namespace's objects from the cache without copying them. The caller must not modify them.
func (c Client) ListShared(ctx context.Context, namespace string, lists ...client.ObjectList) error {
	for _, list := range lists {
		if err := c.List(ctx, list, client.InNamespace(namespace), client.UnsafeDisableDeepCopy); err != nil {
			return err
		}
	}
	return nil
}

// ActiveBackups lists the tenant's EtcdBackups. Those from a cache must not be modified.
func ActiveBackups(ctx context.Context, reader client.Reader, tc *v1alpha1.TenantCluster) ([]v1alpha1.EtcdBackup, error) {
	var list v1alpha1.EtcdBackupList
	if err := reader.List(ctx, &list, client.InNamespace(tc.Namespace), client.UnsafeDisableDeepCopy); err != nil {
		return nil, fmt.Errorf("listing EtcdBackups: %w", err)
	}
	return plan.ActiveBackups(tc, list.Items), nil
}

// PatchLocked stores the changes from before to after. It fails with a conflict if the object has changed meanwhile.
func (c Client) PatchLocked(ctx context.Context, before, after client.Object) error {
	patch := client.MergeFromWithOptions(before, client.MergeFromWithOptimisticLock{})
	return c.Patch(ctx, after, patch, client.FieldOwner(Owner))
}

// WriteConditions sets the conditions whose types are listed in owned, and removes owned types that are not given. It
// emits a warning event for each condition that has become False.
func (c Client) WriteConditions(
	ctx context.Context, recorder events.EventRecorder, tc *v1alpha1.TenantCluster, owned []string, all ...metav1.Condition,
) error {
	after := tc
	err := status.Merge(ctx, c.Client, c.Direct, tc, func(latest *v1alpha1.TenantCluster) {
		after = latest
		for _, conditionType := range owned {
			if condition := apimeta.FindStatusCondition(all, conditionType); condition != nil {
				apimeta.SetStatusCondition(&latest.Status.Conditions, *condition)
			} else {
				apimeta.RemoveStatusCondition(&latest.Status.Conditions, conditionType)
			}
		}
	})
	for _, conditionType := range owned {
		if err == nil && apimeta.IsStatusConditionFalse(all, conditionType) {
			status.Announce(recorder, tc, after, conditionType, corev1.EventTypeWarning)
		}
	}
	return err
}

// Annotate sets one annotation of an object, if that exists.
func (c Client) Annotate(ctx context.Context, object client.Object, key, value string) error {
	patch, err := json.Marshal(map[string]any{"metadata": map[string]any{"annotations": map[string]string{key: value}}})
	if err != nil {
		return err
	}
	return client.IgnoreNotFound(c.Patch(ctx, object, client.RawPatch(types.MergePatchType, patch), client.FieldOwner(Owner)))
}

// RequestSnapshot asks an EtcdBackup for a snapshot, if it exists.
func (c Client) RequestSnapshot(ctx context.Context, namespace, name, request string) error {
	backup := &v1alpha1.EtcdBackup{Namespace: namespace, Name: name}
	if err := c.Annotate(ctx, backup, fluxmeta.ReconcileRequestAnnotation, request); err != nil {
		return fmt.Errorf("requesting a snapshot from EtcdBackup %s: %w", name, err)
	}
	return nil
}

// ApplyAll applies objects in order, despite errors. A failed NetworkPolicy skips later ones, such as the default deny.
func (c Client) ApplyAll(ctx context.Context, objects []metav1.Object) (changed bool, errs error) {
	applier := apply.Applier{Client: c.Client, Owner: Owner, History: c.History}
	policyFailed := false
	for _, o := range objects {
		_, isPolicy := o.(*networkingv1.NetworkPolicy)
		if isPolicy && policyFailed {
			continue
		}
		wrote, err := applier.Apply(ctx, o.(client.Object))
		policyFailed = policyFailed || isPolicy && err != nil
		if wrote {
			ctrl.LoggerFrom(ctx).Info("Applied object", "object", client.ObjectKeyFromObject(o.(client.Object)), "type", fmt.Sprintf("%T", o))
		}
		changed, errs = changed || wrote, errors.Join(errs, err)
	}
	return changed, errs
}

// Prune deletes those of the objects that exist.
func (c Client) Prune(ctx context.Context, objects []metav1.Object) (changed bool, errs error) {
	for _, o := range objects {
		wrote, err := apply.Applier{Client: c.Client}.Remove(ctx, o.(client.Object))
		changed, errs = changed || wrote, errors.Join(errs, err)
	}
	return changed, errs
}

// Scale sets the replicas of Deployments, and leaves their pod templates as they are.
func (c Client) Scale(ctx context.Context, namespace string, deployments map[string]int32) (changed bool, errs error) {
	for name, replicas := range deployments {
		ctrl.LoggerFrom(ctx).Info("Scaling Deployment", "deployment", name, "replicas", replicas)
		d := &appsv1.Deployment{}
		d.Namespace, d.Name = namespace, name
		patch := client.RawPatch(types.MergePatchType, fmt.Appendf(nil, `{"spec":{"replicas":%d}}`, replicas))
		if err := c.Patch(ctx, d, patch, client.FieldOwner(Owner)); client.IgnoreNotFound(err) != nil {
			errs = errors.Join(errs, fmt.Errorf("scaling Deployment %s to %d: %w", name, replicas, err))
		}
	}
	return len(deployments) > 0, errs
}
