package nodeplan_test

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/node/nodefit"
	"github.com/metapilot/metapilot/internal/node/nodeplan"
	"github.com/metapilot/metapilot/internal/testing/nodetest"
	"github.com/metapilot/metapilot/internal/testing/testseed"
)

type (
	cluster   = *nodetest.Cluster
	selection = v1alpha1.NodeSelection
)

const (
	local = corev1.LabelHostname
	zonal = corev1.LabelTopologyZone
)

func plan(c cluster, s selection) nodeplan.Result {
	return nodeplan.New(c.Snapshot, nodetest.Now).Plan(v1alpha1.NodeOperationSpec{Nodes: s})
}

func describe(r nodeplan.Result) string {
	var lines []string
	for _, m := range r.Moves {
		lines = append(lines, strings.Join(strings.Fields(
			fmt.Sprintln(m.Name, m.Strategy, m.Destination, m.Budget, m.BudgetRepair, m.BlockedBy)), " "))
	}
	return strings.Join(lines, "; ")
}

func TestMoves(t *testing.T) {
	for name, tc := range map[string]struct {
		build func(cluster)
		want  string
	}{
		"plain":     {func(c cluster) { c.AddPod("p", "a1", "1Gi") }, "p Evict a2"},
		"DaemonSet": {func(c cluster) { c.AddPod("p", "a1", "1Gi").OwnerReferences[0].Kind = "DaemonSet" }, ""},
		"unmanaged": {func(c cluster) { c.AddPod("p", "a1", "1Gi").OwnerReferences = nil }, "p Evict UnmanagedPod"},
		"too large": {func(c cluster) { c.AddPod("p", "a1", "9Gi") }, "p Evict NoCapacity"},
		"expendable needs no destination": {
			func(c cluster) { c.AddPod("p", "a1", "9Gi").Spec.Priority = new(int32(-5)) }, "p Evict",
		},
		"do not disrupt": {
			func(c cluster) { c.AddPod("p", "a1", "1Gi").Annotations["karpenter.sh/do-not-disrupt"] = "true" }, "p Evict DoNotDisrupt",
		},
		"emptyDir": {func(c cluster) {
			c.AddPod("p", "a1", "1Gi").Spec.Volumes = []corev1.Volume{{EmptyDir: &corev1.EmptyDirVolumeSource{}}}
		}, "p Evict LocalData"},
		"local volume": {func(c cluster) { c.AddVolume(c.AddPod("p", "a1", "1Gi"), local, "a1") }, "p Evict LocalData"},
		"two budgets": {func(c cluster) {
			p := c.AddPod("p", "a1", "1Gi")
			c.AddBudget("x", p, 2, 1)
			c.AddBudget("y", p, 2, 1)
		}, "p Evict MultiplePodDisruptionBudgets"},
		"budget that allows nothing": {
			func(c cluster) { c.AddBudget("x", c.AddPod("p", "a1", "1Gi"), 1, 1) }, "p Evict x PodDisruptionBudgetForbidsEviction",
		},
		"single API server": {func(c cluster) { c.AddAPIServers("t", "a1") }, "api-0 Surge a2 kube-apiserver Create"},
		"single API server with the user's budget": {
			func(c cluster) { c.AddBudget("x", c.AddAPIServers("t", "a1")[0], 1, 1) }, "api-0 Surge a2 x",
		},
		"two API servers": {func(c cluster) { c.AddAPIServers("t", "a1", "a2") }, "api-0 Evict b1 kube-apiserver"},
		"weakened budget": {func(c cluster) {
			c.AddAPIServers("t", "a1", "a2")
			c.Budgets[0].Spec.MinAvailable.IntVal = 0
		}, "api-0 Evict b1 kube-apiserver Update"},
		"tenant that tolerates the cordon": {func(c cluster) {
			c.AddAPIServers("t", "a1", "a2")[0].Spec.Tolerations = []corev1.Toleration{{Operator: "Exists"}}
		}, "api-0 Evict kube-apiserver ToleratesCordon"},
		"zonal member":  {func(c cluster) { c.AddEtcd("t", zonal, "a1", "b1", "c1") }, "etcd-0 MoveMember a2 etcd"},
		"local member":  {func(c cluster) { c.AddEtcd("t", local, "a1", "b1", "c1") }, "etcd-0 ReplaceMember a2 etcd"},
		"single member": {func(c cluster) { c.AddEtcd("t", local, "a1") }, "etcd-0 GrowAndMove c1 etcd Create"},
		"single member with the user's budget": {func(c cluster) {
			_, pods := c.AddEtcd("t", local, "a1")
			c.AddBudget("x", pods[0], 1, 1)
		}, "etcd-0 GrowAndMove MultiplePodDisruptionBudgets"},
		"no capacity to grow": {func(c cluster) {
			c.AddEtcd("t", local, "a1")
			c.AddPod("x", "a2", "8Gi")
			c.AddPod("y", "b1", "8Gi")
			c.AddPod("z", "c1", "6Gi")
		}, "etcd-0 GrowAndMove etcd Create NoCapacity"},
		"member on a node that is down": {func(c cluster) {
			c.AddEtcd("t", zonal, "a1", "b1", "c1")
			c.Node("a1").Status.Conditions = nil
		}, "etcd-0 ReplaceMember a2 etcd"},
		"member that kubectl drain has evicted": {func(c cluster) {
			_, pods := c.AddEtcd("t", local, "a1", "b1", "c1")
			pods[0].Spec.NodeName = ""
		}, "etcd-0 ReplaceMember a2 etcd"},
		"hibernated member": {func(c cluster) {
			_, pods := c.AddEtcd("t", local, "a1")
			c.RemovePod(pods[0])
		}, "etcd-0 GrowAndMove etcd Create LocalData"},
		"no quorum": {func(c cluster) {
			ec, _ := c.AddEtcd("t", local, "a1", "b1", "c1")
			ec.Status.Conditions = nil
		}, "etcd-0 MoveMember etcd EtcdUnavailable"},
	} {
		c := nodetest.New("a1", "a2", "b1", "c1")
		tc.build(c)
		r := plan(c, selection{Names: []string{"a1"}})
		if got := describe(r); got != tc.want {
			t.Errorf("%s: got %q, want %q (%s)", name, got, tc.want, r.Problem.Message)
		}
		if len(r.Moves) > 0 && r.Problem.Reason != r.Moves[0].BlockedBy {
			t.Errorf("%s: the problem is %v", name, r.Problem)
		}
	}
}

