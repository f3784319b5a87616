// Package shards installs kvass and two Prometheus shards in a meta cluster with Helm, and lists their targets.
//
// It defines the chart values for demos and tests, and does not modify tenants.
package shards

import (
	"context"
	"crypto/rand"
	_ "embed"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/e2e/charts"
	"github.com/metapilot/metapilot/e2e/metacluster/cluster"
	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/e2e/metacluster/install"
	"github.com/metapilot/metapilot/e2e/metacluster/progress"
)

// prometheusVersion must support scrape_config_files, which old versions of Prometheus lack.
const prometheusVersion = "v3.16.0"

// Names of the Helm releases of the kvass coordinator and of the Prometheus shards.
const (
	coordinator = "kvass"
	prometheus  = "prometheus"
)

//go:embed shards.yaml
var manifests string

// config is the Prometheus configuration, whose targets kvass distributes over the shards.
const config = `
global: {scrape_interval: 10s, external_labels: null}
scrape_config_files: [/tenants/*.yml]
scrape_configs:
- job_name: kubelets
  scheme: https
  metrics_path: /metrics/cadvisor
  tls_config: {ca_file: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt}
  authorization: {credentials_file: /var/run/secrets/kubernetes.io/serviceaccount/token}
  kubernetes_sd_configs: [{role: node}]
- job_name: kvass
  authorization: {credentials_file: /etc/kvass/token}
  static_configs: [{targets: ["kvass.NAMESPACE.svc:9096"]}]
`

// Shards is a running installation of kvass and Prometheus.
type Shards struct {
	Address string // URL at which this machine reaches the coordinator
	Token   string // bearer token for the coordinator's API
	Program string // path of the kvass binary
}

// Run installs or upgrades the coordinator and the shards. It creates the namespace if needed.
func Run(ctx context.Context, c *cluster.Cluster, r *progress.Reporter, namespace string) (*Shards, error) {
	s := &Shards{}
	if err := s.loadImages(ctx, c, r); err != nil {
		return nil, err
	}
	h, err := install.NewHelm(ctx, c, r)
	if err != nil {
		return nil, err
	}
	return s, r.Step("Prometheus shards", "", func() (string, error) {
		if err := s.apply(ctx, c, namespace); err != nil {
			return "", err
		}
		var scrapes map[string]any
		if err := yaml.Unmarshal([]byte(strings.ReplaceAll(config, "NAMESPACE", namespace)), &scrapes); err != nil {
			return "", err
		}
		if err := h.Upgrade(ctx, namespace, prometheus, charts.Region, shardValues(c.Images, scrapes)); err != nil {
			return "", err
		}
		if err := h.Upgrade(ctx, namespace, coordinator, charts.Metapilot, coordinatorValues(c.Images)); err != nil {
			return "", err
		}
		if _, err := c.RunKubectl(ctx, "--namespace", namespace, "rollout", "status", "deployment/query", "--timeout=60s"); err != nil {
			return "", err
		}
		return "2", s.discoverAddress(ctx, c, namespace)
	})
}

// AddThanos adds the chart's Thanos to shards that run, and switches tenants to the Minimal set of metrics. The ruler
// is left out, because its reloader is not among the components.
func AddThanos(ctx context.Context, c *cluster.Cluster, r *progress.Reporter, namespace string, thanos component.Built) error {
	if err := c.Load(ctx, r, thanos); err != nil {
		return err
	}
	h, err := install.NewHelm(ctx, c, r)
	if err != nil {
		return err
	}
	region := shardValues(c.Images, map[string]any{"global": map[string]any{"scrape_interval": "10s"}})
	region["kvass"].(map[string]any)["jobs"] = map[string]any{"metapilot": map[string]any{"enabled": true}}
	region["kvass"].(map[string]any)["thanos"] = map[string]any{
		"enabled": true, "image": thanos.ImageRef(), "query": map[string]any{"replicas": 1}, "ruler": map[string]any{"replicas": 0},
	}
	if err := h.Upgrade(ctx, namespace, prometheus, charts.Region, region); err != nil {
		return err
	}
	metapilot := coordinatorValues(c.Images)
	metapilot["kvass"].(map[string]any)["tenantMetrics"] = map[string]any{"set": "Minimal"}
	return h.Upgrade(ctx, namespace, coordinator, charts.Metapilot, metapilot)
}

// Remove deletes the cluster-scoped RBAC objects that Run has created.
func Remove(ctx context.Context, c *cluster.Cluster, namespace string) error {
	_, err := c.RunKubectl(ctx, "delete", "clusterrole,clusterrolebinding", "--ignore-not-found", namespace+":kubelets", "metapilot:prometheus", "metapilot:kvass", "metapilot:kvass-tenants")
	return err
}

