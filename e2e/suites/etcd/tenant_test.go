package etcd

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/informers"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
	"github.com/metapilot/metapilot/internal/credentials/pki"
)

// The only volume is lost while the operator is down. etcd does not start empty, and a restore to an earlier revision
// reaches an informer that ran all along.
func TestTenantIsRestoredAfterLosingItsOnlyVolume(t *testing.T) {
	s := scenario.NewOwn(t)
	tc := hosted.New(s, "solo", "")
	e := etcdOf(tc)
	e.backUpTo(newVolume(s), "")
	tc.CreateMarker("kept")
	revision := revisionOf(tc, "kept")
	tc.CreateMarker("undone")
	awaitCached := watchConfigMaps(tc)
	awaitCached("kept undone")
	e.awaitBackedUp(revisionOf(tc, "undone"))

	hosted.Without(s, []string{hosted.MasterOperator}, func() {
		e.deleteVolumes(0)
		s.Eventually("etcd refuses to start on the new volume", limit, func(context.Context) (bool, string) {
			pod := e.pod(0)
			if pod != nil && scenario.Ready(pod) {
				t.Fatal("etcd has started without data")
			}
			return pod != nil && len(pod.Status.ContainerStatuses) > 0 && pod.Status.ContainerStatuses[0].RestartCount > 0, "no restart yet"
		})
	})
	mustContain(t, "the remedy", awaitStalled(s, "tenantcluster/solo", v1alpha1.DataLostReason), "EtcdRestore")

	metapilot(s, "etcd", "restore", "solo", "--revision", fmt.Sprint(revision), "--yes")
	tc.AwaitReady()
	tc.AwaitMarker("kept")
	tc.CreateMarker("new")
	awaitCached("kept new")
}

// watchConfigMaps starts an informer, and returns a function that waits until it has exactly the named ConfigMaps.
func watchConfigMaps(tc *hosted.Tenant) func(names string) {
	factory := informers.NewSharedInformerFactoryWithOptions(tc.API, 0, informers.WithNamespace("default"),
		informers.WithTweakListOptions(func(o *metav1.ListOptions) { o.FieldSelector = "metadata.name!=kube-root-ca.crt" }))
	store := factory.Core().V1().ConfigMaps().Informer().GetStore()
	factory.Start(tc.Context().Done())
	return func(names string) {
		tc.Helper()
		tc.Eventually("the informer has "+names, limit, func(context.Context) (bool, string) {
			ok := len(store.ListKeys()) == len(strings.Fields(names))
			for name := range strings.FieldsSeq(names) {
				_, exists, _ := store.GetByKey("default/" + name)
				ok = ok && exists
			}
			return ok, fmt.Sprint(store.ListKeys())
		})
	}
}

func revisionOf(tc *hosted.Tenant, configMap string) (revision int64) {
	tc.Helper()
	cm, err := tc.API.CoreV1().ConfigMaps("default").Get(tc.Context(), configMap, metav1.GetOptions{})
	if err == nil {
		_, err = fmt.Sscan(cm.ResourceVersion, &revision)
	}
	if err != nil {
		tc.Fatal(err)
	}
	return revision
}

func tenantManifest(tc *hosted.Tenant, spec string) string {
	return fmt.Sprintf(`
apiVersion: metapilot.io/v1alpha1
kind: TenantCluster
metadata: {name: %s}
spec:
  version: v1.36.3
  expose: {type: NodePort, hostname: %q}
  %s`, tc.Name, hosted.NodeAddress(tc.Scenario), spec)
}

