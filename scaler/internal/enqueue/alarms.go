package enqueue

import (
	"context"
	"sync/atomic"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	ctrlsource "sigs.k8s.io/controller-runtime/pkg/source"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/source"
)

// Alarms reacts to what the metrics sources flag. A changed probe result enqueues a reconcile. High usage only requests
// an in-memory check, because it is often harmless and long-lasting, such as CPU above the request on an idle node.
type Alarms struct {
	mapper  *Mapper
	checker *Checker
	sources []source.Source
	trigger chan event.GenericEvent

	scalerCount atomic.Int64
}

// NewAlarms returns the Alarms of the given sources.
func NewAlarms(mapper *Mapper, checker *Checker, sources []source.Source) *Alarms {
	return &Alarms{mapper: mapper, checker: checker, sources: sources, trigger: make(chan event.GenericEvent, 1)}
}

// Trigger announces that a source has new data. It never blocks: one pending request is enough.
func (a *Alarms) Trigger() {
	select {
	case a.trigger <- event.GenericEvent{Object: &v1alpha1.ClusterScaler{}}:
	default:
	}
}

// Source returns the source to register with the controller.
func (a *Alarms) Source() ctrlsource.Source {
	return ctrlsource.Channel(a.trigger, handler.Funcs{
		GenericFunc: func(ctx context.Context, _ event.GenericEvent, queue requestQueue) { a.run(ctx, queue) },
	})
}

// ScalerCount returns the number of ClusterScalers at the last Trigger.
func (a *Alarms) ScalerCount() int { return int(a.scalerCount.Load()) }

func (a *Alarms) run(ctx context.Context, queue requestQueue) {
	for _, s := range a.sources {
		if alarm, ok := s.(source.Alarm); ok {
			pods, tenants := alarm.Pressing() // pods with high usage, and tenants whose probe result changed
			a.checker.checkNow(a.forPods(ctx, pods))
			for _, name := range tenants {
				addWithPriority(queue, mediumPriority, 0, requestsFor(a.mapper.index.ForTenant(name)))
			}
		}
	}
	a.scalerCount.Store(int64(a.mapper.index.Len()))
}

func (a *Alarms) forPods(ctx context.Context, pods []client.ObjectKey) (requests []reconcile.Request) {
	for _, name := range pods {
		var pod corev1.Pod
		if err := a.mapper.cache.Get(ctx, name, &pod, client.UnsafeDisableDeepCopy); err == nil { // else it is gone
			requests = append(requests, a.mapper.ForLabels(ctx, &pod)...)
		}
	}
	return requests
}
