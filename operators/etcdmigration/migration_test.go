package etcdmigration_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/conditions/conditionstest"
	"github.com/metapilot/metapilot/internal/credentials/pki"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
)

func TestMigrations(t *testing.T) {
	f := newFixture(t)
	// The cold migration waits for its source to be quiet while the others run.
	source, target := f.importCluster("still"), f.manageCluster("seeded")
	put(t, source.Client(), "/a", "/b", "/a")
	f.checkDryRunKeepsTheTarget(target)
	f.checkVolumeThatWasNotExpanded()
	cold := f.migrate("cold", "{source: {name: still}, target: {name: seeded}, mode: Cold, soak: 0s}")

	old, next := f.importCluster("old"), f.importCluster("next")
	put(t, old.Client(), "/a")
	f.checkRefusals()
	f.checkWaitsForTheTenant()
	f.checkHotMigrations(old, next)

	f.await(cold, v1alpha1.MigrationSucceeded, "start the clients")
	if got, want := dump(t, target.Client()), dump(t, source.Client()); got != want {
		t.Errorf("the seeded target has %s, want the source's revisions: %s", got, want)
	}
}

func put(t *testing.T, etcd *clientv3.Client, keys ...string) {
	for _, key := range keys {
		_, err := etcd.Put(t.Context(), key, "value")
		must(t, err)
	}
}

func dump(t *testing.T, etcd *clientv3.Client) string {
	got, err := etcd.Get(t.Context(), "/a", clientv3.WithRange("/c"))
	must(t, err)
	return fmt.Sprint(got.Kvs)
}

func (f *fixture) migrate(name, spec string) *v1alpha1.EtcdMigration {
	f.t.Helper()
	m := &v1alpha1.EtcdMigration{ObjectMeta: named(name)}
	must(f.t, yaml.UnmarshalStrict([]byte(spec), &m.Spec), f.Create(f.t.Context(), m))
	return m
}

// await waits for a phase, in which the reason or the message of Ready has a text. A final phase includes the cleanup.
func (f *fixture) await(m *v1alpha1.EtcdMigration, phase, text string) {
	f.t.Helper()
	etcdtest.Eventually(f.t, func(ctx context.Context) error {
		read := &v1alpha1.EtcdMigration{}
		if err := f.Get(ctx, client.ObjectKeyFromObject(m), read); err != nil {
			return err
		}
		*m = *read
		ready := fmt.Sprint(apimeta.FindStatusCondition(m.Status.Conditions, v1alpha1.ReadyCondition))
		if m.Status.Phase == phase && strings.Contains(ready, text) && (!m.Finished() || len(m.Finalizers) == 0) {
			return nil
		}
		if m.Finished() && m.Status.Phase != phase {
			f.t.Fatalf("%s has ended in phase %s: %s", m.Name, m.Status.Phase, ready)
		}
		time.Sleep(100 * time.Millisecond)
		return fmt.Errorf("%s is in phase %s with %s and %+v, want %s with %q", m.Name, m.Status.Phase, ready, m.Status.Progress, phase, text)
	})
	conditionstest.Check(f.t, m)
}

func (f *fixture) checkDryRunKeepsTheTarget(target *etcdtest.Cluster) {
	m := f.migrate("dry-seed", "{source: {name: still}, target: {name: seeded}, mode: Cold, dryRun: true}")
	f.await(m, v1alpha1.MigrationSucceeded, "DryRunSucceeded")
	got, err := target.Client().Get(f.t.Context(), "/a")
	must(f.t, err)
	if got.Header.Revision != 1 {
		f.t.Errorf("the dry run has changed the target: %v", got)
	}
}

func (f *fixture) checkVolumeThatWasNotExpanded() {
	setSize := func(size string) {
		patch := client.RawPatch(types.MergePatchType, []byte(`{"status": {"volumeSize": `+size+`}}`))
		must(f.t, f.Status().Patch(f.t.Context(), &v1alpha1.EtcdCluster{ObjectMeta: named("seeded")}, patch))
	}
	setSize(`"64Mi"`)
	m := f.migrate("small", "{source: {name: still}, target: {name: seeded}, mode: Cold}")
	f.await(m, v1alpha1.MigrationFailed, "a volume of EtcdCluster seeded has 64 MiB")
	setSize("null")
}

