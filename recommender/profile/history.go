package profile

import (
	"cmp"
	"maps"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/metapilot/metapilot/internal/format/timeutil"
	"github.com/metapilot/metapilot/recommender/estimator"
	"github.com/metapilot/metapilot/recommender/model"
	"github.com/metapilot/metapilot/recommender/source"
	"github.com/metapilot/metapilot/recommender/source/oom"
)

// history is the in-memory state of one WorkloadProfile.
type history struct {
	containers       map[string]*model.Container
	lastBySource     map[string]time.Time // time of each source's newest sample
	lastSample       time.Time
	backfillAttempts int // since the last accepted sample
	checkpoint       checkpointState
	tenant           types.NamespacedName // set only with shards
	profile          types.NamespacedName // set only with shards
	statusWritten    time.Time
	unsavedKills     int
	published        containerTargets        // nil until loaded from the status
	vpaCheckpointed  map[types.UID]time.Time // by VerticalPodAutoscaler
}

func newHistory() *history {
	return &history{containers: map[string]*model.Container{}, lastBySource: map[string]time.Time{}, vpaCheckpointed: map[types.UID]time.Time{}}
}

func (h *history) container(name string) *model.Container {
	c, ok := h.containers[name]
	if !ok {
		c = model.NewContainer()
		h.containers[name] = c
	}
	return c
}

// names returns the sorted container names.
func (h *history) names() []string { return slices.Sorted(maps.Keys(h.containers)) }

// samples returns the total number of samples.
func (h *history) samples() (all int64) {
	for _, c := range h.containers {
		for r := range model.Resources {
			all += int64(c.Usage(r).Samples())
		}
	}
	return all
}

// add records a reading, or returns why it was rejected.
func (h *history) add(now time.Time, sourceName string, r source.Reading) model.Fault {
	fault := h.container(r.Container).Add(now, r.Resource, model.Sample{Replica: r.Pod, At: r.At, Amount: r.Amount})
	if fault != model.None && fault != model.ClockJump {
		return fault
	}
	h.lastBySource[sourceName] = timeutil.Later(h.lastBySource[sourceName], r.At)
	if r.At.After(h.lastSample) {
		h.lastSample, h.backfillAttempts = r.At, 0
	}
	return fault
}

// replay adds past readings in order and updates the auto algorithm after each slot, as if they had arrived live.
func (h *history) replay(now time.Time, sourceName string, past []source.Reading, settings *estimator.Settings) {
	slices.SortStableFunc(past, func(a, b source.Reading) int { return cmp.Compare(a.At.UnixNano(), b.At.UnixNano()) })
	var slot time.Time
	for _, r := range past {
		if next := r.At.Truncate(model.Slot); next.After(slot) {
			slot = next
			h.learn(settings)
		}
		h.add(now, sourceName, r)
	}
	h.learn(settings)
}

func (h *history) learn(settings *estimator.Settings) {
	for _, c := range h.containers {
		settings.Learn(c)
	}
}

// pruneContainers drops the history of containers that were removed from the workload long ago.
func (h *history) pruneContainers(t target) {
	before := h.samples()
	maps.DeleteFunc(h.containers, func(name string, c *model.Container) bool {
		end := max(c.Usage(model.CPU).End(), c.Usage(model.Memory).End())
		return end > 0 && !t.hasContainer(name) && h.lastSample.Sub(time.Unix(end, 0)) > removedContainerTTL
	})
	h.checkpoint.samples -= before - h.samples() // Otherwise save would refuse to write fewer samples.
}

// removedContainerTTL is twice the retention of peaks, and 14 half-lives of the histograms.
const removedContainerTTL = 2 * model.Week * model.LongSlot

// recordKills records the given kills and those in the pods' statuses. It returns the container name of each new one.
func (h *history) recordKills(
	now time.Time, pods []*corev1.Pod, events func(*corev1.Pod) ([]*corev1.Event, bool), all ...oom.Kill,
) (killedContainers []string) {
	for _, pod := range pods {
		if mayBeOOMKilled(pod) {
			all = append(all, h.killsOf(pod, events)...)
		}
	}
	slices.SortStableFunc(all, func(a, b oom.Kill) int { return a.At.Compare(b.At) })
	for _, k := range all {
		if h.container(k.Container).OOM(now, k.Kill) == model.None {
			killedContainers = append(killedContainers, k.Container)
		}
	}
	h.unsavedKills += len(killedContainers)
	return killedContainers
}

// killsOf returns a pod's OOM kills. A plain exit code 137 is ignored until the pod's events could be read.
func (h *history) killsOf(pod *corev1.Pod, events func(*corev1.Pod) ([]*corev1.Event, bool)) []oom.Kill {
	podEvents, eventsKnown := events(pod)
	return oom.OfPod(pod, func(container string) model.Sample {
		if c, ok := h.containers[container]; ok && eventsKnown {
			return c.LastMemory(pod.Name)
		}
		return model.Sample{}
	}, podEvents)
}
