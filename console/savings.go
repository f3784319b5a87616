package console

import (
	"cmp"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler"
	"github.com/metapilot/metapilot/scaler/explain"
	"github.com/metapilot/metapilot/scaler/plan"
	"github.com/metapilot/metapilot/scaler/report"
)

// maxGroups bounds the lines of the summary of each region.
const maxGroups = 1000

type savingsView struct {
	page[savingView]
	Sums   savingSums    `json:"sums"`
	Groups []*savingSums `json:"groups"`
}

// savingSums totals the CPU and memory requests that scale-downs free, by the state of the scale-down.
type savingSums struct {
	Name      string  `json:"name"`
	Tenants   int32   `json:"tenants"`
	Requested amounts `json:"requested"`
	Done      amounts `json:"done"`
	Pending   amounts `json:"pending"` // Dry runs, and changes that are about to be applied.
	Blocked   amounts `json:"blocked"`
}

// amounts are in millicores and bytes.
type amounts struct {
	CPU    int64 `json:"cpu"`
	Memory int64 `json:"memory"`
}

func (a *amounts) add(size v1alpha1.Size) {
	requests := plan.SizeOf(size).Requests
	a.CPU += requests.CPU
	a.Memory += requests.Memory
}

func (s *savingSums) add(line *v1alpha1.ReportLine) {
	s.Tenants += line.Tenants
	s.Requested.add(line.Requested)
	s.Done.add(line.Done.Saved)
	s.Pending.add(line.Would.Saved)
	s.Blocked.add(line.Held.Saved)
}

// saving is one change that frees resources.
type saving struct {
	report.Item
	region *region
}

func (s *saving) state() string {
	switch {
	case s.Record != nil:
		return "done"
	case s.Next.Decision == v1alpha1.DecisionHold:
		return "blocked"
	}
	return "pending"
}

type savingView struct {
	Region    string         `json:"region"`
	Namespace string         `json:"namespace"`
	Tenant    string         `json:"tenant"`
	Component string         `json:"component"`
	Change    string         `json:"change"`
	Saved     amounts        `json:"saved"`
	Record    string         `json:"record,omitempty"`
	Evidence  []field        `json:"evidence"`
	Enable    *enableSnippet `json:"enable,omitempty"`
}

// savings serves the savings page. It computes the same data as metapilot report, from the objects the viewer may see.
func savings(r *request) (any, error) {
	from, err := r.since(7 * 24 * time.Hour)
	if err != nil {
		return nil, err
	}
	options := report.Options{From: from, To: r.now, By: []string{cmp.Or(r.query.Get("by"), "owner")}, Top: maxGroups}
	if err := report.ValidateGrouping(options.By[0]); err != nil {
		return nil, badRequest("%v", err)
	}
	state, group := cmp.Or(r.query.Get("state"), "pending"), r.query.Get("group")
	if !slices.Contains([]string{"pending", "blocked", "done"}, state) {
		return nil, badRequest("invalid state %q: use pending, blocked or done", state)
	}
	view := savingsView{Groups: []*savingSums{}}
	var all []saving
	err = r.eachRegion(func(reg *region) error {
		status, err := r.report(reg, options, func(item report.Item) {
			if s := (saving{item, reg}); s.state() == state && (group == "" || item.Groups[0] == group) {
				all = append(all, s)
			}
		})
		if err == nil {
			view.add(status)
		}
		return err
	})
	view.page = describeSavings(r, all)
	return view, err
}

func (r *request) report(reg *region, options report.Options, visit func(report.Item)) (*v1alpha1.FleetReportStatus, error) {
	if err := r.requireSynced(reg, reg.records); err != nil {
		return nil, err
	}
	visible, err := r.visibleTenants(reg)
	if err != nil {
		return nil, err
	}
	if reg.Namespace != "" || !visible(metav1.NamespaceAll) {
		options.Namespace = "(some)" // Any non-empty value marks the report as covering only part of the fleet.
	}
	b, err := report.New(options)
	if err != nil {
		return nil, err
	}
	b.OnSaving(visit)
	for tc := range objects[*v1alpha1.TenantCluster](reg.tenants, visible) {
		b.Tenant(tc)
	}
	for cs := range objects[*v1alpha1.ClusterScaler](reg.scalers, visible) {
		b.Scaler(cs, scaler.TenantOf(cs))
	}
	for record := range objects[*v1alpha1.ScalingRecord](reg.records, visible) {
		b.Record(record)
	}
	status := &b.Report().Status
	for _, gap := range status.Unknown {
		r.warn("The totals of region %s are incomplete; %s.", reg.Name, gap)
	}
	if more := status.Summaries[0].More; more > 0 {
		r.warn("The %d smallest groups of region %s are not listed.", more, reg.Name)
	}
	return status, nil
}

func (v *savingsView) add(status *v1alpha1.FleetReportStatus) {
	v.Sums.add(&status.Total)
	for i := range status.Summaries[0].Lines {
		line := &status.Summaries[0].Lines[i]
		at := slices.IndexFunc(v.Groups, func(g *savingSums) bool { return g.Name == line.Name })
		if at < 0 {
			at, v.Groups = len(v.Groups), append(v.Groups, &savingSums{Name: line.Name})
		}
		v.Groups[at].add(line)
	}
}

// describeSavings returns a page of the savings, largest first.
func describeSavings(r *request, all []saving) page[savingView] {
	slices.SortFunc(all, func(a, b saving) int {
		if order := cmp.Compare(b.Worth, a.Worth); order != 0 { // Worth is the saving converted to cores.
			return order
		}
		return slices.Compare(a.identity(), b.identity())
	})
	selected := pageOf(r, all)
	views := page[savingView]{Items: []savingView{}, Total: selected.Total, Page: selected.Page, Size: selected.Size}
	for i := range selected.Items {
		views.Items = append(views.Items, selected.Items[i].view(r.now))
	}
	return views
}

func (s *saving) identity() []string {
	record := ""
	if s.Record != nil {
		record = s.Record.Name
	}
	return []string{s.region.Name, s.Namespace, s.Scaler, s.Component, record}
}

func (s *saving) view(now time.Time) savingView {
	v := savingView{Region: s.region.Name, Namespace: s.Namespace, Tenant: s.Tenant, Component: s.Component}
	v.Saved.add(s.Saved)
	if r := s.Record; r != nil {
		v.Record, v.Change = r.Name, strings.Join(explain.SizeChanges(r.Spec.From, r.Spec.To), ", ")
		v.Evidence = []field{
			{"Decided", explain.FormatTime(r.Spec.DecidedAt.Time)}, {"Reason", r.Spec.Reason},
			{"Outcome", strings.TrimSuffix(string(r.Status.Phase)+": "+r.Status.Message, ": ")},
		}
		return v
	}
	v.Record, v.Change = s.Status.LastRecord, strings.Join(explain.SizeChanges(s.Status.Size, s.Next.To), ", ")
	// The ClusterScaler may have been deleted since the report was built.
	if e := s.region.explanation(s.Namespace+"/"+s.Tenant, byScaler, now); e != nil && e.Scaler != nil && e.Scaler.Name == s.Scaler {
		v.Evidence, v.Enable = componentOf(e, s.Status).Fields, autoModeSnippet(e, s.Component)
	}
	return v
}
