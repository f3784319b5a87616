package nodes

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/etcdwriter"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
)

const (
	drainNamespace = "--namespace=metapilot-system"
	drainTimeout   = 8 * time.Minute
	// drainedPods selects the pods of tenants and EtcdClusters.
	drainedPods = "app.kubernetes.io/managed-by=metapilot"
)

// drainFixture is a single-replica tenant and a three-member etcd, all on one node and on local volumes.
type drainFixture struct {
	*scenario.Scenario
	tenant *hosted.Tenant
}

// startOnOneNode creates the fixture on the first of two nodes.
func startOnOneNode(t *testing.T) (f drainFixture, first, other string) {
	s := scenario.NewOwn(t)
	s.AddDiagnostic("nodeoperations.yaml", false, "get", "nodeoperations", drainNamespace, "-o", "yaml")
	s.AddDiagnostic("budgets.txt", true, "get", "poddisruptionbudgets", "--all-namespaces")
	// The only DNS pod stays where it is: the test is about tenants.
	other = s.Kubectl("get", "pods", "--namespace=kube-system", "-l", "k8s-app=kube-dns", "-o", "jsonpath={.items[0].spec.nodeName}")
	nodes := strings.Fields(s.Kubectl("get", "nodes", "-o", "jsonpath={.items[*].metadata.name}"))
	if len(nodes) != 2 {
		t.Skipf("the test needs exactly two nodes, and there are %d", len(nodes))
	}
	first = nodes[1-slices.Index(nodes, other)]
	t.Cleanup(func() { cleanUpDrain(s, []string{"uncordon", first, other}) })
	return newDrainFixture(s, other), first, other
}

func TestDrain(t *testing.T) {
	f, first, other := startOnOneNode(t)
	f.withoutLoss("metapilot nodes drain with the operator killed", first, func() { f.drainAndKill(first) })
	f.Kubectl("uncordon", first)
	f.followDrains()
	f.withoutLoss("kubectl drain", other, func() {
		f.Kubectl("drain", other, "--pod-selector="+drainedPods, "--delete-emptydir-data", "--timeout="+drainTimeout.String())
		f.awaitOperation("follow-" + other)
	})
}

func cleanUpDrain(s *scenario.Scenario, args []string) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(s.Context()), 2*time.Minute)
	defer cancel()
	for _, command := range [][]string{args, {"delete", "nodeoperations", "--all", drainNamespace}} {
		if out, err := s.TryKubectl(ctx, command...); err != nil {
			s.Errorf("kubectl %v: %v: %s", command, err, out)
		}
	}
}

func newDrainFixture(s *scenario.Scenario, avoid string) drainFixture {
	s.Kubectl("cordon", avoid)
	s.Apply(`
apiVersion: metapilot.io/v1alpha1
kind: EtcdCluster
metadata: {name: store}
spec: {managed: {version: v3.6.14, members: 3, deletionPolicy: Delete}}`)
	f := drainFixture{s, hosted.New(s, "solo", "")}
	f.tenant.CreateMarker("probe")
	f.tenant.CreateMarker("before")
	s.Kubectl("wait", "etcdcluster/store", "--for=condition=Ready", "--timeout=3m")
	s.Kubectl("uncordon", avoid)
	return f
}

