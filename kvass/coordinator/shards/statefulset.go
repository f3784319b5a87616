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
	"k8s.io/utils/ptr"
)

// StatefulSet has a shard for each ordinal. With several sets, those of the same ordinal are replicas of one shard.
type StatefulSet struct {
	Client    kubernetes.Interface
	Namespace string
	Names     []string
	Scheme    string // of the sidecars: http or https
	Port      int
	// Zones enables reading the pods' zones, which needs permission to list pods.
	Zones bool
	Log   *slog.Logger

	lock            sync.Mutex
	cachedAt        time.Time
	cached          []Shard
	zones           map[string]podZones // by StatefulSet
	lastLoggedError string
}

type podZones struct {
	version string // resource version of the StatefulSet
	byPod   map[string]string
}

var _ Provider = (*StatefulSet)(nil)

// cacheTTL limits how often List reads the StatefulSets. Scale invalidates the cache.
const cacheTTL = 5 * time.Second

// List implements Provider. It addresses pods through each StatefulSet's headless Service.
func (s *StatefulSet) List(ctx context.Context) ([]Shard, error) {
	s.lock.Lock()
	defer s.lock.Unlock()
	if time.Since(s.cachedAt) < cacheTTL {
		return s.cached, nil
	}
	var all []Shard
	for _, name := range s.Names {
		set, err := s.Client.AppsV1().StatefulSets(s.Namespace).Get(ctx, name, metav1.GetOptions{})
		if err != nil {
			return nil, err
		}
		all = s.appendReplicas(all, set, s.zonesOf(ctx, set))
	}
	for i := range all {
		all[i].Partial = len(all[i].Replicas) < len(s.Names)
	}
	s.cached, s.cachedAt = all, time.Now()
	return all, nil
}

// zonesOf reads the zone label that pods have since Kubernetes 1.35. It lists them only if the StatefulSet has changed.
func (s *StatefulSet) zonesOf(ctx context.Context, set *appsv1.StatefulSet) map[string]string {
	last := s.zones[set.Name]
	if !s.Zones || last.version == set.ResourceVersion {
		return last.byPod
	}
	pods, err := s.Client.CoreV1().Pods(s.Namespace).List(ctx, metav1.ListOptions{LabelSelector: metav1.FormatLabelSelector(set.Spec.Selector)})
	if err != nil {
		if s.lastLoggedError != err.Error() {
			s.lastLoggedError = err.Error()
			s.Log.Warn("Failed to read the zones of shards; the coordinator needs RBAC permission to list pods",
				"statefulset", set.Name, "error", err)
		}
		return last.byPod
	}
	current := podZones{set.ResourceVersion, make(map[string]string, len(pods.Items))}
	for i := range pods.Items {
		current.byPod[pods.Items[i].Name] = pods.Items[i].Labels[corev1.LabelTopologyZone]
	}
	if s.zones == nil {
		s.zones = map[string]podZones{}
	}
	s.zones[set.Name], s.lastLoggedError = current, ""
	return current.byPod
}

func (s *StatefulSet) appendReplicas(all []Shard, set *appsv1.StatefulSet, zones map[string]string) []Shard {
	replicas, first := ptr.Deref(set.Spec.Replicas, 1), int32(0)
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

// Scale scales every StatefulSet, even if one fails. Volumes follow its persistentVolumeClaimRetentionPolicy.
func (s *StatefulSet) Scale(ctx context.Context, n int) error {
	s.lock.Lock()
	defer s.lock.Unlock()
	s.cachedAt = time.Time{}
	var errs error
	for _, name := range s.Names {
		wanted := &autoscalingv1.Scale{
			Name: name, Namespace: s.Namespace,
			Spec: autoscalingv1.ScaleSpec{Replicas: int32(n)},
		}
		if _, err := s.Client.AppsV1().StatefulSets(s.Namespace).UpdateScale(ctx, name, wanted, metav1.UpdateOptions{}); err != nil {
			errs = errors.Join(errs, fmt.Errorf("scaling StatefulSet %s to %d shards: %w", name, n, err))
		}
	}
	return errs
}
