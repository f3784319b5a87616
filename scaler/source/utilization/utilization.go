// Package utilization polls the metrics API, and keeps each container's recent usage. Missing samples are never zeros.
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

	"github.com/metapilot/metapilot/internal/sizing/podresize"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/source"
)

const (
	maxSampleAge = 2 * time.Minute
	// toleratedFailures delays reporting an outage, because updating every status would add load to the API server.
	toleratedFailures = 3
	batchSize         = 256 // pods per lock acquisition; the lock is not held during network reads
)

// Source implements source.Source and source.Alarm.
type Source struct {
	api    API
	clock  clock.WithTicker
	period time.Duration

	mu          sync.Mutex
	histories   map[key]*history
	nodes       map[string]nodeUsage
	lastError   string    // empty if the last request succeeded
	lastSuccess time.Time // time of the last complete response
}

type key struct{ namespace, pod, container string }

var (
	_ source.Source = (*Source)(nil)
	_ source.Alarm  = (*Source)(nil)
)

// New returns a source that polls all pods once per period.
func New(api API, clock clock.WithTicker, period time.Duration) *Source {
	return &Source{api: api, clock: clock, period: period, histories: map[key]*history{}, lastError: "the metrics API has not " +
		"been queried yet"}
}

// Start polls until ctx is canceled. Look reports failed requests.
func (s *Source) Start(ctx context.Context, wake func()) error {
	ticker := s.clock.NewTicker(s.period)
	defer ticker.Stop()
	for {
		s.refreshPods(ctx)
		s.refreshNodes(ctx)
		wake()
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C():
		}
	}
}

// refreshPods records samples as they arrive. It keeps those of a truncated response, but counts that as a failure.
func (s *Source) refreshPods(ctx context.Context) {
	bounded, cancel := context.WithTimeout(ctx, s.period)
	defer cancel()
	batch := make([]Reading, 0, batchSize)
	err := s.api.Read(bounded, func(r *Reading) {
		batch = append(batch, *r)
		if len(batch) == batchSize {
			s.recordBatch(batch)
			batch = batch[:0]
		}
	})
	s.recordBatch(batch)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.prune(s.clock.Now().Add(-time.Duration(maxSamples) * s.period)) // A failed request can add containers too.
	if err != nil {
		s.lastError = fmt.Sprintf("the metrics API request failed: %v", err)
		ctrl.LoggerFrom(ctx).Info("Metrics API request failed", "error", err.Error())
		return
	}
	s.lastError, s.lastSuccess = "", s.clock.Now()
}

func (s *Source) recordBatch(batch []Reading) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i := range batch {
		s.record(&batch[i])
	}
}

// record stores a pod's samples. It caps the timestamp at the current time, because otherwise a node whose clock was
// ahead would have its later samples ignored.
func (s *Source) record(r *Reading) {
	at := uint32(min(r.Timestamp.Unix(), s.clock.Now().Unix())) //nolint:gosec // until 2106
	for i := range r.Containers {
		c := &r.Containers[i]
		k := key{r.Metadata.Namespace, r.Metadata.Name, c.Name}
		h := s.histories[k]
		if h == nil {
			h = newHistory()
			s.histories[key{intern(k.namespace), k.pod, intern(k.container)}] = h
		}
		if at > h.last() { // Skip a repeated sample.
			h.add(sampleOf(at, c.Usage.CPU.MilliValue(), c.Usage.Memory.Value()))
		}
	}
}

func intern(s string) string { return unique.Make(s).Value() }

// prune drops the containers without a sample since the given time.
func (s *Source) prune(since time.Time) {
	maps.DeleteFunc(s.histories, func(_ key, h *history) bool { return int64(h.last()) < since.Unix() })
}

// Look adds the usage samples of the running containers, or the reason why there are none (o.Metrics).
func (s *Source) Look(c source.Component, o *model.Observed) {
	s.mu.Lock()
	defer s.mu.Unlock()
	fresh := false
	for i, pod := range c.Pods {
		o.Pods[i].NodeCPU.Used = s.nodeCPU(pod.Spec.NodeName, o.Now)
		h := s.histories[key{pod.Namespace, pod.Name, c.Container}]
		if h != nil {
			h.setAlarm(c.Bears) // the usage above which the component may need a scale-up
		}
		usage := h.since(source.Started(pod, c.Container))
		if status := podresize.Status(pod, c.Container); status != nil && status.LastTerminationState.Terminated != nil {
			all := h.since(pod.CreationTimestamp.Time)
			o.Pods[i].EarlierUsage = all[:max(len(all)-len(usage), 0)]
		}
		if n := len(usage); n > 0 && o.Now.Sub(usage[n-1].At) <= maxSampleAge {
			o.Pods[i].Usage, fresh = usage, true
		}
	}
	switch {
	case s.lastError != "" && o.Now.Sub(s.lastSuccess) > toleratedFailures*s.period:
		o.Metrics = s.lastError
	case !fresh:
		o.Metrics = "the metrics API has no samples for these pods yet"
	}
}

// Pressing returns the pods whose newest sample exceeds the scale-up thresholds of their component.
func (s *Source) Pressing() (pods, tenants []types.NamespacedName) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for k, h := range s.histories {
		if h.aboveAlarm() {
			pods = append(pods, types.NamespacedName{Namespace: k.namespace, Name: k.pod})
		}
	}
	return pods, nil
}
