package coordinator

import (
	"encoding/json"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/model"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/promql/parser"

	"github.com/metapilot/metapilot/kvass/internal/jobfiles"
)

// exported series of a coordinator with one shard that has moved a target.
func exported(t *testing.T) []labels.Labels {
	t.Helper()
	registry := prometheus.NewPedanticRegistry()
	m := newMetrics(registry)
	m.moves.WithLabelValues("ShardLost").Inc()
	m.reportUndiscovered([]string{"custom"}, nil)
	m.reportConfig(&activeConfig{all: &jobfiles.Snapshot{}}, &View{})
	now := time.Now()
	m.report(&View{At: now}, &View{At: now.Add(time.Second), Leads: true, Shards: []Shard{{Name: "a"}}}, nil)
	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	var all []labels.Labels
	for _, family := range families {
		for _, metric := range family.GetMetric() {
			b := labels.NewBuilder(labels.EmptyLabels())
			for _, pair := range metric.GetLabel() {
				b.Set(pair.GetName(), pair.GetValue())
			}
			name := family.GetName()
			if family.GetType() == dto.MetricType_HISTOGRAM {
				name += "_bucket"
				b.Set("le", "1")
			}
			all = append(all, b.Set(model.MetricNameLabel, name).Labels())
		}
	}
	return all
}

type dashboard struct {
	Panels []struct {
		Title   string `json:"title"`
		Targets []struct {
			Expr   string `json:"expr"`
			Legend string `json:"legendFormat"`
		} `json:"targets"`
	} `json:"panels"`
}

var (
	intervals = strings.NewReplacer("$__rate_interval", "1m", "$__range", "1h") // Grafana puts them in
	shown     = regexp.MustCompile(`{{(\w+)}}`)
)

// A renamed metric would leave an empty panel, which appears healthy.
func TestDashboardQueriesOnlyExportedMetrics(t *testing.T) {
	raw, err := os.ReadFile("../../charts/metapilot/dashboards/kvass.json")
	if err != nil {
		t.Fatal(err)
	}
	var d dashboard
	if err := json.Unmarshal(raw, &d); err != nil || len(d.Panels) == 0 {
		t.Fatalf("%d panels, %v", len(d.Panels), err)
	}
	all, asked := exported(t), map[string]bool{}
	for _, panel := range d.Panels {
		for _, target := range panel.Targets {
			names, err := asks(target.Expr, all)
			if err != nil {
				t.Errorf("%s: %s: %v", panel.Title, target.Expr, err)
			}
			for _, name := range names {
				asked[name] = true
			}
			if label := unknown(target.Legend, names, all); label != "" {
				t.Errorf("%s: the legend shows label %s, which %s does not have", panel.Title, label, target.Expr)
			}
		}
	}
	for _, l := range all {
		if name := l.Get(model.MetricNameLabel); !asked[name] {
			t.Errorf("no panel shows %s", name)
		}
	}
}

// asks gives the names of the metrics that an expression asks for. One that no series fits is an error.
func asks(expr string, all []labels.Labels) (names []string, err error) {
	parsed, err := parser.NewParser(parser.Options{}).ParseExpr(intervals.Replace(expr))
	if err != nil {
		return nil, err
	}
	for _, selector := range parser.ExtractSelectors(parsed) {
		i := slices.IndexFunc(all, func(l labels.Labels) bool { return matches(selector, l) })
		if i < 0 {
			return names, fmt.Errorf("nothing that is exported fits %v", selector)
		}
		names = append(names, all[i].Get(model.MetricNameLabel))
	}
	return names, nil
}

// unknown is a label of a legend that none of the metrics has.
func unknown(legend string, names []string, all []labels.Labels) string {
	for _, label := range shown.FindAllStringSubmatch(legend, -1) {
		if !slices.ContainsFunc(all, func(l labels.Labels) bool {
			return slices.Contains(names, l.Get(model.MetricNameLabel)) && l.Has(label[1])
		}) {
			return label[1]
		}
	}
	return ""
}

func matches(selector []*labels.Matcher, l labels.Labels) bool {
	return !slices.ContainsFunc(selector, func(m *labels.Matcher) bool { return !m.Matches(l.Get(m.Name)) })
}
