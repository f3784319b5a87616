// Package install installs Metapilot in a meta cluster, with its Helm charts and images built from the checkout.
//
// It defines the chart values for demos and tests, and does not modify tenants.
package install

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/metapilot/metapilot/e2e/charts"
	"github.com/metapilot/metapilot/e2e/metacluster/cluster"
	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/e2e/metacluster/progress"
	"github.com/metapilot/metapilot/e2e/metacluster/timeout"
)

// Namespace is where Metapilot's controllers run.
const Namespace = "metapilot-system"

// NamespaceManifest creates Namespace.
const NamespaceManifest = `apiVersion: v1
kind: Namespace
metadata: {name: ` + Namespace + `, labels: {pod-security.kubernetes.io/enforce: restricted}}
`

// installTimeout limits the installation of the charts. Building the images has no timeout.
var installTimeout = timeout.Scale(2 * time.Minute)

// Run installs Metapilot from the checkout, or upgrades an existing installation.
func Run(ctx context.Context, c *cluster.Cluster, r *progress.Reporter) error {
	h, err := NewHelm(ctx, c, r)
	if err != nil {
		return err
	}
	if err := Load(ctx, c, r); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeoutCause(ctx, installTimeout, fmt.Errorf("installing Metapilot timed out after %s", installTimeout))
	defer cancel()
	return r.Step("Metapilot installed", "", func() (string, error) {
		if err := c.Apply(ctx, Namespace, NamespaceManifest); err != nil {
			return "", err
		}
		if err := h.Upgrade(ctx, Namespace, charts.Kinds, charts.Kinds, nil); err != nil {
			return "", err
		}
		if err := h.Upgrade(ctx, Namespace, charts.Metapilot, charts.Metapilot, Values(c.Images)); err != nil {
			return "", err
		}
		return admissionPolicyWarning(ctx, c)
	})
}

// controllers are the names of Metapilot's controllers, and of their Deployments.
var controllers = []string{component.MasterOperator, component.WorkloadRecommender, component.ClusterScaler}

// Load builds Metapilot's images from the checkout, imports them into the nodes, and records them in c.Images.
func Load(ctx context.Context, c *cluster.Cluster, r *progress.Reporter) error {
	store, err := component.NewStore()
	if err != nil {
		return err
	}
	images := append([]string{component.EtcdAgent, component.APIGateway, component.EtcdGateway}, controllers...)
	built, err := cluster.Build(ctx, store, r, images...)
	if err != nil {
		return err
	}
	for _, name := range images {
		if err := c.Load(ctx, r, built[name]); err != nil {
			return err
		}
		c.Images[name] = built[name].ImageRef()
	}
	return nil
}

// Values returns the chart values for tests: one replica of each controller, and short recommender intervals.
func Values(images map[string]string) map[string]any {
	tenantImages := map[string]any{}
	for name, image := range cluster.TenantImages(images) {
		tenantImages[name] = image
	}
	return map[string]any{
		"masterOperator": map[string]any{
			"replicas": 1, "image": images[component.MasterOperator], "tenantImages": map[string]any{"exact": tenantImages},
			"agentImage": images[component.EtcdAgent], "apiGatewayImage": images[component.APIGateway],
			"etcdGatewayImage": images[component.EtcdGateway],
		},
		"workloadRecommender": map[string]any{
			"replicas": 1, "image": images[component.WorkloadRecommender], "args": []any{"--period=15s", "--status-period=30s"},
		},
		"clusterScaler": map[string]any{"replicas": 1, "image": images[component.ClusterScaler]},
	}
}

// admissionPolicyWarning returns a warning if the cluster is too old to set pod sizes at admission, or else "".
func admissionPolicyWarning(ctx context.Context, c *cluster.Cluster) (string, error) {
	out, err := c.Kubectl(ctx, "get", "--raw", "/apis/admissionregistration.k8s.io/v1").Output()
	if err != nil {
		return "", fmt.Errorf("discovering admissionregistration.k8s.io/v1: %w", err)
	}
	if strings.Contains(string(out), `"mutatingadmissionpolicies"`) {
		return "", nil
	}
	return "MutatingAdmissionPolicy v1 is unavailable (needs Kubernetes 1.36), so resizes restart pods", nil
}
