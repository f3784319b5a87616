// Package workers tests tenants with a real worker node, under enforced NetworkPolicies.
package workers

import (
	"bytes"
	"context"
	"fmt"
	"strings"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"

	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
	"github.com/metapilot/metapilot/e2e/scenario/joined"
)

func TestMain(m *testing.M) { scenario.Main(m) }

const secured = "  networkPolicy: {}\n  encryption: {}\n"

func TestWorkerJoinsAnIsolatedTenant(t *testing.T) {
	s := scenario.NewOwn(t)
	s.EnforceNetworkPolicies()
	narrowOperator(s)
	c := joined.New(s, component.DefaultVersion, secured)
	c.Deploy()
	c.MustWork()

	s.Apply(`
apiVersion: v1
kind: Pod
metadata: {name: neighbor}
spec: {containers: [{name: main, image: "{{image "workload"}}", args: [serve]}]}
`)
	neighbor := s.RunningPod("neighbor").Status.PodIP
	get := func(ctx context.Context, url string) (string, error) {
		return s.TryKubectl(ctx, "exec", "neighbor", "--", "/workload", "get", url)
	}
	for _, address := range []string{c.Worker.NodeIP.String(), c.Worker.Address.String()} {
		// A kubelet answers plain HTTP with 400.
		if _, err := get(t.Context(), "http://"+address+":10250"); err == nil || strings.Contains(err.Error(), "answered") {
			t.Errorf("the meta cluster reaches the kubelet at %s, so the tunnel is not proven: %v", address, err)
		}
	}
	etcdMetrics := "http://" + c.Pods(t.Context(), "etcd")[0].Status.PodIP + ":2381/metrics"
	if _, err := get(t.Context(), etcdMetrics); err == nil {
		t.Error("a pod of another namespace reads etcd's metrics")
	}
	c.ApplyInside(`
apiVersion: v1
kind: Pod
metadata: {name: forged, namespace: default}
spec: {schedulerName: none, containers: [{name: main, image: none}]}
`)
	if out, err := c.Inside(t.Context(), "patch", "pod", "forged", "--subresource=status", "-p",
		fmt.Sprintf(`{"status":{"podIP":%q,"podIPs":[{"ip":%[1]q}]}}`, neighbor)); err != nil {
		t.Fatal(out, err)
	}
	proxy := []string{"get", "--raw", "/api/v1/namespaces/default/pods/forged:8080/proxy/"}
	if out, err := c.Inside(t.Context(), proxy...); err == nil {
		t.Errorf("the tenant's administrator reaches a pod of the meta cluster: %s", out)
	}

	// Without the policies and the tunnel both requests succeed, so those are what blocked them.
	s.Kubectl("patch", "tenantcluster", c.Name, "--type=merge", "-p", `{"spec":{"networkPolicy":null,"workers":null}}`)
	s.Eventually("an open tenant's etcd and proxy answer", hosted.ReadyTimeout, func(ctx context.Context) (bool, string) {
		_, err := get(ctx, etcdMetrics)
		out, _ := c.Inside(ctx, proxy...)
		return err == nil && out == "neighbor\n", fmt.Sprint(err, out)
	})
}

func TestWorkerSurvivesUpgradeAndCARotation(t *testing.T) {
	s := scenario.NewOwn(t)
	s.EnforceNetworkPolicies()
	c := joined.New(s, "v1.35.4", secured)
	c.Deploy()
	c.MustWork()
	before := c.Continuity()

	c.Upgrade(component.DefaultVersion)
	c.AwaitAddons()
	c.MustWork()
	if image := c.Get(`{.status.workers.addons[?(@.name=="kube-proxy")].image}`); !strings.Contains(image, component.DefaultVersion) {
		t.Errorf("kube-proxy runs %s after the upgrade", image)
	}

	old := rest.CopyConfig(c.Config)
	c.RotateCA()
	c.AwaitAddons()
	c.MustWork()
	if after := c.Continuity(); after != before {
		t.Errorf("the node was not Ready throughout, or a pod restarted:\nbefore: %s\nafter:  %s", before, after)
	}
	if bytes.Equal(old.CAData, c.Config.CAData) {
		t.Error("the kubeconfig has the same CA after the rotation")
	}
	old.CAData = c.Config.CAData
	_, err := kubernetes.NewForConfigOrDie(old).CoreV1().Nodes().Get(t.Context(), c.Worker.Name, metav1.GetOptions{})
	if !apierrors.IsUnauthorized(err) && !apierrors.IsForbidden(err) {
		t.Errorf("a client certificate of the old CA is not refused: %v", err)
	}
}