func TestRestoreIsNamedInsteadOfARemedy(t *testing.T) {
	for _, stopped := range []bool{false, true} {
		c := nodetest.New("a1", "a2", "b1", "c1")
		ec, pods := c.AddEtcd("t", local, "a1")
		ec.Status.Conditions = []metav1.Condition{{Type: v1alpha1.RestoreInProgressCondition, Message: "EtcdRestore r"}}
		if stopped {
			c.RemovePod(pods[0])
		}
		if got := plan(c, selection{Names: []string{"a1"}}).Problem.Message; !strings.HasSuffix(got, "waiting for a restore: EtcdRestore r") {
			t.Errorf("stopped %t: got %q", stopped, got)
		}
	}
}

func TestUnreachableClusterIsNotToBeRestored(t *testing.T) {
	c := nodetest.New("a1", "a2", "b1", "c1")
	ec, _ := c.AddEtcd("t", local, "a1", "b1", "c1")
	ec.Status.Conditions = []metav1.Condition{{Type: v1alpha1.AvailableCondition, Status: "False", Reason: v1alpha1.UnreachableReason}}
	got := plan(c, selection{Names: []string{"a1"}}).Problem
	if got.Reason != v1alpha1.EtcdUnavailableReason || !strings.Contains(got.Message, "DNS") || strings.Contains(got.Message, "restore") {
		t.Errorf("got %+v", got)
	}
}

