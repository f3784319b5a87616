package demo

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/metapilot/metapilot/e2e/metacluster/cluster"
	"github.com/metapilot/metapilot/e2e/metacluster/shards"
	"github.com/metapilot/metapilot/e2e/metacluster/wholefile"
)

// monitoring is the namespace of the Prometheus shards.
const monitoring = "monitoring"

// asked reports whether the user has enabled the demo's Prometheus and kvass steps, which need more time and memory.
func asked() bool { return os.Getenv("DEMO_KVASS") == "1" }

// scrape installs two Prometheus shards, waits until they scrape the tenant, and points the recommender at them.
func (d *demonstration) scrape(ctx context.Context) error {
	s, err := shards.Run(ctx, d.c, d.r, monitoring)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeoutCause(ctx, limit, fmt.Errorf("tenant %s was not scraped within %s; "+
		"see the status page: %s", tenant, limit, s.Address))
	defer cancel()
	var targets []shards.Target
	if err := d.r.Step("control plane of tenant "+tenant+" scraped", "", func() (string, error) {
		return "", cluster.Poll(ctx, func(ctx context.Context) (bool, string) {
			targets, err = s.Targets(ctx, tenant)
			return err == nil && allUp(targets), fmt.Sprintf("%+v, %v", targets, err)
		})
	}); err != nil {
		return err
	}
	if err := d.r.Step("the workload-recommender reads from Prometheus", "", func() (string, error) { return d.switchRecommenderToPrometheus(ctx) }); err != nil {
		return err
	}
	return d.showShards(s, targets)
}

// components is the number of scrape jobs of a tenant: etcd, API server, controller manager and scheduler.
const components = 4

func allUp(targets []shards.Target) bool {
	up := map[string]bool{}
	for _, t := range targets {
		if t.Health != "up" || t.Stage != "confirmed" {
			return false
		}
		up[t.Labels["job"]] = true
	}
	return len(up) == components
}

const prometheusSourcePatch = `[{"op": "replace", "path": "/spec/template/spec/containers/0/args", "value": ["--period=15s", "--status-period=30s",
"--source=prometheus,metrics-server", "--prometheus-window=1m", "--prometheus-url=http://query.` + monitoring + `.svc:9090"]}]`

// switchRecommenderToPrometheus makes Prometheus the recommender's first source, and waits for a sample from it.
func (d *demonstration) switchRecommenderToPrometheus(ctx context.Context) (string, error) {
	if _, err := d.c.RunKubectl(ctx, "--namespace", "metapilot-system", "patch", "deployment", "workload-recommender", "--type=json", "-p", prometheusSourcePatch); err != nil {
		return "", err
	}
	podNamespace, err := d.c.RunKubectl(ctx, "--namespace", fleet, "get", "tenantcluster", tenant, "-o", "jsonpath={.status.namespace}")
	if err != nil {
		return "", err
	}
	sample := ""
	err = cluster.Poll(ctx, func(ctx context.Context) (bool, string) {
		out, err := d.c.RunKubectl(ctx, "--namespace", podNamespace, "get", "workloadprofiles", "-o", `jsonpath={range .items[*].status.sources[?(@.name=="prometheus")]}{.lastSample} {end}`)
		sample, _, _ = strings.Cut(strings.TrimSpace(out), " ")
		return err == nil && sample != "", fmt.Sprint(out, err)
	})
	return "last sample " + sample, err
}

func (d *demonstration) showShards(s *shards.Shards, targets []shards.Target) error {
	raw, err := os.ReadFile(s.Program)
	if err != nil {
		return err
	}
	folder := filepath.Dir(d.metapilot)
	kvass, token := filepath.Join(folder, "kvass"), filepath.Join(folder, "kvass.token")
	if err := wholefile.Write(kvass, raw, 0o755); err != nil {
		return err
	}
	if err := wholefile.Write(token, []byte(s.Token), 0o600); err != nil {
		return err
	}
	var table strings.Builder
	w := tabwriter.NewWriter(&table, 0, 0, 3, ' ', 0)
	fmt.Fprintln(w, "JOB\tPOD\tSHARD\tUP\tSERIES")
	for _, t := range targets {
		fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%d\n", t.Labels["job"], t.Labels["pod"], t.Shard, t.Health, t.Series)
	}
	_ = w.Flush() // Writing to a strings.Builder cannot fail.
	d.r.Say("\nScrape targets of tenant %s's control plane at %s:\n%s", tenant, time.Now().Format(time.TimeOnly),
		table.String())
	d.r.Say(`Try next:
  bin/kvass explain --coordinator %s --access.token-file bin/kvass.token etcd-0     why a target is on its shard
  open %s in a browser                                  status page; any user name, password in bin/kvass.token
  kubectl -n %s port-forward service/query 9090       all shards as one Prometheus, for queries
  kubectl delete namespace %s                         remove the shards`, s.Address, s.Address, monitoring, monitoring)
	return nil
}
