package etcdset

import (
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

func template(hash string) corev1.PodTemplateSpec {
	return corev1.PodTemplateSpec{Annotations: map[string]string{HashAnnotation: hash}}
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
		"none is scheduled":  {pods: []Pod{{Name: "a", Hash: "new"}, {Name: "b", Hash: "new"}}, want: "old", good: "old"},
		"stays rejected":     {[]Pod{old, old}, &Rejection{Hash: "new", RetryToken: "2"}, "old", "old"},
		"retried":            {[]Pod{old, old}, &Rejection{Hash: "new", RetryToken: "1"}, "new", "old"},
		"corrected":          {[]Pod{old, old}, &Rejection{Hash: "other", RetryToken: "2"}, "new", "old"},
	} {
		stored := History{Good: new(template("old")), Rejected: tc.rejected}.Annotation()
		got, h := Workload{
			Now: now, Spec: Spec{Members: 2, RetryToken: "2"}, Cluster: &v1alpha1.EtcdCluster{}, Pods: tc.pods,
			Deployed: Deployed{History: ReadHistory(map[string]string{HistoryAnnotation: stored})},
		}.chooseTemplate(new(template("new")))
		hash, good := got.Annotations[HashAnnotation], h.Good.Annotations[HashAnnotation]
		if hash != tc.want || good != tc.good || (h.Rejected != nil) != (tc.want == "old") {
			t.Errorf("%s: got template %s, good template %s and rejection %+v", name, hash, good, h.Rejected)
		}
	}
}

func TestRejectionOutlastsAWithheldTemplate(t *testing.T) {
	good, bad := template("old"), template("new")
	for name, pods := range map[string][]Pod{"hibernating": nil, "running": {{Name: "etcd-0", Hash: "old", Ready: true}}} {
		w := Workload{
			Spec:    Spec{Meta: metav1.ObjectMeta{Name: "etcd"}, Members: 1, Stop: pods == nil},
			Cluster: &v1alpha1.EtcdCluster{Status: v1alpha1.EtcdClusterStatus{Hibernated: pods == nil}}, Pods: pods,
			Deployed: Deployed{
				Spec: &appsv1.StatefulSetSpec{Template: good}, Hash: "old", History: History{Good: &good, Rejected: &Rejection{Hash: "new"}},
			},
		}
		withheld := Decide(w)
		if withheld.Problem.Reason == v1alpha1.EtcdRolledBackReason {
			t.Errorf("%s: a rollback is reported, although the spec may have been corrected", name)
		}
		w.Deployed, w.Spec.Template, w.Spec.Stop = ReadDeployed(withheld.StatefulSet), &bad, false
		p := Decide(w)
		if hash := ReadDeployed(p.StatefulSet).Hash; hash != "old" || p.Problem.Reason != v1alpha1.EtcdRolledBackReason {
			t.Errorf("%s: got template %s and %+v, want the rollback to last", name, hash, p.Problem)
		}
	}
}

func TestRollbackDoesNotHideARejectedPod(t *testing.T) {
	good, bad := template("old"), template("new")
	p := Decide(Workload{
		Spec: Spec{Meta: metav1.ObjectMeta{Name: "etcd"}, Members: 1, Template: &bad}, Cluster: &v1alpha1.EtcdCluster{}, Refusal: "exceeded quota",
		Deployed: Deployed{
			Spec: &appsv1.StatefulSetSpec{Template: good, Replicas: new(int32(1))}, Hash: "old",
			History: History{Good: &good, Rejected: &Rejection{Hash: "new"}},
		},
	})
	if p.Problem.Reason != v1alpha1.EtcdRolledBackReason || !strings.Contains(p.Problem.Message, "exceeded quota") {
		t.Errorf("got %+v, want a rollback that names the quota", p.Problem)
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
		got, _ := Workload{
			Now: time.Now(), Spec: Spec{Members: 1}, Cluster: &v1alpha1.EtcdCluster{}, Pods: []Pod{ReadPod(pod)},
			Deployed: Deployed{History: History{Good: new(sized("512Mi"))}},
		}.chooseTemplate(new(sized(desired)))
		if limit := got.Annotations[HashAnnotation]; limit != want {
			t.Errorf("an OOM kill at %s leads to %s, want %s", desired, limit, want)
		}
	}
}

func TestUnschedulableMemberIsRolledBackOnlyIfThatCanHelp(t *testing.T) {
	for name, tc := range map[string]struct {
		change func(*corev1.PodSpec)
		want   string
	}{
		"a flag, on full nodes": {func(s *corev1.PodSpec) { s.Containers[0].Args = []string{"--max-txn-ops=256"} }, "new"},
		"a node selector":       {func(s *corev1.PodSpec) { s.NodeSelector = map[string]string{"disk": "ssd"} }, "old"},
		"a request": {func(s *corev1.PodSpec) {
			s.Containers[0].Resources.Requests = corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("200")}
		}, "old"},
	} {
		good, desired := template("old"), template("new")
		good.Spec.Containers, desired.Spec.Containers = []corev1.Container{{Name: "etcd"}}, []corev1.Container{{Name: "etcd"}}
		tc.change(&desired.Spec)
		pod := &corev1.Pod{ObjectMeta: desired.ObjectMeta}
		pod.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodScheduled, Status: corev1.ConditionFalse}}
		got, _ := Workload{
			Now: time.Now(), Spec: Spec{Members: 1}, Cluster: &v1alpha1.EtcdCluster{}, Pods: []Pod{ReadPod(pod)},
			Deployed: Deployed{History: History{Good: &good}},
		}.chooseTemplate(&desired)
		if hash := got.Annotations[HashAnnotation]; hash != tc.want {
			t.Errorf("%s: got the %s template, want the %s one", name, hash, tc.want)
		}
	}
}