func TestSelection(t *testing.T) {
	c := nodetest.New("a1", "a2", "b1", "b2", "c1")
	c.AddEtcd("t", local, "a1")
	c.AddPod("large", "a2", "6Gi")
	c.AddPod("bare", "b1", "1Mi").OwnerReferences = nil
	c.AddAPIServers("u", "b2")
	c.Node("b2").CreationTimestamp = metav1.NewTime(nodetest.Now.Add(-100 * time.Hour))
	inZone := func(zone string) *metav1.LabelSelector {
		return &metav1.LabelSelector{MatchLabels: map[string]string{zonal: zone}}
	}
	for _, tc := range []struct {
		selection
		want string
	}{
		{selection{Selector: inZone("a")}, "a2 a1"},
		{selection{Empty: true}, "c1"},
		{selection{UtilizationBelowPercent: 10}, "c1 b1 UnmanagedPod"},
		{selection{OlderThan: &metav1.Duration{Duration: 48 * time.Hour}}, "b2"},
		{selection{Count: 1, OrderBy: v1alpha1.OldestOrder}, "b2"},
		{selection{Count: 2, OrderBy: v1alpha1.LeastUtilizedOrder}, "c1 a1"},
		{selection{Count: 3}, "c1 a2 b2"},
		{selection{Count: 1, Names: []string{"b1"}}, "b1 UnmanagedPod"},
		{selection{}, "AllNodesSelected"},
		{selection{Selector: &metav1.LabelSelector{}}, "AllNodesSelected"},
		{selection{Selector: inZone("z")}, "NoNodesSelected"},
		{selection{Names: []string{"a1", "typo"}}, "NoNodesSelected"},
		{selection{Selector: inZone("not valid")}, "InvalidNodeSelector"},
	} {
		r := plan(c, tc.selection)
		var got string
		for _, node := range r.Nodes {
			got += node.Name + " "
		}
		if got = strings.TrimSpace(got + r.Problem.Reason); got != tc.want {
			t.Errorf("%+v selects %q, want %q", tc.selection, got, tc.want)
		}
	}
	freed := plan(c, selection{Selector: inZone("a")}).Summary(1)
	if memory := freed.Freed["memory"]; memory.String() != "16Gi" || freed.OmittedPods != 1 || freed.Tenants != 1 {
		t.Errorf("the summary is %+v", freed)
	}
}

func TestControlPlaneNodesAreNotTakenForEmpty(t *testing.T) {
	c := nodetest.New("a1", "a2", "b1")
	c.Node("a1").Labels["node-role.kubernetes.io/control-plane"] = ""
	c.AddPod("p", "b1", "1Gi")
	for _, s := range []selection{{Empty: true}, {Count: 1}, {UtilizationBelowPercent: 5}} {
		if r := plan(c, s); len(r.Nodes) != 1 || r.Nodes[0].Name != "a2" {
			t.Errorf("%+v selects %v, want a2", s, r.NodeStatuses())
		}
	}
	if r := plan(c, selection{Names: []string{"a1"}, Empty: true}); len(r.Nodes) != 1 {
		t.Errorf("a named node is not selected: %v", r.Problem)
	}
}

func TestPlansOverfillNoNodeAndIgnoreTheOrderOfInput(t *testing.T) {
	random := rand.New(rand.NewPCG(testseed.Get(t), 0))
	for range 100 {
		c := nodetest.New("a1", "a2", "a3", "b1", "b2", "b3", "c1", "c2")
		for _, node := range c.Nodes {
			for i := range random.IntN(5) {
				c.AddPod(fmt.Sprint(node.Name, "-", i), node.Name, fmt.Sprint(1+random.IntN(2048), "Mi"))
			}
		}
		s := selection{Count: 1 + random.Int32N(8), OrderBy: v1alpha1.LeastUtilizedOrder}
		r, after := plan(c, s), nodefit.New(c.Nodes, c.Pods)
		if r.Problem.Reason != "" {
			continue
		}
		for _, m := range r.Moves {
			if after.Add(m.Pod, m.Destination); after.Utilization(m.Destination) > 100 {
				t.Fatalf("%s overfills %s", describe(r), m.Destination)
			}
		}
		for _, node := range r.Nodes {
			if after.Utilization(node.Name) > 0 || len(r.Nodes) == len(c.Nodes) {
				t.Fatalf("%s leaves a pod on %s, or no node", describe(r), node.Name)
			}
		}
		random.Shuffle(len(c.Pods), reflect.Swapper(c.Pods))
		random.Shuffle(len(c.Nodes), reflect.Swapper(c.Nodes))
		if again := plan(c, s); describe(again) != describe(r) {
			t.Fatalf("got %s, and then %s", describe(r), describe(again))
		}
	}
}

// BenchmarkPlan chooses 250 of 1,000 nodes with 10,000 pods.
func BenchmarkPlan(b *testing.B) {
	c := nodetest.New()
	for i := range 1000 {
		c.AddNode(fmt.Sprintf("%c%d", 'a'+i%20, i))
	}
	for i := range 2000 {
		var nodes []string
		for replica := range 5 {
			nodes = append(nodes, c.Nodes[(5*i+replica)%len(c.Nodes)].Name)
		}
		for _, pod := range c.AddAPIServers(fmt.Sprint("t", i), nodes...) {
			pod.Spec.Containers[0].Resources.Requests["memory"] = resource.MustParse("512Mi")
		}
	}
	for b.Loop() {
		if r := plan(c, selection{Count: 250, OrderBy: v1alpha1.LeastUtilizedOrder}); len(r.Moves) != 2500 {
			b.Fatalf("%d moves: %v", len(r.Moves), r.Problem)
		}
	}
}
