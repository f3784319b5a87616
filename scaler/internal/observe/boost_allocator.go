package observe

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	toolscache "k8s.io/client-go/tools/cache"
	ctrlcache "sigs.k8s.io/controller-runtime/pkg/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/sizing/podresize"
	"github.com/metapilot/metapilot/scaler/internal/boost"
	"github.com/metapilot/metapilot/scaler/internal/cache"
	"github.com/metapilot/metapilot/scaler/internal/convert"
	"github.com/metapilot/metapilot/scaler/model"
)

const (
	// requestIndex indexes pods and TenantClusters by the values of protectedRequests.
	requestIndex = "cpu-request"
	// grantTimeout is how long a granted boost is counted even if the cached pod does not show it yet.
	grantTimeout = 30 * time.Second
)

// BoostAllocator divides the nodes' unrequested CPU among CPU boosts. It is safe for concurrent use.
type BoostAllocator struct {
	cache    client.Reader
	indexers []toolscache.Indexer

	mu           sync.Mutex
	recentGrants map[containerID]boostGrant
}

type containerID struct{ pod, container string }

// boostGrant is the additional CPU, in millicores, of a recently granted boost.
type boostGrant struct {
	node string
	cpu  int64
	at   time.Time
}

// NewBoostAllocator returns a BoostAllocator. The cache must not have started.
func NewBoostAllocator(ctx context.Context, c ctrlcache.Cache) (*BoostAllocator, error) {
	l := &BoostAllocator{cache: c, recentGrants: map[containerID]boostGrant{}}
	for _, kind := range []client.Object{&corev1.Pod{}, &v1alpha1.TenantCluster{}} {
		indexer, err := cache.Indexer(ctx, c, kind)
		if err == nil {
			err = indexer.AddIndexers(toolscache.Indexers{requestIndex: protectedRequests})
		}
		if err != nil {
			return nil, fmt.Errorf("indexing CPU requests: %w", err)
		}
		l.indexers = append(l.indexers, indexer)
	}
	return l, nil
}

// protectedRequests returns the CPU requests that must remain schedulable despite boosts: those of a tenant's
// components, even while it starts or hibernates, those of unscheduled pods, and those of pods with a priority, whose
// replacements could preempt others.
func protectedRequests(object any) (values []string, _ error) {
	switch o := object.(type) {
	case *corev1.Pod:
		if o.Spec.NodeName == "" || o.Spec.Priority != nil && *o.Spec.Priority > 0 {
			values = append(values, strconv.FormatInt(unboostedRequests(o).CPU, 10))
		}
	case *v1alpha1.TenantCluster:
		for i := range o.Status.Sizes {
			values = append(values, strconv.FormatInt(convert.SizeFromAPI(o.Status.Sizes[i].Size).Requests.CPU, 10))
		}
	}
	return values, nil
}

// Allocate atomically sets each pod's spare CPU (BoostRoom), calls decide, and reserves the boosts that it returns.
func (l *BoostAllocator) Allocate(ctx context.Context, o *model.Observed, container string, decide func() []model.Boost) ([]model.Boost, error) {
	var protected []int64
	for _, indexer := range l.indexers {
		for _, value := range indexer.ListIndexFuncValues(requestIndex) {
			request, _ := strconv.ParseInt(value, 10, 64) // protectedRequests wrote it
			protected = append(protected, request)
		}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	maps.DeleteFunc(l.recentGrants, func(_ containerID, old boostGrant) bool { return o.Now.Sub(old.at) > grantTimeout })
	for i := range o.Pods {
		headroom, err := l.boostHeadroom(ctx, o, container, o.Pods[i].Node, protected)
		if err != nil {
			return nil, err
		}
		o.Pods[i].BoostRoom = headroom
	}
	boosts := decide()
	for _, b := range boosts {
		if i := slices.IndexFunc(o.Pods, func(pod model.Pod) bool { return pod.UID == b.UID }); !b.DryRun {
			l.recentGrants[containerID{b.UID, container}] = boostGrant{o.Pods[i].Node, b.CPU - o.Size.Requests.CPU, o.Now}
		}
	}
	return boosts, nil
}

// boostHeadroom returns the additional CPU, in millicores, that each of the component's pods on a node may get.
func (l *BoostAllocator) boostHeadroom(ctx context.Context, o *model.Observed, container, nodeName string, protected []int64) (int64, error) {
	node, err := getNode(ctx, l.cache, nodeName)
	if err != nil {
		return 0, client.IgnoreNotFound(err)
	}
	pods, requested, err := podsOn(ctx, l.cache, nodeName)
	granted := map[containerID]int64{}
	for i := range pods {
		for boosted, cpu := range podresize.Boosts(&pods[i]) {
			granted[containerID{string(pods[i].UID), boosted}] = cpu
		}
	}
	for id, recent := range l.recentGrants {
		if recent.node == nodeName {
			granted[id] = max(granted[id], recent.cpu)
		}
	}
	var ownPods int64
	for i := range o.Pods {
		if pod := &o.Pods[i]; pod.Node == nodeName && !pod.Terminating {
			delete(granted, containerID{pod.UID, container})
			ownPods++
		}
	}
	headroom := boost.Lendable(node.Status.Allocatable.Cpu().MilliValue()-requested.CPU, protected)
	for _, cpu := range granted {
		headroom -= cpu
	}
	return max(headroom, 0) / max(ownPods, 1), err
}
