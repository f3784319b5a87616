package member

import (
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"

	"github.com/metapilot/metapilot/internal/contract/drainapi"
	"github.com/metapilot/metapilot/internal/sizing/podresize"
	"github.com/metapilot/metapilot/internal/testing/nodetest"
	"github.com/metapilot/metapilot/operators/internal/etcdset"
)

func TestIsPinned(t *testing.T) {
	const local, zonal = corev1.LabelHostname, corev1.LabelTopologyZone
	cordoned, tainted := corev1.NodeSpec{Unschedulable: true}, corev1.NodeSpec{Taints: []corev1.Taint{{Key: "karpenter.sh/disrupted"}}}
	for name, c := range map[string]struct {
		members      int
		volume, with string
		node         corev1.NodeSpec
		want         bool
	}{
		"schedulable":                {1, local, "", corev1.NodeSpec{}, false},
		"cordoned":                   {1, local, "", cordoned, true},
		"drained by a NodeOperation": {1, local, drainapi.RestartAnnotation, cordoned, false},
		"drained by another tool":    {1, local, drainapi.GuardAnnotation, cordoned, true},
		"about to be deleted":        {1, local, drainapi.RestartAnnotation, tainted, true},
		"not ready":                  {1, local, "unready", tainted, true},
		"tolerating the cordon":      {1, local, "toleration", cordoned, false},
		"readmitted earlier":         {1, local, "readmitted toleration", cordoned, true},
		"network volume":             {1, zonal, "", cordoned, false},
		"one of three":               {3, local, "", cordoned, true},
		"one of three, readmitted":   {3, local, drainapi.RestartAnnotation, cordoned, false},
	} {
		nodes := []string{"a1", "b1", "c1"}
		w := nodetest.New(nodes...)
		_, pods := w.AddEtcd("t", c.volume, nodes[:c.members]...)
		w.Node("a1").Spec, pods[0].Annotations = c.node, map[string]string{c.with: "op"}
		if strings.HasSuffix(c.with, "toleration") {
			pods[0].Spec.Tolerations = []corev1.Toleration{{Key: corev1.TaintNodeUnschedulable, Operator: corev1.TolerationOpExists}}
		}
		if strings.HasPrefix(c.with, "readmitted") {
			pods[0].Annotations = map[string]string{drainapi.ReadmittedAnnotation: "true"}
		}
		if c.with == "unready" {
			pods[0].Status.Conditions = nil
		}
		reader := fake.NewClientBuilder().WithObjects(w.Node("a1"), w.Claims[0], w.Volumes[0]).Build()
		if got, err := IsPinned(t.Context(), reader, pods[0], true); got != c.want || err != nil {
			t.Errorf("%s: got %t, %v", name, got, err)
		}
	}
}

func TestCrashedMembersOnACordonedNodeAreKeptIfTheQuorumNeedsThem(t *testing.T) {
	for crashed, want := range map[int]string{1: "etcd-0", 2: "", 3: "etcd-2"} {
		cluster := nodetest.New("a1", "b1")
		ec, pods := cluster.AddEtcd("t", corev1.LabelHostname, "a1", "a1", "b1")
		cluster.Node("a1").Spec.Unschedulable = true
		set := &appsv1.StatefulSet{Spec: appsv1.StatefulSetSpec{Replicas: new(int32(3))}}
		set.Namespace, set.Name, set.Spec.Template.Spec.Containers = pods[0].Namespace, "etcd", []corev1.Container{{Name: "etcd"}}
		objects := fake.NewClientBuilder().WithObjects(cluster.Node("a1"), cluster.Node("b1"))
		w := etcdset.Workload{Spec: etcdset.Spec{Meta: set.ObjectMeta}, Cluster: ec, Deployed: etcdset.ReadDeployed(set)}
		r := Rollout{StatefulSet: set, PodsByName: map[string]*corev1.Pod{}, Replacement: podresize.Replacement{Owner: set, Container: "etcd"}}
		for i, pod := range pods {
			objects.WithObjects(cluster.Claims[i], cluster.Volumes[i])
			r.PodsByName[pod.Name] = pod
			w.Pods = append(w.Pods, etcdset.Pod{Name: pod.Name, Ready: i >= crashed, Running: i >= crashed, NeedsResize: i < crashed})
		}
		r.Client = objects.Build()
		r.Direct = r.Client
		r.Check(t.Context(), &w)
		if got := w.NextRescue().Restart; got != want || r.DryRunErr != nil {
			t.Errorf("%d crashed: got a restart of %q (%v), want %q", crashed, got, r.DryRunErr, want)
		}
	}
}
