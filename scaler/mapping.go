package scaler

import (
	"context"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/controller/priorityqueue"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/podresize"
	"github.com/metapilot/metapilot/scaler/source"
)

// Names of the indexes of the cache.
const (
	byNode   = "spec.nodeName" // pods
	byScaler = "spec.scaler"   // ScalingRecords

	byTrouble = "trouble" // ClusterScalers that say of a component that something is held which it needs, or what its trouble is
	troubled  = "yes"     // the only value of that
)

func index(i client.FieldIndexer) error {
	ctx := context.Background() // registering waits for nothing
	for _, one := range []struct {
		object client.Object
		field  string
		value  client.IndexerFunc
	}{
		{&v1alpha1.ClusterScaler{}, byTrouble, troubleOf},
		{&corev1.Pod{}, byNode, func(o client.Object) []string { return nonEmpty(o.(*corev1.Pod).Spec.NodeName) }},
		{&v1alpha1.ScalingRecord{}, byScaler, func(o client.Object) []string { return []string{o.(*v1alpha1.ScalingRecord).Spec.Scaler} }},
	} {
		if err := i.IndexField(ctx, one.object, one.field, one.value); err != nil {
			return err
		}
	}
	return nil
}

func troubleOf(o client.Object) []string {
	if slices.ContainsFunc(o.(*v1alpha1.ClusterScaler).Status.Components, func(c v1alpha1.ScaledComponent) bool { return denied(&c) || len(c.Causes) > 0 }) {
		return []string{troubled}
	}
	return nil
}

// RecordsOf are the records of one ClusterScaler, where they are read from the scaler's cache.
func RecordsOf(scaler string) client.ListOption { return client.MatchingFields{byScaler: scaler} }

func nonEmpty(s string) []string {
	if s == "" {
		return nil
	}
	return []string{s}
}

// TenantOf is the name of the TenantCluster that a ClusterScaler looks after; empty if it looks after workloads.
func TenantOf(cs *v1alpha1.ClusterScaler) string {
	switch {
	case len(cs.Spec.Workloads) > 0:
		return ""
	case cs.Spec.TenantCluster != nil:
		return cs.Spec.TenantCluster.Name
	}
	return cs.Name
}

func (r *Reconciler) scalersOfTenant(_ context.Context, o client.Object) []reconcile.Request {
	return r.names.of(tenantNamed(o.GetNamespace(), o.GetName()))
}

// scalersOfPart finds by its labels who looks after a pod or a profile.
func (r *Reconciler) scalersOfPart(ctx context.Context, o client.Object) []reconcile.Request {
	if tenant := o.GetLabels()[v1alpha1.TenantLabel]; tenant != "" {
		return r.names.of(tenantNamed(o.GetLabels()[v1alpha1.FleetLabel], tenant))
	}
	return r.scalersOfWorkload(ctx, o)
}

// killsFirst handles pods. All that a new leader finds has low priority and takes minutes in a large fleet, but for a container that was killed lately
// and has no higher limit yet.
type killsFirst struct {
	handler.EventHandler
	clock clock.PassiveClock
}

func (h killsFirst) Create(ctx context.Context, e event.CreateEvent, queue workqueue.TypedRateLimitingInterface[reconcile.Request]) {
	pod := e.Object.(*corev1.Pod)
	for _, c := range slices.Concat(pod.Spec.Containers, pod.Spec.InitContainers) {
		for _, k := range podresize.Kills(pod, c.Name) {
			if h.clock.Since(k.At) < fresh && k.Limit >= c.Resources.Limits.Memory().Value() {
				e.IsInInitialList = false
			}
		}
	}
	h.EventHandler.Create(ctx, e, queue)
}

// scalersOfWorkload are those of the namespace that look after workloads: few, so it is not worth finding out which one.
func (r *Reconciler) scalersOfWorkload(_ context.Context, o client.Object) []reconcile.Request {
	return r.names.of(tenantNamed(o.GetNamespace(), ofWorkloads))
}

// rivals are the other ClusterScalers of the same target, whose turn it may be when this one goes.
func (r *Reconciler) rivals(ctx context.Context, o client.Object) []reconcile.Request {
	all, err := r.others(ctx, o.(*v1alpha1.ClusterScaler))
	if err != nil {
		ctrl.LoggerFrom(ctx).Error(err, "Reading ClusterScalers from the cache failed")
	}
	return requestsOf(all)
}

