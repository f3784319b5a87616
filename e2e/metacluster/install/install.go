// Package install puts Metapilot into a meta cluster: with Helm and the charts that users install, and images of what the checkout holds.
//
// It owns the values of an installation for tries and tests. It never touches tenants.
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

// Namespace is where Metapilot's own programs run.
const Namespace = "metapilot-system"

// NamespaceManifest creates Namespace.
const NamespaceManifest = `apiVersion: v1
kind: Namespace
metadata: {name: ` + Namespace + `, labels: {pod-security.kubernetes.io/enforce: restricted}}
`

// limit is how long the API server may take; builds take what they take on this machine.
var limit = timeout.Scale(2 * time.Minute)

// Run installs what the checkout holds; run again it brings what has changed.
func Run(ctx context.Context, c *cluster.Cluster, r *progress.Reporter) error {
	h, err := NewHelm(ctx, c, r)
	if err != nil {
		return err
	}
	if err := Load(ctx, c, r); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeoutCause(ctx, limit, fmt.Errorf("installing Metapilot timed out after %s", limit))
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
		return policy(ctx, c)
	})
}

// programs are what is installed, each a Deployment of its name.
var programs = []string{component.MasterOperator, component.WorkloadRecommender, component.ClusterScaler}

// Load builds the programs from the checkout, brings them into the nodes, and names their images in the cluster's.
func Load(ctx context.Context, c *cluster.Cluster, r *progress.Reporter) error {
	store, err := component.NewStore()
	if err != nil {
		return err
	}
	images := append([]string{component.EtcdAgent, component.APIGateway, component.EtcdGateway}, programs...)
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

// Values of an installation that scenarios stop, kill and watch: one pod of each program, and a recommender that does not let them wait.
func Values(images map[string]string) map[string]any {
	exact := map[string]any{}
	for of, image := range cluster.TenantImages(images) {
		exact[of] = image
	}
	return map[string]any{
		"masterOperator": map[string]any{
			"replicas": 1, "image": images[component.MasterOperator], "tenantImages": map[string]any{"exact": exact},
			"agentImage": images[component.EtcdAgent], "apiGatewayImage": images[component.APIGateway],
			"etcdGatewayImage": images[component.EtcdGateway],
		},
		"workloadRecommender": map[string]any{
			"replicas": 1, "image": images[component.WorkloadRecommender], "args": []any{"--period=15s", "--status-period=30s"},
		},
		"clusterScaler": map[string]any{"replicas": 1, "image": images[component.ClusterScaler]},
	}
}

// policy says so if a cluster is too old to size pods at their birth.
func policy(ctx context.Context, c *cluster.Cluster) (string, error) {
	out, err := c.Kubectl(ctx, "get", "--raw", "/apis/admissionregistration.k8s.io/v1").Output()
	if err != nil {
		return "", fmt.Errorf("discovering admissionregistration.k8s.io/v1: %w", err)
	}
	if strings.Contains(string(out), `"mutatingadmissionpolicies"`) {
		return "", nil
	}
	return "MutatingAdmissionPolicy v1 is unavailable (needs Kubernetes 1.36), so resizes restart pods", nil
}
