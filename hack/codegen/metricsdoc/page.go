package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// components lists each component with the directories that define its metrics.
var components = []struct {
	name string
	dirs []string
}{
	{"All controllers", []string{"internal/controller/shard"}},
	{"cluster-scaler", []string{"scaler"}},
	{"master-operator", []string{"operators", "internal/controller/prober"}},
	{"workload-recommender", []string{"recommender"}},
	{"kvass", []string{"kvass"}},
	{"api-gateway", []string{"gateway/apiserver"}},
	{"etcd-gateway", []string{"gateway/etcd"}},
}

const preamble = `<!-- Generated from the source by make generate. Do not edit. -->

# Metrics

With the Helm chart, the three controllers serve "/metrics" on port 8080, and the kvass coordinator serves it on port
9096 and requires its token. A metric with labels has no series until it has been set once. Scrape with
"honor_labels: true", so that the "namespace" label stays the tenant's. The [runbooks](../operations/runbooks.md) describe
the alerts.

All components also export the standard "go_*" and "process_*" metrics. The controllers add those of controller-runtime,
such as "controller_runtime_reconcile_total" and "workqueue_depth".
`

func writePage(root string) error {
	var page strings.Builder
	page.WriteString(strings.ReplaceAll(preamble, `"`, "`"))
	for _, c := range components {
		var metrics []metric
		for _, dir := range c.dirs {
			found, err := scan(os.DirFS(root), dir)
			if err != nil {
				return err
			}
			metrics = append(metrics, found...)
		}
		slices.SortFunc(metrics, func(a, b metric) int { return strings.Compare(a.name, b.name) })
		fmt.Fprintf(&page, "\n## %s\n\n| Name | Type | Labels | Description |\n|---|---|---|---|\n", c.name)
		for _, m := range metrics {
			page.WriteString(m.row())
		}
	}
	return os.WriteFile(filepath.Join(root, "docs/reference/metrics.md"), []byte(page.String()), 0o644)
}

var markdown = strings.NewReplacer("|", `\|`, "*", `\*`, "<", "&lt;")

func (m metric) row() string {
	labels := ""
	if len(m.labels) > 0 {
		labels = "`" + strings.Join(m.labels, "`, `") + "`"
	}
	return fmt.Sprintf("| `%s` | %s | %s | %s |\n", m.name, m.kind, labels, markdown.Replace(m.help))
}
