package pressure

import (
	"context"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	toolscache "k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/cache"

	"github.com/metapilot/metapilot/internal/format/timeutil"
)

const (
	// reasonKilling is the reason of the event that the kubelet emits when it stops a container, for example after a
	// failed probe. The event precedes the SIGKILL by the grace period.
	reasonKilling = "Killing"
	exitSIGKILL   = 137
	// After repeatedStops Killing events, later SIGKILLs are attributed to the kubelet even without an event, because
	// the kubelet rate-limits a pod's events after about five restarts.
	repeatedStops = 3
)

type containerKey struct {
	pod  types.UID
	name string
}

// stopRecord summarizes the kubelet's Killing events for one container.
type stopRecord struct {
	lastEvent time.Time
	count     int32
	lastExit  time.Time // a recent exit keeps the record from being pruned
}

func (s *Source) watchStops(ctx context.Context, h toolscache.ResourceEventHandler) {
	_, informer := toolscache.NewInformerWithOptions(toolscache.InformerOptions{
		ListerWatcher: s.Stops, ObjectType: &corev1.Event{}, Handler: h, Transform: cache.TransformStripManagedFields(),
	})
	go informer.RunWithContext(ctx)
	synced := toolscache.WaitForCacheSync(ctx.Done(), informer.HasSynced)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.stopsSynced = synced
}

func (s *Source) observeStop(e *corev1.Event) {
	_, name, _ := strings.Cut(strings.TrimSuffix(e.InvolvedObject.FieldPath, "}"), "{") // spec.containers{etcd}
	key := containerKey{e.InvolvedObject.UID, name}
	record := s.stops[key]
	record.lastEvent, record.count = timeutil.Later(record.lastEvent, e.LastTimestamp.Time), max(record.count, e.Count)
	s.stops[key] = record
}

func (s *Source) observeExit(key containerKey, exit *corev1.ContainerStateTerminated) {
	if record, found := s.stops[key]; found {
		record.lastExit = exit.FinishedAt.Time
		s.stops[key] = record
	}
}

// unexplainedKill reports whether a container got a SIGKILL that its kubelet did not send. With the systemd cgroup driver
// an OOM kill can look like that, because systemd may remove the cgroup before the runtime has read its counters.
func (s *Source) unexplainedKill(pod *corev1.Pod, container string, exit *corev1.ContainerStateTerminated, now time.Time) bool {
	if !s.stopsSynced || exit.ExitCode != exitSIGKILL || exit.Reason != "Error" || now.Sub(exit.FinishedAt.Time) > retention {
		return false
	}
	record, stopped := s.stops[containerKey{pod.UID, container}]
	return !stopped || record.lastEvent.Before(exit.StartedAt.Time) && record.count < repeatedStops
}
