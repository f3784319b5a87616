package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	toolscache "k8s.io/client-go/tools/cache"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/sleep"
)

// Each kind of incident hits its own third of the tenants.
const (
	outageGroup = iota
	oomGroup
	pressureGroup
	groups
)

const (
	maxIncidents = 100
	// Pressure is spread over several sampling intervals, and OOM kills over the detection of the outage and beyond.
	pressureSpread, oomSpread = 30 * time.Second, 90 * time.Second
	// reactionTimeout counts from the last incident.
	reactionTimeout = 3 * time.Minute
)

// pick returns at most limit tenants of a group, spread over the fleet and so over the nodes.
func pick(tenants, group, limit int) (picked []int) {
	members := (tenants - group + groups - 1) / groups
	count := min(members, limit)
	for i := range count {
		picked = append(picked, i*members/count*groups+group)
	}
	return picked
}

// latencies are the seconds from each incident to the reaction. A missed one counts with the time that it was awaited.
type latencies struct {
	seconds []float64
	missed  int
}

// stopwatch times incidents until a watched object shows the reaction.
type stopwatch struct {
	mu      sync.Mutex
	pending map[int]incident // by tenant
	seconds []float64
}

type incident struct {
	at      time.Time
	reacted func(client.Object) bool
}

func (r *rig) newStopwatch(ctx context.Context, kind client.Object) (*stopwatch, error) {
	informer, err := r.cache.GetInformer(ctx, kind)
	if err != nil {
		return nil, err
	}
	s := &stopwatch{pending: map[int]incident{}}
	_, err = informer.AddEventHandler(toolscache.ResourceEventHandlerFuncs{
		UpdateFunc: func(_, object any) { s.observe(object.(client.Object)) },
	})
	return s, err
}

func (s *stopwatch) start(tenant int, reacted func(client.Object) bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.pending[tenant] = incident{time.Now(), reacted}
}

func (s *stopwatch) observe(object client.Object) {
	s.mu.Lock()
	defer s.mu.Unlock()
	tenant, _ := tenantOf(object)
	if i, found := s.pending[tenant]; found && i.reacted(object) {
		s.seconds = append(s.seconds, time.Since(i.at).Seconds())
		delete(s.pending, tenant)
	}
}

func (s *stopwatch) read() latencies {
	s.mu.Lock()
	defer s.mu.Unlock()
	l := latencies{seconds: append([]float64{}, s.seconds...), missed: len(s.pending)}
	for _, i := range s.pending {
		l.seconds = append(l.seconds, time.Since(i.at).Seconds())
	}
	return l
}

func (s *stopwatch) await(ctx context.Context, deadline time.Time) (latencies, error) {
	for {
		if l := s.read(); l.missed == 0 || time.Now().After(deadline) {
			return l, nil
		}
		if err := sleep.For(ctx, time.Second); err != nil {
			return latencies{}, err
		}
	}
}

// spread causes an incident in each tenant, at even intervals that do not depend on how long one takes.
func spread(ctx context.Context, tenants []int, over time.Duration, cause func(n, tenant int) error) error {
	group, ctx := errgroup.WithContext(ctx)
	for n, tenant := range tenants {
		group.Go(func() error {
			if err := sleep.For(ctx, over*time.Duration(n)/time.Duration(len(tenants))); err != nil {
				return err
			}
			return cause(n, tenant)
		})
	}
	return group.Wait()
}

func (r *rig) measurePressure(ctx context.Context) (latencies, error) {
	tenants := pick(r.tenants, pressureGroup, maxIncidents)
	progress("putting %d API servers under memory pressure", len(tenants))
	watch, err := r.newStopwatch(ctx, &v1alpha1.TenantCluster{})
	if err != nil {
		return latencies{}, err
	}
	err = spread(ctx, tenants, pressureSpread, func(_, tenant int) error {
		pod, err := r.podOf(ctx, tenant, apiServerComponent)
		if err != nil {
			return err
		}
		limit := memoryLimit(pod)
		watch.start(tenant, func(o client.Object) bool {
			sizing := o.(*v1alpha1.TenantCluster).Spec.Sizing.APIServer
			return sizing != nil && sizing.Resources.Limits.Memory != nil && sizing.Resources.Limits.Memory.Value() > limit
		})
		r.sim.tenants[tenant].pressure.Store(&pressure{since: time.Now(), limit: limit})
		return nil
	})
	if err != nil {
		return latencies{}, err
	}
	return watch.await(ctx, time.Now().Add(reactionTimeout))
}