// withoutLoss uses the tenant and writes to the etcd while a node is drained.
func (f drainFixture) withoutLoss(what, node string, drain func()) {
	members, err := etcdwriter.Connect(f.Context(), f.Client, f.Namespace, "store", 3)
	if err != nil {
		f.Fatal(err)
	}
	began, writer, prober := time.Now(), etcdwriter.Start(f.Context(), members), hosted.Probe(f.tenant)
	drain()
	writer.Stop()
	prober.MustHaveSeenNoFailure(100)
	f.Logf("%s took %s; etcd acknowledged %d writes", what, time.Since(began).Round(time.Second), len(writer.Acked()))
	for i, member := range members {
		f.Eventually(fmt.Sprint("member ", i, " has every acknowledged write"), hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
			lost, err := writer.Lost(ctx, member)
			return err == nil && len(lost) == 0 && len(writer.Acked()) > 0, fmt.Sprintf("%d lost, error %v", len(lost), err)
		})
		member.Close()
	}
	f.tenant.AwaitMarker("before")
	left, err := f.Client.CoreV1().Pods("").List(f.Context(), metav1.ListOptions{
		LabelSelector: drainedPods, FieldSelector: "spec.nodeName=" + node,
	})
	if err != nil || len(left.Items) > 0 {
		f.Fatalf("after %s, %d pods are left on %s (%v)", what, len(left.Items), node, err)
	}
	if got := f.Kubectl("get", "etcdclusters", "-o", "jsonpath={.items[*].status.readyMembers}"); got != "1/1 3/3" {
		f.Errorf("after %s, the ready members of solo and store are %q", what, got)
	}
}

func (f drainFixture) drainAndKill(node string) {
	var out string
	var err error
	// The volumes of an earlier scenario block the plan until its namespace is gone.
	f.Eventually("the drain can start", 2*time.Minute, func(ctx context.Context) (bool, string) {
		out, err = hosted.Metapilot(ctx, f.Scenario, "nodes", "plan", node, "--delete-emptydir-data")
		return err == nil, out
	})
	for _, strategy := range []string{"GrowAndMove", "ReplaceMember", "Surge"} {
		if !strings.Contains(out, strategy) {
			f.Fatalf("the plan lacks %s:\n%s", strategy, out)
		}
	}
	f.Log(out)
	out, err = hosted.Metapilot(f.Context(), f.Scenario, "nodes", "drain", node, "--delete-emptydir-data", "--name=e2e", "--wait=false")
	if err != nil {
		f.Fatalf("%v: %s", err, out)
	}
	f.Eventually("the tenant's etcd grows", drainTimeout, func(ctx context.Context) (bool, string) {
		return len(f.tenant.Pods(ctx, "etcd")) > 1, f.operationState(ctx, "e2e")
	})
	hosted.Kill(f.Scenario, hosted.MasterOperator)
	f.awaitOperation("e2e")
}

func (f drainFixture) operationState(ctx context.Context, name string) string {
	out, err := f.TryKubectl(ctx, "get", "nodeoperation", name, drainNamespace, "-o",
		`jsonpath={.status.phase}: {.status.conditions[?(@.type=="Ready")].message}; {.status.moves[*].message}`)
	return fmt.Sprint(out, " ", err)
}

func (f drainFixture) awaitOperation(name string) {
	_, err := f.TryKubectl(f.Context(), "wait", "nodeoperation/"+name, drainNamespace, "--for=jsonpath={.status.phase}=Succeeded",
		"--timeout="+drainTimeout.String())
	if err != nil {
		f.Fatalf("NodeOperation %s: %v: %s", name, err, f.operationState(f.Context(), name))
	}
}

// followDrains turns the flag on until the test ends, and waits for the budgets that come with it.
func (f drainFixture) followDrains() {
	f.Kubectl("patch", "deployment/master-operator", drainNamespace, "--type=json", "-p",
		`[{"op":"add","path":"/spec/template/spec/containers/0/args/-","value":"--follow-node-drains"}]`)
	f.Cleanup(func() {
		cleanUpDrain(f.Scenario, []string{"rollout", "undo", "deployment/master-operator", drainNamespace})
	})
	f.Kubectl("rollout", "status", "deployment/master-operator", drainNamespace, "--timeout=3m")
	f.Eventually("the single pods have budgets", hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		budgets, err := f.Client.PolicyV1().PodDisruptionBudgets(f.tenant.Home).List(ctx, metav1.ListOptions{})
		return err == nil && len(budgets.Items) == 2, fmt.Sprint(err)
	})
}
