package charts

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	promconfig "github.com/prometheus/prometheus/config"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/model/relabel"
	"github.com/prometheus/prometheus/promql/parser"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/internal/credentials/pki"
	"github.com/metapilot/metapilot/internal/promclient"
	"github.com/metapilot/metapilot/kvass/config"
	tenantjobs "github.com/metapilot/metapilot/kvass/tenants"
)

// minimalJobs returns a tenant's jobs for its API servers and for its other pods, as the chart has them generated, and
// the metric_relabel_configs of each.
func minimalJobs(t *testing.T) (jobs []*promconfig.ScrapeConfig, filters []any) {
	const given = "{images: {repository: a}, kvass: {enabled: true, configMap: a, tokenSecret: a, statefulSets: [a], " +
		"tenants: true, tenantMetrics: {set: Minimal, overrides: {a/b: {sampleLimit: 1000000}}}}}"
	f := installation{T: t}
	args := manifestsOf(t, Metapilot, given)["Deployment kvass"].Spec.Template.Spec.InitContainers[1].Args
	metrics, err := tenantjobs.ParseMetrics(strings.TrimPrefix(args[len(args)-1], "--metrics="))
	f.must(err)
	ca, err := pki.NewAuthority("ca", time.Now(), time.Hour)
	f.must(err)
	secret := &corev1.Secret{Data: map[string][]byte{"ca.crt": ca.Cert, "tls.crt": ca.Cert, "tls.key": ca.Key}}
	secret.Namespace = queriedNamespace
	raw, err := tenantjobs.Render(secret, metrics)
	f.must(err)
	parsed, err := config.ParseJobs("tenant.yml", raw, promconfig.DefaultGlobalConfig)
	f.must(err)
	var file map[string][]map[string]any
	f.must(yaml.Unmarshal(raw, &file))
	for _, job := range file["scrape_configs"] {
		filters = append(filters, job["metric_relabel_configs"])
	}
	return parsed.Jobs, filters
}

var grafanaVariables = strings.NewReplacer("$__rate_interval", "1m", "$__range", "1h", "$fleet", "prod", "$tenant", "demo")

// chartQueries returns the expressions of the alerts and dashboards whose file names match.
func chartQueries(t *testing.T, name string) (queries []string) {
	f := installation{T: t}
	paths, err := filepath.Glob("../../charts/metapilot/[ad]*/" + name + ".*")
	if len(paths) < 2 {
		t.Fatalf("found %q, %v", paths, err)
	}
	for _, path := range paths {
		if strings.HasPrefix(filepath.Base(path), "controllers.") {
			continue // These read the Go runtime of Metapilot's own pods.
		}
		raw, err := os.ReadFile(path)
		f.must(err)
		var file struct {
			Groups, Panels []struct{ Rules, Targets []struct{ Expr string } }
		}
		f.must(yaml.Unmarshal(raw, &file))
		for _, group := range slices.Concat(file.Groups, file.Panels) {
			for _, q := range slices.Concat(group.Rules, group.Targets) {
				queries = append(queries, grafanaVariables.Replace(q.Expr))
			}
		}
	}
	return queries
}

func selectors(t *testing.T, queries []string) (all []*parser.VectorSelector) {
	for _, query := range queries {
		expr, err := parser.NewParser(parser.Options{}).ParseExpr(query)
		if err != nil {
			t.Fatalf("%s: %v", query, err)
		}
		parser.Inspect(expr, func(n parser.Node, _ []parser.Node) error {
			if s, ok := n.(*parser.VectorSelector); ok {
				all = append(all, s)
			}
			return nil
		})
	}
	return all
}

// tenantQueries returns the queries in Prometheus's query log, except those for cAdvisor.
func tenantQueries(t *testing.T, log string) (queries []string) {
	raw, err := os.ReadFile(log)
	for line := range bytes.Lines(raw) {
		var entry struct{ Params struct{ Query string } }
		if json.Unmarshal(line, &entry) == nil && !strings.Contains(entry.Params.Query, "container_") {
			queries = append(queries, entry.Params.Query)
		}
	}
	if len(queries) == 0 {
		t.Fatalf("no query was logged: %v", err)
	}
	return slices.Compact(slices.Sorted(slices.Values(queries)))
}

var (
	// notFromTenants matches the metrics of Prometheus itself and of controller-runtime.
	notFromTenants = regexp.MustCompile(`^(up$|scrape_|prometheus_|controller_runtime_|workqueue_|leader_election_|rest_client_)`)
	fromEtcdPods   = regexp.MustCompile(`^(etcd_(disk|mvcc|server|network|debugging)|metapilot_etcd)_`)
)

func mustBeInMinimalSet(t *testing.T, queries []string) {
	jobs, _ := minimalJobs(t)
	for _, s := range selectors(t, queries) {
		job := jobs[0]
		if fromEtcdPods.MatchString(s.Name) || strings.Contains(s.String(), `job=~"etcd`) {
			job = jobs[1]
		}
		b := labels.NewBuilder(labels.FromStrings("operation", "update", "resource", "leases"))
		for _, m := range s.LabelMatchers {
			if m.Type == labels.MatchEqual {
				b.Set(m.Name, m.Value)
			}
		}
		if !notFromTenants.MatchString(s.Name) && !relabel.ProcessBuilder(b, job.MetricRelabelConfigs...) {
			t.Errorf("the Minimal set drops %s; add it in kvass/tenants/sets.go", s)
		}
	}
}

func TestMinimalSetHasWhatAlertsAndDashboardsRead(t *testing.T) {
	mustBeInMinimalSet(t, chartQueries(t, "*"))
}

// absentAtRest matches the selectors for which a healthy API server without webhooks has no series.
var absentAtRest = regexp.MustCompile(`^metapilot_|code=~"5|_webhook_|_rejected_|_inqueue_|apiserver_storage_objects`)

// mustFindScrapedSeries checks the names, labels and bucket bounds in the tenant alerts and dashboard.
func mustFindScrapedSeries(t *testing.T, client *promclient.Client) {
	for _, s := range selectors(t, chartQueries(t, "tenants")) {
		if found, err := client.Query(t.Context(), s.String()); len(found) == 0 && !absentAtRest.MatchString(s.String()) {
			t.Errorf("%s matches no scraped series: %v", s, err)
		}
	}
}

func TestInvalidTenantMetricsFailInTheChart(t *testing.T) {
	for given, want := range map[string]string{
		`{keep: ["a("]}`:                   `"a(" in keep or drop`,
		`{overrides: {a: {drop: ["*"]}}}`:  `"*" in keep or drop`,
		`{overrides: {a/b/c: {set: All}}}`: `invalid key "a/b/c"`,
	} {
		_, err := Render(Metapilot, "metapilot-system", component.DefaultVersion, values(t, "{images: {repository: a}, kvass: "+
			"{enabled: true, configMap: a, tokenSecret: a, statefulSets: [a], tenants: true, tenantMetrics: "+given+"}}"))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", given, err, want)
		}
	}
}