// measureDegraded makes a third of the tenants unreachable at once, and from then on OOM-kills containers of others.
func (r *rig) measureDegraded(ctx context.Context) (outage, oom latencies, _ error) {
	unreachable, killed := pick(r.tenants, outageGroup, r.tenants), pick(r.tenants, oomGroup, maxIncidents)
	// The nodes take turns. The scaler would take several kills on one node within seconds for the node's fault.
	slices.SortStableFunc(killed, func(a, b int) int { return a%tenantsPerNode - b%tenantsPerNode })
	progress("making %d tenants unreachable, and OOM-killing containers of %d others", len(unreachable), len(killed))
	outageWatch, outageErr := r.newStopwatch(ctx, &v1alpha1.TenantCluster{})
	oomWatch, oomErr := r.newStopwatch(ctx, &corev1.Pod{})
	if err := errors.Join(outageErr, oomErr); err != nil {
		return outage, oom, err
	}
	for _, tenant := range unreachable {
		if err := r.awaitReady(ctx, &v1alpha1.TenantCluster{ObjectMeta: tenantMeta(tenant)}); err != nil {
			return outage, oom, err
		}
	}
	for _, tenant := range unreachable {
		outageWatch.start(tenant, func(o client.Object) bool { return notReady(o) != "" })
		r.sim.tenants[tenant].unreachable.Store(true)
	}
	err := spread(ctx, killed, oomSpread, func(n, tenant int) error {
		return retry.RetryOnConflict(retry.DefaultBackoff, func() error {
			return r.oomKill(ctx, oomWatch, tenant, components[n%len(components)])
		})
	})
	if err != nil {
		return outage, oom, err
	}
	deadline := time.Now().Add(reactionTimeout)
	oom, oomErr = oomWatch.await(ctx, deadline)
	outage, outageErr = outageWatch.await(ctx, deadline)
	return outage, oom, errors.Join(oomErr, outageErr)
}

// oomKill reports a container as killed and restarted. The time counts from before that write.
func (r *rig) oomKill(ctx context.Context, watch *stopwatch, tenant int, component string) error {
	pod, err := r.podOf(ctx, tenant, component)
	if err != nil {
		return err
	}
	status, now := &pod.Status.ContainerStatuses[0], metav1.Now()
	status.LastTerminationState.Terminated = &corev1.ContainerStateTerminated{
		Reason: "OOMKilled", ExitCode: 137, ContainerID: status.ContainerID, StartedAt: status.State.Running.StartedAt, FinishedAt: now,
	}
	status.RestartCount++
	status.ContainerID, status.State.Running.StartedAt = status.ContainerID+"-restarted", now
	uid, limit := pod.UID, memoryLimit(pod)
	watch.start(tenant, func(o client.Object) bool {
		return o.GetUID() == uid && (o.GetDeletionTimestamp() != nil || memoryLimit(o.(*corev1.Pod)) > limit)
	})
	return r.plane.Status().Update(ctx, pod)
}

func (r *rig) podOf(ctx context.Context, tenant int, component string) (*corev1.Pod, error) {
	var tc v1alpha1.TenantCluster
	if err := r.cache.Get(ctx, tenantKey(tenant), &tc); err != nil {
		return nil, err
	}
	var pods corev1.PodList
	if err := r.cache.List(ctx, &pods, client.InNamespace(tc.Status.Namespace), client.MatchingFields{workloadIndex: component}); err != nil {
		return nil, err
	}
	for i := range pods.Items {
		if pod := &pods.Items[i]; pod.Status.Phase == corev1.PodRunning && pod.DeletionTimestamp == nil {
			return pod, nil
		}
	}
	return nil, fmt.Errorf("tenant %s has no running %s", tc.Name, component)
}

func memoryLimit(pod *corev1.Pod) int64 {
	return pod.Spec.Containers[0].Resources.Limits.Memory().Value()
}
