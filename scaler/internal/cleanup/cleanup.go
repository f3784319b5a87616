// Package cleanup removes what no ClusterScaler manages any longer: sizes stored in namespaces, and CPU boosts of
// plain workloads. It needs no finalizers, so nothing is stuck when Metapilot is down or uninstalled.
package cleanup

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/sets"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/auxiliary"
	"github.com/metapilot/metapilot/internal/controller/backoff"
	"github.com/metapilot/metapilot/internal/controller/shard"
	"github.com/metapilot/metapilot/internal/sizing/podresize"
	"github.com/metapilot/metapilot/scaler/internal/target"
	"github.com/metapilot/metapilot/scaler/internal/vpa"
)

type cleaner struct {
	client  client.Client
	index   target.Index
	targets *target.Resolver
}

// Setup registers two controllers, whose requests are namespaces.
func Setup(m ctrl.Manager, index target.Index, targets *target.Resolver, vpas *vpa.Watcher) error {
	c := &cleaner{client: m.GetClient(), index: index, targets: targets}
	toNamespace := handler.EnqueueRequestsFromMapFunc(namespaceOf)
	specChanged := builder.WithPredicates(predicate.GenerationChangedPredicate{})
	sizes := ctrl.NewControllerManagedBy(m).Named("stored-size-cleanup").WithOptions(backoff.Options(1)).For(&corev1.Namespace{}).
		WatchesRawSource(vpas.Source(namespaceOf))
	for _, kind := range []client.Object{&v1alpha1.ClusterScaler{}, &appsv1.Deployment{}, &appsv1.StatefulSet{}} {
		sizes.Watches(kind, toNamespace, specChanged)
	}

	lostComponent := predicate.Funcs{UpdateFunc: func(e event.UpdateEvent) bool {
		return !componentsOf(e.ObjectNew).IsSuperset(componentsOf(e.ObjectOld))
	}}
	atStartup := predicate.Funcs{UpdateFunc: func(event.UpdateEvent) bool { return false }}
	boosts := ctrl.NewControllerManagedBy(m).Named("boost-cleanup").WithOptions(backoff.Options(1)).
		For(&corev1.Namespace{}, builder.WithPredicates(atStartup)).
		Watches(&v1alpha1.ClusterScaler{}, toNamespace, builder.WithPredicates(lostComponent))
	return errors.Join(sizes.Complete(c.reconciler(c.removeSizes)), boosts.Complete(c.reconciler(c.endBoosts)))
}

func namespaceOf(_ context.Context, o client.Object) []reconcile.Request {
	return []reconcile.Request{{Name: o.GetNamespace()}}
}

func componentsOf(cs client.Object) sets.Set[types.UID] {
	uids, components := sets.New[types.UID](), cs.(*v1alpha1.ClusterScaler).Status.Components
	for i := range components {
		uids.Insert(components[i].TargetUID)
	}
	return uids
}

// reconciler wraps clean so that it runs only in the default shard, and not in a terminating namespace, whose
// RoleBindings may be gone already.
func (c *cleaner) reconciler(clean func(context.Context, *corev1.Namespace) error) reconcile.Func {
	return func(ctx context.Context, request reconcile.Request) (reconcile.Result, error) {
		if !shard.From(ctx).IsDefault() {
			return reconcile.Result{}, nil
		}
		var ns corev1.Namespace
		if err := c.client.Get(ctx, request.NamespacedName, &ns); err != nil || ns.DeletionTimestamp != nil {
			return reconcile.Result{}, client.IgnoreNotFound(err)
		}
		return reconcile.Result{}, client.IgnoreNotFound(clean(ctx, &ns))
	}
}

// removeSizes deletes the namespace's size annotations that no component uses, and maintains the label by which the
// admission policy selects the namespace. Running pods keep their sizes.
func (c *cleaner) removeSizes(ctx context.Context, ns *corev1.Namespace) error {
	if len(ns.Annotations) == 0 { // The cache keeps only size annotations.
		return nil
	}
	keep, err := c.targets.StoredKeys(ctx, ns)
	if err != nil {
		return err
	}
	obsolete := map[string]any{}
	for key := range ns.Annotations {
		if podresize.IsStoredSize(key) && !keep.Has(key) {
			obsolete[key] = nil
		}
	}
	var label *string
	if len(keep) > 0 {
		label = new("true")
	}
	if len(obsolete) == 0 && (label == nil || ns.Labels[podresize.WorkloadsLabel] == *label) {
		return nil
	}
	// A patch computed from the trimmed object would remove all other annotations together with the last size.
	patch, err := json.Marshal(map[string]any{"metadata": map[string]any{
		"resourceVersion": ns.ResourceVersion, "annotations": obsolete, "labels": map[string]any{podresize.WorkloadsLabel: label},
	}})
	if err != nil {
		return err
	}
	return c.client.Patch(ctx, ns, client.RawPatch(types.MergePatchType, patch))
}

// endBoosts ends the CPU boosts in a namespace that no ClusterScaler lists in its status.
func (c *cleaner) endBoosts(ctx context.Context, ns *corev1.Namespace) error {
	var pods corev1.PodList
	err := c.client.List(ctx, &pods, client.InNamespace(ns.Name), client.UnsafeDisableDeepCopy)
	for i := range pods.Items {
		pod := &pods.Items[i]
		if pod.Labels[v1alpha1.FleetLabel] != "" || auxiliary.BackupOf(pod.Labels) != "" {
			continue // The master-operator ends these boosts.
		}
		for container := range podresize.Boosts(pod) {
			if !c.isBoostInStatus(pod, container) {
				err = errors.Join(err, podresize.EndBoost(ctx, c.client, pod, container))
			}
		}
	}
	return err
}

func (c *cleaner) isBoostInStatus(pod *corev1.Pod, container string) bool {
	grants := func(s v1alpha1.ScaledComponent) bool {
		return strings.HasSuffix(string(s.TargetUID), "/"+container) &&
			slices.ContainsFunc(s.Boosts, func(b v1alpha1.Boost) bool { return b.Pod == pod.Name })
	}
	return slices.ContainsFunc(c.index.All(), func(cs *v1alpha1.ClusterScaler) bool {
		return cs.Namespace == pod.Namespace && slices.ContainsFunc(cs.Status.Components, grants)
	})
}
