package main

import (
	"context"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// pace of kills: a second each, which is more than a fleet of 10,000 has in its worst hour.
const pace = time.Second

// mourner waits for the sizes of those that were killed.
type mourner struct {
	mu     sync.Mutex
	killed map[string]time.Time // by the tenant's name
	waits  []float64            // seconds from the kill until the size was seen in spec.sizing
	log    io.Writer            // a line for each: who, when it was killed, when that was written, or when its size was seen
}

// kills has containers killed at random times while the scaler looks at all tenants again and again, each of another tenant, and returns how many seconds it
// took from each kill until its size was written.
func (r *run) kills(ctx context.Context, count int, sweep time.Duration) ([]float64, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	m := &mourner{killed: map[string]time.Time{}, log: io.Discard}
	if r.o.keep != "" {
		log, err := os.Create(filepath.Join(r.o.keep, fmt.Sprintf("kills-%d.log", r.tenants)))
		if err != nil {
			return nil, err
		}
		defer func() { _ = log.Close() }()
		m.log = log
	}
	if err := m.watch(ctx, r.plane); err != nil {
		return nil, err
	}
	whom := rand.New(rand.NewPCG(1, 2)).Perm(r.tenants) //nolint:gosec // a seed, so that it is the same again
	whom = whom[:min(count, len(whom))]
	if err := r.change(ctx, 0); err != nil { // or the first kills would meet no sweep
		return nil, err
	}
	problems := make(chan error, len(whom))
	for _, i := range whom {
		go func() {
			if err := wait(ctx, rand.N(time.Duration(len(whom))*pace)); err != nil { //nolint:gosec // nobody's secret
				problems <- err
				return
			}
			problems <- m.killOne(ctx, r.plane, i)
		}()
	}
	sweeps := time.NewTicker(max(sweep, time.Second))
	defer sweeps.Stop()
	for n, left := 0, len(whom); left > 0; {
		select {
		case err := <-problems:
			if left--; err != nil {
				return nil, err
			}
		case <-sweeps.C:
			n++
			if err := r.change(ctx, n); err != nil {
				return nil, err
			}
		}
	}
	return m.end(ctx)
}

// killOne tells what a kubelet tells of a container that was killed at its limit and started again. The time counts from before it is told.
func (m *mourner) killOne(ctx context.Context, p *plane, i int) error {
	c := components[i%len(components)]
	pod := &corev1.Pod{}
	if err := p.Get(ctx, types.NamespacedName{Namespace: homeOf(i), Name: c.Pod}, pod); err != nil {
		return err
	}
	s := &pod.Status.ContainerStatuses[0]
	s.LastTerminationState.Terminated = &corev1.ContainerStateTerminated{Reason: "OOMKilled", ExitCode: 137, ContainerID: s.ContainerID, StartedAt: s.State.Running.StartedAt, FinishedAt: metav1.Now()}
	s.RestartCount++
	s.ContainerID = fmt.Sprintf("%s-%d", s.ContainerID, s.RestartCount)
	s.State.Running.StartedAt = metav1.Now()
	now := time.Now()
	m.mu.Lock()
	m.killed[nameOf(i)] = now
	m.mu.Unlock()
	m.note(nameOf(i), "killed", now)
	if err := p.Status().Update(ctx, pod); err != nil {
		return err
	}
	m.note(nameOf(i), "written", time.Now())
	return nil
}

// watch sees sizes as they are written: nothing else changes the generation of a TenantCluster here.
func (m *mourner) watch(ctx context.Context, p *plane) error {
	watcher, err := client.NewWithWatch(p.Env.Config, client.Options{Scheme: p.Scheme()})
	if err != nil {
		return err
	}
	list := &metav1.PartialObjectMetadataList{}
	list.SetGroupVersionKind(v1alpha1.GroupVersion.WithKind("TenantClusterList"))
	if err := p.List(ctx, list, client.InNamespace(fleet), client.Limit(1)); err != nil {
		return err
	}
	w, err := watcher.Watch(ctx, list, client.InNamespace(fleet), &client.ListOptions{Raw: &metav1.ListOptions{ResourceVersion: list.ResourceVersion}})
	if err != nil {
		return err
	}
	go func() {
		defer w.Stop()
		for event := range w.ResultChan() {
			if o, ok := event.Object.(client.Object); ok && o.GetGeneration() > 1 {
				m.mended(o.GetName(), time.Now())
			}
		}
	}()
	return nil
}

func (m *mourner) note(tenant, what string, at time.Time) {
	_, _ = fmt.Fprintln(m.log, tenant, what, at.UTC().Format(time.RFC3339Nano)) // for people alone
}

func (m *mourner) mended(tenant string, at time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if killed, waits := m.killed[tenant]; waits {
		m.note(tenant, "sized", at)
		m.waits = append(m.waits, at.Sub(killed).Seconds())
		delete(m.killed, tenant)
	}
}

// patience is how long is waited for the last sizes.
const patience = time.Minute

func (m *mourner) end(ctx context.Context) ([]float64, error) {
	for deadline := time.Now().Add(patience); ; {
		left, waits := m.left()
		switch {
		case len(left) == 0:
			return waits, nil
		case time.Now().After(deadline):
			return nil, fmt.Errorf("no size was written within %s of kills in %s", patience, strings.Join(left, ", "))
		}
		if err := wait(ctx, 100*time.Millisecond); err != nil {
			return nil, err
		}
	}
}

func (m *mourner) left() (left []string, waits []float64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for name := range m.killed {
		left = append(left, name)
	}
	return left, m.waits
}
