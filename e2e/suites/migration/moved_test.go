package migration

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"filippo.io/age"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
)

func TestTenantFollowsTheEtcdThatServesIt(t *testing.T) {
	b := &busyTenant{Tenant: hosted.New(scenario.NewOwn(t), "busy", "  encryption: {}")}
	b.backUpWithCredentials()
	b.Apply(`{apiVersion: metapilot.io/v1alpha1, kind: EtcdInspection, metadata: {name: busy}, spec: {clusterRef: {name: busy}}}`)
	b.createTarget()
	b.etcd("migrate", b.Name, "next", "--soak=0s")
	b.awaitField("tenantcluster/busy", "{.status.etcd.servedBy}", "next")
	b.targetIsReportedAndInspected()
	b.secretSurvivesRotationAndRestore()
	b.etcd("restore", "next", "--credentials-only", "--yes") // It ends once the tenant has taken the bundle.
	b.targetIsScaledAndTriesNewFlags()

	b.patch("tenantcluster/busy", `{"hibernate": true}`)
	b.awaitField("tenantcluster/busy", "{.status.hibernation.phase}", "Hibernated")
	b.awaitField("statefulset/next", "replicas={.spec.replicas}", "replicas=0")
	b.patch("etcdcluster/next", `{"managed": {"deletionPolicy": "Delete"}}`)
	b.Kubectl("delete", "--wait=false", "etcdcluster/next") // A target whose deletion is blocked must still wake and report.
	b.awaitField("etcdcluster/next", "{.status.conditions[*].reason}", "InUse")
	b.Kubectl("delete", "etcdcluster/busy") // The tenant recreates it, and still needs the target.
	b.patch("tenantcluster/busy", `{"hibernate": false}`)
	b.AwaitReady()
	b.awaitSecret()

	b.Kubectl("delete", "--wait=false", "persistentvolumeclaim/data-next-0", "pod/next-0")
	b.awaitField("tenantcluster/busy", `{.status.conditions[?(@.type=="Stalled")]['reason', 'message']}`, "DataLost EtcdCluster next")
}

func TestTenantMovesBackToItsOwnEtcd(t *testing.T) {
	b := &busyTenant{Tenant: hosted.New(scenario.NewOwn(t), "busy", "")}
	b.createTarget()
	b.etcd("migrate", b.Name, "next", "--soak=0s")
	b.Kubectl("wait", "etcdmigrations", "--all", "--for=condition=Ready", "--timeout=2m")
	secret := &corev1.Secret{Name: "early", StringData: map[string]string{"key": "value"}}
	_, err := b.API.CoreV1().Secrets("default").Create(b.Context(), secret, metav1.CreateOptions{})
	noError(b.Tenant, err)

	b.etcd("restore", b.Name, "--empty", "--yes")
	b.etcd("migrate", "next", b.Name, "--soak=0s")
	b.awaitField("tenantcluster/busy", "[{.status.etcd.servedBy}]", "[]")
	b.Kubectl("delete", "etcdcluster/next", "--cascade=foreground")
	b.AwaitReady()
	b.awaitSecret()
}

func (b *busyTenant) targetIsReportedAndInspected() {
	b.awaitField("tenantcluster/busy", "{.status.etcd.leader}", "next-0")
	b.awaitField("etcdinspections", `{.items[?(@.spec.clusterRef.name=="next")].status.checks[?(@.name=="health")].result}`, "Passed")
	if out, err := hosted.Metapilot(b.Context(), b.Scenario, "status", b.Name); err != nil || !strings.Contains(out, "/next-0 ") {
		b.Errorf("metapilot status lacks the target's member: %v\n%s", err, out)
	}
}

func (b *busyTenant) secretSurvivesRotationAndRestore() {
	secret := &corev1.Secret{Name: "early", StringData: map[string]string{"key": "value"}}
	_, err := b.API.CoreV1().Secrets("default").Create(b.Context(), secret, metav1.CreateOptions{})
	noError(b.Tenant, err)
	beforeRotation := quietMoment()
	b.patch("tenantcluster/busy", `{"rotation": {"requests": [{"name": "encryption-key", "id": "1"}]}}`)
	b.awaitField("tenantcluster/busy", `{.status.rotations[?(@.name=="encryption-key")]['id', 'phase']}`, "1 Completed")
	b.etcd("restore", b.Name, "--all", "--yes", "--time="+beforeRotation)
	b.awaitSecret()
	b.AwaitReady()
}

func (b *busyTenant) targetIsScaledAndTriesNewFlags() {
	b.Kubectl("create", "rolebinding", "cluster-scaler", "--clusterrole=metapilot:cluster-scaler-workloads",
		"--serviceaccount=metapilot-system:cluster-scaler")
	b.Apply(`{apiVersion: metapilot.io/v1alpha1, kind: ClusterScaler, metadata: {name: busy},
  spec: {overrides: [{name: etcd, memory: 3000Mi, reason: test}]}}`)
	const memory = "{.spec.containers[0].resources..memory}"
	b.awaitField("pod/next-0", memory, "3000Mi")

	b.patch("etcdcluster/next", `{"managed": {"extraArgs": [{"name": "max-txn-ops", "value": "many"}]}}`)
	b.awaitField("etcdcluster/next", "{.status.conditions[*].reason}", "PreflightFailed")
	b.awaitSecret()
	b.patch("etcdcluster/next", `{"managed": {"extraArgs": [{"name": "max-txn-ops", "value": "256"}]}}`)
	b.awaitField("pod/next-0", "{.spec.containers[0].args}", "--max-txn-ops=256")
	b.awaitField("pod/next-0", memory, "3000Mi")
	b.awaitSecret()
}

func (b *busyTenant) backUpWithCredentials() {
	key, err := age.GenerateX25519Identity()
	noError(b.Tenant, err)
	b.Kubectl("create", "secret", "generic", "backup-key", "--from-literal=key="+key.String())
	b.Apply(`
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: backups},
 spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}
---
{apiVersion: metapilot.io/v1alpha1, kind: EtcdBackup, metadata: {name: busy},
 spec: {clusterRef: {name: busy}, storage: {volume: {claimName: backups}, encryptionSecretRef: {name: backup-key}}}}`)
}

func (b *busyTenant) patch(object, spec string) {
	b.Helper()
	b.Kubectl("patch", object, "--type=merge", `--patch={"spec": `+spec+`}`)
}

func (b *busyTenant) awaitField(object, jsonpath, want string) {
	b.Helper()
	b.Eventually(object+" has "+want, patience/2, func(ctx context.Context) (bool, string) {
		out, err := b.TryKubectl(ctx, "get", object, "-o=jsonpath="+jsonpath)
		return err == nil && strings.Contains(out, want), fmt.Sprint(out, err)
	})
}

func (b *busyTenant) awaitSecret() {
	b.Helper()
	b.Eventually("the Secret is readable", patience/2, func(ctx context.Context) (bool, string) {
		secret, err := b.API.CoreV1().Secrets("default").Get(ctx, "early", metav1.GetOptions{})
		return err == nil && string(secret.Data["key"]) == "value", fmt.Sprint(err)
	})
}
