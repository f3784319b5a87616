package etcdset

import (
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

func TestOnlyMemberIsKeptWhileItServesButCannotBeReached(t *testing.T) {
	since := time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC)
	earlier, later := &metav1.Time{Time: since.Add(-time.Minute)}, &metav1.Time{Time: since.Add(time.Minute)}
	for name, c := range map[string]struct {
		unhealthySince  *metav1.Time
		crashed, silent bool
		want            string
	}{
		"healthy":                      {want: "etcd-0"},
		"the status is out of date":    {silent: true},
		"contact was lost":             {unhealthySince: later},
		"never reached with its flags": {unhealthySince: earlier, want: "etcd-0"},
		"crashed":                      {unhealthySince: later, crashed: true, want: "etcd-0"},
	} {
		ec := &v1alpha1.EtcdCluster{}
		ec.Status.Members = []v1alpha1.EtcdMember{{Name: "etcd-0", ID: "1", Healthy: c.unhealthySince == nil, UnhealthySince: c.unhealthySince}}
		w := Workload{
			Now: later.Time, Cluster: ec, Spec: Spec{Meta: metav1.ObjectMeta{Name: "etcd"}},
			Pods:     []Pod{{Name: "etcd-0", Hash: "old", Since: since, Ready: !c.crashed, Running: !c.crashed, ProbeFailed: c.silent}},
			Deployed: Deployed{Hash: "new", Spec: &appsv1.StatefulSetSpec{Replicas: new(int32(1))}},
		}
		if step := w.nextRestart("new", false); step.Restart != c.want || (step.Wait == "") != (c.want != "") {
			t.Errorf("%s: got %+v, want a restart of %q, or else a reason to wait", name, step, c.want)
		}
	}
}
