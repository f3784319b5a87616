package report

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/render"
	"github.com/metapilot/metapilot/scaler/internal/boost"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/plan"
	"github.com/metapilot/metapilot/scaler/record"
)

// Options say what to report on.
type Options struct {
	Namespace string // of the ClusterScalers; all if empty
	From, To  time.Time
	By        []string // what CheckBy takes
	Top       int      // lines of each list
}

// Builder takes the objects of a fleet: first TenantClusters, then ClusterScalers, then ScalingRecords.
type Builder struct {
	options   Options
	groupings []grouping
	labels    map[name]map[string]string // of TenantClusters
	tenants   map[name]*tenant           // by ClusterScaler
	total     *line
	lines     []map[string]*line // for each grouping
	holds     map[string]*hold
	reactions map[string]*reaction
	causes    map[string]*v1alpha1.ReportCause
	onSaving  func(Item)
	podless   int // changes of which it is not known how many pods they were about
	sizeless  int // components of which it is not known how many pods they have
	gone      int // decisions of ClusterScalers that are no more
	earlier   int // statuses of a scaler that told not yet what would be done

	awake      map[name]bool // TenantClusters for which mayHibernate holds
	candidates []v1alpha1.ReportHibernationCandidate
}

type name struct{ namespace, name string }

// tenant is what one ClusterScaler looks after.
type tenant struct {
	name
	scaler string
	labels map[string]string
	parts  map[string]*part
	risks  []risk
	would  change
	steps  []string
	keeps  v1alpha1.RecordRetention
}

// part is one component.
type part struct {
	tenant    *tenant
	component string
	replicas  int32
	lines     []*line // that it counts in; none if only records from before the time tell of it
	past      [record.Sorts]past
}

// New makes an empty report.
func New(o Options) (*Builder, error) {
	b := &Builder{
		options: o, labels: map[name]map[string]string{}, tenants: map[name]*tenant{}, total: newLine(""),
		holds: map[string]*hold{}, reactions: map[string]*reaction{}, causes: map[string]*v1alpha1.ReportCause{}, awake: map[name]bool{},
	}
	if o.To.Before(o.From) {
		return nil, errors.New("the end of the report period is before its start")
	}
	for _, by := range o.By {
		g, err := parseBy(by)
		if err != nil {
			return nil, err
		}
		b.groupings, b.lines = append(b.groupings, g), append(b.lines, map[string]*line{})
	}
	return b, nil
}

// Tenant notes the labels of a TenantCluster.
func (b *Builder) Tenant(tc *v1alpha1.TenantCluster) {
	if b.mayHibernate(tc) {
		b.awake[name{tc.Namespace, tc.Name}] = true
	}
	if len(tc.Labels) > 0 {
		b.labels[name{tc.Namespace, tc.Name}] = tc.Labels
	}
}

// Scaler counts what stands now. The target is the name of the TenantCluster, empty for plain workloads, which have the ClusterScaler's own labels.
func (b *Builder) Scaler(cs *v1alpha1.ClusterScaler, target string) {
	t := &tenant{name: name{cs.Namespace, cmp.Or(target, cs.Name)}, scaler: cs.Name, parts: map[string]*part{}, labels: cs.Labels, keeps: cs.Spec.Records}
	if target != "" {
		t.labels = b.labels[t.name]
		b.addCandidate(t.name, cs)
	}
	b.tenants[name{cs.Namespace, cs.Name}] = t
	t.risks = b.risksOf(cs)
	hibernated := slices.ContainsFunc(cs.Status.Conditions, func(c metav1.Condition) bool {
		return c.Type == v1alpha1.ReadyCondition && c.Reason == v1alpha1.HibernatedReason
	})
	if len(cs.Status.Components) == 0 || hibernated { // It requests nothing.
		b.part(t, "")
		return
	}
	for i := range cs.Status.Components {
		b.component(t, &cs.Status.Components[i])
	}
}

// part of a tenant, which counts in the total and in one line of each grouping.
func (b *Builder) part(t *tenant, component string) *part {
	p := t.part(component)
	if p.lines != nil {
		return p
	}
	p.lines = []*line{b.total}
	for i, g := range b.groupings {
		key := g.of(p)
		if b.lines[i][key] == nil {
			b.lines[i][key] = newLine(key)
		}
		p.lines = append(p.lines, b.lines[i][key])
	}
	for _, l := range p.lines {
		l.count(p)
	}
	return p
}

