package console

import (
	"cmp"
	"context"
	"slices"
	"time"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/contract/auxiliary"
	"github.com/metapilot/metapilot/scaler/fleetreport"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/report"
)

// profileSlot is the length of each peak in a WorkloadProfile's recent usage.
const profileSlot = 30 * time.Minute

// historyView is the usage, requests and limits of a tenant's components over time. Times are Unix seconds.
type historyView struct {
	From       int64              `json:"from"`
	To         int64              `json:"to"`
	Components []componentHistory `json:"components"`
}

type componentHistory struct {
	Name   string `json:"name"`
	Source string `json:"source"` // Where the usage comes from: prometheus, profile or records.
	CPU    series `json:"cpu"`
	Memory series `json:"memory"`
}

// series has pairs of a time and an amount, in millicores or bytes.
type series struct {
	Usage   [][2]int64 `json:"usage"`
	Request [][2]int64 `json:"request"`
	Limit   [][2]int64 `json:"limit"`
	Sparse  bool       `json:"sparse"`
}

func history(r *request) (any, error) {
	e, err := r.explainTenant()
	if err != nil {
		return nil, err
	}
	from, err := r.since(24 * time.Hour)
	if err != nil {
		return nil, err
	}
	view := historyView{From: from.Unix(), To: r.now.Unix(), Components: []componentHistory{}}
	if e.Scaler == nil {
		return view, nil
	}
	var period v1alpha1.FleetReport
	period.Spec.From.Time, period.Spec.To.Time = from, r.now
	usage := &usageReader{request: r, sources: map[string]string{}}
	all, created, err := fleetreport.Reader{Client: r.client(), Namespaces: r.region().client}.
		Histories(r.ctx, client.ObjectKeyFromObject(e.Scaler), &period, usage)
	if err != nil {
		return nil, err
	}
	r.warnings = append(r.warnings, period.Status.Unknown...)
	if created.After(from) {
		from, view.From = created, min(created.Unix(), view.To-60)
	}
	for i := range all {
		h := &all[i]
		view.Components = append(view.Components, componentHistory{
			Name: h.Component, Source: cmp.Or(usage.sources[h.Component], "records"),
			CPU: seriesOf(h.Series(model.CPU, from, r.now)), Memory: seriesOf(h.Series(model.Memory, from, r.now)),
		})
	}
	return view, nil
}

func seriesOf(s report.Series) series {
	pairs := func(points []report.Point) [][2]int64 {
		all := make([][2]int64, len(points))
		for i, p := range points {
			all[i] = [2]int64{p.At.Unix(), p.Value}
		}
		return all
	}
	return series{pairs(s.Usage), pairs(s.Request), pairs(s.Limit), s.Sparse}
}

// usageReader reads one tenant's usage from Prometheus, and falls back to WorkloadProfiles for each component.
type usageReader struct {
	*request
	sources map[string]string // By component.
}

// Measure implements fleetreport.Measurer.
func (u *usageReader) Measure(ctx context.Context, namespace string, spec *v1alpha1.FleetReportSpec, all []report.History) error {
	if prometheus := u.region().Usage; prometheus != nil {
		if err := prometheus.Measure(ctx, namespace, spec, all); err != nil {
			u.warn("Usage from Prometheus is missing or incomplete: %v", err)
		}
	}
	for i := range all {
		if len(all[i].Usage) > 0 {
			u.sources[all[i].Component] = "prometheus"
		}
	}
	if !slices.ContainsFunc(all, func(h report.History) bool { return len(h.Usage) == 0 }) {
		return nil
	}
	var profiles v1alpha1.WorkloadProfileList
	if err := u.client().List(ctx, &profiles, client.InNamespace(namespace)); err != nil {
		return err
	}
	for i := range all {
		if h := &all[i]; len(h.Usage) == 0 && addProfileUsage(h, profiles.Items) {
			u.sources[h.Component] = "profile"
		}
	}
	return nil
}

// addProfileUsage adds the half-hourly peaks of the component's profile, and reports whether there are any.
func addProfileUsage(h *report.History, profiles []v1alpha1.WorkloadProfile) bool {
	profileOf := func(workload string) int {
		return slices.IndexFunc(profiles, func(p v1alpha1.WorkloadProfile) bool { return p.Spec.TargetRef.Name == workload })
	}
	i := profileOf(cmp.Or(h.Workload, h.Component))
	if i < 0 { // A sidecar is part of kube-apiserver's profile.
		i = profileOf(auxiliary.WorkloadOf(h.Component))
	}
	if i < 0 || profiles[i].Status.LastSample == nil {
		return false
	}
	status := &profiles[i].Status
	for j := range status.Containers {
		c := &status.Containers[j]
		if c.Name == h.Container || h.Container == "" && len(status.Containers) == 1 {
			cpu, memory := peaks(c.CPU.Recent, status.LastSample.Time, 1), peaks(c.Memory.Recent, status.LastSample.Time, 1<<20)
			h.Usage = map[model.Resource][]report.Point{model.CPU: cpu, model.Memory: memory}
			return len(cpu)+len(memory) > 0
		}
	}
	return false
}

func peaks(recent []int64, last time.Time, unit int64) (points []report.Point) {
	for i, peak := range recent {
		if peak >= 0 {
			points = append(points, report.Point{At: last.Add(time.Duration(i+1-len(recent)) * profileSlot), Value: peak * unit})
		}
	}
	return points
}
