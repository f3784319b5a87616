package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	fluxmeta "github.com/fluxcd/pkg/apis/meta"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/streaming/pkg/httpstream"
	"k8s.io/streaming/pkg/httpstream/spdy"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/conditions"
	"github.com/metapilot/metapilot/internal/testing/etcdtest"
	"github.com/metapilot/metapilot/internal/testing/testenv"
)

// etcdFleet has the API server's own etcd as the imported cluster "meta", and the standalone cluster "main".
const etcdFleet = `
apiVersion: metapilot.io/v1alpha1
kind: EtcdCluster
metadata: {name: meta, namespace: default, labels: {stage: prod}}
spec: {imported: {endpoints: ["META_URL"]}}
---
apiVersion: metapilot.io/v1alpha1
kind: EtcdCluster
metadata: {name: main, namespace: default}
spec: {managed: {version: v3.6.14, members: 1}}
status:
  identity: {id: main, clusterID: abc123, revision: 7}
  members: [{name: main-0, role: Leader, healthy: true, dbSizeBytes: 1572864, node: node-a}]
  conditions: [{type: Stalled, status: "True", reason: NoSpace, message: "full\e[2J", lastTransitionTime: "2026-01-01T00:00:00Z"}]
---
apiVersion: metapilot.io/v1alpha1
kind: EtcdInspection
metadata: {name: main, namespace: default}
spec: {clusterRef: {name: main}}
status:
  severity: Critical
  findings: [{check: quota, severity: Critical, message: full, remedy: delete data, since: "2026-01-01T00:00:00Z"}]
---
apiVersion: metapilot.io/v1alpha1
kind: EtcdBackup
metadata: {name: nightly, namespace: default}
spec: {clusterRef: {name: main}, storage: {volume: {claimName: backups}}}
---
apiVersion: v1
kind: Secret
metadata:
  name: db
  namespace: default
  annotations: {kubectl.kubernetes.io/last-applied-configuration: '{"stringData":{"password":"hunter2"}}'}
stringData: {password: hunter2}
---
apiVersion: v1
kind: Node
metadata: {name: node-a}
status: {addresses: [{type: InternalIP, address: 127.0.0.1}], daemonEndpoints: {kubeletEndpoint: {Port: KUBELET_PORT}}}
---
apiVersion: v1
kind: Pod
metadata: {name: main-0, namespace: default}
spec: {nodeName: node-a, containers: [{name: etcd, image: etcd}]}
`

type etcdFixture struct {
	client.Client
	kubeconfig string
	main       *etcdtest.Cluster
}

// run returns stdout, followed by stderr and the error.
func (f etcdFixture) run(t *testing.T, input, args string) (string, error) {
	var out, errs bytes.Buffer
	cmd := command()
	cmd.SetArgs(append(strings.Fields("etcd "+args), "--kubeconfig", f.kubeconfig))
	cmd.SetIn(strings.NewReader(input))
	cmd.SetOut(&out)
	cmd.SetErr(&errs)
	err := cmd.ExecuteContext(t.Context())
	if err != nil {
		errs.WriteString("error: " + err.Error())
	}
	return out.String() + errs.String(), err
}

// check runs commands. Each must print its text, and must fail if that starts with "error: ".
func (f etcdFixture) check(t *testing.T, commands map[string]string) {
	t.Helper()
	for args, want := range commands {
		got, err := f.run(t, "", args)
		want, fails := strings.CutPrefix(want, "error: ")
		if !strings.Contains(got, want) || fails != (err != nil) || strings.Contains(got, "\x1b") {
			t.Errorf("etcd %s: want %q (failure: %v), got\n%s", args, want, fails, got)
		}
	}
}

// kubelet serves port-forwarding for port 2379 of pod default/main-0, and returns its own port.
func kubelet(t *testing.T, member string) string {
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/portForward/default/main-0" {
			http.NotFound(w, r)
			return
		}
		if _, err := httpstream.Handshake(r, w, []string{"portforward.k8s.io"}); err != nil {
			return
		}
		connection := spdy.NewResponseUpgrader().UpgradeResponse(w, r, func(s httpstream.Stream, replied <-chan struct{}) error {
			if s.Headers().Get(corev1.StreamType) == corev1.StreamTypeData && s.Headers().Get(corev1.PortHeader) == "2379" {
				go relay(s, replied, member)
			}
			return nil
		})
		if connection != nil {
			<-connection.CloseChan()
		}
	}))
	t.Cleanup(server.Close)
	return fmt.Sprint(server.Listener.Addr().(*net.TCPAddr).Port)
}

func relay(stream httpstream.Stream, replied <-chan struct{}, address string) {
	<-replied
	defer stream.Close()
	conn, err := net.Dial("tcp", address)
	if err != nil {
		return
	}
	go func() {
		_, _ = io.Copy(conn, stream) // The client reports any failure.
		conn.Close()
	}()
	_, _ = io.Copy(stream, conn)
}

