package fleetreport

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/auxiliary"
	"github.com/metapilot/metapilot/internal/format/timeutil"
	"github.com/metapilot/metapilot/internal/promclient"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/report"
)

// Prometheus reads container usage from cAdvisor's metrics, and requests and limits from kube-state-metrics if present.
//
// After a partial response its methods keep the data that they received, and return an error that matches ErrPartial.
type Prometheus struct{ client *promclient.Client }

var _ Measurer = Prometheus{}

// ErrPartial marks data from a response that Prometheus flagged as incomplete.
var ErrPartial = promclient.ErrPartial

// ErrNoUsage means that Prometheus responded, but has no usage data for the queried pods.
var ErrNoUsage = errors.New("no usage data in Prometheus; check that it scrapes /metrics/cadvisor of the kubelets")

// PrometheusOptions configure the connection to Prometheus.
type PrometheusOptions struct {
	URL               string
	TokenFile, CAFile string        // Optional.
	Timeout           time.Duration // The timeout of one query.
}

// maxResponseBytes is far above what one tenant's pods need.
const maxResponseBytes = 32 << 20

// NewPrometheus validates the options. It sends no request.
func NewPrometheus(o PrometheusOptions) (Prometheus, error) {
	return Connect(promclient.Options{URL: o.URL, TokenFile: o.TokenFile, CAFile: o.CAFile, Timeout: o.Timeout})
}

// Connect is NewPrometheus with all options of the client, such as a tenant ID, basic authentication and mutual TLS.
func Connect(o promclient.Options) (Prometheus, error) {
	o.UserAgent, o.MaxResponseBytes = "metapilot-report", maxResponseBytes
	client, err := promclient.New(o)
	return Prometheus{client}, err
}

// queryRange is the time range of a query.
type queryRange struct {
	Start, End time.Time
	Step       time.Duration
}

// metricQuery is a PromQL query, and the field of a History that receives its result.
type metricQuery struct {
	query    string
	resource model.Resource
	field    func(*report.History) *map[model.Resource][]report.Point
	optional bool // it needs kube-state-metrics
}

func metricQueries(namespace string, step time.Duration) []metricQuery {
	selector := fmt.Sprintf(`namespace=%q,container!="",container!="POD"`, namespace)
	window := fmt.Sprintf("%ds", int(max(step, 5*time.Minute).Seconds()))
	by := "max by (pod, container) "
	usage := func(h *report.History) *map[model.Resource][]report.Point { return &h.Usage }
	request := func(h *report.History) *map[model.Resource][]report.Point { return &h.Request }
	limit := func(h *report.History) *map[model.Resource][]report.Point { return &h.Limit }
	return []metricQuery{
		{by + "(rate(container_cpu_usage_seconds_total{" + selector + "}[" + window + "]))", model.CPU, usage, false},
		{by + "(max_over_time(container_memory_working_set_bytes{" + selector + "}[" + window + "]))", model.Memory, usage, false},
		{by + "(kube_pod_container_resource_requests{" + selector + `,resource="cpu"})`, model.CPU, request, true},
		{by + "(kube_pod_container_resource_requests{" + selector + `,resource="memory"})`, model.Memory, request, true},
		{by + "(kube_pod_container_resource_limits{" + selector + `,resource="cpu"})`, model.CPU, limit, true},
		{by + "(kube_pod_container_resource_limits{" + selector + `,resource="memory"})`, model.Memory, limit, true},
	}
}

// chartPoints is the number of points in a chart.
const chartPoints = 300

// Measure adds usage, requests and limits for the report's period. After an error, the data read so far is kept.
func (p Prometheus) Measure(ctx context.Context, namespace string, spec *v1alpha1.FleetReportSpec, all []report.History) error {
	step := max(spec.To.Sub(spec.From.Time)/chartPoints, 15*time.Second).Truncate(time.Second)
	return p.measure(ctx, metricQueries(namespace, step), queryRange{Start: spec.From.Time, End: spec.To.Time, Step: step}, all)
}

// maxQueryPoints stays below Prometheus's limit of 11,000 points for a series.
const maxQueryPoints = 8640