// shardValues returns the region chart's values for Prometheus shards with small requests and volumes.
func shardValues(images map[string]string, config map[string]any) map[string]any {
	return map[string]any{"stage": "kvass", "kvass": map[string]any{
		"image": images[component.Kvass], "prometheus": images[prometheusImage], "config": config, "storage": map[string]any{"size": "1Gi"},
		"resources": map[string]any{"requests": map[string]any{"cpu": "50m", "memory": "128Mi"}},
	}}
}

// coordinatorValues returns values for the metapilot chart that enable only the kvass coordinator.
func coordinatorValues(images map[string]string) map[string]any {
	disabled := map[string]any{"enabled": false}
	return map[string]any{"masterOperator": disabled, "workloadRecommender": disabled, "clusterScaler": disabled, "kvass": map[string]any{
		"enabled": true, "image": images[component.Kvass], "replicas": 1, "configMap": "prometheus", "tokenSecret": "kvass", "statefulSets": []any{"prometheus"},
		"tenants": true, "kubernetesDiscovery": true,
	}}
}

// prometheusImage is the key of Prometheus's image in Cluster.Images.
const prometheusImage = "prometheus-3"

// loadImages builds the kvass and Prometheus images, and imports them into the nodes.
func (s *Shards) loadImages(ctx context.Context, c *cluster.Cluster, r *progress.Reporter) error {
	store, err := component.NewStore()
	if err != nil {
		return err
	}
	for name, source := range map[string][2]string{component.Kvass: {component.Kvass, ""}, prometheusImage: {component.Prometheus, prometheusVersion}} {
		built, err := cluster.BuildVersion(ctx, store, r, source[0], source[1])
		if err != nil {
			return err
		}
		if err := c.Load(ctx, r, built); err != nil {
			return err
		}
		c.Images[name] = built.ImageRef()
		if name == component.Kvass {
			s.Program = built.Path(name)
		}
	}
	return nil
}

func (s *Shards) apply(ctx context.Context, c *cluster.Cluster, namespace string) error {
	client, err := c.Client()
	if err != nil {
		return err
	}
	secret, err := client.CoreV1().Secrets(namespace).Get(ctx, "kvass", metav1.GetOptions{})
	switch {
	case apierrors.IsNotFound(err):
		s.Token = rand.Text()
	case err != nil:
		return err
	default:
		s.Token = string(secret.Data["token"])
	}
	rendered, err := c.Render(strings.NewReplacer("NAMESPACE", namespace, "TOKEN", s.Token).Replace(manifests))
	if err != nil {
		return err
	}
	return c.Apply(ctx, namespace, rendered)
}

// discoverAddress sets s.Address to the URL of the coordinator's node port.
func (s *Shards) discoverAddress(ctx context.Context, c *cluster.Cluster, namespace string) error {
	node, err := c.RunKubectl(ctx, "get", "nodes", "-o", `jsonpath={.items[0].status.addresses[?(@.type=="InternalIP")].address}`)
	if err != nil {
		return err
	}
	port, err := c.RunKubectl(ctx, "--namespace", namespace, "get", "service", "coordinator", "-o", "jsonpath={.spec.ports[0].nodePort}")
	s.Address = "http://" + node + ":" + port
	return err
}

// Target is a scrape target, as the coordinator's API reports it.
type Target struct {
	Labels map[string]string `json:"labels"`
	Health string            `json:"health"`
	Error  string            `json:"lastError"`
	Shard  string            `json:"shard"`
	Stage  string            `json:"state"`
	Series int64             `json:"series"`
}

// Targets returns the active scrape targets of a tenant.
func (s *Shards) Targets(ctx context.Context, tenant string) ([]Target, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, s.Address+"/api/v1/targets", http.NoBody)
	if err != nil {
		return nil, err
	}
	request.Header.Set("Authorization", "Bearer "+s.Token)
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	raw, err := io.ReadAll(response.Body)
	if err != nil {
		return nil, err
	}
	var body struct {
		Data struct {
			Active []Target `json:"activeTargets"`
		} `json:"data"`
	}
	if err := json.Unmarshal(raw, &body); err != nil || response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("the coordinator returned %s: %.200s", response.Status, raw)
	}
	var targets []Target
	for _, t := range body.Data.Active {
		if t.Labels["tenant"] == tenant {
			targets = append(targets, t)
		}
	}
	return targets, nil
}
