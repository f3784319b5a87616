// Package etcd tests the etcd fleet: repairs, backups, restores and a tenant's identity.
package etcd

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	corev1 "k8s.io/api/core/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/etcdwriter"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
)

func TestMain(m *testing.M) { scenario.Main(m) }

// limit bounds every wait. It is no measurement.
const limit = 5 * time.Minute

// etcd is an EtcdCluster in the scenario's namespace.
type etcd struct {
	*scenario.Scenario
	name        string
	home        string // namespace of the pods
	statefulSet string
}

// newStandalone creates a managed cluster and waits until all members are healthy.
func newStandalone(s *scenario.Scenario, name string, members int) etcd {
	s.Helper()
	s.AddDiagnostic("metapilot.yaml", false, "get", "metapilot", "-o", "yaml")
	s.AddDiagnostic("master-operator.log", false, "--namespace", "metapilot-system", "logs", "deployment/master-operator", "--tail=20000")
	s.Apply(fmt.Sprintf(`
apiVersion: metapilot.io/v1alpha1
kind: EtcdCluster
metadata: {name: %s}
spec:
  managed:
    version: v3.6.14
    members: %d`, name, members))
	e := etcd{Scenario: s, name: name, home: s.Namespace, statefulSet: name}
	e.awaitHealthy(members)
	return e
}

func etcdOf(tc *hosted.Tenant) etcd {
	return etcd{Scenario: tc.Scenario, name: tc.Name, home: tc.Home, statefulSet: "etcd"}
}

// get reads an object of the scenario's namespace.
func get[T any](ctx context.Context, s *scenario.Scenario, object string) (value T, err error) {
	out, err := s.TryKubectl(ctx, "get", object, "-o", "json")
	if err != nil {
		return value, err
	}
	return value, json.Unmarshal([]byte(out), &value)
}

// await polls an object until done accepts it, and returns it.
func await[T any](s *scenario.Scenario, object, what string, done func(T) bool) (value T) {
	s.Helper()
	s.Eventually(object+" "+what, limit, func(ctx context.Context) (bool, string) {
		var err error
		if value, err = get[T](ctx, s, object); err == nil && done(value) {
			return true, ""
		}
		time.Sleep(time.Second) // kubectl is expensive beside the cluster
		seen, _ := get[struct{ Status json.RawMessage }](ctx, s, object)
		return false, fmt.Sprint(strings.Join(strings.Fields(string(seen.Status)), " "), " ", err)
	})
	return value
}

// awaitCondition waits for a condition with the given status and, unless that is empty, reason.
func awaitCondition(s *scenario.Scenario, object, conditionType string, status metav1.ConditionStatus, reason string) (c *metav1.Condition) {
	s.Helper()
	type conditioned struct {
		Status struct{ Conditions []metav1.Condition }
	}
	await(s, object, fmt.Sprintf("has %s=%s %s", conditionType, status, reason), func(o conditioned) bool {
		c = apimeta.FindStatusCondition(o.Status.Conditions, conditionType)
		return c != nil && c.Status == status && (reason == "" || c.Reason == reason)
	})
	return c
}

// awaitStalled returns the message of the Stalled condition.
func awaitStalled(s *scenario.Scenario, object, reason string) string {
	s.Helper()
	return awaitCondition(s, object, v1alpha1.StalledCondition, metav1.ConditionTrue, reason).Message
}

func (e etcd) object() string { return "etcdcluster/" + e.name }

func (e etcd) podName(ordinal int) string { return fmt.Sprintf("%s-%d", e.statefulSet, ordinal) }

// awaitHealthy waits until the cluster has exactly so many voting, healthy members with ready pods.
func (e etcd) awaitHealthy(members int) v1alpha1.EtcdClusterStatus {
	e.Helper()
	return await(e.Scenario, e.object(), fmt.Sprint("has ", members, " healthy members"), func(c v1alpha1.EtcdCluster) bool {
		for i := range members {
			if pod := e.pod(i); pod == nil || pod.DeletionTimestamp != nil || !scenario.Ready(pod) {
				return false
			}
		}
		return len(c.Status.Members) == members && c.Status.ReadyMembers == fmt.Sprintf("%d/%d", members, members) &&
			apimeta.IsStatusConditionTrue(c.Status.Conditions, v1alpha1.MembersHealthyCondition) &&
			apimeta.IsStatusConditionTrue(c.Status.Conditions, v1alpha1.ReadyCondition)
	}).Status
}

// pod returns nil if the member has none.
func (e etcd) pod(ordinal int) *corev1.Pod {
	pod, err := e.Client.CoreV1().Pods(e.home).Get(e.Context(), e.podName(ordinal), metav1.GetOptions{})
	if err != nil {
		return nil
	}
	return pod
}

func (e etcd) connect(members int) []*clientv3.Client {
	e.Helper()
	clients, err := etcdwriter.Connect(e.Context(), e.Client, e.home, e.statefulSet, members)
	if err != nil {
		e.Fatal(err)
	}
	for _, c := range clients {
		e.Cleanup(func() { _ = c.Close() })
	}
	return clients
}

// awaitWrites waits until the writer has had more writes acknowledged.
func (e etcd) awaitWrites(w *etcdwriter.Writer, more int) {
	e.Helper()
	want := len(w.Acked()) + more
	e.Eventually("writes are acknowledged", limit, func(context.Context) (bool, string) {
		n := len(w.Acked())
		return n >= want, fmt.Sprint(n, " of ", want)
	})
}

// lostWrites reads from a member until it responds.
func (e etcd) lostWrites(w *etcdwriter.Writer, member *clientv3.Client) (lost []etcdwriter.Write) {
	e.Helper()
	e.Eventually("member "+member.Endpoints()[0]+" serves reads", limit, func(ctx context.Context) (bool, string) {
		ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
		defer cancel()
		var err error
		lost, err = w.Lost(ctx, member)
		return err == nil, fmt.Sprint(err)
	})
	return lost
}

func (e etcd) mustHaveEveryWrite(w *etcdwriter.Writer, members []*clientv3.Client) {
	e.Helper()
	for i, member := range members {
		if lost := e.lostWrites(w, member); len(lost) > 0 {
			e.Fatalf("%s has lost %d acknowledged writes, the first being %+v", e.podName(i), len(lost), lost[0])
		}
	}
}

func (e etcd) patch(object, patch string) {
	e.Helper()
	e.Kubectl("patch", object, "--type=merge", "--patch", patch)
}

// metapilot runs the CLI and fails the test unless it succeeds.
func metapilot(s *scenario.Scenario, args ...string) string {
	s.Helper()
	ctx, cancel := context.WithTimeout(s.Context(), limit)
	defer cancel()
	out, err := hosted.Metapilot(ctx, s, args...)
	if err != nil {
		s.Fatalf("metapilot %s: %v\n%s", strings.Join(args, " "), err, out)
	}
	return out
}

func mustContain(t testing.TB, what, text string, fragments ...string) {
	t.Helper()
	for _, fragment := range fragments {
		if !strings.Contains(text, fragment) {
			t.Errorf("%s lacks %q:\n%s", what, fragment, text)
		}
	}
}