func (f *fixture) checkRefusals() {
	for spec, want := range map[string][2]string{
		"{source: {name: old}, target: {name: next}}":                                {"direct", "GatewayRequired"},
		"{source: {name: old}, target: {name: next}, resource: widgets.example.com}": {"custom", "UnsupportedResource"},
		"{source: {name: next}, target: {name: old}, mode: Cold}":                    {"full", "TargetNotEmpty"},
	} {
		f.await(f.migrate(want[0], spec), v1alpha1.MigrationFailed, want[1])
	}
	m := f.migrate("dry", "{source: {name: old}, target: {name: next}, mode: Cold, dryRun: true}")
	if f.await(m, v1alpha1.MigrationSucceeded, "DryRunSucceeded"); m.Status.Keys != 1 {
		f.t.Errorf("the dry run reports %d keys", m.Status.Keys)
	}
	if m.Spec.DryRun = false; !apierrors.IsInvalid(f.Update(f.t.Context(), m)) {
		f.t.Error("a dry run was turned into a migration")
	}
}

func (f *fixture) checkWaitsForTheTenant() {
	ctx, tc := f.t.Context(), &v1alpha1.TenantCluster{ObjectMeta: named("busy")}
	home := metav1.ObjectMeta{Name: "busy", Labels: map[string]string{v1alpha1.TenantLabel: tc.Name, v1alpha1.FleetLabel: fleet}}
	ca, err := pki.NewAuthority("etcd", time.Now(), time.Hour)
	must(f.t, err)
	const manifest = `{apiVersion: metapilot.io/v1alpha1, kind: TenantCluster, metadata: {name: busy}, spec: {version: v1.36.3}}`
	const status = `{"status": {"namespace": "busy", "etcd": {"rollingOut": true}}}`
	must(f.t, f.Patch(ctx, tc, client.RawPatch(types.ApplyPatchType, []byte(manifest)), client.FieldOwner("test")),
		f.Status().Patch(ctx, tc, client.RawPatch(types.MergePatchType, []byte(status))),
		f.Create(ctx, &corev1.Namespace{ObjectMeta: home}),
		f.Create(ctx, &corev1.Secret{
			Namespace: home.Name, Name: "etcd-client-ca",
			Data: map[string][]byte{"tls.crt": ca.Cert, "tls.key": ca.Key},
		}),
		f.Create(ctx, &v1alpha1.EtcdCluster{ObjectMeta: named("busy"), Spec: v1alpha1.EtcdClusterSpec{Tenant: &v1alpha1.TenantEtcd{}}}))
	m := f.migrate("waiting", "{source: {name: busy}, target: {name: next}}")
	f.await(m, v1alpha1.MigrationPreflight, "waiting for the rollout of EtcdCluster busy")
	must(f.t, f.Delete(ctx, m))
}

// writer writes new keys, and remembers those that were acknowledged.
type writer struct {
	mu           sync.Mutex
	acknowledged []string
	stop         func()
}

func startWriter(t *testing.T, etcd *clientv3.Client) *writer {
	w := &writer{}
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() {
		for i, last := 0, int64(0); ctx.Err() == nil; i++ {
			key := fmt.Sprint("/w/", i)
			if response, err := etcd.Put(ctx, key, "value"); err == nil {
				if response.Header.Revision <= last {
					t.Errorf("the revision went from %d to %d", last, response.Header.Revision)
				}
				w.mu.Lock()
				last, w.acknowledged = response.Header.Revision, append(w.acknowledged, key)
				w.mu.Unlock()
			}
			time.Sleep(20 * time.Millisecond)
		}
	})
	w.stop = func() { cancel(); running.Wait() }
	t.Cleanup(w.stop)
	return w
}

// awaitWritesTo waits for further writes, and checks that a cluster has every one.
func (w *writer) awaitWritesTo(t *testing.T, etcd *clientv3.Client) {
	t.Helper()
	snapshot := func() []string {
		w.mu.Lock()
		defer w.mu.Unlock()
		return w.acknowledged
	}
	keys, before := snapshot(), len(snapshot())
	etcdtest.Eventually(t, func(context.Context) error {
		if keys = snapshot(); len(keys) < before+5 {
			return fmt.Errorf("%d writes were acknowledged", len(keys)-before)
		}
		return nil
	})
	got, err := etcd.Get(t.Context(), "/w/", clientv3.WithPrefix(), clientv3.WithKeysOnly())
	must(t, err)
	stored := map[string]bool{}
	for _, kv := range got.Kvs {
		stored[string(kv.Key)] = true
	}
	for _, key := range keys {
		if !stored[key] {
			t.Fatalf("the acknowledged key %s is missing", key)
		}
	}
}

