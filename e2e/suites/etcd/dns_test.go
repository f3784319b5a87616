package etcd

import (
	"context"
	"strings"
	"testing"

	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/etcdwriter"
)

// Without DNS, the operator reaches no member, but they keep serving. The test is not parallel, because it stops CoreDNS.
func TestDNSOutageIsNoLostQuorum(t *testing.T) {
	s := scenario.NewOwn(t)
	e := newStandalone(s, "dns", 3)
	members, survivor := e.connect(3), e.pod(1).UID
	writer := etcdwriter.Start(t.Context(), members)
	scaleDNS := func(replicas string) {
		ctx := context.WithoutCancel(t.Context())
		for _, args := range [][]string{{"scale", "--replicas=" + replicas}, {"rollout", "status", "--timeout=5m"}} {
			if _, err := s.TryKubectl(ctx, append(args, "--namespace=kube-system", "deployment/coredns")...); err != nil {
				t.Error(err)
			}
		}
	}
	t.Cleanup(func() { scaleDNS("1") })
	scaleDNS("0")
	s.Kubectl("--namespace=kube-system", "delete", "pods", "--selector=k8s-app=kube-dns") // This waits for them to stop.
	// A periodic check would use its open connections for minutes.
	s.Kubectl("annotate", e.object(), "reconcile.fluxcd.io/requestedAt=now")
	ready := awaitCondition(s, e.object(), v1alpha1.ReadyCondition, metav1.ConditionFalse, "Unreachable")
	mustContain(t, "the remedy", ready.Message, "DNS")

	e.startRestore("mistake", "survivor: {member: dns-1}")
	await(s, "etcdrestore/mistake", "waits, because a pod is ready", func(r v1alpha1.EtcdRestore) bool {
		if r.Status.Phase != "" && r.Status.Phase != v1alpha1.RestoreVerifying {
			t.Fatalf("the restore has reached the phase %s", r.Status.Phase)
		}
		c := apimeta.FindStatusCondition(r.Status.Conditions, v1alpha1.ReconcilingCondition)
		return c != nil && strings.Contains(c.Message, "is ready")
	})
	e.awaitWrites(writer, 20)
	scaleDNS("1")
	awaitStalled(s, "etcdrestore/mistake", "ClusterHasQuorum")
	e.awaitHealthy(3)
	writer.Stop()
	e.mustHaveEveryWrite(writer, members)
	if e.pod(1).UID != survivor {
		t.Error("a member was restarted")
	}
}
