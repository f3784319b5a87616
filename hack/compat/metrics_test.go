package compat

import (
	"log/slog"
	"net/http"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"sigs.k8s.io/controller-runtime/pkg/metrics"

	"github.com/metapilot/metapilot/kvass/coordinator"
	_ "github.com/metapilot/metapilot/operators/tenantcluster" // this and the following register metrics
	_ "github.com/metapilot/metapilot/recommender/profile"
	"github.com/metapilot/metapilot/scaler"
	_ "github.com/metapilot/metapilot/scaler/fleetreport"
	_ "github.com/metapilot/metapilot/scaler/notify"
	_ "github.com/metapilot/metapilot/scaler/source/exposition"
	_ "github.com/metapilot/metapilot/scaler/source/probes"
)

// descriptor parses Desc.String, the only access to a descriptor's name and labels.
var descriptor = regexp.MustCompile(`fqName: "(metapilot_[^"]+)".* variableLabels: {([^}]*)}`)

// documented matches the name and the labels in a row of the metrics reference.
var documented = regexp.MustCompile("(?m)^\\| `(metapilot_\\w+)` \\| \\w+ \\| ([^|]*)\\|")

// metricFacts adds the generated reference to the registries, because it also has the metrics of the gateways.
func metricFacts(t *testing.T) []string {
	reference, err := os.ReadFile(root + "/docs/reference/metrics.md")
	must(t, err)
	return append(registeredFacts(), documentedFacts(string(reference))...)
}

func documentedFacts(reference string) (facts []string) {
	for _, row := range documented.FindAllStringSubmatch(reference, -1) {
		facts = append(facts, metricAndLabels(row[1], strings.ReplaceAll(row[2], "`", ""))...)
	}
	return facts
}

// metricAndLabels takes labels that are separated by commas.
func metricAndLabels(name, labels string) []string {
	facts := []string{name}
	for label := range strings.FieldsSeq(strings.ReplaceAll(labels, ",", " ")) {
		facts = append(facts, name+" label "+label)
	}
	return facts
}

func registeredFacts() []string {
	kvass := prometheus.NewRegistry()
	coordinator.New(coordinator.Options{}, coordinator.Deps{HTTP: http.DefaultClient, Log: slog.New(slog.DiscardHandler), Registry: kvass})
	return collectorFacts(metrics.Registry.(prometheus.Collector), scaler.HeldChanges(nil, nil), kvass)
}

// collectorFacts returns the name of each metric, and each of its labels.
func collectorFacts(collectors ...prometheus.Collector) (facts []string) {
	descriptors := make(chan *prometheus.Desc)
	go func() {
		defer close(descriptors)
		for _, c := range collectors {
			c.Describe(descriptors)
		}
	}()
	for d := range descriptors {
		if match := descriptor.FindStringSubmatch(d.String()); match != nil {
			facts = append(facts, metricAndLabels(match[1], match[2])...)
		}
	}
	return facts
}

func TestMetricBreaksAreReported(t *testing.T) {
	gauge := func(name string, labels ...string) []string {
		return collectorFacts(prometheus.NewGaugeVec(prometheus.GaugeOpts{Name: name, Help: "Help."}, labels))
	}
	released := gauge("metapilot_ready", "namespace", "name")
	mustReport(t, lost(released, gauge("metapilot_ready", "name", "namespace", "zone")), "")
	mustReport(t, lost(released, gauge("metapilot_up", "namespace", "name")), "metapilot_ready")
	mustReport(t, lost(released, gauge("metapilot_ready", "name")), "metapilot_ready label namespace")
	mustReport(t, lost(released, documentedFacts("| `metapilot_ready` | gauge | `namespace`, `name` | Help. |")), "")
}
