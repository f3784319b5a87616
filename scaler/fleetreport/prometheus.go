package fleetreport

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"regexp"
	"strings"
	"time"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/auxiliary"
	"github.com/metapilot/metapilot/internal/promclient"
	"github.com/metapilot/metapilot/internal/timeutil"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/report"
)

// Prometheus reads container usage from cAdvisor's metrics, and requests and limits from kube-state-metrics if present.
//
// After a partial response its methods fill in the data that they received, and return an error that matches
// ErrPartial.
type Prometheus struct{ client *promclient.Client }

var _ Measured = Prometheus{}

// ErrPartial marks data from a response that Prometheus flagged as incomplete.
var ErrPartial = promclient.ErrPartial

// ErrNothing means that Prometheus responded, but has no usage data for the queried pods.
var ErrNothing = errors.New("no usage data in Prometheus; check that it scrapes /metrics/cadvisor of the kubelets")

// PrometheusOptions configure the connection to Prometheus.
type PrometheusOptions struct {
	URL               string
	TokenFile, CAFile string        // Optional.
	Timeout           time.Duration // Of one query.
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

// question is one query, whose answers go where into points to.
type question struct {
	query    string
	resource model.Resource
	into     func(*report.History) *map[model.Resource][]report.Point
	optional bool // not every Prometheus knows it
}

func questions(home string, step time.Duration) []question {
	in := fmt.Sprintf(`namespace=%q,container!="",container!="POD"`, home)
	window := fmt.Sprintf("%ds", int(max(step, 5*time.Minute).Seconds()))
	by := "max by (pod, container) "
	usage := func(h *report.History) *map[model.Resource][]report.Point { return &h.Usage }
	request := func(h *report.History) *map[model.Resource][]report.Point { return &h.Request }
	limit := func(h *report.History) *map[model.Resource][]report.Point { return &h.Limit }
	return []question{
		{by + "(rate(container_cpu_usage_seconds_total{" + in + "}[" + window + "]))", model.CPU, usage, false},
		{by + "(max_over_time(container_memory_working_set_bytes{" + in + "}[" + window + "]))", model.Memory, usage, false},
		{by + "(kube_pod_container_resource_requests{" + in + `,resource="cpu"})`, model.CPU, request, true},
		{by + "(kube_pod_container_resource_requests{" + in + `,resource="memory"})`, model.Memory, request, true},
		{by + "(kube_pod_container_resource_limits{" + in + `,resource="cpu"})`, model.CPU, limit, true},
		{by + "(kube_pod_container_resource_limits{" + in + `,resource="memory"})`, model.Memory, limit, true},
	}
}

// steps of a range: as many points as a chart shows.
const steps = 300

// Measure asks for the time of the report. What was found before an error stays.
func (p Prometheus) Measure(ctx context.Context, home string, spec *v1alpha1.FleetReportSpec, all []report.History) error {
	step := max(spec.To.Sub(spec.From.Time)/steps, 15*time.Second).Truncate(time.Second)
	return p.measure(ctx, questions(home, step), queryRange{Start: spec.From.Time, End: spec.To.Time, Step: step}, all)
}

// mostPoints of one answer: a Prometheus refuses more than 11,000 of a series (web/api/v1 of prometheus/prometheus).
const mostPoints = 8640

// Used asks for usage alone: at the end of each step for the time since the one before. A long time is asked for part by part, and a part of which
// nothing is known is no fault where another one is: a Prometheus forgets.
func (p Prometheus) Used(ctx context.Context, home string, from, to time.Time, step time.Duration, all []report.History) error {
	found := false
	var partial error
	for ; from.Before(to); from = from.Add(mostPoints * step) {
		part := make([]report.History, len(all))
		for i := range all {
			part[i] = report.History{Component: all[i].Component, Workload: all[i].Workload, Container: all[i].Container}
		}
		end := timeutil.Earlier(from.Add(mostPoints*step), to)
		err := p.measure(ctx, questions(home, step)[:2], queryRange{Start: from.Add(step), End: end, Step: step}, part)
		switch {
		case errors.Is(err, ErrPartial):
			partial = err
		case err == nil:
			found = true
		case !errors.Is(err, ErrNothing):
			return err
		}
		join(all, part)
	}
	if !found && partial == nil {
		return ErrNothing
	}
	return partial
}

// join what was used later.
func join(all, part []report.History) {
	for i := range all {
		if all[i].Usage == nil {
			all[i].Usage = map[model.Resource][]report.Point{}
		}
		for r, points := range part[i].Usage {
			all[i].Usage[r] = append(all[i].Usage[r], points...)
		}
	}
}

func (p Prometheus) measure(ctx context.Context, queries []question, r queryRange, all []report.History) error {
	var partial error
	for _, q := range queries {
		series, err := p.client.QueryRange(ctx, q.query, r.Start, r.End, r.Step)
		switch {
		case errors.Is(err, ErrPartial):
			partial = err
		case err != nil:
			return err
		case len(series) == 0 && !q.optional:
			return cmp.Or(partial, ErrNothing)
		}
		q.sort(series, all)
	}
	return partial
}

// sort gives each series to the component that its pod belongs to, and keeps the highest of all pods of each time.
func (q *question) sort(found []promclient.Series, all []report.History) {
	for i := range all {
		highest := map[time.Time]int64{}
		for _, s := range found {
			if owner(all, s.Labels["pod"], s.Labels["container"]) == i {
				q.take(s, highest)
			}
		}
		if len(highest) > 0 {
			into := q.into(&all[i])
			if *into == nil {
				*into = map[model.Resource][]report.Point{}
			}
			(*into)[q.resource] = report.Ordered(highest)
		}
	}
}

func (q *question) take(s promclient.Series, highest map[time.Time]int64) {
	for _, v := range s.Points {
		f := v.Value
		if q.resource == model.CPU {
			f *= 1000
		}
		if math.IsNaN(f) || f < 0 || f > math.MaxInt64/2 {
			continue // not an amount
		}
		highest[v.At] = max(highest[v.At], int64(math.Round(f)))
	}
}

// podSuffix is what follows a workload's name in those of its pods: an ordinal, or a hash, which a long name cuts short, and five more characters without vowels
// (k8s.io/apimachinery, util/rand).
var podSuffix = regexp.MustCompile(`^(\d+|[^aeiou-]{0,10}-?[^aeiou-]{5})$`)

// owner is the component that the pod is named after, the longest of them; -1 for none.
func owner(all []report.History, pod, container string) int {
	best := -1
	for i := range all {
		h := &all[i]
		suffix, named := strings.CutPrefix(pod, cmp.Or(h.Workload, h.Component)+"-")
		if !named && h.Workload == "" && h.Container == h.Component { // A sidecar's pods are named after kube-apiserver.
			suffix, named = strings.CutPrefix(pod, auxiliary.WorkloadOf(h.Component)+"-")
		}
		fits := named && podSuffix.MatchString(suffix) && (h.Container == "" || h.Container == container)
		if fits && (best < 0 || len(h.Component) > len(all[best].Component)) {
			best = i
		}
	}
	return best
}