// Nothing is left of the tenant but its bucket and key. The kubeconfig from before works on the rebuilt tenant.
func TestTenantIsRebuiltFromItsLastBackup(t *testing.T) {
	t.Parallel()
	s := scenario.NewOwn(t)
	tc := hosted.New(s, "phoenix", "  deletionPolicy: BackupAndDelete")
	e, storage := etcdOf(tc), newBucket(s).storage()
	e.backUpTo(storage, "deltaInterval: 0s")
	tc.CreateMarker("last")
	endpoint := tc.Get("{.spec.controlPlaneEndpoint}")
	s.Kubectl("delete", "tenantcluster", tc.Name, "--timeout=5m")
	s.Kubectl("delete", "etcdbackup", tc.Name)
	if left := s.Kubectl("get", "namespace/"+tc.Home, "etcdcluster/"+tc.Name, "--ignore-not-found"); left != "" {
		t.Fatalf("left after the deletion: %s", left)
	}

	rebuilt, from := "initialData: Restore\n  controlPlaneEndpoint: "+endpoint, fmt.Sprintf("backup: {storage: %s}", storage)
	s.Apply(tenantManifest(tc, rebuilt+"\n  etcd: {storage: {class: elsewhere}}"))
	e.startRestore("other-region", from+"\n  dryRun: true")
	mustContain(t, "the dry run", awaitStalled(s, "etcdrestore/other-region", "FailedCreate"), "StorageClass elsewhere does not exist")
	s.Kubectl("delete", "tenantcluster", tc.Name, "--timeout=5m")
	s.Apply(tenantManifest(tc, rebuilt+"\n  etcd: {"+badFlag+"}"))
	e.startRestore("typo", from+"\n  dryRun: true")
	mustContain(t, "the dry run", awaitStalled(s, "etcdrestore/typo", "PreflightFailed"), "soon")
	s.Apply(tenantManifest(tc, rebuilt))
	e.startRestore("dry-run", from+"\n  dryRun: true")
	awaitCondition(s, "etcdrestore/dry-run", v1alpha1.ReadyCondition, metav1.ConditionTrue, "DryRunSucceeded")
	e.startRestore("rebuild", from)
	e.awaitRestored("rebuild")
	tc.AwaitReady()
	tc.AwaitMarker("last")
	tc.CreateMarker("after")
}

// A TenantCluster with a new UID adopts its retained namespace, and one of another namespace cannot.
func TestTenantAdoptsItsOwnNamespaceOnly(t *testing.T) {
	t.Parallel()
	s := scenario.NewOwn(t)
	tc := hosted.New(s, "kept", "  deletionPolicy: Retain")
	tc.CreateMarker("probe")
	identity := tc.Get("{.spec.identity}")
	s.Kubectl("delete", "tenantcluster", tc.Name, "--timeout=5m")

	stranger := scenario.New(t)
	stranger.Apply(tenantManifest(tc, "identity: "+identity))
	mustContain(t, "the refusal", awaitStalled(stranger, "tenantcluster/kept", ""), tc.Home)
	stranger.Kubectl("delete", "tenantcluster", tc.Name, "--timeout=5m")

	s.Apply(tenantManifest(tc, ""))
	tc.AwaitReady()
	if home := tc.Get("{.status.namespace}"); home != tc.Home {
		t.Errorf("the tenant runs in %s, want %s", home, tc.Home)
	}
	tc.AwaitMarker("probe")
}

// The tenant keeps its data through 1, 3, 5 and 1 members and the replacement of one, and etcd-0 is never restarted.
func TestTenantScalesAndReplacesAMember(t *testing.T) {
	t.Parallel()
	s := scenario.NewOwn(t)
	tc := hosted.New(s, "elastic", "")
	e := etcdOf(tc)
	tc.CreateMarker("probe")
	first := e.pod(0).UID
	scale := func(members int) {
		e.patch("tenantcluster/elastic", fmt.Sprintf(`{"spec":{"etcd":{"members":%d}}}`, members))
		e.awaitHealthy(members)
		tc.AwaitMarker("probe")
	}

	scale(3)
	spread := awaitCondition(s, e.object(), v1alpha1.QuorumSpreadCondition, metav1.ConditionFalse, "")
	mustContain(t, "the warning about three members on two nodes", spread.Message, "node-")
	e.replacing(2, func() { e.deleteVolumes(2) })
	scale(5)
	scale(1)
	tc.AwaitReady()
	s.Eventually("only the volume of etcd-0 is left", limit, func(ctx context.Context) (bool, string) {
		out, err := s.TryKubectl(ctx, "--namespace", tc.Home, "get", "pvc", "-o", "name")
		return out == "persistentvolumeclaim/data-etcd-0\n", fmt.Sprint(out, err)
	})
	if pod := e.pod(0); pod.UID != first || pod.Status.ContainerStatuses[0].RestartCount > 0 {
		t.Error("etcd-0 was restarted")
	}
}

