package sizer

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/sizing/podresize"
)

// A member that runs but is not ready, and whose cgroup is in doubt, is replaced only while all others are there and ready.
func TestOneMemberIsReplacedAtATime(t *testing.T) {
	tc := &v1alpha1.TenantCluster{Spec: v1alpha1.TenantClusterSpec{Etcd: v1alpha1.Etcd{Members: 3}}}
	for name, test := range map[string]struct{ pods, want string }{
		"nothing is in doubt":           {"etcd-0, etcd-1, etcd-2", ""},
		"one is":                        {"etcd-0, etcd-1 doubtful, etcd-2", "etcd-1"},
		"two are":                       {"etcd-0 doubtful, etcd-1 doubtful, etcd-2", ""},
		"a ready one is":                {"etcd-0, etcd-1 doubtful-but-ready, etcd-2", ""},
		"another one is not ready":      {"etcd-0 doubtful, etcd-1, etcd-2 unready", ""},
		"another one is being replaced": {"etcd-0 doubtful, etcd-1 ending, etcd-2", ""},
		"another one is not there":      {"etcd-0 doubtful, etcd-1", ""},
		"another one has no quorum":     {"etcd-0 doubtful, etcd-1, isolated", ""},
		"another one has no vote":       {"etcd-0 doubtful, etcd-1, learner", ""},
	} {
		t.Run(name, func(t *testing.T) {
			c := &sizedComponent{name: "etcd", container: "etcd", replicas: 3, progress: map[string]podresize.Progress{}}
			c.etcdCluster = &v1alpha1.EtcdCluster{
				Status: v1alpha1.EtcdClusterStatus{Members: []v1alpha1.EtcdMember{
					{Name: "isolated"}, {Name: "learner", Role: "Learner", Healthy: true},
				}},
			}
			for _, one := range strings.Split(test.pods, ", ") {
				name, state, _ := strings.Cut(one, " ")
				pod := podIn(name, state)
				pod.Status.ContainerStatuses = []corev1.ContainerStatus{
					{Name: "etcd", State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{}}},
				}
				c.pods = append(c.pods, &pod)
				if strings.HasPrefix(state, "doubtful") {
					c.progress[name] = podresize.Progress{Step: podresize.Recreate}
				}
			}
			got := ""
			for _, p := range c.toReplace(tc) {
				got += p.Name
			}
			if got != test.want {
				t.Errorf("replaced is %q, want %q", got, test.want)
			}
		})
	}
}

func podIn(name, state string) corev1.Pod {
	ready := corev1.ConditionTrue
	if state == "unready" || state == "doubtful" {
		ready = corev1.ConditionFalse
	}
	p := corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Name: name, Labels: map[string]string{v1alpha1.ComponentLabel: "etcd"}},
		Status:     corev1.PodStatus{Conditions: []corev1.PodCondition{{Type: corev1.PodReady, Status: ready}}},
	}
	if state == "ending" {
		p.DeletionTimestamp = &metav1.Time{}
		*p.DeletionTimestamp = metav1.Now()
	}
	return p
}
