package upgrade

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"filippo.io/age"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/e2e/metacluster/timeout"
	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/etcdwriter"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
)

// operationLimit ends a wait that hangs.
var operationLimit = timeout.Scale(5 * time.Minute)

// withoutReplaced leaves out what the upgrade guide lists as replaced, even if its image stays: the backup agents, to stop
// their calls of HashKV, and the etcd gateways, for their slower probes.
const withoutReplaced = "app.kubernetes.io/component != backup, app.kubernetes.io/name != etcd-gateway"

// withoutOperands selects the pods that keep running when the images of the agent and the etcd gateway change.
const withoutOperands = "app.kubernetes.io/name notin (etcd-agent, etcd-gateway)"

// The release starts a backup, a migration and a mirror, and the checkout finishes them.
func TestOperationsSurviveUpgrade(t *testing.T) {
	s := scenario.NewOwn(t)
	operands := slices.Sorted(maps.Keys(operandValues))
	helm, released, current := installRelease(s, newestRelease(t), operands...)
	clusters := createClusters(s, "old", "new", "primary", "standby")
	tc := tenant{hosted.New(s, "protected", "  apiGateway: {}\n  encryption: {}\n")}
	tc.Apply("{apiVersion: metapilot.io/v1alpha1, kind: ClusterScaler, metadata: {name: protected}, spec: {}}")
	tc.CreateMarker("probe")
	put(s, clusters["old"], "/before")
	put(s, clusters["primary"], "/before")
	startOperations(s)
	put(s, clusters["new"], "/soaking")
	await(s, "tenantcluster/protected", condition("EncryptedAtRest"), "True")
	tc.awaitSettled()

	t.Log("upgrading the controllers")
	pods := func(selector string) func() string {
		return func() string { return podState(s, tc.Home, selector) + "\n" + podState(s, s.Namespace, selector) }
	}
	all, lasting, prober := pods(withoutReplaced)(), pods(withoutOperands)(), hosted.Probe(tc.Tenant)
	pinned := version{current.tree, maps.Clone(current.images)}
	for _, program := range operands {
		pinned.images[program] = released.images[program]
	}
	pinned.install(s, helm)
	tc.awaitReconciled()
	mustKeepPods(s, all, pods(withoutReplaced))
	awaitImage(s, "protected-backup", released.images[component.EtcdAgent])
	awaitImage(s, "old-gateway", released.images[component.EtcdGateway])
	runEtcd(s, "backup", tc.Name)

	t.Log("upgrading the agent and the gateways")
	current.install(s, helm)
	tc.awaitReconciled()
	awaitImage(s, "protected-backup", current.images[component.EtcdAgent])
	awaitImage(s, "dr-mirror", current.images[component.EtcdAgent])
	awaitImage(s, "old-gateway", current.images[component.EtcdGateway])
	mustKeepPods(s, lasting, pods(withoutOperands))
	prober.MustHaveSeenNoFailure(1)

	t.Log("finishing the operations")
	runEtcd(s, "restore", tc.Name, "--dry-run")
	s.Kubectl("patch", "etcdmigration/move", "--type=merge", "--patch", `{"spec": {"rollback": true}}`)
	await(s, "etcdmigration/move", "{.status.phase}", "RolledBack")
	mustHaveKeys(s, clusters["old"], "/before", "/soaking")
	put(s, clusters["primary"], "/after")
	runEtcd(s, "promote", "dr", "--yes")
	mustHaveKeys(s, clusters["standby"], "/before", "/after")
}

func createClusters(s *scenario.Scenario, names ...string) map[string]*clientv3.Client {
	clusters := map[string]*clientv3.Client{}
	for _, name := range names {
		s.Apply(`{apiVersion: metapilot.io/v1alpha1, kind: EtcdCluster, metadata: {name: ` + name + `},
  spec: {managed: {version: v3.6.14, members: 1}}}`)
	}
	for _, name := range names {
		await(s, "etcdcluster/"+name, condition("Ready"), "True")
		clients, err := etcdwriter.Connect(s.Context(), s.Client, s.Namespace, name, 1)
		must(s, err)
		s.Cleanup(func() { _ = clients[0].Close() })
		clusters[name] = clients[0]
	}
	return clusters
}

