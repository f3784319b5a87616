package overload

import (
	"context"
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
)

// A tenant switches to its etcd gateway and back, and loses a replica, without a failed request. Rules restart nothing.
func TestEtcdGateway(t *testing.T) {
	s := scenario.New(t)
	tc := hosted.New(s, "limited", "")
	tc.CreateMarker("probe")
	prober := hosted.Probe(tc)
	qos := func(args ...string) {
		if out, err := hosted.Metapilot(t.Context(), s, append([]string{"etcd", "qos"}, args...)...); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
	}
	qos("preset", "add", tc.Name, "Events", "--enable-gateway")
	awaitEtcdGateway(tc, "InUse")

	replicas := etcdGatewayPods(tc)
	qos("class", "add", tc.Name, "events-write", "--qps=1", "--max-wait=0s")
	awaitLimitedEvents(tc)
	if after := etcdGatewayPods(tc); after != replicas || len(strings.Fields(after)) != 2 {
		t.Errorf("the replicas were %s before a rule changed, and are %s", replicas, after)
	}

	for replica := range strings.FieldsSeq(replicas) {
		name, _, _ := strings.Cut(replica, "/")
		s.Kubectl("--namespace", tc.Home, "delete", "pod", name, "--grace-period=0", "--force")
		s.Eventually("a new replica has the rules", hosted.ReadyTimeout, func(context.Context) (bool, string) {
			got := s.Kubectl("get", "etcdcluster", tc.Name, "-o=jsonpath={.status.gateway.phase} {.status.gateway.replicas[*].name}")
			return strings.HasPrefix(got, "Ready") && !strings.Contains(got, name), got
		})
	}
	awaitLimitedEvents(tc)

	s.Kubectl("patch", "etcdcluster", tc.Name, "--type=merge", "--patch", `{"spec": {"gateway": null}}`)
	awaitEtcdGateway(tc, "Disabled")
	s.Eventually("the gateway is gone", hosted.ReadyTimeout, func(context.Context) (bool, string) {
		left := etcdGatewayPods(tc)
		return left == "", left
	})
	prober.MustHaveSeenNoFailure(20)
}

// etcdGatewayPods lists the replicas with their restart counts.
func etcdGatewayPods(tc *hosted.Tenant) string {
	return strings.TrimSpace(tc.Kubectl("--namespace", tc.Home, "get", "pods", "--selector=app.kubernetes.io/name=etcd-gateway",
		`-o=jsonpath={range .items[*]}{.metadata.name}/{.status.containerStatuses[0].restartCount} {end}`))
}

func awaitEtcdGateway(tc *hosted.Tenant, reason string) {
	tc.Helper()
	tc.Eventually("EtcdGatewayReady has the reason "+reason, hosted.ReadyTimeout, func(context.Context) (bool, string) {
		got := tc.Get(`{range .status.conditions[?(@.type=="EtcdGatewayReady")]}{.reason}: {.message}{end}`)
		return strings.HasPrefix(got, reason), got
	})
}

func awaitLimitedEvents(tc *hosted.Tenant) {
	tc.Helper()
	tc.Eventually("events are limited", hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		event := &corev1.Event{
			GenerateName: "flood-", InvolvedObject: corev1.ObjectReference{Namespace: "default"},
		}
		var err error
		for i := 0; i < 5 && err == nil; i++ {
			_, err = tc.API.CoreV1().Events("default").Create(ctx, event, metav1.CreateOptions{})
		}
		return strings.Contains(fmt.Sprint(err), "rule events-write"), fmt.Sprint(err)
	})
}
