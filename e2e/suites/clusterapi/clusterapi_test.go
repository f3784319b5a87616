// Package clusterapi tests a TenantCluster as the control plane of a Cluster, with Cluster API's own manager.
package clusterapi

import (
	"context"
	"fmt"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/capi"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
)

func TestMain(m *testing.M) { scenario.Main(m) }

const (
	cluster  = "clusters.cluster.x-k8s.io/shop"
	tenant   = "tenantcluster/shop-control-plane"
	endpoint = "{.spec.controlPlaneEndpoint.host}:{.spec.controlPlaneEndpoint.port}"
)

func condition(name string) string {
	return fmt.Sprintf(`{.status.conditions[?(@.type==%q)].status}`, name)
}

func await(s *scenario.Scenario, object, jsonpath, want string) {
	s.Helper()
	s.Eventually(fmt.Sprintf("%s of %s is %q", jsonpath, object, want), hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		out, err := s.TryKubectl(ctx, "get", object, "--ignore-not-found", "-o", "jsonpath="+jsonpath)
		return err == nil && strings.TrimSpace(out) == want, fmt.Sprint(out, err)
	})
}

// deleteClusterAtEnd lets the manager remove its finalizers before it stops.
func deleteClusterAtEnd(s *scenario.Scenario) {
	s.Cleanup(func() {
		ctx := context.WithoutCancel(s.Context())
		if s.Failed() {
			s.Log(s.TryKubectl(ctx, "get", "cluster-api,tenantclusters", "-o", "yaml"))
		}
		if out, err := s.TryKubectl(ctx, "delete", cluster, "--ignore-not-found", "--timeout=3m"); err != nil {
			s.Errorf("deleting the Cluster: %v: %s", err, out)
		}
	})
}

// clusterWithLoadBalancer has an infrastructure that is provisioned with an endpoint of its own. Nothing connects to it.
const clusterWithLoadBalancer = `
apiVersion: infrastructure.cluster.x-k8s.io/v1
kind: LocalCluster
metadata: {name: shop}
spec: {controlPlaneEndpoint: {host: 192.0.2.1, port: 6443}}
status: {initialization: {provisioned: true}}
---
apiVersion: cluster.x-k8s.io/v1beta2
kind: Cluster
metadata: {name: shop}
spec:
  infrastructureRef: {apiGroup: infrastructure.cluster.x-k8s.io, kind: LocalCluster, name: shop}
  controlPlaneRef: {apiGroup: metapilot.io, kind: TenantCluster, name: shop-control-plane}`

func TestTenantIsTheControlPlaneOfACluster(t *testing.T) {
	s := scenario.NewOwn(t)
	capi.StartManager(s)
	deleteClusterAtEnd(s)
	tc := hosted.New(s, "shop-control-plane", "")
	s.Apply(clusterWithLoadBalancer)
	await(s, cluster, endpoint, "192.0.2.1:6443")
	await(s, tenant, `{.status.conditions[?(@.type=="ClusterEndpointMatches")].reason}`, "EndpointMismatch")
	for _, object := range []string{infrastructure, cluster} { // Cluster API then copies the tenant's.
		s.Kubectl("patch", object, "--type=merge", "-p", `{"spec":{"controlPlaneEndpoint":null}}`)
	}

	// RemoteConnectionProbe shows that the manager reaches the tenant with Secret shop-kubeconfig.
	for _, name := range []string{"ControlPlaneInitialized", "ControlPlaneAvailable", "RemoteConnectionProbe"} {
		await(s, cluster, condition(name), "True")
	}
	await(s, cluster, endpoint, strings.TrimSpace(tc.Get(endpoint)))
	await(s, cluster, "{.status.controlPlane['replicas','readyReplicas','availableReplicas','upToDateReplicas']}", "1 1 1 1")
	await(s, tenant, condition("ClusterEndpointMatches"), "True")
	ca, err := s.Client.CoreV1().Secrets(s.Namespace).Get(t.Context(), "shop-ca", metav1.GetOptions{})
	if err != nil {
		t.Fatal(err)
	}
	if strings.Contains(string(ca.Data["tls.key"]), "PRIVATE KEY") || string(ca.Data["tls.crt"]) != string(tc.Config.CAData) {
		t.Error("Secret shop-ca has a private key, or not the tenant's trust bundle")
	}

	s.Kubectl("patch", cluster, "--type=merge", "-p", `{"spec":{"paused":true}}`)
	s.Kubectl("annotate", tenant, "reconcile.fluxcd.io/requestedAt=paused")
	await(s, tenant, condition("Paused"), "True")
	s.Kubectl("scale", tenant, "--replicas=2")
	await(s, tenant, `{.status.conditions[?(@.type=="Paused")].observedGeneration}`, strings.TrimSpace(tc.Get("{.metadata.generation}")))
	if got := s.Kubectl("--namespace", tc.Home, "get", "deployment/kube-apiserver", "-o", "jsonpath={.spec.replicas}"); strings.TrimSpace(got) != "1" {
		t.Errorf("a paused tenant was scaled to %s API servers", got)
	}
	s.Kubectl("--namespace", tc.Home, "scale", "deployment/kube-apiserver", "--replicas=0")
	await(s, tenant, condition("Ready"), "False")
	s.Kubectl("--namespace", tc.Home, "scale", "deployment/kube-apiserver", "--replicas=1")
	await(s, tenant, condition("Available"), "True")
	s.Kubectl("patch", cluster, "--type=merge", "-p", `{"spec":{"paused":false}}`)
	await(s, cluster, "{.status.controlPlane.readyReplicas}", "2")

	s.Kubectl("delete", cluster, "--wait=false")
	for _, object := range []string{tenant, cluster, "secret/shop-ca", "secret/shop-kubeconfig", "namespace/" + tc.Home} {
		await(s, object, "{.metadata.name}", "")
	}
}
