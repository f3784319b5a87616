package enqueue

import (
	"context"
	"sync/atomic"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/event"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
	ctrlsource "sigs.k8s.io/controller-runtime/pkg/source"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/internal/target"
	"github.com/metapilot/metapilot/scaler/source"
)

// maxResyncRate limits periodic resyncs, in ClusterScalers per second.
const maxResyncRate = 50

// Resync enqueues ClusterScalers whenever a source has new data: those with an alarm, and one shard of the rest. With
// usage read every 15 seconds, every ClusterScaler is reconciled within two minutes, unless maxResyncRate is lower.
type Resync struct {
	mapper  *Mapper
	sources []source.Source
	trigger chan event.GenericEvent

	shard       int
	nextShardAt time.Time
	scalerCount atomic.Int64
}

// NewResync returns a Resync for the alarms of the given sources.
func NewResync(mapper *Mapper, sources []source.Source) *Resync {
	return &Resync{mapper: mapper, sources: sources, trigger: make(chan event.GenericEvent, 1)}
}

// Trigger requests a resync. It never blocks: one pending request is enough.
func (r *Resync) Trigger() {
	select {
	case r.trigger <- event.GenericEvent{Object: &v1alpha1.ClusterScaler{}}:
	default:
	}
}

// Source returns the source to register with the controller.
func (r *Resync) Source() ctrlsource.Source {
	return ctrlsource.Channel(r.trigger, handler.Funcs{
		GenericFunc: func(ctx context.Context, _ event.GenericEvent, queue requestQueue) { r.run(ctx, queue) },
	})
}

// ScalerCount estimates the number of ClusterScalers from the size of the last shard.
func (r *Resync) ScalerCount() int { return int(r.scalerCount.Load()) }

func (r *Resync) run(ctx context.Context, queue requestQueue) {
	for _, s := range r.sources {
		if alarm, ok := s.(source.Alarm); ok {
			add(queue, alarmPriority, 0, r.alarmed(ctx, alarm))
		}
	}
	now := r.mapper.clock.Now()
	if now.Before(r.nextShardAt) {
		return
	}
	r.shard = (r.shard + 1) % target.Shards
	requests := requestsFor(r.mapper.index.InShard(r.shard))
	r.scalerCount.Store(int64(len(requests) * target.Shards))
	add(queue, handler.LowPriority, 0, requests)
	r.nextShardAt = now.Add(time.Duration(len(requests)) * time.Second / maxResyncRate)
}

// alarmed returns the ClusterScalers of pods with high usage and of tenants that fail their probe.
func (r *Resync) alarmed(ctx context.Context, alarm source.Alarm) (requests []reconcile.Request) {
	pods, tenants := alarm.Pressing()
	for _, name := range pods {
		var pod corev1.Pod
		if err := r.mapper.cache.Get(ctx, name, &pod, client.UnsafeDisableDeepCopy); err == nil { // else it is gone
			requests = append(requests, r.mapper.ForLabels(ctx, &pod)...)
		}
	}
	for _, name := range tenants {
		requests = append(requests, requestsFor(r.mapper.index.ForTenant(name))...)
	}
	return requests
}
