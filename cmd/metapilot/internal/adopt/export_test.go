package adopt

import (
	"context"
	"encoding/base64"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
)

const hibernatedTenant = `kind: TenantCluster, metadata: {generation: 3},
spec: {version: v1.36.3, hibernate: true, identity: {}, certificates: {leafValidity: 24h}, etcd: {storage: {size: 8Gi}}, apiServer: {
  extraArgs: [{name: encryption-provider-config, value: /etc/keys.yaml}],
  files: [{path: /etc/keys.yaml, secret: {name: keys, key: config}}]}},
status: {namespace: tc-prod, version: v1.35.4, etcd: {version: v3.6.5}, hibernation: {phase: Hibernated}}`

func (f *fixture) exporterWith(documents ...string) *exporter {
	e := &exporter{
		client: f.clientWith(append(documents, hibernatedTenant)...), key: tenantKey, dir: f.TempDir(),
		progress: func(string) {}, tenant: &v1alpha1.TenantCluster{},
	}
	f.must(e.client.Get(f.Context(), tenantKey, e.tenant))
	return e
}

func keysSecret(labels, content string) string {
	return fmt.Sprintf("apiVersion: v1, kind: Secret, metadata: {name: keys, labels: {%s}}, data: {config: %q}",
		labels, base64.StdEncoding.EncodeToString([]byte(content)))
}

func TestExportRefusesANeighboursCredentials(t *testing.T) {
	f := &fixture{T: t}
	e := f.exporterWith("apiVersion: v1, kind: Secret, metadata: {namespace: tc-prod, name: " + v1alpha1.CredentialsBundleSecret +
		", labels: {metapilot.io/tenant: prod, metapilot.io/fleet: other}}")
	f.expect(e.run(t.Context()), "lacks the tenant's labels")
	if files, _ := os.ReadDir(e.dir); len(files) > 0 || e.tenant.Annotations[v1alpha1.ExportAnnotation] != "" {
		t.Errorf("the failed export left the files %v and the annotations %v", files, e.tenant.Annotations)
	}
}

func TestExportWritesNoOtherSecretAsItsKeys(t *testing.T) {
	f := &fixture{T: t}
	for secret, want := range map[string]string{
		keysSecret("", encryptionFile):                           "",
		keysSecret("", ""):                                       "lacks the key config",
		keysSecret("", "a password"):                             "lacks the label",
		keysSecret("metapilot.io/tenant: other", encryptionFile): "holds credentials",
	} {
		e := f.exporterWith(secret)
		f.expect(e.saveEncryptionConfig(t.Context()), want)
		if info, err := os.Stat(filepath.Join(e.dir, encryptionKey)); (err == nil) != (want == "") || err == nil && info.Mode() != 0o600 {
			t.Errorf("%s: the file is %+v, %v", secret, info, err)
		}
	}
}

func TestExportLosesNoWrites(t *testing.T) {
	f := &fixture{T: t}
	e := f.exporterWith("apiVersion: v1, kind: Pod, metadata: {namespace: tc-prod, labels: {" + v1alpha1.ComponentLabel + ": kube-apiserver}}")
	if waiting, err := e.checkHibernated(t.Context()); waiting == "" || err != nil {
		t.Errorf("it does not wait for a running API server: %v", err)
	}
	_, err := e.manifest(t.Context(), e.tenant.Generation-1)
	f.expect(err, "may have served requests")
	e.tenant.Spec.Hibernate = false
	f.must(e.client.Update(t.Context(), e.tenant))
	_, err = e.checkHibernated(t.Context())
	f.expect(err, "spec.hibernate was changed back")
}

func TestIncompleteExportIsNotAdopted(t *testing.T) {
	etcd := etcdtest.Start(t, etcdtest.Options{}).Client()
	remove := func(name string) func(*fixture) {
		return func(f *fixture) { f.must(os.Remove(filepath.Join(f.exportDir, name))) }
	}
	for want, change := range map[string]func(*fixture){
		"":                       func(*fixture) {},
		"lacks " + manifestFile:  remove(manifestFile),
		"lacks " + encryptionKey: remove(encryptionKey),
		"not a bundle":           func(f *fixture) { f.write(bundleFile, `{"version": 2}`) },
		"keep both":              func(f *fixture) { f.override("{apiServer: null}") },
		"cannot be v1.36.3":      func(f *fixture) { f.override("{version: v1.36.3}") },
		snapshotFile("events"): func(f *fixture) {
			f.write(bundleFile, `{"version": 1, "dedicatedEtcds": [{"resource": "events", "routed": true}]}`)
		},
	} {
		f := &fixture{T: t, etcd: etcd}
		e := f.exporterWith(keysSecret("", encryptionFile))
		f.pkiDir, f.exportDir = e.dir, e.dir
		exported, err := e.manifest(t.Context(), e.tenant.Generation)
		f.must(err)
		f.write(manifestFile, string(exported))
		f.write(bundleFile, `{"version": 1, "kubernetesVersion": "v1.35.4"}`)
		f.must(e.saveEncryptionConfig(t.Context()))
		f.put(nodePrefix+"a", "{}")
		f.must(saveSnapshot(t.Context(), etcd, filepath.Join(e.dir, snapshotFile(""))))
		f.expect(makeEmptyDir(e.dir), "is not empty")
		change(f)
		f.expect(f.readExport(t.Context(), &source{key: tenantKey, scratchDir: t.TempDir(), progress: e.progress}), want)
	}
}

