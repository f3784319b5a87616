package migration

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/dynamic"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
)

// A split runs to its end and a migration is rolled back, while one component is killed whenever a phase starts.
func TestKilledInEveryPhase(t *testing.T) {
	for _, victim := range []string{hosted.MasterOperator, "etcd-agent", "etcd-gateway"} {
		t.Run(victim, func(t *testing.T) {
			b := newBusyTenant(scenario.NewOwn(t), 20)
			b.createTarget()
			stop := b.killInEveryPhase(victim)
			b.etcd("split", b.Name, "pods", "--wait=false")
			b.awaitMigration("busy-pods", v1alpha1.MigrationSucceeded, "keys were deleted")
			b.Apply(`{"apiVersion": "metapilot.io/v1alpha1", "kind": "EtcdMigration", "metadata": {"name": "move"},
"spec": {"source": {"name": "busy"}, "target": {"name": "next"}}}`)
			b.awaitMigration("move", v1alpha1.MigrationSoaking, "A rollback is possible")
			b.Kubectl("patch", "etcdmigration", "move", "--type=merge", `--patch={"spec": {"rollback": true}}`)
			b.awaitMigration("move", v1alpha1.MigrationRolledBack, "has the data again")
			t.Log("killed in", stop())
			b.mustHaveKeptLeaders()
			b.mustBeIntact()
		})
	}
}

// killInEveryPhase also kills when the first fence of a cutover goes up. The returned function ends it, and lists when.
func (b *busyTenant) killInEveryPhase(victim string) (stop func() []string) {
	b.Helper()
	config, err := b.Cluster.REST()
	noError(b.Tenant, err)
	ctx, cancel := context.WithCancel(b.Context())
	changes, err := dynamic.NewForConfigOrDie(config).Resource(v1alpha1.GroupVersion.WithResource("etcdmigrations")).
		Namespace(b.Namespace).Watch(ctx, metav1.ListOptions{})
	noError(b.Tenant, err)
	var moments []string
	var running sync.WaitGroup
	running.Go(func() {
		for event := range changes.ResultChan() {
			m, ok := event.Object.(*unstructured.Unstructured)
			if !ok {
				continue
			}
			phase, _, _ := unstructured.NestedString(m.Object, "status", "phase")
			_, fenced, _ := unstructured.NestedMap(m.Object, "status", "fence")
			if moment := fmt.Sprintf("%s/%s/fenced=%t", m.GetName(), phase, fenced); phase != "" && !slices.Contains(moments, moment) {
				moments = append(moments, moment)
				b.killOne(ctx, victim)
			}
		}
	})
	stop = func() []string { cancel(); running.Wait(); return moments }
	b.Cleanup(func() { stop() })
	return stop
}

// killOne deletes a pod without grace. It spares the gateway's last ready pod, without which no leader keeps its Lease.
func (b *busyTenant) killOne(ctx context.Context, victim string) {
	namespace := map[string]string{hosted.MasterOperator: "metapilot-system", "etcd-agent": b.Namespace, "etcd-gateway": b.Home}[victim]
	pods := b.Client.CoreV1().Pods(namespace)
	list, err := pods.List(ctx, metav1.ListOptions{LabelSelector: "app.kubernetes.io/name=" + victim})
	if err != nil || len(list.Items) == 0 {
		return
	}
	if victim == "etcd-gateway" && len(list.Items) > 1 && !scenario.Ready(&list.Items[1]) {
		list.Items = list.Items[1:]
	}
	if err := pods.Delete(ctx, list.Items[0].Name, metav1.DeleteOptions{GracePeriodSeconds: new(int64(0))}); err != nil {
		b.Log("killing a pod:", err)
	}
}
