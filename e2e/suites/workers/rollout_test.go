package workers

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
	"github.com/metapilot/metapilot/e2e/scenario/joined"
)

const behindSlowProxy = `
apiVersion: metapilot.io/v1alpha1
kind: TenantCluster
metadata: {name: slow}
spec:
  version: ` + component.DefaultVersion + `
  replicas: 2
  expose: {type: LoadBalancer, rollout: {minReadySeconds: 70}}
  apiServer: {extraArgs: [{name: shutdown-delay-duration, value: 30s}]}
  certificates: {serviceAccountKeyType: RSA}
  namespaceMetadata: {labels: {example.org/team: a}, annotations: {example.org/owner: a}}
` + joined.Spec

func TestRolloutBehindASlowProxy(t *testing.T) {
	s := scenario.NewOwn(t)
	startSlowProxy(s)
	s.Apply(behindSlowProxy)
	c := joined.Beside(hosted.In(s, s.Namespace, "slow"), component.DefaultVersion)
	c.Eventually("the proxy has an API server, which signs with RS256", hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		out, err := c.Inside(ctx, "get", "--raw", "/openid/v1/jwks")
		return strings.Contains(out, `"alg":"RS256"`), fmt.Sprint(out, err)
	})
	c.Join(c.JoinCommand())
	c.Deploy()
	c.MustWork()
	c.CreateMarker("probe")

	before, prober := c.Continuity(), hosted.Probe(c.Tenant)
	s.Kubectl("patch", "tenantcluster", c.Name, "--type=merge", "-p",
		`{"spec":{"namespaceMetadata":null,"podMetadata":[{"component":"kube-apiserver","labels":{"example.org/wave":"second"}}]}}`)
	c.Eventually("both API servers are replaced", 3*hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		var waves []string
		for _, pod := range c.Pods(ctx, "kube-apiserver") {
			waves = append(waves, pod.Labels["example.org/wave"])
		}
		return fmt.Sprint(waves) == "[second second]", fmt.Sprintf("%q", waves)
	})
	for range 6 { // Each command makes a new connection, and the proxy alternates between the servers.
		if out, err := c.Inside(t.Context(), "logs", "web", "-c", "web"); !strings.Contains(out, "serving on") {
			t.Errorf("logs: %s %v", out, err)
		}
	}
	for range 6 {
		if out, err := c.Inside(t.Context(), "create", "-f", "testdata/denied.yaml"); !strings.Contains(out, "denied by the test webhook") {
			t.Errorf("webhook: %s %v", out, err)
		}
	}
	prober.MustHaveSeenNoFailure(500)
	if after := c.Continuity(); after != before {
		t.Errorf("the node or its pods were disturbed:\n%s\n%s", before, after)
	}
	if out := s.Kubectl("get", "namespace", c.Home, "-o", "yaml"); strings.Contains(out, "example.org/") {
		t.Errorf("the namespace keeps metadata that the spec no longer has:\n%s", out)
	}
}
