// Package pressure detects memory failures that the container status does not report as OOMKilled: exits near the
// memory limit, unexplained exits with code 137, and evictions. It also marks the OOM kills that their node caused.
//
// It runs after the oom and utilization sources, whose kills and samples it needs. Memory pressure on a running
// container is judged by the estimator, from the samples of the utilization and kubelets sources.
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
	// Stops supplies the events of ContainerStops; set it before Start. If nil, exit code 137 alone is not a kill.
	Stops toolscache.ListerWatcher

	informers  cache.Informers
	systemOOMs toolscache.ListerWatcher
	clock      clock.WithTicker

	mu          sync.RWMutex
	evictions   map[string]map[types.UID]eviction // by namespace and pod
	nodes       map[string]*nodeEvidence
	stops       map[containerKey]stopRecord
	stopsSynced bool // the informer for Stops has synced
}

var _ source.Source = (*Source)(nil)

// New returns the source. informers supplies pods and nodes, and systemOOMs supplies the events of SystemOOMs.
func New(informers cache.Informers, systemOOMs toolscache.ListerWatcher, clock clock.WithTicker) *Source {
	return &Source{
		informers: informers, systemOOMs: systemOOMs, clock: clock,
		evictions: map[string]map[types.UID]eviction{}, nodes: map[string]*nodeEvidence{}, stops: map[containerKey]stopRecord{},
	}
}

// Look adds exits near the limit and evictions to the kills, and marks the victims of a node-wide OOM.
func (s *Source) Look(c source.Component, o *model.Observed) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	for i, pod := range c.Pods {
		for _, exit := range terminations(pod, c.Container) {
			s.classify(&c, o, pod, exit, lastSample(&o.Pods[i], exit))
		}
	}
	if c.NearLimitPercent == 0 {
		return
	}
	for _, e := range s.evictions[c.Home] { // Home is the namespace of the pods.
		if k, ok := e.asKill(&c); ok && indexOfKill(o.Kills, k.Container) < 0 {
			o.Kills = append(o.Kills, k)
		}
	}
}

// classify adds a termination to o.Kills if lack of memory is its likely cause, and then checks whether the node was to
// blame. used is the container's last memory sample before the termination, or zero if there is none.
func (s *Source) classify(c *source.Component, o *model.Observed, pod *corev1.Pod, terminated *corev1.ContainerStateTerminated, used int64) {
	if indexOfKill(o.Kills, terminated.ContainerID) < 0 && terminated.Reason != oomKilled && !isShuttingDown(pod) {
		limit := podresize.LimitAt(pod, c.Container, terminated)
		k := source.OOMKill(pod, c.Container, podresize.Kill{Container: terminated.ContainerID, At: terminated.FinishedAt.Time, Limit: limit})
		switch {
		// Any exit code counts: after a failed liveness probe, the code is 137 only if the grace period ran out.
		case model.NearLimit(used, limit, c.NearLimitPercent):
			k.Cause, k.Used = model.ExitAtLimit, used
		case s.unexplainedKill(pod, c.Container, terminated, o.Now):
			k.Unlabeled = true // probably an OOM kill that the runtime did not report as one
		default:
			return
		}
		o.Kills = append(o.Kills, k)
	}
	if i := indexOfKill(o.Kills, terminated.ContainerID); i >= 0 {
		switch k := &o.Kills[i]; {
		case k.Limit == 0:
			k.Used = max(k.Used, used)
		case k.Cause == "" && s.nodes[pod.Spec.NodeName].causedKill(k, used):
			k.Cause, k.Used = model.NodeOOM, used
		}
	}
}

const oomKilled = "OOMKilled"

func indexOfKill(kills []model.Kill, containerID string) int {
	return slices.IndexFunc(kills, func(k model.Kill) bool { return k.Container == containerID })
}

// terminations returns the previous and the current termination in the container's status, where present.
func terminations(pod *corev1.Pod, container string) (all []*corev1.ContainerStateTerminated) {
	status := podresize.Status(pod, container)
	if status == nil {
		return nil
	}
	for _, exit := range [...]*corev1.ContainerStateTerminated{status.LastTerminationState.Terminated, status.State.Terminated} {
		if exit != nil && exit.ContainerID != "" {
			all = append(all, exit)
		}
	}
	return all
}

// isShuttingDown reports whether the whole pod is being shut down, so that its containers are expected to exit.
func isShuttingDown(pod *corev1.Pod) bool {
	return pod.DeletionTimestamp != nil || disruptionCondition(pod) != nil
}

// maxSampleAge is the longest gap between a sample and a termination. metrics-server may sample only once a minute.
const maxSampleAge = 2 * time.Minute

// lastSample returns the container's last working set before the termination, or zero if there is no recent sample.
func lastSample(pod *model.Pod, exit *corev1.ContainerStateTerminated) int64 {
	for _, sample := range slices.Backward(slices.Concat(pod.EarlierUsage, pod.Usage)) {
		during := sample.At.After(exit.StartedAt.Time) && !sample.At.After(exit.FinishedAt.Time)
		if during && exit.FinishedAt.Sub(sample.At) <= maxSampleAge {
			return sample.Memory
		}
	}
	return 0
}
