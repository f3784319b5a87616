// Package mirror tests standbys and their promotion.
package mirror

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/etcdwriter"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
	"github.com/metapilot/metapilot/internal/credentials/pki"
	"github.com/metapilot/metapilot/internal/testing/require"
)

func TestMain(m *testing.M) { scenario.Main(m) }

// mirrorLimit bounds every wait. It is no measurement.
const mirrorLimit = 5 * time.Minute

// mirrorScenario has the standalone clusters "prod" and "standby", and a writer on the first.
type mirrorScenario struct {
	*scenario.Scenario
	writer *etcdwriter.Writer
}

func newMirrorScenario(t *testing.T) mirrorScenario {
	t.Parallel()
	s := mirrorScenario{Scenario: scenario.NewOwn(t)}
	s.AddDiagnostic("metapilot.yaml", false, "get", "metapilot", "-o", "yaml")
	s.AddDiagnostic("master-operator.log", false, "--namespace", "metapilot-system", "logs", "deployment/master-operator", "--tail=20000")
	for _, name := range []string{"prod", "standby"} {
		s.Apply(fmt.Sprintf(`
apiVersion: metapilot.io/v1alpha1
kind: EtcdCluster
metadata: {name: %s}
spec: {managed: {version: v3.6.14, members: 1}}`, name))
	}
	s.awaitReady("etcdcluster/prod", "True")
	s.awaitReady("etcdcluster/standby", "True")
	s.writer = etcdwriter.Start(t.Context(), []*clientv3.Client{s.connect("prod")})
	return s
}

// awaitReady waits until the status and reason of the Ready condition contain the text.
func (s mirrorScenario) awaitReady(object, text string) {
	s.Helper()
	const ready = `.status.conditions[?(@.type=="Ready")]`
	s.Eventually(object+" is "+text, mirrorLimit, func(ctx context.Context) (bool, string) {
		time.Sleep(time.Second) // kubectl is expensive beside the cluster
		out, err := s.TryKubectl(ctx, "get", object, "-o", fmt.Sprintf("jsonpath={%[1]s.status} {%[1]s.reason}: {%[1]s.message}", ready))
		state, _, _ := strings.Cut(out, ":")
		return err == nil && strings.Contains(state, text), fmt.Sprint(out, " ", err)
	})
}

func (s mirrorScenario) connect(cluster string) *clientv3.Client {
	s.Helper()
	clients, err := etcdwriter.Connect(s.Context(), s.Client, s.Namespace, cluster, 1)
	if err != nil {
		s.Fatal(err)
	}
	s.Cleanup(func() { _ = clients[0].Close() })
	return clients[0]
}

// promote stops the writer, promotes, and requires every acknowledged write in a target with higher revisions.
func (s mirrorScenario) promote() {
	s.Helper()
	s.writer.Stop()
	ctx, cancel := context.WithTimeout(s.Context(), mirrorLimit)
	defer cancel()
	out, err := hosted.Metapilot(ctx, s.Scenario, "etcd", "promote", "dr", "--yes")
	if err != nil || !strings.Contains(out, "none up to the source's revision") {
		s.Fatalf("metapilot etcd promote: %v\n%s", err, out)
	}
	s.requireInTarget(s.readSource())
}

func (s mirrorScenario) readSource() *clientv3.GetResponse {
	s.Helper()
	ctx, cancel := context.WithTimeout(s.Context(), mirrorLimit)
	defer cancel()
	all, err := s.connect("prod").Get(ctx, "\x00", clientv3.WithFromKey())
	if err != nil || all.Count == 0 {
		s.Fatalf("reading the source: %v, %v", all, err)
	}
	return all
}

func (s mirrorScenario) requireInTarget(want *clientv3.GetResponse) {
	s.Helper()
	ctx, cancel := context.WithTimeout(s.Context(), mirrorLimit)
	defer cancel()
	to := s.connect("standby")
	got, err := to.Get(ctx, "\x00", clientv3.WithFromKey())
	if err != nil {
		s.Fatal(err)
	}
	mirrored := map[string]string{}
	for _, kv := range got.Kvs {
		mirrored[string(kv.Key)] = string(kv.Value)
	}
	for _, kv := range want.Kvs {
		if value, found := mirrored[string(kv.Key)]; !found || value != string(kv.Value) {
			s.Fatalf("key %s is %q in the target, want %q", kv.Key, value, kv.Value)
		}
	}
	if put, err := to.Put(ctx, "/after", ""); err != nil || put.Header.Revision <= want.Header.Revision {
		s.Fatalf("a write to the target got %v and %v, want a revision above %d", put, err, want.Header.Revision)
	}
}

func TestMirrorSurvivesItsLeaderAndIsPromoted(t *testing.T) {
	s := newMirrorScenario(t)
	s.Apply(`
apiVersion: metapilot.io/v1alpha1
kind: EtcdMirror
metadata: {name: dr}
spec: {source: {name: prod}, target: {name: standby}}`)
	s.awaitReady("etcdmirror/dr", "InSync")
	s.Kubectl("delete", "pod", strings.TrimSpace(s.Kubectl("get", "etcdmirror/dr", "-o", "jsonpath={.status.leader}")))
	s.promote()
}

// The source is imported a second time, as it would be from another region.
func newLearnerScenario(t *testing.T) mirrorScenario {
	s := newMirrorScenario(t)
	secrets := s.Client.CoreV1().Secrets(s.Namespace)
	stored, err := secrets.Get(t.Context(), "prod-peer-ca", metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	ca, err := pki.ParseAuthority(pki.Pair{Cert: stored.Data["tls.crt"], Key: stored.Data["tls.key"]})
	if err != nil {
		t.Fatal(err)
	}
	pair, err := ca.Issue(pki.Request{
		CommonName: "learner", Hosts: []string{"dr-learner." + s.Namespace + ".svc"}, Client: true, Validity: time.Hour,
	}, time.Now())
	if err == nil {
		_, err = secrets.Create(t.Context(), &corev1.Secret{
			Name: "learner-peer",
			Data: map[string][]byte{"ca.crt": ca.Cert, "tls.crt": pair.Cert, "tls.key": pair.Key},
		}, metav1.CreateOptions{})
	}
	if err != nil {
		t.Fatal(err)
	}
	credentials, err := secrets.Get(t.Context(), "prod-client", metav1.GetOptions{})
	require.NoError(t, err)
	credentials.ObjectMeta = metav1.ObjectMeta{Name: "remote-credentials"} // The copy outlives the source.
	_, err = secrets.Create(t.Context(), credentials, metav1.CreateOptions{})
	require.NoError(t, err)
	s.Apply(fmt.Sprintf(`
apiVersion: metapilot.io/v1alpha1
kind: EtcdCluster
metadata: {name: remote}
spec:
  imported: {endpoints: ["https://prod-0.prod.%s.svc:2379"], secretRef: {name: remote-credentials}, allowMaintenance: true}
---
apiVersion: metapilot.io/v1alpha1
kind: EtcdMirror
metadata: {name: dr}
spec: {source: {name: remote}, target: {name: standby}, learner: {peerSecretRef: {name: learner-peer}}}`, s.Namespace))
	s.awaitReady("etcdmirror/dr", "InSync")
	return s
}

func TestMirrorWithLearnerIsPromoted(t *testing.T) {
	s := newLearnerScenario(t)
	s.promote()
	source := s.connect("prod")
	s.Eventually("the learner has left the source", mirrorLimit, func(ctx context.Context) (bool, string) {
		list, err := source.MemberList(ctx)
		return err == nil && len(list.Members) == 1, fmt.Sprint(list, err)
	})
}
