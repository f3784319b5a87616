// Package monitoringtest checks that the alerts and the dashboard of a program ask for metrics and labels that the program exports: with others an alert would
// never fire or name nobody, and a panel would be empty.
//
// It reads queries and descriptions of metrics alone. Whether an alert fires when it should is for promtool, in e2e/charts.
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
)

// query is an expression, and the words that show its labels.
type query struct{ of, expr, words string }

// extraFiles names the alerts and dashboards that a component has besides those with its own name.
var extraFiles = map[string][]string{
	"master-operator": {"etcd", common}, "workload-recommender": {common}, "cluster-scaler": {common},
}

// common names the alerts and the dashboard for the metrics that all three controllers export.
const common = "controllers"

// fleetMetrics are those of the master-operator that other programs' alerts may use.
var fleetMetrics = []string{"metapilot_tenant_ready", "metapilot_tenant_hibernated"}

// Check the alerts and the dashboard of a program. It is for tests in a folder below cmd.
func Check(t *testing.T, program string, exported ...prometheus.Collector) {
	t.Helper()
	known, asked := described(exported), map[string]bool{}
	for _, name := range append([]string{program}, extraFiles[program]...) {
		for _, q := range append(alerts(t, name), panels(t, name)...) {
			q.mustFit(t, known, asked)
		}
	}
	for name := range known {
		if strings.HasPrefix(name, "metapilot_") && !asked[name] {
			t.Errorf("no alert and no panel of %s shows %s", program, name)
		}
	}
	checkReference(t, program, known)
}

// referenceRow captures the name and the labels in a row of the metrics reference.
var referenceRow = regexp.MustCompile("(?m)^\\| `(\\w+)` \\|[^|]*\\|([^|]*)\\|")

// checkReference compares the metrics reference, which is generated from the source, with what is registered.
func checkReference(t *testing.T, program string, known map[string][]string) {
	t.Helper()
	var documented, registered []string
	text := doctest.Section(t, "reference/metrics.md", "## "+program)
	if slices.Contains(extraFiles[program], common) {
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
		t.Errorf("docs/reference/metrics.md lists\n%q\nbut %s exports\n%q\nrun make generate", documented, program, registered)
	}
}

func read(t *testing.T, folder, file string, unmarshal func([]byte, any) error, into any) {
	t.Helper()
	raw, err := os.ReadFile(filepath.Join("../../charts/metapilot", folder, file))
	if err == nil {
		err = unmarshal(raw, into)
	}
	if err != nil {
		t.Fatal(err)
	}
}

func alerts(t *testing.T, program string) (all []query) {
	t.Helper()
	var file struct {
		Groups []struct {
			Rules []struct {
				Alert, Expr string
				Annotations map[string]string
			}
		}
	}
	read(t, "alerts", program+".yaml", yaml.Unmarshal, &file)
	for _, g := range file.Groups {
		for _, r := range g.Rules {
			all = append(all, query{r.Alert, r.Expr, r.Annotations["summary"] + r.Annotations["description"]})
		}
	}
	return all
}

// intervals are what Grafana puts in.
var intervals = strings.NewReplacer("$__rate_interval", "1m", "$__range", "1h")

func panels(t *testing.T, program string) (all []query) {
	t.Helper()
	var file struct {
		Panels []struct {
			Title   string
			Targets []struct{ Expr, LegendFormat string }
		}
	}
	read(t, "dashboards", program+".json", json.Unmarshal, &file)
	for _, p := range file.Panels {
		for _, target := range p.Targets {
			all = append(all, query{p.Title, intervals.Replace(target.Expr), target.LegendFormat})
		}
	}
	return all
}

var (
	parts       = regexp.MustCompile(`_(bucket|count|sum)$`)                          // of a histogram
	description = regexp.MustCompile(`fqName: "([^"]+)".* variableLabels: {([^}]*)}`) // which has no other way to its name
	shown       = regexp.MustCompile(`{{(?: ?\$labels\.)?(\w+) ?}}`)                  // in a legend or an alert
	scraped     = []string{"job", "instance", "le"}                                   // labels that a Prometheus adds, and those of buckets
)

// described are the labels of each metric.
func described(exported []prometheus.Collector) map[string][]string {
	all := make(chan *prometheus.Desc)
	go func() {
		defer close(all)
		for _, c := range exported {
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

// mustFit fails the test if the query asks for what is not known, and notes what it asks for.
func (q query) mustFit(t *testing.T, known map[string][]string, asked map[string]bool) {
	t.Helper()
	names, labels, err := asks(q.expr)
	if err != nil {
		t.Errorf("%s: %v", q.of, err)
	}
	has := slices.Clone(scraped)
	for _, name := range names {
		name = parts.ReplaceAllString(name, "")
		if known[name] == nil && !slices.Contains(fleetMetrics, name) {
			t.Errorf("%s asks for %s, which is not exported", q.of, name)
		}
		has, asked[name] = append(has, known[name]...), true
	}
	for _, found := range shown.FindAllStringSubmatch(q.words, -1) {
		labels = append(labels, found[1])
	}
	for _, label := range labels {
		if !slices.Contains(has, label) {
			t.Errorf("%s: there is no label %s, but %q", q.of, label, has)
		}
	}
}

// asks gives the names of the metrics that an expression asks for, and the labels by which it picks and sums them up.
func asks(expr string) (names, labels []string, err error) {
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
