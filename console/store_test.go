package console

import (
	"context"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/watch"
	toolscache "k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// expiringPages lists two pages of one tenant each. The first request for the second page fails, as after a compaction.
type expiringPages struct {
	client.WithWatch
	expired atomic.Bool
}

func (p *expiringPages) List(_ context.Context, into client.ObjectList, options ...client.ListOption) error {
	list, name := into.(*v1alpha1.TenantClusterList), "second"
	if new(client.ListOptions).ApplyOptions(options).Continue == "" {
		list.Continue, name = "more", "first"
	} else if !p.expired.Swap(true) {
		return apierrors.NewResourceExpired("the continue token is too old")
	}
	list.Items = []v1alpha1.TenantCluster{{Namespace: "fleet", Name: name}}
	return nil
}

func (*expiringPages) Watch(context.Context, client.ObjectList, ...client.ListOption) (watch.Interface, error) {
	return watch.NewFake(), nil
}

func TestStoreIsCompleteAfterAListExpires(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	s := newStore(ctx, &expiringPages{}, "", "TenantCluster", toolscache.Indexers{})
	s.start()
	if !toolscache.WaitForCacheSync(ctx.Done(), s.informer.HasSynced) {
		t.Fatal(s.startAndCheckSynced())
	}
	got := slices.Sorted(slices.Values(s.informer.GetStore().ListKeys()))
	if want := []string{"fleet/first", "fleet/second"}; !slices.Equal(got, want) {
		t.Errorf("the store has %v, want %v", got, want)
	}
}
