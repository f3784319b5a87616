package migration

import (
	"context"
	"fmt"
	"strconv"
	"sync"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/metadata"
	"k8s.io/client-go/metadata/metadatainformer"
	"k8s.io/client-go/tools/cache"

	"github.com/metapilot/metapilot/e2e/scenario/hosted"
)

// follower is a stock informer that is never restarted. It checks that no resource version goes backwards.
type follower struct {
	tc       *hosted.Tenant
	resource schema.GroupVersionResource
	api      metadata.Getter
	informer cache.SharedIndexInformer

	// listed is the highest resource version of a list. Only one goroutine at a time lists.
	listed uint64
}

func resourceVersion(o interface{ GetResourceVersion() string }) uint64 {
	version, _ := strconv.ParseUint(o.GetResourceVersion(), 10, 64) // 0 fails every comparison.
	return version
}

func follow(tc *hosted.Tenant, group, resource string) *follower {
	tc.Helper()
	api, err := metadata.NewForConfig(tc.Config)
	noError(tc, err)
	f := &follower{tc: tc, resource: schema.GroupVersionResource{Group: group, Version: "v1", Resource: resource}}
	f.api, f.informer = api.Resource(f.resource), metadatainformer.NewFilteredMetadataInformer(api, f.resource, "", 0, nil, nil).Informer()
	_, err = f.informer.AddEventHandler(cache.ResourceEventHandlerFuncs{UpdateFunc: func(before, after any) {
		old, current := before.(*metav1.PartialObjectMetadata), after.(*metav1.PartialObjectMetadata)
		if resourceVersion(current) < resourceVersion(old) {
			tc.Errorf("%s %s went from resource version %s to %s", resource, old.Name, old.ResourceVersion, current.ResourceVersion)
		}
	}})
	noError(tc, err)
	var running sync.WaitGroup
	running.Go(func() { f.informer.RunWithContext(tc.Context()) })
	tc.Cleanup(running.Wait)
	if !cache.WaitForCacheSync(tc.Context().Done(), f.informer.HasSynced) {
		tc.Fatalf("the informer of %s has not synced", resource)
	}
	return f
}

func (f *follower) list(ctx context.Context, limit int64) (*metav1.PartialObjectMetadataList, error) {
	list, err := f.api.List(ctx, metav1.ListOptions{Limit: limit})
	if err != nil {
		return nil, err
	}
	if resourceVersion(list) < f.listed {
		f.tc.Errorf("lists of %s went from resource version %d to %s", f.resource.Resource, f.listed, list.ResourceVersion)
	}
	f.listed = resourceVersion(list)
	return list, nil
}

// awaitEqual waits until the informer has the server's objects. It may be ahead, because heartbeats never stop.
func (f *follower) awaitEqual() {
	f.tc.Helper()
	f.tc.Eventually("the informer of "+f.resource.Resource+" equals the server", patience, func(ctx context.Context) (bool, string) {
		list, err := f.list(ctx, 0)
		if err != nil {
			return false, err.Error()
		}
		cached := map[types.UID]uint64{}
		for _, object := range f.informer.GetStore().List() {
			o := object.(*metav1.PartialObjectMetadata)
			cached[o.UID] = resourceVersion(o)
		}
		for i := range list.Items {
			if o := &list.Items[i]; cached[o.UID] < resourceVersion(o) {
				return false, fmt.Sprintf("it has %s at %d, and the server at %s", o.Name, cached[o.UID], o.ResourceVersion)
			}
		}
		return len(cached) == len(list.Items), fmt.Sprintf("it has %d objects, and the server %d", len(cached), len(list.Items))
	})
}
