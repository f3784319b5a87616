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
	"github.com/metapilot/metapilot/internal/shard"
	"github.com/metapilot/metapilot/scaler/internal/target"
)

// Follower tells a sender of all that objects say to have happened. It is run by the scaler that leads, and by no other.
type Follower struct {
	Cache  cache.Cache
	Sender *Sender
}

// kinds of objects that tell what has happened.
var kinds = []struct {
	object client.Object
	news   func(client.Object) []Event
}{
	{&v1alpha1.ScalingRecord{}, func(o client.Object) []Event { return ofRecord(o.(*v1alpha1.ScalingRecord)) }},
	{&v1alpha1.ClusterScaler{}, func(o client.Object) []Event { return ofScaler(o.(*v1alpha1.ClusterScaler)) }},
}

// Start follows the objects, and delivers, until the context ends. The default shard follows the objects of the whole
// fleet, so that a tenant's move neither drops nor repeats an event. The others deliver only what their Recorder gets.
func (f Follower) Start(ctx context.Context) error {
	if !shard.From(ctx).IsDefault() {
		f.Sender.Run(ctx)
		return nil
	}
	past := &past{since: f.Sender.clock.Now().Add(-f.Sender.options.Replay)}
	var synced []toolscache.InformerSynced
	for kind := range kinds {
		informer, err := f.Cache.GetInformer(ctx, kinds[kind].object)
		if err != nil {
			return fmt.Errorf("watching for events: %w", err)
		}
		registered, err := informer.AddEventHandler(f.handlers(ctx, kind, past))
		if err != nil {
			return fmt.Errorf("watching for events: %w", err)
		}
		synced = append(synced, registered.HasSynced)
	}
	if !toolscache.WaitForCacheSync(ctx.Done(), synced...) { // so that what is sent again has its order
		return nil
	}
	f.Sender.log.Info("Sending CloudEvents", "host", f.Sender.host(), "again", len(past.all))
	var again sync.WaitGroup
	again.Go(func() { f.replay(ctx, past) })
	f.Sender.Run(ctx)
	again.Wait()
	return nil
}

// handlers of one kind. What objects tell that were there before is past; of one that comes later it is news.
func (f Follower) handlers(ctx context.Context, kind int, past *past) toolscache.ResourceEventHandler {
	news := kinds[kind].news
	return toolscache.ResourceEventHandlerDetailedFuncs{
		AddFunc: func(o any, before bool) {
			object := o.(client.Object)
			for _, e := range news(object) {
				switch {
				case !e.Time.After(past.since):
				case before:
					past.add(echo{e.ID, e.Time, kind, object.GetNamespace(), object.GetName()})
				default:
					f.tell(ctx, e)
				}
			}
		},
		UpdateFunc: func(before, now any) {
			for _, e := range fresh(news(before.(client.Object)), news(now.(client.Object))) {
				f.tell(ctx, e)
			}
		},
	}
}

// past is what has happened before the start, and may not have been delivered. A day of a large fleet is tens of thousands of events, so it has only what
// it takes to find them again.
type past struct {
	since time.Time

	mu  sync.Mutex
	all []echo
}

type echo struct {
	id              string
	at              time.Time
	kind            int
	namespace, name string // of the object that tells it
}

func (p *past) add(e echo) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.all = append(p.all, e)
}

// replay tells the past again, in its order, whenever there is little else to tell.
func (f Follower) replay(ctx context.Context, past *past) {
	slices.SortStableFunc(past.all, func(a, b echo) int { return a.at.Compare(b.at) })
	for _, one := range past.all {
		if f.Sender.room(ctx) != nil {
			return
		}
		kind := &kinds[one.kind]
		object := kind.object.DeepCopyObject().(client.Object)
		if f.Cache.Get(ctx, client.ObjectKey{Namespace: one.namespace, Name: one.name}, object, client.UnsafeDisableDeepCopy) != nil {
			continue // it is gone, and what it told with it
		}
		for _, e := range kind.news(object) {
			if e.ID == one.id {
				f.tell(ctx, e)
			}
		}
	}
}

// tell adds the tenant, which records do not name.
func (f Follower) tell(ctx context.Context, e Event) {
	if e.Data.Tenant == "" {
		var cs v1alpha1.ClusterScaler
		if err := f.Cache.Get(ctx, client.ObjectKey{Namespace: e.Data.Namespace, Name: e.Data.Scaler}, &cs, client.UnsafeDisableDeepCopy); err == nil {
			e.Data.Tenant = target.TenantOf(&cs)
		}
	}
	f.Sender.Tell(e)
}

// Recorder passes on what is recorded, and tells of what is about a whole fleet.
func (s *Sender) Recorder(next events.EventRecorder) events.EventRecorder { return recorder{next, s} }

type recorder struct {
	events.EventRecorder
	sender *Sender
}

// Eventf is for whoever records.
func (r recorder) Eventf(regarding, related runtime.Object, kind, reason, action, note string, args ...any) {
	r.EventRecorder.Eventf(regarding, related, kind, reason, action, note, args...)
	if e, about := ofReason(reason, fmt.Sprintf(note, args...), r.sender.clock.Now()); about {
		r.sender.Tell(e)
	}
}
