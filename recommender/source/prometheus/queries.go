package prometheus

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/metapilot/metapilot/recommender/model"
)

// metricNames are the cAdvisor metrics that kubelets serve at /metrics/cadvisor.
var metricNames = [model.Resources]string{model.CPU: "container_cpu_usage_seconds_total", model.Memory: "container_memory_working_set_bytes"}

// volatileLabels change when a container restarts or moves; old kubelets also report each core under "cpu". Queries keep
// all other labels, so that duplicates from two jobs, Prometheus replicas or clusters can be detected.
var volatileLabels = []string{"cpu", "id", "image", "instance", "name", "node"}

// queryBuilder builds PromQL queries.
type queryBuilder struct {
	labels      Labels
	matchers    string
	window      time.Duration
	skipStartup bool // leave startups out of past CPU usage
}

// current queries the current usage. cAdvisor sets its own timestamps, so Prometheus returns deleted containers for five
// more minutes. The range selector shortens that, and catches memory peaks between two queries.
func (b queryBuilder) current(r model.Resource, namespaces []string) string {
	if r == model.CPU {
		return b.withoutVolatileLabels(fmt.Sprintf("rate(%s[%s])", b.selector(r, namespaces), seconds(b.window)))
	}
	return b.withoutVolatileLabels(fmt.Sprintf("max_over_time(%s[%s])", b.selector(r, namespaces), seconds(b.window)))
}

// history queries the peak of each step. For CPU that is the highest rate of any minute, because one rate over the whole
// step would flatten the peaks.
func (b queryBuilder) history(r model.Resource, namespace string) string {
	inner, only := seconds(step), []string{namespace}
	if r == model.CPU {
		return b.withoutVolatileLabels(fmt.Sprintf("max_over_time(%s[%s:60s])", b.historyRate(b.selector(r, only)), inner))
	}
	return b.withoutVolatileLabels(fmt.Sprintf("max_over_time(%s[%s])", b.selector(r, only), inner))
}

// historyRate returns the query for the rate of a CPU counter, without startups if skipStartup is set. Each run of a
// container has its own series, so a series that did not exist model.Startup plus one window ago is still starting.
// Where relabeling drops the labels id and name, a restart resets the counter instead, possibly after a pause of up to
// one step in which Prometheus still returns the last value.
func (b queryBuilder) historyRate(series string) string {
	rate, age := fmt.Sprintf("rate(%s[%s])", series, seconds(b.window)), model.Startup+b.window
	if !b.skipStartup {
		return rate
	}
	return fmt.Sprintf("(%s and %s offset %s unless resets(%[2]s[%[4]s]) > 0)", rate, series, seconds(age), seconds(age+step))
}

// selector excludes pod-level cgroups and pause containers. It ignores the image label, which some runtimes omit.
func (b queryBuilder) selector(r model.Resource, namespaces []string) string {
	alternatives := make([]string, len(namespaces))
	for i, n := range namespaces {
		alternatives[i] = regexp.QuoteMeta(n)
	}
	selector := fmt.Sprintf(`%s=~%q,%s!="",%[4]s!="",%[4]s!="POD"`,
		b.labels.Namespace, strings.Join(alternatives, "|"), b.labels.Pod, b.labels.Container)
	if b.matchers != "" {
		selector += "," + b.matchers
	}
	return fmt.Sprintf("%s{%s}", metricNames[r], selector)
}

// withoutVolatileLabels takes the maximum of series that differ only in volatile labels.
func (b queryBuilder) withoutVolatileLabels(expression string) string {
	own := []string{b.labels.Namespace, b.labels.Pod, b.labels.Container}
	dropped := slices.DeleteFunc(slices.Clone(volatileLabels), func(label string) bool { return slices.Contains(own, label) })
	return fmt.Sprintf("max without (%s) (%s)", strings.Join(dropped, ", "), expression)
}

// noSeriesHint returns the message for an empty result.
func (b queryBuilder) noSeriesHint(r model.Resource) string {
	hint := fmt.Sprintf("Prometheus has no %s series for the profiled namespaces; check that it scrapes the kubelets' "+
		"/metrics/cadvisor with the labels %s, %s and %s", metricNames[r], b.labels.Namespace, b.labels.Pod, b.labels.Container)
	if b.matchers != "" {
		hint += fmt.Sprintf(", that the series match %s", b.matchers)
	}
	if r == model.CPU {
		hint += fmt.Sprintf(", and that the window of %s covers two scrapes", b.window)
	}
	return hint
}

func seconds(d time.Duration) string { return fmt.Sprintf("%ds", d/time.Second) }
