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
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
)

// stopDNS removes the meta cluster's DNS until the returned function is called or the test ends, which must not be parallel.
func stopDNS(s *scenario.Scenario) (start func()) {
	kubectl := func(args ...string) {
		if _, err := s.TryKubectl(context.WithoutCancel(s.Context()), append(args, "--namespace=kube-system")...); err != nil {
			s.Error(err)
		}
	}
	start = func() {
		kubectl("scale", "deployment/coredns", "--replicas=1")
		kubectl("rollout", "status", "deployment/coredns", "--timeout=5m")
	}
	s.Cleanup(start)
	kubectl("scale", "deployment/coredns", "--replicas=0")
	kubectl("delete", "pods", "--selector=k8s-app=kube-dns") // This waits for them to stop.
	return start
}

// An API server could not find a new pod of its only etcd member, so a new flag waits until DNS is back.
func TestDNSOutageRestartsNoMember(t *testing.T) {
	s := scenario.NewOwn(t)
	tc := hosted.New(s, "single", "")
	e := etcdOf(tc)
	member := e.pod(0).UID
	startDNS := stopDNS(s)
	e.patch("tenantcluster/single", `{"spec":{"etcd":{"extraArgs":[{"name":"snapshot-count","value":"5000"}]}}}`)
	await(s, e.object(), "keeps its member", func(ec v1alpha1.EtcdCluster) bool {
		if pod := e.pod(0); pod == nil || pod.UID != member {
			t.Fatal("the only member was restarted")
		}
		c := apimeta.FindStatusCondition(ec.Status.Conditions, v1alpha1.WorkloadReadyCondition)
		return c != nil && strings.Contains(c.Message, "keeping etcd-0")
	})
	awaitCondition(s, "tenantcluster/single", v1alpha1.EtcdClusterHealthyCondition, metav1.ConditionFalse, v1alpha1.UnreachableReason)
	canary := awaitCondition(s, "tenantcluster/single", v1alpha1.AvailableCondition, metav1.ConditionFalse, "CanaryFailed")
	mustContain(t, "the cause", canary.Message, "DNS")
	tc.CreateMarker("without-dns")

	startDNS()
	await(s, e.object(), "has a new pod", func(v1alpha1.EtcdCluster) bool {
		pod := e.pod(0)
		return pod != nil && pod.UID != member
	})
	e.awaitHealthy(1)
	tc.AwaitReady()
	tc.AwaitMarker("without-dns")
}

// Without DNS, the operator reaches no member, but they keep serving.
func TestDNSOutageIsNoLostQuorum(t *testing.T) {
	s := scenario.NewOwn(t)
	e := newStandalone(s, "dns", 3)
	members, survivor := e.connect(3), e.pod(1).UID
	writer := etcdwriter.Start(t.Context(), members)
	startDNS := stopDNS(s)
	// A periodic check would use its open connections for minutes.
	s.Kubectl("annotate", e.object(), "reconcile.fluxcd.io/requestedAt=now")
	ready := awaitCondition(s, e.object(), v1alpha1.ReadyCondition, metav1.ConditionFalse, v1alpha1.UnreachableReason)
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
	startDNS()
	awaitStalled(s, "etcdrestore/mistake", "ClusterHasQuorum")
	e.awaitHealthy(3)
	writer.Stop()
	e.mustHaveEveryWrite(writer, members)
	if e.pod(1).UID != survivor {
		t.Error("a member was restarted")
	}
}
