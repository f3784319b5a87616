package complete

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
)

// The meta cluster has no load balancers, so the test assigns the addresses. Nothing needs to reach them.
func TestLoadBalancerTenantWithoutNodes(t *testing.T) {
	t.Parallel()
	s := scenario.New(t)
	s.Apply(`
apiVersion: v1
kind: ConfigMap
metadata: {name: extra}
data: {all.yaml: "{apiVersion: v1, kind: Namespace, metadata: {name: extra}}"}
---
apiVersion: metapilot.io/v1alpha1
kind: TenantCluster
metadata: {name: lb}
spec:
  version: v1.36.3
  expose: {type: LoadBalancer}
  workers: {addons: [{name: extra, configMap: extra}]}
`)
	await := func(jsonpath, want string) {
		s.Eventually(jsonpath+" has "+want, hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
			out, err := s.TryKubectl(ctx, "get", "tenantcluster", "lb", "-o", "jsonpath="+jsonpath)
			return strings.Contains(out, want), fmt.Sprint(out, err)
		})
	}
	await(`{.status.conditions[?(@.type=="Ready")].reason}`, "LoadBalancerPending")
	home := s.Kubectl("get", "tenantcluster", "lb", "-o", "jsonpath={.status.namespace}")
	address := hosted.NodeAddress(s)
	status := fmt.Sprintf(`{"status": {"loadBalancer": {"ingress": [{"ip": %q, "ipMode": "Proxy"}]}}}`, address)
	for _, service := range []string{"konnectivity", "kube-apiserver"} {
		s.Eventually(service+" gets an address", hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
			out, err := s.TryKubectl(ctx, "--namespace", home, "patch", "service", service, "--subresource=status", "-p", status)
			return err == nil, fmt.Sprint(out, err)
		})
	}
	await(`{.status.conditions[?(@.type=="Ready")].status}`, "True")
	await(`{.status.conditions[?(@.type=="Exposed")].status}`, "True")
	await(`{.spec.controlPlaneEndpoint.host}:{.spec.controlPlaneEndpoint.port}`, address+":6443")
	await(`{range .status.workers.addons[*]}{.name}={.state} {end}`,
		"bootstrap=Ready endpoint=Ready kube-proxy=WaitingForNodes konnectivity=WaitingForNodes coredns=WaitingForNodes extra=Ready")
}
