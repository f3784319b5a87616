package main

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/testing/nodetest"
)

func testNodesCommands(t *testing.T, c client.Client, kubeconfig string) {
	must(t, client.IgnoreAlreadyExists(c.Create(t.Context(),
		&corev1.ServiceAccount{Namespace: "default", Name: "default"})))
	cluster := nodetest.New("a1", "a2", "b1")
	for _, node := range cluster.Nodes {
		must(t, c.Create(t.Context(), node))
		must(t, c.Patch(t.Context(), node, client.RawPatch(types.MergePatchType, []byte(`{"spec":{"taints":null}}`))))
	}
	must(t, c.Create(t.Context(), cluster.AddPod("web", "a1", "1Gi")))
	cluster.AddPod("bare", "a2", "2Gi").OwnerReferences = nil
	must(t, c.Create(t.Context(), cluster.Pods[1]))
	for _, step := range []struct {
		args, want string
		fails      bool
	}{
		{"plan a1", "default/web a1 Evict b1", false},
		{"plan a1", "cpu 4, memory 8Gi, pods 110", false},
		{"plan a1 -o json", `"destination": "b1"`, false},
		{"plan a2", "default/bare a2 Evict blocked", true},
		{"plan a2 --evict-unmanaged-pods", "default/bare a2 Evict b1", false},
		{"plan --empty", "Nodes: b1", false},
		{"plan", "AllNodesSelected", true},
		{"plan -l pool=none", "NoNodesSelected", true},
		{"plan -l ==", "invalid --selector", true},
		{"plan --order-by size", "invalid --order-by", true},
		{"drain a2", "nothing was cordoned or evicted: UnmanagedPod", true},
		{"drain a1 --max-per-zone 9999", "spec.limits.zone.concurrent", true},
		{"drain -l topology.kubernetes.io/zone=a --count 1 --name op --timeout 1s", "metapilot nodes cancel op", true},
		{"pause op", "is paused", false},
		{"resume op", "continues", false},
		{"cancel op", "is being cancelled", false},
		{"cancel typo", "not found", true},
	} {
		args := append(strings.Fields("nodes "+step.args), "--kubeconfig", kubeconfig, "--system-namespace", "default")
		out, _, err := metapilot(t, args...)
		if err != nil {
			out += err.Error()
		}
		if !strings.Contains(strings.Join(strings.Fields(out), " "), step.want) || (err != nil) != step.fails {
			t.Errorf("metapilot nodes %s prints\n%s\nwant %q, and failure %t", step.args, out, step.want, step.fails)
		}
	}
	var list v1alpha1.NodeOperationList
	must(t, c.List(t.Context(), &list))
	if len(list.Items) != 1 {
		t.Fatalf("there are %d operations", len(list.Items))
	}
	if spec := list.Items[0].Spec; strings.Join(spec.Nodes.Names, " ") != "a1" || spec.Paused || !spec.Cancel {
		t.Errorf("the operation has the spec %+v", spec)
	}
}