// others are the ClusterScalers that look after something which this one looks after, too.
func (r *Reconciler) others(ctx context.Context, cs *v1alpha1.ClusterScaler) (all []v1alpha1.ClusterScaler, err error) {
	for _, one := range r.names.of(looksAfter(cs)) {
		if one.Name == cs.Name { // as nearly always: it is alone
			continue
		}
		var other v1alpha1.ClusterScaler
		if err := r.Client.Get(ctx, one.NamespacedName, &other, client.UnsafeDisableDeepCopy); client.IgnoreNotFound(err) != nil {
			return nil, err
		} else if err == nil && sharing(cs, &other) != "" {
			all = append(all, other)
		}
	}
	return all, nil
}

// sharing is what both look after; empty if there is nothing.
func sharing(a, b *v1alpha1.ClusterScaler) string {
	if tenant := TenantOf(a); tenant != "" && tenant == TenantOf(b) {
		return "TenantCluster " + tenant
	}
	for _, mine := range a.Spec.Workloads {
		for _, theirs := range b.Spec.Workloads {
			if mine.Kind == theirs.Kind && mine.Name == theirs.Name {
				return mine.Kind + " " + mine.Name
			}
		}
	}
	return ""
}

// ClusterScalers that nothing calls for are looked at in turns: all within two minutes, where usage is read every 15 s, and no more than so many in a second.
const (
	turns   = 8
	leisure = 50
)

// sweep has those looked at who use more than they bear or have ceased to answer, and of all others those whose turn it is; after all of which something is
// known: a kill does not wait for ten thousand that are well.
func (r *Reconciler) sweep(ctx context.Context, _ event.GenericEvent, queue workqueue.TypedRateLimitingInterface[reconcile.Request]) {
	for _, s := range r.Sources {
		if alarm, rings := s.(source.Alarm); rings {
			pods, tenants := alarm.Pressing()
			enqueue(queue, alarmed, 0, r.scalersOf(ctx, pods))
			for _, name := range tenants {
				enqueue(queue, alarmed, 0, r.names.of(tenantNamed(name.Namespace, name.Name)))
			}
		}
	}
	now := r.Clock.Now()
	if now.Before(r.leisure) {
		return
	}
	r.turn = (r.turn + 1) % turns
	all := r.names.of(turnNamed(r.turn))
	r.crowd.Store(int32(len(all) * turns)) //nolint:gosec // they are in memory
	enqueue(queue, handler.LowPriority, 0, all)
	r.leisure = now.Add(time.Duration(len(all)) * time.Second / leisure)
}

func (r *Reconciler) scalersOf(ctx context.Context, pods []types.NamespacedName) (all []reconcile.Request) {
	for _, name := range pods {
		var pod corev1.Pod
		if err := r.Client.Get(ctx, name, &pod); err == nil { // or it is gone, or none that the cache keeps
			all = append(all, r.scalersOfPart(ctx, &pod)...)
		}
	}
	return all
}

// alarmed is the priority of those that a source calls for: after kills, before those that nothing calls for.
const alarmed = handler.LowPriority + 1

// A change that reaches all tenants has so many looked at at a time: ten thousand at once take all CPU, of the API server that a kill waits for, too.
// 400 in a second are through such a fleet within half a minute.
const (
	wave  = 20
	waves = 50 * time.Millisecond
)

// spread asks for looks that may wait for others, in waves.
func spread(queue workqueue.TypedRateLimitingInterface[reconcile.Request], all []reconcile.Request) {
	wait := time.Duration(0)
	for some := range slices.Chunk(all, wave) {
		enqueue(queue, handler.LowPriority, wait, some)
		wait += waves
	}
}

func enqueue(queue workqueue.TypedRateLimitingInterface[reconcile.Request], priority int, wait time.Duration, all []reconcile.Request) {
	if byPriority, ok := queue.(priorityqueue.PriorityQueue[reconcile.Request]); ok {
		byPriority.AddWithOpts(priorityqueue.AddOpts{Priority: &priority, After: wait}, all...)
		return
	}
	for _, request := range all {
		queue.AddAfter(request, wait)
	}
}

func requestsOf(scalers []v1alpha1.ClusterScaler) (all []reconcile.Request) {
	for i := range scalers {
		all = append(all, reconcile.Request{NamespacedName: client.ObjectKeyFromObject(&scalers[i])})
	}
	return all
}
