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
	// reasonKilling is the kubelet's event for a container that it stops, such as after a failed probe. It precedes a
	// SIGKILL by the grace period.
	reasonKilling = "Killing"
	exitSIGKILL   = 137
	// chronicStops is the count from which further stops are assumed: the kubelet rate-limits a pod's events after about
	// five restarts.
	chronicStops = 3
)

type containerKey struct {
	pod  types.UID
	name string
}

// stops records that the kubelet has stopped a container.
type stops struct {
	last   time.Time
	count  int32
	exited time.Time // the container's last exit, which keeps the record from being pruned
}

func (s *Source) watchStops(ctx context.Context, h toolscache.ResourceEventHandler) {
	_, informer := toolscache.NewInformerWithOptions(toolscache.InformerOptions{
		ListerWatcher: s.Stops, ObjectType: &corev1.Event{}, Handler: h, Transform: cache.TransformStripManagedFields(),
	})
	go informer.RunWithContext(ctx)
	synced := toolscache.WaitForCacheSync(ctx.Done(), informer.HasSynced)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.stopsKnown = synced
}

func (s *Source) observeStop(e *corev1.Event) {
	_, name, _ := strings.Cut(strings.TrimSuffix(e.InvolvedObject.FieldPath, "}"), "{") // spec.containers{etcd}
	key := containerKey{e.InvolvedObject.UID, name}
	known := s.stops[key]
	known.last, known.count = timeutil.Later(known.last, e.LastTimestamp.Time), max(known.count, e.Count)
	s.stops[key] = known
}

func (s *Source) observeExit(key containerKey, end *corev1.ContainerStateTerminated) {
	if known, found := s.stops[key]; found {
		known.exited = end.FinishedAt.Time
		s.stops[key] = known
	}
}

// unexplainedKill reports whether a container got a SIGKILL that its kubelet did not send. With the systemd cgroup driver
// an OOM kill can look like that, because systemd may remove the cgroup before the runtime has read its counters.
func (s *Source) unexplainedKill(pod *corev1.Pod, container string, end *corev1.ContainerStateTerminated, now time.Time) bool {
	if !s.stopsKnown || end.ExitCode != exitSIGKILL || end.Reason != "Error" || now.Sub(end.FinishedAt.Time) > retention {
		return false
	}
	known, stopped := s.stops[containerKey{pod.UID, container}]
	return !stopped || known.last.Before(end.StartedAt.Time) && known.count < chronicStops
}
