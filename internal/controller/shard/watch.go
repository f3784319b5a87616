package shard

import (
	"context"
	"crypto/rand"
	"fmt"
	"time"

	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/apimachinery/pkg/watch"
	toolscache "k8s.io/client-go/tools/cache"
	"k8s.io/utils/ptr"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// Listing a tenant's objects blocks all other events, so it has a short timeout and is retried only after a delay.
const listTimeout, retryDelay = 5 * time.Second, 5 * time.Second

// filteredWatch passes events through a filter, and inserts synthetic events that load or evict a tenant's objects.
type filteredWatch struct {
	*filter
	events chan watch.Event
	cancel context.CancelFunc
	// version is the resource version that the API server's watch has reached.
	version string
	// listing is true during the initial events of a streaming list, which do not reach the store yet.
	listing bool
}

func (f *filter) watch(ctx context.Context, options metav1.ListOptions) (watch.Interface, error) {
	if !toolscache.WaitForCacheSync(ctx.Done(), f.shard.tenantsSynced) {
		return nil, ctx.Err()
	}
	upstream, err := f.source.WatchWithContext(ctx, options)
	if err != nil {
		return nil, err
	}
	w := &filteredWatch{
		filter: f, events: make(chan watch.Event),
		version: options.ResourceVersion, listing: ptr.Deref(options.SendInitialEvents, false),
	}
	ctx, w.cancel = context.WithCancel(ctx)
	go w.run(ctx, upstream)
	return w, nil
}

// ResultChan implements watch.Interface.
func (w *filteredWatch) ResultChan() <-chan watch.Event { return w.events }

// Stop implements watch.Interface.
func (w *filteredWatch) Stop() { w.cancel() }

func (w *filteredWatch) run(ctx context.Context, upstream watch.Interface) {
	defer close(w.events)
	defer upstream.Stop()
	var retryTimer <-chan time.Time
	for {
		wake := w.wake
		if w.listing || retryTimer != nil {
			wake = nil
		}
		select {
		case <-ctx.Done():
			return
		case <-retryTimer:
			retryTimer = nil
		case <-wake:
			if err := w.syncPending(ctx); err != nil && ctx.Err() == nil {
				ctrl.Log.WithName("shard").Error(err, "Failed to update the cache for a tenant; retrying")
				retryTimer = time.After(retryDelay)
			}
		case event, open := <-upstream.ResultChan():
			if !open || !w.forward(ctx, event) {
				return
			}
		}
	}
}

// forward returns false after an error event, which ends a watch.
func (w *filteredWatch) forward(ctx context.Context, event watch.Event) bool {
	o, isObject := event.Object.(client.Object)
	if !isObject {
		w.send(ctx, event)
		return false
	}
	w.version = o.GetResourceVersion()
	if event.Type == watch.Bookmark {
		w.listing = w.listing && o.GetAnnotations()[metav1.InitialEventsAnnotationKey] != "true"
		w.send(ctx, event)
	} else if filtered, ok := w.apply(ctx, event.Type, o); ok {
		summarized := isSummary(o) // Once it is sent, the informer may modify the object.
		w.send(ctx, filtered)
		if summarized && !w.listing {
			w.bookmark(ctx, w.version)
		}
	}
	return true
}

func (w *filteredWatch) send(ctx context.Context, event watch.Event) {
	select {
	case w.events <- event:
	case <-ctx.Done():
	}
}

// bookmark sets the informer's resource version. It must follow synthetic events, as a new watch resumes from there.
func (w *filteredWatch) bookmark(ctx context.Context, version string) {
	o := w.Kind.DeepCopyObject().(client.Object)
	o.SetResourceVersion(version)
	w.send(ctx, watch.Event{Type: watch.Bookmark, Object: o})
}

// flush waits until the store has all events that were sent.
func (w *filteredWatch) flush(ctx context.Context) error {
	marker := "flush-" + rand.Text()
	w.bookmark(ctx, marker)
	return wait.PollUntilContextCancel(ctx, time.Millisecond, true, func(context.Context) (bool, error) {
		return w.store.LastStoreSyncResourceVersion() == marker, nil
	})
}

// syncPending loads or evicts one tenant.
func (w *filteredWatch) syncPending(ctx context.Context) error {
	tenant, foreign, hidden := w.takePending(ctx)
	if !foreign && hidden == nil {
		return nil
	}
	defer w.bookmark(ctx, w.version)
	err := w.flush(ctx)
	if err == nil && foreign {
		w.evict(ctx, tenant)
	} else if err == nil {
		err = w.load(ctx, tenant, hidden)
	}
	if err != nil {
		w.retry(tenant)
		return fmt.Errorf("%T of TenantCluster %s: %w", w.Kind, tenant, err)
	}
	return nil
}

func (w *filteredWatch) evict(ctx context.Context, tenant client.ObjectKey) {
	for _, o := range w.stored(tenant) {
		if event, ok := w.apply(ctx, watch.Modified, o); ok {
			w.send(ctx, event)
		}
	}
}

// load lists a tenant's hidden objects and sends them to the informer. A list may be ahead of the watch, which then
// replays the latest changes, so the store is never more stale than without a filter.
func (w *filteredWatch) load(ctx context.Context, tenant client.ObjectKey, hidden []location) error {
	notListed := w.stored(tenant)
	for _, loc := range hidden {
		items, err := w.listAt(ctx, loc)
		if err != nil {
			return err
		}
		for _, item := range items {
			if o := item.(client.Object); w.shard.tenantOf(o) == tenant {
				delete(notListed, client.ObjectKeyFromObject(o))
				w.send(ctx, watch.Event{Type: watch.Modified, Object: o})
			}
		}
	}
	for _, o := range notListed {
		if isSummary(o) {
			w.send(ctx, watch.Event{Type: watch.Deleted, Object: o})
		}
	}
	if err := w.flush(ctx); err != nil {
		return err
	}
	w.markLoaded(tenant)
	return nil
}

func (w *filteredWatch) listAt(ctx context.Context, at location) ([]runtime.Object, error) {
	ctx, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()
	list, err := w.source.ListWithContext(ctx, metav1.ListOptions{
		FieldSelector: at.selector(), ResourceVersion: w.version, ResourceVersionMatch: metav1.ResourceVersionMatchNotOlderThan,
	})
	if err != nil {
		return nil, err
	}
	return apimeta.ExtractListWithAlloc(list)
}