func startEtcdFleet(t *testing.T) etcdFixture {
	env := testenv.Start(t, testenv.Options{CRDs: []string{"../../charts/metapilot-crds/templates"}})
	f := etcdFixture{connected(t, env.Config), filepath.Join(t.TempDir(), "kubeconfig"), etcdtest.New(t, etcdtest.Options{TLS: true})}
	must(t, os.WriteFile(f.kubeconfig, env.KubeConfig, 0o600))
	dir, _ := etcdtest.IssueDir(t, f.main.CA, "127.0.0.1", "main-0.main.default.svc")
	member := f.main.NewMember("main-0")
	member.Start("--cert-file="+filepath.Join(dir, "tls.crt"), "--key-file="+filepath.Join(dir, "tls.key"))
	member.WaitReady()
	create(t, f, strings.NewReplacer("META_URL", env.ControlPlane.Etcd.URL.String(),
		"KUBELET_PORT", kubelet(t, strings.TrimPrefix(member.ClientURL, "https://"))).Replace(etcdFleet))
	for _, name := range []string{"main-client-ca", "main-peer-ca", "main-peer"} {
		must(t, f.Create(t.Context(), &corev1.Secret{
			Namespace: "default", Name: name,
			Data: map[string][]byte{"tls.crt": f.main.CA.Cert, "tls.key": f.main.CA.Key},
		}))
	}
	return f
}

func TestEtcdCommands(t *testing.T) {
	f := startEtcdFleet(t)
	t.Run("status", f.testStatus)
	t.Run("imported", f.testImported)
	t.Run("port-forward", f.testPortForward)
	t.Run("backup", f.testBackup)
	t.Run("restore", f.testRestore)
	t.Run("promote", f.testPromote)
	t.Run("export", f.testExport)
	t.Run("migrated", f.testMigrated)
	t.Run("qos", f.testQoS) // It turns the gateway on, so it comes last.
}

func (f etcdFixture) testStatus(t *testing.T) {
	f.check(t, map[string]string{
		"status":                     "Problem: NoSpace: full",
		"status -A":                  "default/meta",
		"status -l stage=dev":        "No EtcdClusters found",
		"status -n other -o json":    `"items": []`,
		"status main":                "Remedy: delete data",
		"status main -o wide":        "node-a",
		"status main -o yaml":        "kind: EtcdCluster",
		"status main -A":             "error: cannot be combined",
		"status typo":                "error: EtcdCluster typo not found",
		"inspect -A":                 "default/main  Critical",
		"inspect --checks health":    "error: needs the name",
		"inspect main --checks typo": "error: unknown check",
	})
}

func (f etcdFixture) testImported(t *testing.T) {
	f.check(t, map[string]string{
		"inspect meta --window 10ms --checks resources,health":        "secrets",
		"keys meta /registry/namespaces/ --limit 1":                   "--continue '/registry/namespaces/default'",
		"keys meta /registry/secrets/ --continue /registry/secrets/x": "No keys found.",
		"keys meta --limit 0":                                          "error: invalid --limit",
		"get meta /registry/pods/default/main-0":                       "nodeName: node-a",
		"get meta /registry/metapilot.io/etcdbackups/default/nightly":  "claimName: backups",
		"get meta /registry/pods/default/main-0 --revision 1":          "error: not found",
		"get meta /registry/pods/default/main-0 --member http://other": "error: has no member",
	})
	for _, format := range []string{"json", "yaml"} {
		got, err := f.run(t, "", "get meta /registry/secrets/default/db -o "+format)
		if err != nil || !strings.Contains(got, "password") || strings.Contains(got, "hunter2") || strings.Contains(got, "aHVudGVyMg") {
			t.Errorf("the Secret is not hidden:\n%s", got)
		}
	}
}

func (f etcdFixture) testPortForward(t *testing.T) {
	_, err := f.main.Client().Put(t.Context(), "/a\x1b", "\x1b[2J")
	must(t, err)
	f.check(t, map[string]string{
		"keys main":                        `"/a\x1b"`,
		`get main "/a\x1b"`:                `value: "\e[2J"`,
		"keys main --member main-1":        "error: port-forward to pod default/main-1",
		"inspect main --checks health":     "error: failed checks: health",
		"inspect main --checks backup-age": "error: checks that could not run: backup-age",
		"inspect main --window 10ms --checks resources,slow-watchers,certificate-expiry": "the first certificate expires in 11h",
	})
}

// answer runs a command while a stand-in for the controller tries to update the status, until that succeeds.
func (f etcdFixture) answer(t *testing.T, input, args string, update func(context.Context) error) (string, error) {
	var output string
	done := make(chan error, 1)
	go func() {
		var err error
		output, err = f.run(t, input, args)
		done <- err
	}()
	etcdtest.Eventually(t, update)
	err := <-done
	return output, err
}

