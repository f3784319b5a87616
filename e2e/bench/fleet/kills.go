package main

import (
	"context"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/sleep"
)

// killInterval is the mean time between OOM kills.
const killInterval = time.Second

// killTracker measures the time from each OOM kill until the tenant's size changes.
type killTracker struct {
	mu        sync.Mutex
	killed    map[string]time.Time // by the tenant's name
	latencies []float64            // seconds from each kill until spec.sizing changed
	log       io.Writer            // a timeline, for debugging
}

// simulateOOMKills OOM-kills different tenants at random times, while a policy change every sweepTime makes the
// scaler reconcile all tenants (a sweep). It returns the seconds from each kill until the new size was written.
func (r *run) simulateOOMKills(ctx context.Context, count int, sweepTime time.Duration) ([]float64, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	tracker := &killTracker{killed: map[string]time.Time{}, log: io.Discard}
	if r.opts.debugDir != "" {
		log, err := os.Create(filepath.Join(r.opts.debugDir, fmt.Sprintf("kills-%d.log", r.tenants)))
		if err != nil {
			return nil, err
		}
		defer func() { _ = log.Close() }()
		tracker.log = log
	}
	if err := tracker.watch(ctx, r.metaCluster); err != nil {
		return nil, err
	}
	victims := rand.New(rand.NewPCG(1, 2)).Perm(r.tenants)
	victims = victims[:min(count, len(victims))]
	if err := r.touchPolicy(ctx, 0); err != nil { // Start a sweep now, so that the first kills also happen during one.
		return nil, err
	}
	errs := make(chan error, len(victims))
	for _, i := range victims {
		go func() {
			if err := sleep.For(ctx, rand.N(time.Duration(len(victims))*killInterval)); err != nil {
				errs <- err
				return
			}
			errs <- tracker.killOne(ctx, r.metaCluster, i)
		}()
	}
	sweeps := time.NewTicker(max(sweepTime, time.Second))
	defer sweeps.Stop()
	for n, pending := 0, len(victims); pending > 0; {
		select {
		case err := <-errs:
			pending--
			if err != nil {
				return nil, err
			}
		case <-sweeps.C:
			n++
			if err := r.touchPolicy(ctx, n); err != nil {
				return nil, err
			}
		}
	}
	return tracker.awaitResizes(ctx)
}

// killOne writes the pod status that a kubelet reports after an OOM kill and a restart.
func (k *killTracker) killOne(ctx context.Context, p *metaCluster, i int) error {
	c := components[i%len(components)]
	pod := &corev1.Pod{}
	if err := p.Get(ctx, types.NamespacedName{Namespace: namespaceOf(i), Name: c.Pod}, pod); err != nil {
		return err
	}
	s := &pod.Status.ContainerStatuses[0]
	s.LastTerminationState.Terminated = &corev1.ContainerStateTerminated{Reason: "OOMKilled", ExitCode: 137, ContainerID: s.ContainerID, StartedAt: s.State.Running.StartedAt, FinishedAt: metav1.Now()}
	s.RestartCount++
	s.ContainerID = fmt.Sprintf("%s-%d", s.ContainerID, s.RestartCount)
	s.State.Running.StartedAt = metav1.Now()
	now := time.Now()
	k.mu.Lock()
	k.killed[nameOf(i)] = now
	k.mu.Unlock()
	k.logEvent(nameOf(i), "killed", now)
	if err := p.Status().Update(ctx, pod); err != nil {
		return err
	}
	k.logEvent(nameOf(i), "written", time.Now())
	return nil
}

// watch detects new sizes by the generation of TenantClusters, which nothing else changes here.
func (k *killTracker) watch(ctx context.Context, p *metaCluster) error {
	watcher, err := client.NewWithWatch(p.Env.Config, client.Options{Scheme: p.Scheme()})
	if err != nil {
		return err
	}
	list := &metav1.PartialObjectMetadataList{}
	list.SetGroupVersionKind(v1alpha1.GroupVersion.WithKind("TenantClusterList"))
	if err := p.List(ctx, list, client.InNamespace(fleetNamespace), client.Limit(1)); err != nil {
		return err
	}
	w, err := watcher.Watch(ctx, list, client.InNamespace(fleetNamespace), &client.ListOptions{Raw: &metav1.ListOptions{ResourceVersion: list.ResourceVersion}})
	if err != nil {
		return err
	}
	go func() {
		defer w.Stop()
		for event := range w.ResultChan() {
			if o, ok := event.Object.(client.Object); ok && o.GetGeneration() > 1 {
				k.recordResize(o.GetName(), time.Now())
			}
		}
	}()
	return nil
}

func (k *killTracker) logEvent(tenant, what string, at time.Time) {
	_, _ = fmt.Fprintln(k.log, tenant, what, at.UTC().Format(time.RFC3339Nano))
}

func (k *killTracker) recordResize(tenant string, at time.Time) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if killed, pending := k.killed[tenant]; pending {
		k.logEvent(tenant, "sized", at)
		k.latencies = append(k.latencies, at.Sub(killed).Seconds())
		delete(k.killed, tenant)
	}
}

// resizeTimeout limits the wait for the last resizes.
const resizeTimeout = time.Minute

// awaitResizes waits until every killed tenant has a new size, and returns the latencies.
func (k *killTracker) awaitResizes(ctx context.Context) ([]float64, error) {
	for deadline := time.Now().Add(resizeTimeout); ; {
		k.mu.Lock()
		pending, latencies := slices.Collect(maps.Keys(k.killed)), k.latencies
		k.mu.Unlock()
		switch {
		case len(pending) == 0:
			return latencies, nil
		case time.Now().After(deadline):
			return nil, fmt.Errorf("no size was written within %s of kills in %s", resizeTimeout, strings.Join(pending, ", "))
		}
		if err := sleep.For(ctx, 100*time.Millisecond); err != nil {
			return nil, err
		}
	}
}