func (f *fixture) checkHotMigrations(old, next *etcdtest.Cluster) {
	t := f.t
	etcd := old.Client(f.startGateway("old")...)
	w := startWriter(t, etcd)
	f.checkAbortEmptiesTheTarget()
	m := f.migrate("hot", "{source: {name: old}, target: {name: next}, maxPause: 30s}")
	f.await(m, v1alpha1.MigrationCopying, "")
	f.await(f.migrate("second", "{source: {name: old}, target: {name: next}}"), v1alpha1.MigrationFailed, "EtcdMigration hot is using")
	f.node.with("hot-migrate", (*container).kill)
	f.stopOperator()
	f.startOperator()
	f.await(m, v1alpha1.MigrationSoaking, "A rollback is possible")
	w.awaitWritesTo(t, next.Client())
	t.Logf("the cutover took %d attempts: %+v", m.Status.Attempts, m.Status.Cutover)
	f.checkInspections("next/1m0s/next", "old/1m0s/")
	f.checkRouteOutlastsItsConfiguration()
	etcd.SetEndpoints(f.startGateway("old")...)
	w.awaitWritesTo(t, next.Client())

	f.patch(m, "spec: {rollback: true}")
	f.await(m, v1alpha1.MigrationRolledBack, "has the data again")
	w.awaitWritesTo(t, old.Client())
	f.checkInspections("old/1m0s/")
	t.Logf("the rollback took %d attempts: %+v", m.Status.Attempts, m.Status.RollbackCutover)
	w.stop()
	f.awaitCluster("old", func(ec *v1alpha1.EtcdCluster) bool {
		return ec.RoutedTo("") == "" && len(ec.Status.Gateway.Backends)+len(ec.Status.Operations) == 0
	})
}

// The source's backup is copied, and never becomes ready without its controller, so the cutover waits.
func (f *fixture) checkAbortEmptiesTheTarget() {
	backup := &v1alpha1.EtcdBackup{ObjectMeta: named("nightly")}
	must(f.t, yaml.Unmarshal([]byte("{clusterRef: {name: old}, storage: {s3: {bucket: backups}, prefix: prod/}}"), &backup.Spec),
		f.Create(f.t.Context(), backup))
	inspection := &v1alpha1.EtcdInspection{ObjectMeta: named("watch")}
	must(f.t, yaml.Unmarshal([]byte("{clusterRef: {name: old}, interval: 1m}"), &inspection.Spec), f.Create(f.t.Context(), inspection))
	m := f.migrate("aborted", "{source: {name: old}, target: {name: next}}")
	f.await(m, v1alpha1.MigrationFencing, "BackupPending")
	f.checkInspections("next/1m0s/next", "old/1m0s/")
	var backups v1alpha1.EtcdBackupList
	must(f.t, f.List(f.t.Context(), &backups))
	if copied := backups.Items[0].Spec; copied.ClusterRef.Name != "next" || copied.Storage.Prefix != "prod-next" {
		f.t.Errorf("the target's backup is %+v", copied)
	}
	f.patch(m, "spec: {rollback: true}")
	f.await(m, v1alpha1.MigrationRolledBack, "the copy was deleted")
	if must(f.t, f.Delete(f.t.Context(), backup), f.List(f.t.Context(), &backups)); len(backups.Items) > 0 {
		f.t.Errorf("EtcdBackup %s is left", backups.Items[0].Name)
	}
	f.checkInspections("old/1m0s/")
}

// checkInspections compares the cluster, the interval and the owner of each EtcdInspection.
func (f *fixture) checkInspections(want ...string) {
	f.t.Helper()
	var list v1alpha1.EtcdInspectionList
	must(f.t, f.List(f.t.Context(), &list))
	var got []string
	for _, ei := range list.Items {
		entry := fmt.Sprintf("%s/%s/", ei.Spec.ClusterRef.Name, ei.Spec.Interval.Duration)
		for _, owner := range ei.OwnerReferences {
			entry += owner.Name
		}
		got = append(got, entry)
	}
	if !slices.Equal(got, want) {
		f.t.Errorf("the EtcdInspections are %q, want %q", got, want)
	}
}

func (f *fixture) checkRouteOutlastsItsConfiguration() {
	f.awaitCluster("old", func(ec *v1alpha1.EtcdCluster) bool { return ec.RoutedTo("") == "next" })
	f.stopOperator()
	configMap := &corev1.ConfigMap{ObjectMeta: named("old-gateway")}
	must(f.t, f.Delete(f.t.Context(), configMap), f.DeleteAllOf(f.t.Context(), &corev1.Pod{}, client.InNamespace(fleet),
		client.MatchingLabels{"app.kubernetes.io/name": "etcd-gateway"}))
	f.startOperator()
	etcdtest.Eventually(f.t, func(ctx context.Context) error { return f.Get(ctx, client.ObjectKeyFromObject(configMap), configMap) })
	if stored := configMap.Data["config.json"]; !strings.Contains(stored, `"backend":"to-next"`) || !strings.Contains(stored, "ownCredentials") {
		f.t.Fatalf("the route was lost with the gateway's ConfigMap and pods: %s", stored)
	}
}
