// Package utilization sees what containers use, by the metrics API.
//
// It owns the samples of the last quarter of an hour. A gap is a gap: what is not known is never given as zero.
package utilization

import (
	"context"
	"fmt"
	"maps"
	"sync"
	"time"
	"unique"

	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/clock"
	ctrl "sigs.k8s.io/controller-runtime"

	"github.com/metapilot/metapilot/internal/podresize"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/source"
)

const (
	stale = 2 * time.Minute // older samples say nothing about now
	// missable is how many questions in a row may stay unanswered. Every status of a fleet tells of it, which is work that keeps an API server from answering.
	missable = 3
	batch    = 256 // pods that are noted at a time: whoever looks does not wait for the network
)

// Source asks the metrics API for all pods at once, every period.
type Source struct {
	api    API
	clock  clock.WithTicker
	period time.Duration

	mu    sync.Mutex
	known map[key]*history
	nodes map[string]nodeUsage
	fault string    // why the last question was not answered
	whole time.Time // when the last answer ended that was not cut off
}

type key struct{ namespace, pod, container string }

var (
	_ source.Source = (*Source)(nil)
	_ source.Alarm  = (*Source)(nil)
)

// New makes the source.
func New(api API, clock clock.WithTicker, period time.Duration) *Source {
	return &Source{api: api, clock: clock, period: period, known: map[key]*history{}, fault: "the metrics API has not " +
		"been queried yet"}
}

// Start asks until the context ends. An unanswered question is told by Look and asked again.
func (s *Source) Start(ctx context.Context, wake func()) error {
	ticker := s.clock.NewTicker(s.period)
	defer ticker.Stop()
	for {
		s.ask(ctx)
		s.refreshNodes(ctx)
		wake()
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C():
		}
	}
}

// ask notes what is told of each pod as it comes. Where the answer is cut off, that is true all the same; but usage is not known until one is whole.
func (s *Source) ask(ctx context.Context) {
	bounded, cancel := context.WithTimeout(ctx, s.period)
	defer cancel()
	some := make([]Reading, 0, batch)
	err := s.api.Read(bounded, func(r *Reading) {
		if some = append(some, *r); len(some) == batch {
			s.note(some)
			some = some[:0]
		}
	})
	s.note(some)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.forget(s.clock.Now().Add(-time.Duration(kept) * s.period)) // answers that are cut off bring new containers, too
	if err != nil {
		s.fault = fmt.Sprintf("the metrics API request failed: %v", err)
		ctrl.LoggerFrom(ctx).Info("Metrics API request failed", "error", err.Error())
		return
	}
	s.fault, s.whole = "", s.clock.Now()
}

func (s *Source) note(some []Reading) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i := range some {
		s.keep(&some[i])
	}
}

// keep a reading. A node's clock may be ahead, and when it is set right, what is new would be older than what is known.
func (s *Source) keep(r *Reading) {
	at := uint32(min(r.Timestamp.Unix(), s.clock.Now().Unix())) //nolint:gosec // until 2106
	for i := range r.Containers {
		c := &r.Containers[i]
		k := key{r.Metadata.Namespace, r.Metadata.Name, c.Name}
		h := s.known[k]
		if h == nil {
			h = newHistory()
			s.known[key{text(k.namespace), k.pod, text(k.container)}] = h
		}
		if at > h.last() { // or it is the same reading again
			h.add(sampleOf(at, c.Usage.CPU.MilliValue(), c.Usage.Memory.Value()))
		}
	}
}

// text is the one copy of a name that many have.
func text(s string) string { return unique.Make(s).Value() }

// forget drops containers that nothing was heard of since.
func (s *Source) forget(since time.Time) {
	maps.DeleteFunc(s.known, func(_ key, h *history) bool { return int64(h.last()) < since.Unix() })
}

// Look adds the samples of the containers that run now, or why there are none.
func (s *Source) Look(c source.Component, o *model.Observed) {
	s.mu.Lock()
	defer s.mu.Unlock()
	fresh := false
	for i, pod := range c.Pods {
		o.Pods[i].NodeCPU.Used = s.nodeCPU(pod.Spec.NodeName, o.Now)
		h := s.known[key{pod.Namespace, pod.Name, c.Container}]
		if h != nil {
			h.bears(c.Bears)
		}
		usage := h.since(source.Started(pod, c.Container))
		if status := podresize.Status(pod, c.Container); status != nil && status.LastTerminationState.Terminated != nil {
			all := h.since(pod.CreationTimestamp.Time)
			o.Pods[i].EarlierUsage = all[:max(len(all)-len(usage), 0)]
		}
		if n := len(usage); n > 0 && o.Now.Sub(usage[n-1].At) <= stale {
			o.Pods[i].Usage, fresh = usage, true
		}
	}
	switch {
	case s.fault != "" && o.Now.Sub(s.whole) > missable*s.period:
		o.Metrics = s.fault
	case !fresh:
		o.Metrics = "the metrics API has no samples for these pods yet"
	}
}

// Pressing are the pods with a container that used more than it bears when it was heard of last.
func (s *Source) Pressing() (pods, tenants []types.NamespacedName) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for k, h := range s.known {
		if h.presses() {
			pods = append(pods, types.NamespacedName{Namespace: k.namespace, Name: k.pod})
		}
	}
	return pods, nil
}
