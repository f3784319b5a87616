// Package pressure finds the memory failures that a container's status does not call an OOM kill (exits near the limit,
// unexplained exits with code 137, evictions), and marks the OOM kills that the node caused and not the container's limit.
//
// It runs after the sources oom and utilization, whose kills and samples it needs. Pressure on a running container is
// judged by the estimator, from the samples of the sources utilization and kubelets.
package pressure

import (
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	toolscache "k8s.io/client-go/tools/cache"
	"k8s.io/utils/clock"
	"sigs.k8s.io/controller-runtime/pkg/cache"

	"github.com/metapilot/metapilot/internal/sizing/podresize"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/source"
)

// Source remembers recent evictions, container stops and memory shortages of nodes.
type Source struct {
	// Stops supplies the events of ContainerStops. Without it, exit code 137 alone is no kill. Set it before Start.
	Stops toolscache.ListerWatcher

	informers  cache.Informers
	systemOOMs toolscache.ListerWatcher
	clock      clock.WithTicker

	mu         sync.RWMutex
	evictions  map[string]map[types.UID]eviction // by namespace and pod
	nodes      map[string]*node
	stops      map[containerKey]stops
	stopsKnown bool // the events have been listed
}

var _ source.Source = (*Source)(nil)

// New makes the source. The informers supply pods and nodes; systemOOMs supplies events, see SystemOOMs.
func New(informers cache.Informers, systemOOMs toolscache.ListerWatcher, clock clock.WithTicker) *Source {
	return &Source{
		informers: informers, systemOOMs: systemOOMs, clock: clock,
		evictions: map[string]map[types.UID]eviction{}, nodes: map[string]*node{}, stops: map[containerKey]stops{},
	}
}

// Look adds exits near the limit and evictions to the kills, and marks the victims of a node-wide OOM.
func (s *Source) Look(c source.Component, o *model.Observed) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	for i, pod := range c.Pods {
		for _, end := range terminations(pod, c.Container) {
			s.classify(&c, o, pod, end, lastSample(&o.Pods[i], end))
		}
	}
	if c.NearLimitPercent == 0 {
		return
	}
	for _, e := range s.evictions[c.Home] {
		if k, ok := e.killOf(&c); ok && indexOf(o.Kills, k.Container) < 0 {
			o.Kills = append(o.Kills, k)
		}
	}
}

// classify judges one termination by the container's last sample before it; used is zero if there is none.
func (s *Source) classify(c *source.Component, o *model.Observed, pod *corev1.Pod, end *corev1.ContainerStateTerminated, used int64) {
	if indexOf(o.Kills, end.ContainerID) < 0 && end.Reason != oomKilled && !stopping(pod) {
		limit := podresize.LimitAt(pod, c.Container, end)
		k := source.OOMKill(pod, c.Container, podresize.Kill{Container: end.ContainerID, At: end.FinishedAt.Time, Limit: limit})
		switch {
		// Any exit code counts: after a failed liveness probe a container ends with 137 only if it outlasts its grace period.
		case model.NearLimit(used, limit, c.NearLimitPercent):
			k.Cause, k.Used = model.ExitAtLimit, used
		case s.unexplainedKill(pod, c.Container, end, o.Now):
			k.Unlabeled = true
		default:
			return
		}
		o.Kills = append(o.Kills, k)
	}
	if i := indexOf(o.Kills, end.ContainerID); i >= 0 {
		switch k := &o.Kills[i]; {
		case k.Limit == 0:
			k.Used = max(k.Used, used)
		case k.Cause == "" && s.nodes[pod.Spec.NodeName].killed(k, used):
			k.Cause, k.Used = model.NodeOOM, used
		}
	}
}

const oomKilled = "OOMKilled"

func indexOf(kills []model.Kill, container string) int {
	return slices.IndexFunc(kills, func(k model.Kill) bool { return k.Container == container })
}

// terminations are those that the container's status still shows.
func terminations(pod *corev1.Pod, container string) (all []*corev1.ContainerStateTerminated) {
	status := podresize.Status(pod, container)
	if status == nil {
		return nil
	}
	for _, end := range [...]*corev1.ContainerStateTerminated{status.LastTerminationState.Terminated, status.State.Terminated} {
		if end != nil && end.ContainerID != "" {
			all = append(all, end)
		}
	}
	return all
}

// stopping reports whether the whole pod is being shut down, so that its containers are meant to exit.
func stopping(pod *corev1.Pod) bool {
	return pod.DeletionTimestamp != nil || disruption(pod) != nil
}

// sampleAge is how long before a termination a sample still describes it. metrics-server's resolution may be a minute.
const sampleAge = 2 * time.Minute

// lastSample is the working set that the terminated container was last seen with; zero if it was not seen.
func lastSample(pod *model.Pod, end *corev1.ContainerStateTerminated) int64 {
	for _, sample := range slices.Backward(slices.Concat(pod.EarlierUsage, pod.Usage)) {
		during := sample.At.After(end.StartedAt.Time) && !sample.At.After(end.FinishedAt.Time)
		if during && end.FinishedAt.Sub(sample.At) <= sampleAge {
			return sample.Memory
		}
	}
	return 0
}
