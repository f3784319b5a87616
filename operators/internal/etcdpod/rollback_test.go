package etcdpod

import (
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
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
