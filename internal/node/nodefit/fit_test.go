package nodefit_test

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/internal/node/nodefit"
	"github.com/metapilot/metapilot/internal/testing/nodetest"
)

func term(app, key string) []corev1.PodAffinityTerm {
	return []corev1.PodAffinityTerm{{TopologyKey: key, LabelSelector: &metav1.LabelSelector{MatchLabels: map[string]string{"app": app}}}}
}

func repel(pod *corev1.Pod, app string) {
	pod.Spec.Affinity = &corev1.Affinity{PodAntiAffinity: &corev1.PodAntiAffinity{
		RequiredDuringSchedulingIgnoredDuringExecution: term(app, corev1.LabelTopologyZone),
	}}
}

func attract(pod *corev1.Pod, app string) {
	pod.Spec.Affinity = &corev1.Affinity{PodAffinity: &corev1.PodAffinity{
		RequiredDuringSchedulingIgnoredDuringExecution: term(app, corev1.LabelTopologyZone),
	}}
}

func spread(c *nodetest.Cluster, pod *corev1.Pod, peers ...string) *corev1.TopologySpreadConstraint {
	for _, node := range peers {
		c.AddPod("peer-"+node, node, "1Mi").Labels = pod.Labels
	}
	pod.Spec.TopologySpreadConstraints = []corev1.TopologySpreadConstraint{{
		MaxSkew: 1, TopologyKey: corev1.LabelTopologyZone, WhenUnsatisfiable: corev1.DoNotSchedule,
		LabelSelector: &metav1.LabelSelector{MatchLabels: pod.Labels},
	}}
	return &pod.Spec.TopologySpreadConstraints[0]
}

func TestFits(t *testing.T) {
	type cluster = *nodetest.Cluster
	type pod = *corev1.Pod
	taint := []corev1.Taint{{Key: "dedicated", Effect: corev1.TaintEffectNoSchedule}}
	ports := []corev1.ContainerPort{{HostPort: 80}}
	for name, tc := range map[string]struct {
		change func(cluster, pod)
		want   string
	}{
		"exactly full":   {func(c cluster, _ pod) { c.AddPod("x", "a1", "7Gi") }, ""},
		"too full":       {func(c cluster, _ pod) { c.AddPod("x", "a1", "7169Mi") }, "insufficient memory"},
		"finished pod":   {func(c cluster, _ pod) { c.AddPod("x", "a1", "8Gi").Status.Phase = corev1.PodFailed }, ""},
		"expendable pod": {func(c cluster, _ pod) { c.AddPod("x", "a1", "8Gi").Spec.Priority = new(int32(-1)) }, ""},
		"init container": {func(c cluster, p pod) { p.Spec.InitContainers = c.AddPod("x", "", "9Gi").Spec.Containers }, "memory"},
		"GPU": {func(_ cluster, p pod) {
			p.Spec.Containers[0].Resources.Requests["example.org/gpu"] = resource.MustParse("1")
		}, "insufficient example.org/gpu"},
		"taint": {func(c cluster, _ pod) { c.Node("a1").Spec.Taints = taint }, "taint"},
		"tolerated taint": {func(c cluster, p pod) {
			c.Node("a1").Spec.Taints, p.Spec.Tolerations = taint, []corev1.Toleration{{Key: "dedicated", Operator: "Exists"}}
		}, ""},
		"selector":  {func(_ cluster, p pod) { p.Spec.NodeSelector = map[string]string{"pool": "x"} }, "node selector"},
		"not ready": {func(c cluster, _ pod) { c.Node("a1").Status.Conditions = nil }, "not ready"},
		"volume":    {func(c cluster, p pod) { c.AddVolume(p, corev1.LabelTopologyZone, "b") }, "volume"},
		"host port": {func(c cluster, p pod) {
			c.AddPod("x", "a1", "1Mi").Spec.Containers[0].Ports, p.Spec.Containers[0].Ports = ports, ports
		}, "host port"},
		"own anti-affinity":       {func(c cluster, p pod) { c.AddPod("x", "a2", "1Mi"); repel(p, "x") }, "anti-affinity"},
		"another's anti-affinity": {func(c cluster, _ pod) { repel(c.AddPod("x", "a2", "1Mi"), "p") }, "anti-affinity"},
		"in another namespace":    {func(c cluster, p pod) { repel(c.AddPod("x", "a2", "1Mi"), "p"); p.Namespace = "other" }, ""},
		"affinity":                {func(c cluster, p pod) { c.AddPod("x", "b1", "1Mi"); attract(p, "x") }, "pod affinity"},
		"first of its group":      {func(_ cluster, p pod) { attract(p, "p") }, ""},
		"skewed":                  {func(c cluster, p pod) { spread(c, p, "a2") }, "spread"},
		"balanced":                {func(c cluster, p pod) { spread(c, p, "a2", "b1") }, ""},
		"too few domains":         {func(c cluster, p pod) { spread(c, p, "a2", "b1").MinDomains = new(int32(3)) }, "spread"},
		"cordoned zone counts":    {func(c cluster, p pod) { spread(c, p, "a2"); c.Node("b1").Spec.Unschedulable = true }, "spread"},
		"unless taints are honored": {func(c cluster, p pod) {
			spread(c, p, "a2").NodeTaintsPolicy, c.Node("b1").Spec.Unschedulable = new(corev1.NodeInclusionPolicyHonor), true
		}, ""},
	} {
		c := nodetest.New("a1", "a2", "b1")
		p := c.AddPod("p", "", "1Gi")
		tc.change(c, p)
		if got := nodefit.New(c.Nodes, c.Pods).Fits(p, "a1", c.Volumes...); !strings.Contains(got, tc.want) || (got == "") != (tc.want == "") {
			t.Errorf("%s: got %q, want %q", name, got, tc.want)
		}
	}
}

func TestPlaceTakesCapacityUntilRollback(t *testing.T) {
	c := nodetest.New("a1", "a2", "a3")
	first, second := c.AddPod("first", "a1", "5Gi"), c.AddPod("second", "a1", "5Gi")
	c.AddPod("other", "a2", "4Gi")
	fit := nodefit.New(c.Nodes, c.Pods)
	mark := fit.Mark()
	fit.Exclude("a1")
	if node, why := fit.Place(first); node != "a3" {
		t.Fatalf("the first pod goes to %q: %s", node, why)
	}
	const want = "0/3 nodes are available: 1 being drained, 2 with insufficient memory"
	if node, why := fit.Place(second); node != "" || why != want {
		t.Errorf("the second pod goes to %q: %s", node, why)
	}
	fit.Rollback(mark)
	if fit.Utilization("a1") != 125 || fit.Utilization("a3") != 0 || fit.Schedulable() != 3 {
		t.Errorf("the rollback leaves a1 at %v%% and a3 at %v%%", fit.Utilization("a1"), fit.Utilization("a3"))
	}
}