func importedEtcd(name, endpoint string) string {
	return fmt.Sprintf("kind: EtcdCluster, metadata: {name: %s}, spec: {imported: {endpoints: [%q]}}", name, endpoint)
}

// A migration has moved this tenant's data to another EtcdCluster, and a split its Events.
func TestExportHasEveryEtcdAndCanBeAdopted(t *testing.T) {
	const bundle = `{"version": 1, "secrets": {"ca": {"tls.key": "a2V5"}},
  "dedicatedEtcds": [{"resource": "events", "moved": true}, {"resource": "leases", "initialized": true}]}`
	serving, events := etcdtest.Start(t, etcdtest.Options{}), etcdtest.Start(t, etcdtest.Options{})
	f := &fixture{T: t, etcd: serving.Client()}
	f.put(nodePrefix+"a", "{}")
	f.put(nodePrefix+"b", "{}")
	f.etcd = events.Client()
	f.put("/registry/events/default/a", "{}")
	e := f.exporterWith(keysSecret("", encryptionFile),
		importedEtcd("moved", serving.Endpoints()[0])+", status: {version: 3.7.1}",
		importedEtcd("prod-events", events.Endpoints()[0]),
		fmt.Sprintf("apiVersion: v1, kind: Secret, data: {%s: %q}, metadata: {namespace: tc-prod, name: %s, labels: {%s: prod, %s: fleet}}",
			v1alpha1.CredentialsBundleKey, base64.StdEncoding.EncodeToString([]byte(bundle)),
			v1alpha1.CredentialsBundleSecret, v1alpha1.TenantLabel, v1alpha1.FleetLabel))
	e.tenant.Status.Etcd.ServedBy, e.tenant.Spec.Etcd.Image = "moved", "example.org/etcd:3.6.5"
	f.must(e.client.Update(t.Context(), e.tenant))
	e.dir = filepath.Join(e.dir, "new")
	f.must(e.run(t.Context()))
	if !e.tenant.Spec.Hibernate || e.tenant.Annotations[v1alpha1.ExportAnnotation] != "" {
		t.Errorf("the export left hibernate=%t and the annotations %v", e.tenant.Spec.Hibernate, e.tenant.Annotations)
	}
	files, _ := filepath.Glob(filepath.Join(e.dir, "*"))
	for _, file := range append(files, e.dir) {
		info, err := os.Stat(file)
		f.must(err)
		if info.Mode().Perm()&0o077 != 0 {
			t.Errorf("other users can read %s: %s", file, info.Mode())
		}
	}

	s := &source{key: tenantKey, scratchDir: t.TempDir(), progress: e.progress}
	f.exportDir = e.dir
	f.must(f.readExport(t.Context(), s))
	var keys []string
	for _, snapshot := range s.snapshots {
		keys = append(keys, fmt.Sprint(snapshot.resource.ClusterName("prod"), " ", snapshot.Keys))
	}
	if want := []string{"prod 2", "prod-events 1"}; !slices.Equal(keys, want) {
		t.Errorf("the snapshots have the keys %q, want %q", keys, want)
	}
	if ca := s.bundle.Secrets["ca"]["tls.key"]; string(ca) != "key" || string(s.encryptionConfig) != encryptionFile {
		t.Errorf("got the CA key %q and the encryption configuration %q", ca, s.encryptionConfig)
	}
	spec, err := s.spec()
	f.must(err)
	const want = `etcd v3.7.1, image "", identity <nil>, hibernate false` // An older etcd cannot read the target's snapshot.
	got := fmt.Sprintf("etcd %s, image %q, identity %v, hibernate %t", spec.Etcd.Version, spec.Etcd.Image, spec.Identity, spec.Hibernate)
	if got != want {
		t.Errorf("the new tenant has %s, want %s", got, want)
	}
}

// A member without quorum may lack acknowledged writes. A learner stands in for it, because it refuses linearizable
// reads at once.
func TestExportWaitsForQuorum(t *testing.T) {
	f, etcd := &fixture{T: t}, etcdtest.Start(t, etcdtest.Options{})
	voter, learner := etcd.Client(), etcd.NewMember("learner")
	_, err := voter.MemberAddAsLearner(t.Context(), []string{learner.PeerURL})
	f.must(err)
	learner.Start("--initial-cluster-state=existing", "--heartbeat-interval=20", "--election-timeout=200")
	etcdtest.Eventually(t, func(ctx context.Context) error {
		// A gRPC client that connects too early backs off for a second.
		connection, err := new(net.Dialer).DialContext(ctx, "tcp", strings.TrimPrefix(learner.ClientURL, "http://"))
		if err != nil {
			return err
		}
		connection.Close()
		_, err = etcd.Client(learner.ClientURL).Get(ctx, "health", clientv3.WithSerializable())
		return err
	})
	e := f.exporterWith(importedEtcd("prod", learner.ClientURL))
	waiting, err := e.saveEtcd(t.Context(), "")
	if files, _ := os.ReadDir(e.dir); err != nil || !strings.Contains(waiting, "quorum") || len(files) > 0 {
		t.Errorf("got %q, %v and the files %v, want it to wait for quorum", waiting, err, files)
	}
}