func (t *tenant) part(component string) *part {
	if t.parts[component] == nil {
		t.parts[component] = &part{tenant: t, component: component}
	}
	return t.parts[component]
}

func (b *Builder) component(t *tenant, c *v1alpha1.ScaledComponent) {
	p := b.part(t, c.Name)
	p.replicas = c.Replicas
	b.sizeless += boolean(c.Replicas == 0)
	size := plan.SizeOf(c.Size)
	kills := b.kills(c.Kills)
	for _, l := range p.lines {
		l.requested = plus(l.requested, size, int64(c.Replicas))
		l.kills += kills
	}
	b.stands(p, c)
	b.causesOf(c)
}

// stands counts what would be done or is held.
func (b *Builder) stands(p *part, c *v1alpha1.ScaledComponent) {
	w := c.Would
	switch {
	case w == nil && c.Held != nil: // a restart, which keeps the size; or of a scaler that told not yet what would be done
		b.earlier += boolean(plan.SizeOf(c.Held.Wants) != plan.SizeOf(c.Size))
		w = &v1alpha1.Rehearsal{Decision: v1alpha1.DecisionHold, To: c.Held.Wants, Guard: c.Held.Guard}
	case w == nil:
		return
	}
	one := b.changeOf(w.Decision, plan.SizeOf(c.Size), plan.SizeOf(w.To), c.Replicas)
	for _, l := range p.lines {
		if w.Decision == v1alpha1.DecisionHold {
			l.held.add(one)
		} else {
			l.would.add(one)
		}
	}
	b.itemize(p, one, Item{Status: c, Next: w})
	p.tenant.would.add(one)
	p.tenant.steps = append(p.tenant.steps, short(stepWords(c, w)))
	if w.Decision == v1alpha1.DecisionHold {
		b.hold(w.Guard).stands(one, c.Held)
	}
}

func (b *Builder) kills(all []v1alpha1.OOMKill) (n int) {
	for _, k := range all {
		if k.OOMKilled() && b.within(k.Time.Time) {
			n++
		}
	}
	return n
}

func (b *Builder) within(at time.Time) bool {
	return !at.Before(b.options.From) && !at.After(b.options.To)
}

// Record counts a decision of the time. Those from before tell that none of the time is missing.
func (b *Builder) Record(r *v1alpha1.ScalingRecord) {
	if r.Spec.Decision != v1alpha1.DecisionProtect { // a gateway rule changes no size
		b.sizingRecord(r)
	}
}

func (b *Builder) sizingRecord(r *v1alpha1.ScalingRecord) {
	t := b.tenants[name{r.Namespace, r.Spec.Scaler}]
	if t != nil {
		t.part(r.Spec.Component).past[record.SortOf(r)].take(r, &b.options)
	}
	switch {
	case !b.within(r.Spec.DecidedAt.Time):
		return
	case t == nil:
		b.gone++
		return
	}
	p := b.part(t, r.Spec.Component)
	t.risks = append(t.risks, risksOfRecord(r)...)
	switch s := &r.Spec; {
	case r.Status.Phase == v1alpha1.PhaseFailed:
		p.each(func(l *line) { l.failed++ })
	case s.Decision == v1alpha1.DecisionHold:
		b.hold(guardOf(r)).written++
	case s.DryRun && model.IsRescue(s.Source):
		p.each(func(l *line) { l.dryRunRescues++ })
	case s.DryRun, r.Status.Phase == "", r.Status.Phase == v1alpha1.PhaseDecided: // not done, or not yet
	default:
		b.done(p, r)
	}
}

// done counts what was carried out.
func (b *Builder) done(p *part, r *v1alpha1.ScalingRecord) {
	from, to := plan.SizeOf(r.Spec.From), plan.SizeOf(r.Spec.To)
	one := b.changeOf(r.Spec.Decision, from, withoutBoost(&r.Spec, from, to), podsOf(r, p.replicas))
	one.up = boolean(grows(from, to)) // a boost is a scale-up, although it adds nothing that lasts
	b.itemize(p, one, Item{Record: r})
	p.each(func(l *line) {
		l.done.add(one)
		switch r.Status.Phase {
		case v1alpha1.PhaseRegretted:
			l.regrets++
		case v1alpha1.PhaseEscalated:
			l.escalated++
		case v1alpha1.PhaseDegraded:
			l.degraded++
		default: // nothing to be sorry for
		}
	})
	if r.Spec.Decision == v1alpha1.DecisionUp && r.Spec.Source != "" {
		b.reaction(r.Spec.Source).take(&r.Status)
	}
}

