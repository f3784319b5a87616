// Package monitoringtest checks that a component's alerts and dashboards use only metrics and labels that it exports.
// e2e/charts tests when the alerts fire.
package monitoringtest

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/promql/parser"
	"go.yaml.in/yaml/v3"

	"github.com/metapilot/metapilot/internal/testing/doctest"
	"github.com/metapilot/metapilot/internal/testing/require"
)

// query is a PromQL expression with its legend or annotations.
type query struct{ title, expr, template string }

// extraFiles names the alerts and dashboards that a component has besides those with its own name.
var extraFiles = map[string][]string{
	"master-operator": {"etcd", common}, "workload-recommender": {common}, "cluster-scaler": {common},
}

// common names the alerts and the dashboard for the metrics that all three controllers export.
const common = "controllers"

// fleetMetrics are those of the master-operator that other components' alerts may use.
var fleetMetrics = []string{"metapilot_tenant_ready", "metapilot_tenant_hibernated"}

// Check verifies a component's alerts, dashboards and metrics reference against its metrics. Call it from cmd/<name>.
func Check(t *testing.T, component string, collectors ...prometheus.Collector) {
	t.Helper()
	known, used := labelsByMetric(collectors), map[string]bool{}
	for _, name := range append([]string{component}, extraFiles[component]...) {
		for _, q := range append(alerts(t, name), panels(t, name)...) {
			q.check(t, known, used)
		}
	}
	for name := range known {
		if strings.HasPrefix(name, "metapilot_") && !used[name] {
			t.Errorf("no alert and no panel of %s shows %s", component, name)
		}
	}
	checkReference(t, component, known)
}

// referenceRow captures the name and the labels in a row of the metrics reference.
var referenceRow = regexp.MustCompile("(?m)^\\| `(\\w+)` \\|[^|]*\\|([^|]*)\\|")

// checkReference compares the metrics reference, which is generated from the source, with what is registered.
func checkReference(t *testing.T, component string, known map[string][]string) {
	t.Helper()
	var documented, registered []string
	text := doctest.Section(t, "reference/metrics.md", "## "+component)
	if slices.Contains(extraFiles[component], common) {
		text += "\n" + doctest.Section(t, "reference/metrics.md", "## All controllers")
	}
	for _, row := range referenceRow.FindAllStringSubmatch(text, -1) {
		documented = append(documented, row[1]+"{"+strings.NewReplacer("`", "", " ", "").Replace(row[2])+"}")
	}
	for name, labels := range known {
		if strings.HasPrefix(name, "metapilot_") {
			registered = append(registered, name+"{"+strings.Join(labels, ",")+"}")
		}
	}
	slices.Sort(documented)
	slices.Sort(registered)
	if !slices.Equal(documented, registered) {
		t.Errorf("docs/reference/metrics.md lists\n%q\nbut %s exports\n%q\nrun make generate", documented, component, registered)
	}
}

func read(t *testing.T, folder, file string, unmarshal func([]byte, any) error, into any) {
	t.Helper()
	raw, err := os.ReadFile(filepath.Join("../../charts/metapilot", folder, file))
	require.NoError(t, err)
	require.NoError(t, unmarshal(raw, into))
}

func alerts(t *testing.T, component string) (all []query) {
	t.Helper()
	var file struct {
		Groups []struct {
			Rules []struct {
				Alert, Expr string
				Annotations map[string]string
			}
		}
	}
	read(t, "alerts", component+".yaml", yaml.Unmarshal, &file)
	for _, g := range file.Groups {
		for _, r := range g.Rules {
			all = append(all, query{r.Alert, r.Expr, r.Annotations["summary"] + r.Annotations["description"]})
		}
	}
	return all
}

// intervals substitutes Grafana's variables.
var intervals = strings.NewReplacer("$__rate_interval", "1m", "$__range", "1h")

func panels(t *testing.T, component string) (all []query) {
	t.Helper()
	var file struct {
		Panels []struct {
			Title   string
			Targets []struct{ Expr, LegendFormat string }
		}
	}
	read(t, "dashboards", component+".json", json.Unmarshal, &file)
	for _, p := range file.Panels {
		for _, target := range p.Targets {
			all = append(all, query{p.Title, intervals.Replace(target.Expr), target.LegendFormat})
		}
	}
	return all
}

var (
	histogramSuffix = regexp.MustCompile(`_(bucket|count|sum)$`)
	description     = regexp.MustCompile(`fqName: "([^"]+)".* variableLabels: {([^}]*)}`) // parses Desc.String
	labelReference  = regexp.MustCompile(`{{(?: ?\$labels\.)?(\w+) ?}}`)                  // in a legend or an alert
	implicitLabels  = []string{"job", "instance", "le"}                                   // not in any descriptor
)

func labelsByMetric(collectors []prometheus.Collector) map[string][]string {
	all := make(chan *prometheus.Desc)
	go func() {
		defer close(all)
		for _, c := range collectors {
			c.Describe(all)
		}
	}()
	known := map[string][]string{}
	for d := range all {
		found := description.FindStringSubmatch(d.String())
		known[found[1]] = strings.Split(found[2], ",")
	}
	return known
}

// check fails the test for unknown metrics and labels, and adds the query's metrics to used.
func (q query) check(t *testing.T, known map[string][]string, used map[string]bool) {
	t.Helper()
	names, labels, err := references(q.expr)
	if err != nil {
		t.Errorf("%s: %v", q.title, err)
	}
	available := slices.Clone(implicitLabels)
	for _, name := range names {
		name = histogramSuffix.ReplaceAllString(name, "")
		if known[name] == nil && !slices.Contains(fleetMetrics, name) {
			t.Errorf("%s asks for %s, which is not exported", q.title, name)
		}
		available, used[name] = append(available, known[name]...), true
	}
	for _, found := range labelReference.FindAllStringSubmatch(q.template, -1) {
		labels = append(labels, found[1])
	}
	for _, label := range labels {
		if !slices.Contains(available, label) {
			t.Errorf("%s: there is no label %s, but %q", q.title, label, available)
		}
	}
}

// references returns the metrics of an expression, and the labels in its selectors and groupings.
func references(expr string) (names, labels []string, err error) {
	parsed, err := parser.NewParser(parser.Options{}).ParseExpr(expr)
	if err != nil {
		return nil, nil, err
	}
	for _, m := range slices.Concat(parser.ExtractSelectors(parsed)...) {
		if m.Name == model.MetricNameLabel {
			names = append(names, m.Value)
		} else {
			labels = append(labels, m.Name)
		}
	}
	parser.Inspect(parsed, func(n parser.Node, _ []parser.Node) error {
		if a, ok := n.(*parser.AggregateExpr); ok {
			labels = append(labels, a.Grouping...)
		}
		return nil
	})
	return names, labels, nil
}
