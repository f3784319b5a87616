package shard

import (
	"context"
	"slices"
	"strings"

	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/watch"
	toolscache "k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"
)

// summaryPrefix is prepended to the resource version of an object stripped by CacheRule.Summarize. With an unchanged
// version, handlers would get no event when the full object replaces it.
const summaryPrefix = "summary-"

func isSummary(o client.Object) bool { return strings.HasPrefix(o.GetResourceVersion(), summaryPrefix) }

// filter applies a CacheRule between the API server and one informer.
type filter struct {
	CacheRule
	shard  *Shard
	source toolscache.ListerWatcherWithContext
	store  toolscache.Store
	wake   chan struct{} // signals pending tenants

	// shard.mu guards these.
	hidden  map[client.ObjectKey][]location // the tenants whose objects the store lacks, or has as summaries
	pending map[client.ObjectKey]struct{}   // tenants to load or evict
}

// location is where hidden objects can be listed: a tenant's own namespace, or one name in the namespace of its fleet.
type location struct{ namespace, name string }

func (l location) selector() string {
	set := fields.Set{"metadata.namespace": l.namespace}
	if l.name != "" {
		set[metav1.ObjectNameField] = l.name
	}
	return set.AsSelector().String()
}

func (s *Shard) newFilter(rule CacheRule, source toolscache.ListerWatcher) *filter {
	f := &filter{
		CacheRule: rule, shard: s, source: toolscache.ToListerWatcherWithContext(source), wake: make(chan struct{}, 1),
		hidden: map[client.ObjectKey][]location{}, pending: map[client.ObjectKey]struct{}{},
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.filters = append(s.filters, f)
	return f
}

// hideIfForeign reports whether to keep another shard's object out of the cache, and records where to list it later.
func (f *filter) hideIfForeign(ctx context.Context, o client.Object, deleted bool) bool {
	tenant := f.shard.tenantOf(o)
	if tenant.Name == "" {
		return false
	}
	f.shard.mu.Lock()
	defer f.shard.mu.Unlock()
	locations := f.hidden[tenant]
	if locations == nil && !f.shard.isForeign(ctx, tenant) {
		return false
	}
	loc := location{namespace: o.GetNamespace()}
	if loc.namespace == tenant.Namespace {
		loc.name = o.GetName()
	}
	switch i := slices.Index(locations, loc); {
	case i < 0 && !deleted:
		f.hidden[tenant] = append(locations, loc)
	case i >= 0 && deleted && loc.name != "":
		f.hidden[tenant] = slices.Delete(locations, i, i+1)
	}
	return true
}

// apply returns the event that the informer gets for a change, if any. It may modify the object.
func (f *filter) apply(ctx context.Context, change watch.EventType, o client.Object) (_ watch.Event, ok bool) {
	if !f.hideIfForeign(ctx, o, change == watch.Deleted) {
		return watch.Event{Type: change, Object: o}, true
	}
	if f.Summarize == nil { // An earlier version of the object may be in the store.
		return watch.Event{Type: watch.Deleted, Object: o}, change != watch.Added
	}
	f.Summarize(o)
	if !isSummary(o) {
		o.SetResourceVersion(summaryPrefix + o.GetResourceVersion())
	}
	return watch.Event{Type: change, Object: o}, true
}

func (f *filter) list(ctx context.Context, options metav1.ListOptions) (runtime.Object, error) {
	if !toolscache.WaitForCacheSync(ctx.Done(), f.shard.tenantsSynced) {
		return nil, ctx.Err()
	}
	page, err := f.source.ListWithContext(ctx, options)
	if err != nil {
		return nil, err
	}
	items, err := apimeta.ExtractList(page)
	if err != nil {
		return nil, err
	}
	return page, apimeta.SetList(page, slices.DeleteFunc(items, func(o runtime.Object) bool {
		_, keep := f.apply(ctx, watch.Added, o.(client.Object))
		return !keep
	}))
}

// stored returns copies of a tenant's objects in the store. Tenants move too rarely to justify an index.
func (f *filter) stored(tenant client.ObjectKey) map[client.ObjectKey]client.Object {
	objects := map[client.ObjectKey]client.Object{}
	for _, item := range f.store.List() {
		if o := item.(client.Object); f.shard.tenantOf(o) == tenant {
			objects[client.ObjectKeyFromObject(o)] = o.DeepCopyObject().(client.Object)
		}
	}
	return objects
}

func (f *filter) signal() {
	select {
	case f.wake <- struct{}{}:
	default:
	}
}

// takePending dequeues a tenant to load or evict, or returns the empty key. foreign means another shard owns it.
func (f *filter) takePending(ctx context.Context) (_ client.ObjectKey, foreign bool, hidden []location) {
	f.shard.mu.Lock()
	defer f.shard.mu.Unlock()
	for tenant := range f.pending {
		delete(f.pending, tenant)
		f.signal()
		return tenant, f.shard.isForeign(ctx, tenant), slices.Clone(f.hidden[tenant])
	}
	return client.ObjectKey{}, false, nil
}

func (f *filter) retry(tenant client.ObjectKey) {
	f.shard.mu.Lock()
	defer f.shard.mu.Unlock()
	f.pending[tenant] = struct{}{}
	f.signal()
}

// markLoaded records that a tenant's objects are cached, so that it is reconciled unless another filter hides it.
func (f *filter) markLoaded(tenant client.ObjectKey) {
	f.shard.mu.Lock()
	defer f.shard.mu.Unlock()
	delete(f.hidden, tenant)
	if queue := f.shard.queue; queue != nil {
		queue.Add(reconcile.Request{NamespacedName: tenant})
	}
}