// withoutBoost returns the size after a change without the CPU that a boost added or gave back. Otherwise the end of
// every boost would count as a saving.
func withoutBoost(s *v1alpha1.ScalingRecordSpec, from, to model.Size) model.Size {
	switch {
	case s.Source == boost.SourceRelease:
		return from
	case s.BoostedFrom != nil && to.Requests.CPU > from.Requests.CPU:
		lasting := from.With(model.CPU, max(from.Requests.CPU, s.BoostedFrom.MilliValue()), 0)
		to.Requests.CPU, to.Limits.CPU = lasting.Requests.CPU, lasting.Limits.CPU
	}
	return to
}

func (p *part) each(do func(*line)) {
	for _, l := range p.lines {
		do(l)
	}
}

// podsOf a change: those that the record tells of, or else as many as there should be now.
func podsOf(r *v1alpha1.ScalingRecord, replicas int32) int32 {
	if s := r.Spec.Saving; s != nil && r.Spec.Pods == 0 {
		return s.Pods
	}
	return cmp.Or(r.Spec.Pods, replicas)
}

// guardOf a record is the guard that held it.
func guardOf(r *v1alpha1.ScalingRecord) string {
	for i := range r.Spec.Guards {
		if g := &r.Spec.Guards[i]; g.Held {
			return g.Guard
		}
	}
	return "unknown"
}

// changeOf is one change over all pods. That nothing is known of a limit, or that there is none, is no change of it.
func (b *Builder) changeOf(d v1alpha1.Decision, from, to model.Size, pods int32) change {
	c := change{up: boolean(grows(from, to)), down: boolean(grows(to, from) && !grows(from, to))}
	if d == v1alpha1.DecisionRestart {
		return change{restarts: 1}
	}
	if pods == 0 {
		b.podless++
	}
	c.differ(from, to, int64(pods))
	c.count(from, to)
	return c
}

// Report is what all that was taken comes to. Same objects, same report, in whatever order they came.
func (b *Builder) Report() *v1alpha1.FleetReport {
	o := &b.options
	r := &v1alpha1.FleetReport{
		TypeMeta: metav1.TypeMeta{APIVersion: v1alpha1.GroupVersion.String(), Kind: "FleetReport"},
		Spec:     v1alpha1.FleetReportSpec{Namespace: o.Namespace, From: metav1.NewTime(o.From), To: metav1.NewTime(o.To), By: o.By, Top: int32(o.Top)},
		Status: v1alpha1.FleetReportStatus{
			Total: b.total.api(), Holds: b.holdsFound(), Reactions: b.reactionsFound(), Causes: b.causesFound(), Riskiest: b.riskiest(), Saving: b.saving(), Unknown: b.unknown(),
			Hibernation: b.hibernation(),
		},
	}
	for i, by := range o.By {
		lines := slices.SortedFunc(maps.Values(b.lines[i]), largest)
		s := v1alpha1.ReportSummary{By: by, More: int32(max(0, len(lines)-o.Top)), Lines: []v1alpha1.ReportLine{}}
		for _, l := range lines[:min(len(lines), o.Top)] {
			s.Lines = append(s.Lines, l.api())
		}
		r.Status.Summaries = append(r.Status.Summaries, s)
	}
	return r
}

func (b *Builder) unknown() (all []string) {
	done, undone := b.forgotten()
	for _, one := range []struct {
		n    int
		says string
	}{
		{b.podless, "changes excluded from the totals because their pod count is unknown: %s"},
		{b.sizeless, "components excluded from the requested total because their replica count is unknown: %s"},
		{b.gone, "decisions excluded from the totals because their ClusterScaler was deleted: %s"},
		{b.earlier, "components whose status, from an older cluster-scaler, has blocked but no pending changes: %s"},
		{done, "components whose applied changes may be undercounted because old records were pruned: %s"},
		{undone, "components whose failed or blocked changes may be undercounted because old records were pruned: %s"},
	} {
		if one.n > 0 {
			all = append(all, fmt.Sprintf(one.says, render.Thousands(one.n)))
		}
	}
	return all
}

func boolean(b bool) int {
	if b {
		return 1
	}
	return 0
}