// startOperations returns when the backup has a snapshot, the migration is soaking, and the mirror is in sync.
func startOperations(s *scenario.Scenario) {
	key, err := age.GenerateX25519Identity()
	must(s, err)
	s.Kubectl("create", "secret", "generic", "backup-key", "--from-literal=key="+key.String())
	s.Kubectl("patch", "etcdcluster/old", "--type=merge", "--patch", `{"spec": {"gateway": {}}}`)
	await(s, "etcdcluster/old", "{.status.gateway.phase}", "Ready")
	s.Apply(`
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: backups}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
apiVersion: metapilot.io/v1alpha1
kind: EtcdBackup
metadata: {name: protected}
spec: {clusterRef: {name: protected}, storage: {volume: {claimName: backups}, encryptionSecretRef: {name: backup-key}}}
---
apiVersion: metapilot.io/v1alpha1
kind: EtcdMigration
metadata: {name: move}
spec: {source: {name: old}, target: {name: new}, maxPause: 30s}
---
apiVersion: metapilot.io/v1alpha1
kind: EtcdMirror
metadata: {name: dr}
spec: {source: {name: primary}, target: {name: standby}}`)
	await(s, "etcdbackup/protected", condition("Ready"), "True")
	await(s, "etcdmigration/move", "{.status.phase}", "Soaking")
	await(s, "etcdmirror/dr", condition("Ready"), "True")
}

func condition(name string) string {
	return fmt.Sprintf("{.status.conditions[?(@.type==%q)].status}", name)
}

func await(s *scenario.Scenario, object, jsonpath, want string) {
	s.Helper()
	s.Kubectl("wait", object, "--for=jsonpath="+jsonpath+"="+want, "--timeout="+operationLimit.String())
}

// awaitImage waits until a Deployment has rolled out an image.
func awaitImage(s *scenario.Scenario, deployment, image string) {
	s.Helper()
	object, limit := "deployment/"+deployment, "--timeout="+operationLimit.String()
	s.Kubectl("wait", object, "--for=jsonpath={.spec.template.spec.containers[0].image}="+image, limit)
	s.Kubectl("rollout", "status", object, limit)
}

func runEtcd(s *scenario.Scenario, args ...string) {
	s.Helper()
	ctx, cancel := context.WithTimeout(s.Context(), operationLimit)
	defer cancel()
	if out, err := hosted.Metapilot(ctx, s, append([]string{"etcd"}, args...)...); err != nil {
		s.Fatalf("metapilot etcd %s: %v\n%s", strings.Join(args, " "), err, out)
	}
}

// put and mustHaveKeys wait for a connection, because a migration and a mirror restart their targets.
func put(s *scenario.Scenario, etcd *clientv3.Client, key string) {
	s.Helper()
	s.Eventually("etcd stores "+key, operationLimit, func(ctx context.Context) (bool, string) {
		_, err := etcd.Put(ctx, key, key)
		return err == nil, fmt.Sprint(err)
	})
}

func mustHaveKeys(s *scenario.Scenario, etcd *clientv3.Client, keys ...string) {
	s.Helper()
	for _, key := range keys {
		s.Eventually("etcd responds", operationLimit, func(ctx context.Context) (bool, string) {
			got, err := etcd.Get(ctx, key)
			if err == nil && (len(got.Kvs) != 1 || string(got.Kvs[0].Value) != key) {
				s.Errorf("%s has %v for the key %s", etcd.Endpoints(), got.Kvs, key)
			}
			return err == nil, fmt.Sprint(err)
		})
	}
}