// The CLI shows the tenant's etcd and its keys. A full quota stalls the tenant until it is raised.
func TestTenantRecoversFromNoSpace(t *testing.T) {
	t.Parallel()
	s := scenario.NewOwn(t)
	tc := hosted.New(s, "tight", `  etcd: {extraArgs: [{name: quota-backend-bytes, value: "16777216"}]}`)
	e := etcdOf(tc)
	tc.ApplyInside("{apiVersion: v1, kind: Secret, metadata: {name: token, namespace: default}, stringData: {token: hunter2}}")
	tc.CreateMarker("probe")
	mustContain(t, "etcd status", metapilot(s, "etcd", "status", "tight"), "etcd-0", "Leader")
	mustContain(t, "etcd keys", metapilot(s, "etcd", "keys", "tight", "/registry/configmaps/"), "/registry/configmaps/default/probe")
	secret := metapilot(s, "etcd", "get", "tight", "/registry/secrets/default/token")
	if !strings.Contains(secret, "kind: Secret") || strings.Contains(secret, "hunter2") || strings.Contains(secret, "aHVudGVyMg") {
		t.Errorf("etcd get should show the Secret without its value:\n%s", secret)
	}

	fillQuota(tc)
	awaitStalled(s, "tenantcluster/tight", v1alpha1.NoSpaceReason)
	report, _ := hosted.Metapilot(t.Context(), s, "etcd", "inspect", "tight")
	mustContain(t, "etcd inspect", report, "NOSPACE", "Critical")
	e.patch("tenantcluster/tight", `{"spec":{"etcd":{"extraArgs":null}}}`)
	tc.AwaitReady()
	tc.CreateMarker("after-nospace")
}

// etcd parses this flag, but refuses to start with it.
const badFlag = `"extraArgs":[{"name":"auto-compaction-retention","value":"soon"}]`

// blockLogFile returns a flag that passes the preflight, but names a folder on the members' volumes.
func (e etcd) blockLogFile(members int) string {
	for i := range members {
		node, volume := e.volume(i)
		if err := os.Mkdir(filepath.Join(e.Cluster.VolumeFolder(node), volume, "etcd.log"), 0o755); err != nil {
			e.Fatal(err)
		}
	}
	return `"extraArgs":[{"name":"log-outputs","value":"/var/lib/etcd/etcd.log"}]`
}

func TestTenantRollsBackABadFlag(t *testing.T) {
	t.Parallel()
	s := scenario.NewOwn(t)
	tc := hosted.New(s, "typo", "")
	e := etcdOf(tc)
	tc.CreateMarker("probe")
	pods := tc.Identities()
	e.patch("tenantcluster/typo", `{"spec":{"etcd":{`+badFlag+`}}}`)
	mustContain(t, "the cause", awaitStalled(s, "tenantcluster/typo", "PreflightFailed"), "soon")
	// Correcting a file repeats the preflight, although the flags stay.
	const key = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: jwt}\ndata: {key: %q}"
	s.Apply(fmt.Sprintf(key, "no key"))
	e.patch("tenantcluster/typo", `{"spec":{"etcd":{"files":[{"path":"/etc/jwt.key","configMap":{"name":"jwt","key":"key"}}],
		"extraArgs":[{"name":"auth-token","value":"jwt,priv-key=/etc/jwt.key,sign-method=ES256"}]}}}`)
	s.Eventually("the preflight has read the file", limit, func(context.Context) (bool, string) {
		message := tc.Get(`{.status.conditions[?(@.type=="Stalled")].message}`)
		return strings.Contains(message, "PEM"), message
	})
	for pod := range strings.SplitSeq(pods, ";") {
		mustContain(t, "the pods after the preflight", tc.Identities(), pod)
	}
	pair, err := pki.NewSigningKey()
	if err != nil {
		t.Fatal(err)
	}
	s.Apply(fmt.Sprintf(key, pair.Key))
	tc.AwaitReady()

	e.patch("tenantcluster/typo", `{"spec":{"etcd":{`+e.blockLogFile(1)+`}}}`)
	mustContain(t, "the cause", awaitStalled(s, "tenantcluster/typo", "RolledBack"), "is a directory")
	e.awaitHealthy(1)
	tc.AwaitMarker("probe")
	e.patch("tenantcluster/typo", `{"spec":{"etcd":{"extraArgs":null}}}`)
	tc.AwaitReady()
}

// fillQuota writes until etcd keeps refusing, although the operator defragments.
func fillQuota(tc *hosted.Tenant) {
	tc.Helper()
	filler := &corev1.ConfigMap{
		GenerateName: "filler-", Data: map[string]string{"x": strings.Repeat("x", 900_000)},
	}
	tc.Eventually("the quota is used up", limit, func(ctx context.Context) (bool, string) {
		_, err := tc.API.CoreV1().ConfigMaps("default").Create(ctx, filler, metav1.CreateOptions{})
		if err == nil {
			return false, "writes succeed"
		}
		time.Sleep(time.Second)
		return tc.Get(`{.status.conditions[?(@.type=="Stalled")].reason}`) == v1alpha1.NoSpaceReason, err.Error()
	})
}
