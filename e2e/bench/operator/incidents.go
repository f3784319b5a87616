package main

import (
	"context"
	"errors"
	"fmt"
	"log"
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

// The benchmark injects three kinds of incidents, and measures how fast the controllers react. Tenant i belongs to
// group i % groupCount, so that no tenant is hit by two kinds.
const (
	outageGroup = iota
	oomGroup
	pressureGroup
	groupCount
)

const (
	maxIncidents = 100 // for memory pressure, and for OOM kills
	// Memory pressure is injected over several of the scaler's sampling intervals. OOM kills are injected over a period
	// that lasts longer than the operator needs to detect the outage.
	pressureSpread, oomSpread = 30 * time.Second, 90 * time.Second
	// reactionTimeout is how long to wait for reactions after the last incident was injected.
	reactionTimeout = 3 * time.Minute
)

// pickTenants returns the indices of at most limit tenants of a group, evenly spaced so that they cover all nodes.
func pickTenants(tenants, group, limit int) (picked []int) {
	groupSize := (tenants - group + groupCount - 1) / groupCount
	count := min(groupSize, limit)
	for i := range count {
		picked = append(picked, i*groupSize/count*groupCount+group)
	}
	return picked
}

// latencies holds the time from each incident to the controller's reaction.
type latencies struct {
	seconds []float64 // an incident without a reaction counts with the time waited so far
	missed  int       // number of incidents without a reaction
}

// reactionTimer measures the time from each incident until an informer sees the expected change of an object.
type reactionTimer struct {
	mu      sync.Mutex
	pending map[int]incident // by tenant index
	seconds []float64        // latencies of the incidents that have had their reaction
}

type incident struct {
	at      time.Time
	reacted func(client.Object) bool // reports whether an updated object shows the expected reaction
}

func (r *benchRun) newReactionTimer(ctx context.Context, kind client.Object) (*reactionTimer, error) {
	informer, err := r.cache.GetInformer(ctx, kind)
	if err != nil {
		return nil, err
	}
	s := &reactionTimer{pending: map[int]incident{}}
	_, err = informer.AddEventHandler(toolscache.ResourceEventHandlerFuncs{
		UpdateFunc: func(_, object any) { s.observe(object.(client.Object)) },
	})
	return s, err
}

func (s *reactionTimer) start(tenant int, reacted func(client.Object) bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.pending[tenant] = incident{time.Now(), reacted}
}

func (s *reactionTimer) observe(object client.Object) {
	s.mu.Lock()
	defer s.mu.Unlock()
	tenant, _ := tenantOf(object)
	if incident, found := s.pending[tenant]; found && incident.reacted(object) {
		s.seconds = append(s.seconds, time.Since(incident.at).Seconds())
		delete(s.pending, tenant)
	}
}

func (s *reactionTimer) read() latencies {
	s.mu.Lock()
	defer s.mu.Unlock()
	l := latencies{seconds: append([]float64{}, s.seconds...), missed: len(s.pending)}
	for _, incident := range s.pending {
		l.seconds = append(l.seconds, time.Since(incident.at).Seconds())
	}
	return l
}

// await returns the latencies once every incident has had its reaction, or the deadline has passed.
func (s *reactionTimer) await(ctx context.Context, deadline time.Time) (latencies, error) {
	for {
		if l := s.read(); l.missed == 0 || time.Now().After(deadline) {
			return l, nil
		}
		if err := sleep.For(ctx, time.Second); err != nil {
			return latencies{}, err
		}
	}
}

// injectEvenly calls cause for the nth tenant, at even intervals over a period. The calls run concurrently, so that a
// slow one does not delay the next.
func injectEvenly(ctx context.Context, tenants []int, over time.Duration, cause func(n, tenant int) error) error {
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

// measurePressure makes API servers thrash, and measures the time until spec.sizing has a higher memory limit.
func (r *benchRun) measurePressure(ctx context.Context) (latencies, error) {
	tenants := pickTenants(r.tenants, pressureGroup, maxIncidents)
	log.Printf("putting %d API servers under memory pressure", len(tenants))
	timer, err := r.newReactionTimer(ctx, &v1alpha1.TenantCluster{})
	if err != nil {
		return latencies{}, err
	}
	err = injectEvenly(ctx, tenants, pressureSpread, func(_, tenant int) error {
		pod, err := r.podOf(ctx, tenant, apiServerComponent)
		if err != nil {
			return err
		}
		limit := memoryLimit(pod)
		timer.start(tenant, func(o client.Object) bool {
			sizing := o.(*v1alpha1.TenantCluster).Spec.Sizing.APIServer
			return sizing != nil && sizing.Resources.Limits.Memory != nil && sizing.Resources.Limits.Memory.Value() > limit
		})
		r.sim.tenants[tenant].pressure.Store(&pressure{since: time.Now(), limit: limit})
		return nil
	})
	if err != nil {
		return latencies{}, err
	}
	return timer.await(ctx, time.Now().Add(reactionTimeout))
}

// measureOutageAndOOM makes a third of the tenants unreachable at once, and measures the time until they are not Ready.
// During that outage it OOM-kills containers of other tenants, and measures the time until they are resized.
func (r *benchRun) measureOutageAndOOM(ctx context.Context) (outage, oom latencies, _ error) {
	unreachable, killed := pickTenants(r.tenants, outageGroup, r.tenants), pickTenants(r.tenants, oomGroup, maxIncidents)
	// Order the kills so that consecutive ones hit different nodes. The scaler would treat several kills on one node
	// within seconds as a problem of the node.
	slices.SortStableFunc(killed, func(a, b int) int { return a%tenantsPerNode - b%tenantsPerNode })
	log.Printf("making %d tenants unreachable, and OOM-killing containers of %d others", len(unreachable), len(killed))
	outageTimer, outageErr := r.newReactionTimer(ctx, &v1alpha1.TenantCluster{})
	oomTimer, oomErr := r.newReactionTimer(ctx, &corev1.Pod{})
	if err := errors.Join(outageErr, oomErr); err != nil {
		return outage, oom, err
	}
	for _, tenant := range unreachable {
		if err := r.awaitReady(ctx, &v1alpha1.TenantCluster{ObjectMeta: tenantMeta(tenant)}); err != nil {
			return outage, oom, err
		}
	}
	for _, tenant := range unreachable {
		outageTimer.start(tenant, func(o client.Object) bool { return notReadyReason(o) != "" })
		r.sim.tenants[tenant].unreachable.Store(true)
	}
	err := injectEvenly(ctx, killed, oomSpread, func(n, tenant int) error {
		return retry.RetryOnConflict(retry.DefaultBackoff, func() error {
			return r.oomKill(ctx, oomTimer, tenant, components[n%len(components)])
		})
	})
	if err != nil {
		return outage, oom, err
	}
	deadline := time.Now().Add(reactionTimeout)
	oom, oomErr = oomTimer.await(ctx, deadline)
	outage, outageErr = outageTimer.await(ctx, deadline)
	return outage, oom, errors.Join(oomErr, outageErr)
}

// oomKill writes the pod status that a kubelet reports after an OOM kill and a restart. The timer starts before that
// write, and stops when the pod has a higher memory limit or is being deleted.
func (r *benchRun) oomKill(ctx context.Context, timer *reactionTimer, tenant int, component string) error {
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
	timer.start(tenant, func(o client.Object) bool {
		return o.GetUID() == uid && (o.GetDeletionTimestamp() != nil || memoryLimit(o.(*corev1.Pod)) > limit)
	})
	return r.metaCluster.Status().Update(ctx, pod)
}

func (r *benchRun) podOf(ctx context.Context, tenant int, component string) (*corev1.Pod, error) {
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