// Used adds only the usage to the histories, sampled at the end of each step. A long period is split into several
// queries. Some of them may be empty, because the period may exceed Prometheus's retention.
func (p Prometheus) Used(ctx context.Context, namespace string, from, to time.Time, step time.Duration, all []report.History) error {
	usageQueries := slices.DeleteFunc(metricQueries(namespace, step), func(q metricQuery) bool { return q.optional })
	found := false
	var partial error
	for ; !from.Add(step).After(to); from = from.Add(maxQueryPoints * step) {
		part := make([]report.History, len(all))
		for i := range all {
			part[i] = report.History{Component: all[i].Component, Workload: all[i].Workload, Container: all[i].Container}
		}
		end := timeutil.Earlier(from.Add(maxQueryPoints*step), to)
		err := p.measure(ctx, usageQueries, queryRange{Start: from.Add(step), End: end, Step: step}, part)
		switch {
		case errors.Is(err, ErrPartial):
			partial = err
		case err == nil:
			found = true
		case !errors.Is(err, ErrNoUsage):
			return err
		}
		appendUsage(all, part)
	}
	if !found && partial == nil {
		return ErrNoUsage
	}
	return partial
}

func appendUsage(all, part []report.History) {
	for i := range all {
		if all[i].Usage == nil {
			all[i].Usage = map[model.Resource][]report.Point{}
		}
		for r, points := range part[i].Usage {
			all[i].Usage[r] = append(all[i].Usage[r], points...)
		}
	}
}

func (p Prometheus) measure(ctx context.Context, queries []metricQuery, r queryRange, all []report.History) error {
	var partial error
	for _, q := range queries {
		series, err := p.client.QueryRange(ctx, q.query, r.Start, r.End, r.Step)
		switch {
		case errors.Is(err, ErrPartial):
			partial = err
		case err != nil:
			return err
		case len(series) == 0 && !q.optional:
			return cmp.Or(partial, ErrNoUsage)
		}
		q.assign(series, all)
	}
	return partial
}

// assign adds each series to its pod's component, keeping the maximum across pods at each time.
func (q *metricQuery) assign(found []promclient.Series, all []report.History) {
	for i := range all {
		highest := map[time.Time]int64{}
		for _, s := range found {
			if componentIndex(all, s.Labels["pod"], s.Labels["container"]) == i {
				q.keepHighest(s, highest)
			}
		}
		if len(highest) > 0 {
			field := q.field(&all[i])
			if *field == nil {
				*field = map[model.Resource][]report.Point{}
			}
			(*field)[q.resource] = report.Ordered(highest)
		}
	}
}

func (q *metricQuery) keepHighest(s promclient.Series, highest map[time.Time]int64) {
	for _, v := range s.Points {
		f := v.Value
		if q.resource == model.CPU {
			f *= 1000
		}
		if math.IsNaN(f) || f < 0 || f > math.MaxInt64/2 {
			continue
		}
		highest[v.At] = max(highest[v.At], int64(math.Round(f)))
	}
}

// podSuffix matches what follows a workload's name in a pod name: an ordinal, or a possibly truncated hash and five
// random characters. Kubernetes generates both without vowels.
var podSuffix = regexp.MustCompile(`^(\d+|[^aeiou-]{0,10}-?[^aeiou-]{5})$`)

// componentIndex returns the component with the longest name that matches a pod, or -1.
func componentIndex(all []report.History, pod, container string) int {
	best := -1
	for i := range all {
		h := &all[i]
		suffix, hasPrefix := strings.CutPrefix(pod, cmp.Or(h.Workload, h.Component)+"-")
		if !hasPrefix && h.Workload == "" && h.Container == h.Component { // A sidecar's pods are named after kube-apiserver.
			suffix, hasPrefix = strings.CutPrefix(pod, auxiliary.WorkloadOf(h.Component)+"-")
		}
		matches := hasPrefix && podSuffix.MatchString(suffix) && (h.Container == "" || h.Container == container)
		if matches && (best < 0 || len(h.Component) > len(all[best].Component)) {
			best = i
		}
	}
	return best
}
