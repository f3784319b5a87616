package etcd

import (
	"context"
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/etcdwriter"
)

// No pod can write a volume that is local to a cordoned node. The test is not parallel, because it cordons nodes.
func TestRestoreBesideACordon(t *testing.T) {
	s := scenario.NewOwn(t)
	three, one := newStandalone(s, "three", 3), newStandalone(s, "one", 1)
	cordon := func(e etcd) (uncordon func()) {
		node := e.pod(0).Spec.NodeName
		uncordon = func() { _, _ = s.TryKubectl(context.WithoutCancel(t.Context()), "uncordon", node) }
		t.Cleanup(uncordon)
		s.Kubectl("cordon", node)
		return uncordon
	}
	empty := func(e etcd, members int) string {
		return fmt.Sprintf("empty: true\n  replaceClusterID: %q", e.awaitHealthy(members).Identity.ClusterID)
	}

	uncordon, member := cordon(one), one.pod(0).UID
	writer := etcdwriter.Start(t.Context(), one.connect(1))
	one.startRestore("waits", empty(one, 1))
	mustContain(t, "the remedy", awaitStalled(s, "etcdrestore/waits", v1alpha1.UnschedulableReason), "uncordon")
	await(s, "etcdcluster/one", "reports the waiting restore", func(ec v1alpha1.EtcdCluster) bool {
		c := apimeta.FindStatusCondition(ec.Status.Conditions, v1alpha1.RestoreInProgressCondition)
		return c != nil && strings.Contains(c.Message, "uncordon")
	})
	if pod := one.pod(0); pod == nil || pod.UID != member {
		t.Fatal("the only member was stopped for a restore that cannot run")
	}
	one.awaitWrites(writer, 20)
	writer.Stop()
	uncordon()
	one.awaitRestored("waits")
	one.awaitHealthy(1)

	// The finalizer holds the restore in Stopping until the node is cordoned.
	one.patch("pod/one-0", `{"metadata": {"finalizers": ["metapilot.io/test"]}}`)
	one.startRestore("late", empty(one, 1))
	await(s, "pod/one-0", "terminates", func(pod corev1.Pod) bool { return pod.DeletionTimestamp != nil })
	uncordon = cordon(one)
	one.patch("pod/one-0", `{"metadata": {"finalizers": null}}`)
	one.awaitRestored("late")
	one.awaitHealthy(1)
	uncordon()

	uncordon = cordon(three)
	three.startRestore("other", empty(three, 3))
	if status := three.awaitRestored("other"); status.Member == three.podName(0) {
		t.Errorf("the restore has written to %s, on the cordoned node", status.Member)
	}
	uncordon()
	three.awaitHealthy(3)
}
