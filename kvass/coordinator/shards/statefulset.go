package shards

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	autoscalingv1 "k8s.io/api/autoscaling/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
)

// StatefulSet has a shard for each ordinal. With several sets, those of the same ordinal are replicas of one shard.
type StatefulSet struct {
	Client    kubernetes.Interface
	Namespace string
	Names     []string
	Scheme    string // of the sidecars: http or https
	Port      int
	// Zones says that those of the pods are asked for. Without the right to list pods there are none, which the log tells.
	Zones bool
	Log   *slog.Logger

	lock    sync.Mutex
	read    time.Time
	known   []Shard
	zones   map[string]zones // by name of the set
	problem string           // that was logged last
}

// zones of a set's pods, by name.
type zones struct {
	version string // of the set
	of      map[string]string
}

var _ Provider = (*StatefulSet)(nil)

// fresh is for how long a set is not read again: the coordinator looks every second, and a set changes by the coordinator's own doing.
const fresh = 5 * time.Second

// List reads the sets. Their pods are reached by the names that the sets' headless service gives them.
func (s *StatefulSet) List(ctx context.Context) ([]Shard, error) {
	s.lock.Lock()
	defer s.lock.Unlock()
	if time.Since(s.read) < fresh {
		return s.known, nil
	}
	var all []Shard
	for _, name := range s.Names {
		set, err := s.Client.AppsV1().StatefulSets(s.Namespace).Get(ctx, name, metav1.GetOptions{})
		if err != nil {
			return nil, err
		}
		all = s.join(all, set, s.zonesOf(ctx, set))
	}
	for i := range all {
		all[i].Partial = len(all[i].Replicas) < len(s.Names)
	}
	s.known, s.read = all, time.Now()
	return all, nil
}

// zonesOf the pods that have the label, which Kubernetes gives them since 1.35. The set's status changes when a pod is there anew, so only then they are listed.
func (s *StatefulSet) zonesOf(ctx context.Context, set *appsv1.StatefulSet) map[string]string {
	last := s.zones[set.Name]
	if !s.Zones || last.version == set.ResourceVersion {
		return last.of
	}
	pods, err := s.Client.CoreV1().Pods(s.Namespace).List(ctx, metav1.ListOptions{LabelSelector: metav1.FormatLabelSelector(set.Spec.Selector)})
	if err != nil {
		if s.problem != err.Error() {
			s.problem = err.Error()
			s.Log.Warn("Failed to read the zones of shards; the coordinator needs RBAC permission to list pods",
				"statefulset", set.Name, "error", err)
		}
		return last.of
	}
	now := zones{set.ResourceVersion, make(map[string]string, len(pods.Items))}
	for i := range pods.Items {
		now.of[pods.Items[i].Name] = pods.Items[i].Labels[corev1.LabelTopologyZone]
	}
	if s.zones == nil {
		s.zones = map[string]zones{}
	}
	s.zones[set.Name], s.problem = now, ""
	return now.of
}

func (s *StatefulSet) join(all []Shard, set *appsv1.StatefulSet, zones map[string]string) []Shard {
	replicas, first := int32(1), int32(0)
	if set.Spec.Replicas != nil {
		replicas = *set.Spec.Replicas
	}
	if set.Spec.Ordinals != nil {
		first = set.Spec.Ordinals.Start
	}
	for i := range int(replicas) {
		if i == len(all) {
			all = append(all, Shard{Name: fmt.Sprintf("%s-%d", s.Names[0], int(first)+i)})
		}
		pod := fmt.Sprintf("%s-%d", set.Name, int(first)+i)
		all[i].Zone = cmp.Or(all[i].Zone, zones[pod])
		all[i].Replicas = append(all[i].Replicas, fmt.Sprintf("%s://%s.%s.%s.svc:%d", s.Scheme, pod, set.Spec.ServiceName, s.Namespace, s.Port))
	}
	return all
}

// Scale all sets. Volumes stay, unless the sets' own persistentVolumeClaimRetentionPolicy says something else.
func (s *StatefulSet) Scale(ctx context.Context, n int) error {
	s.lock.Lock()
	defer s.lock.Unlock()
	s.read = time.Time{}
	var problem error // of one set is none of the others
	for _, name := range s.Names {
		wanted := &autoscalingv1.Scale{
			ObjectMeta: metav1.ObjectMeta{Name: name, Namespace: s.Namespace},
			Spec:       autoscalingv1.ScaleSpec{Replicas: int32(n)},
		}
		if _, err := s.Client.AppsV1().StatefulSets(s.Namespace).UpdateScale(ctx, name, wanted, metav1.UpdateOptions{}); err != nil {
			problem = errors.Join(problem, fmt.Errorf("scaling StatefulSet %s to %d shards: %w", name, n, err))
		}
	}
	return problem
}
