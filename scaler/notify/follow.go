package notify

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/runtime"
	toolscache "k8s.io/client-go/tools/cache"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/shard"
	"github.com/metapilot/metapilot/scaler/internal/target"
)

// Follower watches ScalingRecords and ClusterScalers, and passes their events to a Sender. It runs only on the leader.
type Follower struct {
	Cache  cache.Cache
	Sender *Sender
}

// kinds are the watched kinds, each with the function that derives an object's events.
var kinds = []struct {
	object   client.Object
	eventsOf func(client.Object) []Event
}{
	{&v1alpha1.ScalingRecord{}, func(o client.Object) []Event { return recordEvents(o.(*v1alpha1.ScalingRecord)) }},
	{&v1alpha1.ClusterScaler{}, func(o client.Object) []Event { return scalerEvents(o.(*v1alpha1.ClusterScaler)) }},
}

// Start watches the objects and delivers their events until the context ends. Only the default shard watches, for the
// whole fleet, so that moving a tenant between shards neither drops nor repeats an event. The other shards deliver only
// the events from their Recorder.
func (f Follower) Start(ctx context.Context) error {
	if !shard.From(ctx).IsDefault() {
		f.Sender.Run(ctx)
		return nil
	}
	missed := &backlog{since: f.Sender.clock.Now().Add(-f.Sender.options.Replay)}
	var synced []toolscache.InformerSynced
	for kind := range kinds {
		informer, err := f.Cache.GetInformer(ctx, kinds[kind].object)
		if err != nil {
			return fmt.Errorf("watching for events: %w", err)
		}
		registered, err := informer.AddEventHandler(f.handlers(ctx, kind, missed))
		if err != nil {
			return fmt.Errorf("watching for events: %w", err)
		}
		synced = append(synced, registered.HasSynced)
	}
	if !toolscache.WaitForCacheSync(ctx.Done(), synced...) { // The backlog must be complete before it is sorted.
		return nil
	}
	f.Sender.log.Info("Sending CloudEvents", "host", f.Sender.host(), "again", len(missed.all))
	var replaying sync.WaitGroup
	replaying.Go(func() { f.replay(ctx, missed) })
	f.Sender.Run(ctx)
	replaying.Wait()
	return nil
}

// handlers returns the handlers for one kind. Events of the initial list go to the backlog, later ones to the queue.
func (f Follower) handlers(ctx context.Context, kind int, missed *backlog) toolscache.ResourceEventHandler {
	eventsOf := kinds[kind].eventsOf
	return toolscache.ResourceEventHandlerDetailedFuncs{
		AddFunc: func(o any, inInitialList bool) {
			object := o.(client.Object)
			for _, e := range eventsOf(object) {
				switch {
				case !e.Time.After(missed.since):
				case inInitialList:
					missed.add(eventRef{e.ID, e.Time, kind, object.GetNamespace(), object.GetName()})
				default:
					f.enqueue(ctx, e)
				}
			}
		},
		UpdateFunc: func(before, now any) {
			for _, e := range addedEvents(eventsOf(before.(client.Object)), eventsOf(now.(client.Object))) {
				f.enqueue(ctx, e)
			}
		},
	}
}

// backlog holds the events from before the start, which may not have been delivered. It keeps only references, because
// a large fleet has tens of thousands of events a day.
type backlog struct {
	since time.Time

	mu  sync.Mutex
	all []eventRef
}

type eventRef struct {
	id              string
	at              time.Time
	kind            int    // index into kinds
	namespace, name string // of the source object
}

func (p *backlog) add(e eventRef) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.all = append(p.all, e)
}

// replay sends the backlog again, oldest first. It waits while the queue is long, so that new events are not delayed.
func (f Follower) replay(ctx context.Context, missed *backlog) {
	slices.SortStableFunc(missed.all, func(a, b eventRef) int { return a.at.Compare(b.at) })
	for _, ref := range missed.all {
		if f.Sender.waitForShortQueue(ctx) != nil {
			return
		}
		kind := &kinds[ref.kind]
		object := kind.object.DeepCopyObject().(client.Object)
		if f.Cache.Get(ctx, client.ObjectKey{Namespace: ref.namespace, Name: ref.name}, object, client.UnsafeDisableDeepCopy) != nil {
			continue // The object was deleted.
		}
		for _, e := range kind.eventsOf(object) {
			if e.ID == ref.id {
				f.enqueue(ctx, e)
			}
		}
	}
}

// enqueue adds the tenant's name, which ScalingRecords lack, and queues the event.
func (f Follower) enqueue(ctx context.Context, e Event) {
	if e.Data.Tenant == "" {
		var cs v1alpha1.ClusterScaler
		if err := f.Cache.Get(ctx, client.ObjectKey{Namespace: e.Data.Namespace, Name: e.Data.Scaler}, &cs, client.UnsafeDisableDeepCopy); err == nil {
			e.Data.Tenant = target.TenantOf(&cs)
		}
	}
	f.Sender.Enqueue(e)
}

// Recorder wraps an event recorder, so that fleet-wide Kubernetes Events are also sent as CloudEvents.
func (s *Sender) Recorder(next events.EventRecorder) events.EventRecorder { return recorder{next, s} }

type recorder struct {
	events.EventRecorder
	sender *Sender
}

// Eventf implements events.EventRecorder.
func (r recorder) Eventf(regarding, related runtime.Object, kind, reason, action, note string, args ...any) {
	r.EventRecorder.Eventf(regarding, related, kind, reason, action, note, args...)
	if e, isFleetEvent := fleetEvent(reason, fmt.Sprintf(note, args...), r.sender.clock.Now()); isFleetEvent {
		r.sender.Enqueue(e)
	}
}