func (f etcdFixture) testBackup(t *testing.T) {
	got, err := f.answer(t, "", "backup main", func(ctx context.Context) error {
		var eb v1alpha1.EtcdBackup
		err := f.Get(ctx, client.ObjectKey{Namespace: "default", Name: "nightly"}, &eb)
		if eb.Status.LastHandledReconcileAt = eb.Annotations[fluxmeta.ReconcileRequestAnnotation]; eb.Status.LastHandledReconcileAt == "" {
			return errors.Join(err, errors.New("no request"))
		}
		eb.Status.LastSnapshot = &v1alpha1.BackupSnapshot{Time: metav1.Now(), Revision: 42, SizeBytes: 2048}
		return f.Status().Update(ctx, &eb)
	})
	if err != nil || !strings.Contains(got, "Stored a snapshot of 2.0Ki at revision 42.") {
		t.Errorf("got %s", got)
	}
	f.check(t, map[string]string{
		"backup main --timeout 600ms":  "error: stopped waiting", // The earlier snapshot does not count.
		"backup main --wait=false":     "Requested a snapshot",
		"backup meta":                  "error: no EtcdBackup",
		"backup meta --backup nightly": "error: backs up main, not meta",
	})
}

// The source of a migration keeps running, with the data that it had at the cutover.
func (f etcdFixture) testMigrated(t *testing.T) {
	setGateway := func(status string) {
		patch := client.RawPatch(types.MergePatchType, []byte(`{"status": {"gateway": `+status+`}}`))
		must(t, f.Status().Patch(t.Context(), &v1alpha1.EtcdCluster{Namespace: "default", Name: "main"}, patch))
	}
	setGateway(`{"phase": "Ready", "routes": [{"cluster": "next"}]}`)
	defer setGateway("null")
	f.check(t, map[string]string{
		"backup main --wait=false":    "error: moved the data of main to EtcdCluster next",
		"inspect main --checks quota": "Warning: main was migrated",
		"keys main":                   "Warning: main was migrated, and its current data is in EtcdCluster next.",
	})
}

// finishRestore gives the new EtcdRestore a phase and a condition.
func (f etcdFixture) finishRestore(phase string, condition metav1.Condition) func(context.Context) error {
	return func(ctx context.Context) error {
		var list v1alpha1.EtcdRestoreList
		err := f.List(ctx, &list)
		for _, er := range list.Items {
			if er.Status.Phase == "" {
				er.Status.Phase = phase
				conditions.Set(&er, metav1.Now().Time, condition)
				return f.Status().Update(ctx, &er)
			}
		}
		return errors.Join(err, errors.New("no new EtcdRestore"))
	}
}

func (f etcdFixture) testRestore(t *testing.T) {
	f.check(t, map[string]string{
		"restore main":                            "error: not confirmed",
		"restore main --empty":                    "error: deletes all of its data",
		"restore meta --yes":                      "error: is imported",
		"restore main -y --time=":                 "error: invalid --time",
		"restore main -y --revision 0":            "error: invalid --revision",
		"restore main -y --survivor --revision 3": "error: cannot be combined",
		"restore main -y --member main-0":         "error: needs --survivor",
		"restore main -y -o typo":                 "error: invalid --output",
	})
	_, err := f.run(t, "yes\n", "restore main")
	var list v1alpha1.EtcdRestoreList
	if must(t, f.List(t.Context(), &list)); err == nil || len(list.Items) > 0 {
		t.Fatalf("unconfirmed or invalid requests created %v, %v", list.Items, err)
	}

	got, err := f.answer(t, "main\n", "restore main --revision 5 -o json",
		f.finishRestore(v1alpha1.RestoreSucceeded, conditions.Is(v1alpha1.ReadyCondition, "Restored", "restored")))
	must(t, err)
	var er v1alpha1.EtcdRestore
	must(t, json.NewDecoder(strings.NewReader(got)).Decode(&er))
	if b := er.Spec.Backup; b.Name != "nightly" || b.Revision != 5 || er.Spec.ReplaceClusterID != "abc123" {
		t.Errorf("got %s", got)
	}
	for phase, want := range map[string]string{v1alpha1.RestoreFailed: "failed", v1alpha1.RestoreSeeding: "is stalled"} {
		got, err = f.answer(t, "", "restore main --dry-run",
			f.finishRestore(phase, conditions.Is(v1alpha1.StalledCondition, "WrongKey", "no identity matches")))
		if err == nil || !strings.Contains(got, want) || !strings.Contains(got, "WrongKey: no identity matches") {
			t.Errorf("phase %s: got %s", phase, got)
		}
	}
}
