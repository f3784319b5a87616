package etcdset

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

func template(hash string) corev1.PodTemplateSpec {
	return corev1.PodTemplateSpec{ObjectMeta: metav1.ObjectMeta{Annotations: map[string]string{HashAnnotation: hash}}}
}

func TestChooseTemplate(t *testing.T) {
	now := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	old, upgraded := Pod{Name: "a", Hash: "old", Ready: true}, Pod{Name: "a", Hash: "new", Ready: true}
	failing := Pod{Name: "b", Hash: "new", Failing: true, Since: now.Add(-time.Minute)}
	stuck := Pod{Name: "b", Hash: "new", Running: true, Since: now.Add(-time.Hour)}
	for name, tc := range map[string]struct {
		pods       []Pod
		rejected   *Rejection
		want, good string
	}{
		"not begun":          {pods: []Pod{old, old}, want: "new", good: "old"},
		"complete":           {pods: []Pod{upgraded, upgraded}, want: "new", good: "new"},
		"pod missing":        {pods: []Pod{upgraded}, want: "new", good: "old"},
		"failing":            {pods: []Pod{old, failing}, want: "old", good: "old"},
		"failing briefly":    {pods: []Pod{old, {Hash: "new", Failing: true, Since: now}}, want: "new", good: "old"},
		"lost its volume":    {pods: []Pod{old, {Hash: "new", Failing: true, Empty: true}}, want: "new", good: "old"},
		"works elsewhere":    {pods: []Pod{upgraded, failing}, want: "new", good: "old"},
		"never ready":        {pods: []Pod{old, stuck}, want: "old", good: "old"},
		"unready, no quorum": {pods: []Pod{{Name: "a", Hash: "old"}, stuck}, want: "new", good: "old"},
		"stays rejected":     {[]Pod{old, old}, &Rejection{Hash: "new", RetryToken: "2"}, "old", "old"},
		"retried":            {[]Pod{old, old}, &Rejection{Hash: "new", RetryToken: "1"}, "new", "old"},
		"corrected":          {[]Pod{old, old}, &Rejection{Hash: "other", RetryToken: "2"}, "new", "old"},
	} {
		stored := History{Good: new(template("old")), Rejected: tc.rejected}.Annotation()
		got, h := ChooseTemplate(Rollout{
			Desired: template("new"), History: ReadHistory(map[string]string{HistoryAnnotation: stored}),
			Pods: tc.pods, Replicas: 2, RetryToken: "2", Now: now,
		})
		hash, good := got.Annotations[HashAnnotation], h.Good.Annotations[HashAnnotation]
		if hash != tc.want || good != tc.good || (h.Rejected != nil) != (tc.want == "old") {
			t.Errorf("%s: got template %s, good template %s and rejection %+v", name, hash, good, h.Rejected)
		}
	}
}

func TestOOMKillDoesNotRollBackToLessMemory(t *testing.T) {
	sized := func(limit string) corev1.PodTemplateSpec {
		pods := template(limit)
		pods.Spec.Containers = []corev1.Container{{Name: "etcd", Resources: corev1.ResourceRequirements{
			Limits: corev1.ResourceList{corev1.ResourceMemory: resource.MustParse(limit)},
		}}}
		return pods
	}
	for desired, want := range map[string]string{"1Gi": "1Gi", "64Mi": "512Mi"} {
		pod := &corev1.Pod{ObjectMeta: template(desired).ObjectMeta}
		pod.Status.ContainerStatuses = []corev1.ContainerStatus{{
			Name: "etcd", RestartCount: 3,
			State: corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{Reason: "OOMKilled"}},
		}}
		got, _ := ChooseTemplate(Rollout{
			Desired: sized(desired), History: History{Good: new(sized("512Mi"))}, Pods: []Pod{ReadPod(pod)}, Replicas: 1,
			Now: time.Now(),
		})
		if limit := got.Annotations[HashAnnotation]; limit != want {
			t.Errorf("an OOM kill at %s leads to %s, want %s", desired, limit, want)
		}
	}
}
