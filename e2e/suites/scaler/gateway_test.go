package scaler

import (
	"context"
	"crypto/tls"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/rest"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
	"github.com/metapilot/metapilot/internal/sizing/podresize"
)

const apiGateway = v1alpha1.APIGatewayComponent

// Only the OOM source is on, so that the gateway is killed before it is rescued.
func TestAPIGatewayIsRescued(t *testing.T) {
	tc := scaled{hosted.New(scenario.NewOwn(t), "gated", "  apiGateway: {memoryLimit: 64Mi}\n")}
	t.Cleanup(tc.tellOfFailure)
	tc.Apply(`
apiVersion: metapilot.io/v1alpha1
kind: ClusterScaler
metadata: {name: gated}
spec:
  defaults:
    sources: {pressure: {enabled: false}, memory: {enabled: false}, cpu: {enabled: false}}
`)
	generation := func() string {
		return tc.Kubectl("--namespace", tc.Home, "get", "deployment", "kube-apiserver", "-o", "jsonpath={.metadata.generation}")
	}
	before := generation()

	tc.exhaustGateway(t.Context())
	tc.awaitGatewayLimit(96 << 20)
	tc.AwaitReady()
	if first := tc.carriedOut(t.Context(), apiGateway)[0]; first.Spec.Source != "oom" || !strings.Contains(first.Spec.Reason, "at 64Mi") {
		t.Errorf("the first scale-up is not for the kill: %s", first.Spec.Reason)
	}
	tc.mustExplain(apiGateway, "at 64Mi", "Gateways:")

	pod := tc.Pods(t.Context(), "kube-apiserver")[0].UID
	if out, err := hosted.Metapilot(t.Context(), tc.Scenario, "override", tc.Name, apiGateway, "--memory=400Mi", "--reason=watches"); err != nil {
		t.Fatal(out, err)
	}
	if resized := tc.awaitGatewayLimit(400 << 20); resized.UID != pod {
		t.Error("the override replaced the pod")
	}
	tc.Kill(tc.Pods(t.Context(), "kube-apiserver")...)
	if next := tc.awaitGatewayLimit(400 << 20); next.UID == pod || next.Generation > 1 {
		t.Errorf("pod %s was not created with the size", next.Name)
	}
	if after := generation(); after != before {
		t.Errorf("the Deployment was changed: generation %s, then %s", before, after)
	}
}

// exhaustGateway leaves requests with large headers unfinished, which the gateway holds in memory, until it is killed.
func (tc scaled) exhaustGateway(ctx context.Context) {
	tc.Helper()
	const connections = 200
	config, err := rest.TLSConfigFor(tc.Config)
	if err != nil {
		tc.Fatal(err)
	}
	config.NextProtos = []string{"http/1.1"}
	endpoint, err := url.Parse(tc.Config.Host)
	if err != nil {
		tc.Fatal(err)
	}
	request := []byte("GET /version HTTP/1.1\r\nX-Padding: " + strings.Repeat("x", 900_000))
	for range connections {
		conn, err := (&tls.Dialer{Config: config}).DialContext(ctx, "tcp", endpoint.Host)
		if err != nil {
			break
		}
		defer conn.Close()
		if _, err := conn.Write(request); err != nil {
			break
		}
	}
	tc.Eventually("the gateway is scaled up", hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		return len(tc.carriedOut(ctx, apiGateway)) > 0, podWords(tc.Pods(ctx, "kube-apiserver"))
	})
}

// awaitGatewayLimit waits for a ready pod whose gateway runs with at least a memory limit.
func (tc scaled) awaitGatewayLimit(least int64) (found corev1.Pod) {
	tc.Helper()
	tc.Eventually(fmt.Sprintf("the gateway runs with %d MiB", least>>20), hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		pods := tc.Pods(ctx, "kube-apiserver")
		i := slices.IndexFunc(pods, func(p corev1.Pod) bool {
			s := podresize.Status(&p, apiGateway)
			return p.DeletionTimestamp == nil && scenario.Ready(&p) && s.Resources != nil && s.Resources.Limits.Memory().Value() >= least
		})
		if i >= 0 {
			found = pods[i]
		}
		return i >= 0, podWords(pods)
	})
	return found
}
