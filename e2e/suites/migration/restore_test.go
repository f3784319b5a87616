package migration

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
)

// Both etcds of a split tenant go back to one time. A time before the split is refused, and changes neither.
func TestSplitTenantIsRestored(t *testing.T) {
	b := &busyTenant{Tenant: hosted.New(scenario.NewOwn(t), "busy", "  etcd: {splitSoak: 0s}")}
	b.backUp()
	b.etcd("backup", b.Name)
	beforeSplit := quietMoment()
	b.createPodAndConfigMap("before-split")
	b.etcd("split", b.Name, "pods")
	b.awaitMigration("busy-pods", "Succeeded", "keys were deleted")
	b.createPodAndConfigMap("early")
	afterSplit := quietMoment()
	b.createPodAndConfigMap("late")
	b.etcd("backup", "busy")
	b.etcd("backup", "busy-pods")

	identities := b.Identities()
	out, err := hosted.Metapilot(b.Context(), b.Scenario, "etcd", "restore", b.Name, "--all", "--yes", "--time="+beforeSplit)
	if err == nil || !strings.Contains(out+err.Error(), "verifying the backup of busy-pods") {
		t.Fatalf("a restore to a time before the split returned %v:\n%s", err, out)
	}
	if now := b.Identities(); now != identities {
		t.Errorf("the refused restore has changed the pods from %s to %s", identities, now)
	}
	b.mustHavePodsAndConfigMaps("before-split early late")

	b.etcd("restore", b.Name, "--all", "--yes", "--time="+afterSplit)
	b.mustHavePodsAndConfigMaps("before-split early")
}

func TestMigratedTenantIsSplit(t *testing.T) {
	b := &busyTenant{Tenant: hosted.New(scenario.NewOwn(t), "busy", "")}
	b.createPodAndConfigMap("a-before-migration")
	b.createTarget()
	b.etcd("migrate", b.Name, "next", "--soak=0s")
	b.awaitField("tenantcluster/busy", "{.status.etcd.servedBy}", "next")
	b.createPodAndConfigMap("b-after-migration")

	b.etcd("split", b.Name, "pods", "--soak=1h")
	b.createPodAndConfigMap("c-rolled-back")
	b.etcd("split", b.Name, "pods", "--rollback")
	b.mustNotHaveReportedAnOutage("busy-pods")
	b.createPodAndConfigMap("d-after-rollback")

	b.etcd("split", b.Name, "pods", "--soak=0s")
	b.awaitMigration("busy-pods", "Succeeded", "4 keys were deleted from next")
	b.createPodAndConfigMap("e-after-split")
	b.mustHavePodsAndConfigMaps("a-before-migration b-after-migration c-rolled-back d-after-rollback e-after-split")
}

// quietMoment returns a time that is some seconds away from the test's writes.
func quietMoment() string {
	time.Sleep(6 * time.Second)
	return time.Now().Add(-3 * time.Second).UTC().Format(time.RFC3339)
}

func (b *busyTenant) backUp() {
	b.Helper()
	b.Apply(`
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: backups}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
apiVersion: metapilot.io/v1alpha1
kind: EtcdBackup
metadata: {name: busy}
spec: {clusterRef: {name: busy}, storage: {volume: {claimName: backups}}}`)
}

func (b *busyTenant) createPodAndConfigMap(name string) {
	b.Helper()
	meta := metav1.ObjectMeta{Name: name, Labels: map[string]string{"test": "restore"}}
	_, err := b.API.CoreV1().ConfigMaps("default").Create(b.Context(), &corev1.ConfigMap{ObjectMeta: meta}, metav1.CreateOptions{})
	noError(b.Tenant, err)
	b.Eventually("the default service account exists, without which no pod is admitted", patience, func(ctx context.Context) (bool, string) {
		_, err := b.API.CoreV1().ServiceAccounts("default").Get(ctx, "default", metav1.GetOptions{})
		return err == nil, fmt.Sprint(err)
	})
	pod := &corev1.Pod{ObjectMeta: meta, Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: "app", Image: "simulated"}}}}
	_, err = b.API.CoreV1().Pods("default").Create(b.Context(), pod, metav1.CreateOptions{})
	noError(b.Tenant, err)
}

func (b *busyTenant) mustHavePodsAndConfigMaps(want string) {
	b.Helper()
	for _, resource := range []string{"pods", "configmaps"} {
		b.Eventually("the "+resource+" are "+want, patience, func(ctx context.Context) (bool, string) {
			var list metav1.PartialObjectMetadataList
			raw, err := b.API.CoreV1().RESTClient().Get().Namespace("default").Resource(resource).
				Param("labelSelector", "test=restore").SetHeader("Accept", "application/json").DoRaw(ctx)
			err = errors.Join(err, json.Unmarshal(raw, &list))
			var names []string
			for _, o := range list.Items {
				names = append(names, o.Name)
			}
			return err == nil && strings.Join(names, " ") == want, fmt.Sprint(names, err)
		})
	}
}
