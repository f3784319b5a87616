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
	"github.com/metapilot/metapilot/internal/format/render"
	"github.com/metapilot/metapilot/scaler/internal/boost"
	"github.com/metapilot/metapilot/scaler/internal/convert"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/plan"
	"github.com/metapilot/metapilot/scaler/record"
)

// Options select what a report covers.
type Options struct {
	Namespace string // namespace of the ClusterScalers; empty for all
	From, To  time.Time
	By        []string // groupings; see ValidateGrouping
	Top       int      // maximum length of each list
}

// Builder aggregates a fleet's objects. Add TenantClusters first, then ClusterScalers, then ScalingRecords.
type Builder struct {
	options         Options
	groupings       []grouping
	labels          map[objectKey]map[string]string // labels of each TenantCluster
	tenants         map[objectKey]*tenant           // by ClusterScaler
	total           *line
	lines           []map[string]*line // for each grouping, its rows by name
	guards          map[string]*v1alpha1.ReportHold
	latencies       map[string]*latencies
	causes          map[string]*v1alpha1.ReportCause
	onSaving        func(Item)
	unknownPods     int // changes whose pod count is unknown
	unknownReplicas int // components whose replica count is unknown
	orphanedRecords int // records of deleted ClusterScalers
	legacyStatuses  int // statuses of a cluster-scaler that did not report pending changes

	awake      map[objectKey]bool // TenantClusters for which mayHibernate holds
	candidates []v1alpha1.ReportHibernationCandidate
}

type objectKey struct{ namespace, name string }

// tenant is the target of one ClusterScaler.
type tenant struct {
	objectKey
	scaler     string
	hibernated bool
	labels     map[string]string
	components map[string]*component
	risks      []risk
	pending    change
	steps      []string // descriptions of its pending changes
	retention  v1alpha1.RecordRetention
}

// component is one scaled component of a tenant.
type component struct {
	tenant   *tenant
	name     string
	replicas int32
	lines    []*line // the rows that include it; nil if all its records precede the period
	retained [record.Categories]retained
}

// New returns an empty Builder.
func New(o Options) (*Builder, error) {
	b := &Builder{
		options: o, labels: map[objectKey]map[string]string{}, tenants: map[objectKey]*tenant{}, total: newLine(""),
		guards: map[string]*v1alpha1.ReportHold{}, latencies: map[string]*latencies{},
		causes: map[string]*v1alpha1.ReportCause{}, awake: map[objectKey]bool{},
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

// Tenant adds a TenantCluster.
func (b *Builder) Tenant(tc *v1alpha1.TenantCluster) {
	if b.mayHibernate(tc) {
		b.awake[objectKey{tc.Namespace, tc.Name}] = true
	}
	if len(tc.Labels) > 0 {
		b.labels[objectKey{tc.Namespace, tc.Name}] = tc.Labels
	}
}

// Scaler adds a ClusterScaler's status. Target is the name of its TenantCluster. It is empty for plain workloads, which
// are grouped by the ClusterScaler's labels.
func (b *Builder) Scaler(cs *v1alpha1.ClusterScaler, target string) {
	t := &tenant{
		objectKey: objectKey{cs.Namespace, cmp.Or(target, cs.Name)}, scaler: cs.Name,
		components: map[string]*component{}, labels: cs.Labels, retention: cs.Spec.Records,
	}
	if target != "" {
		t.labels = b.labels[t.objectKey]
		b.addCandidate(t.objectKey, cs)
	}
	b.tenants[objectKey{cs.Namespace, cs.Name}] = t
	t.risks = b.risksOf(cs)
	t.hibernated = slices.ContainsFunc(cs.Status.Conditions, func(c metav1.Condition) bool {
		return c.Type == v1alpha1.ReadyCondition && c.Reason == v1alpha1.HibernatedReason
	})
	if len(cs.Status.Components) == 0 || t.hibernated { // A hibernated tenant requests no resources.
		b.countedComponent(t, "")
		return
	}
	for i := range cs.Status.Components {
		b.addComponent(t, &cs.Status.Components[i])
	}
}

// countedComponent returns a component, and on first use counts it in the total and in one line of each grouping.
func (b *Builder) countedComponent(t *tenant, name string) *component {
	comp := t.component(name)
	if comp.lines != nil {
		return comp
	}
	comp.lines = []*line{b.total}
	for i, lineName := range b.groupings {
		key := lineName(comp)
		if b.lines[i][key] == nil {
			b.lines[i][key] = newLine(key)
		}
		comp.lines = append(comp.lines, b.lines[i][key])
	}
	for _, l := range comp.lines {
		l.count(comp)
	}
	return comp
}

func (t *tenant) component(name string) *component {
	if t.components[name] == nil {
		t.components[name] = &component{tenant: t, name: name}
	}
	return t.components[name]
}

func (b *Builder) addComponent(t *tenant, c *v1alpha1.ScaledComponent) {
	comp := b.countedComponent(t, c.Name)
	comp.replicas = c.Replicas
	b.unknownReplicas += oneIf(c.Replicas == 0)
	size := plan.SizeOf(c.Size)
	kills := b.countKills(c.Kills)
	for _, l := range comp.lines {
		l.requested = addPods(l.requested, size, int64(c.Replicas))
		l.kills += kills
	}
	b.addPending(comp, c)
	b.addCauses(c)
}

// addPending counts a component's pending, dry-run or blocked change.
func (b *Builder) addPending(comp *component, c *v1alpha1.ScaledComponent) {
	pending := c.Would // Would is the change that is not applied yet; Held is set if a guard blocks it.
	switch {
	case pending == nil && c.Held != nil: // A blocked restart, or the status of an older cluster-scaler.
		b.legacyStatuses += oneIf(plan.SizeOf(c.Held.Wants) != plan.SizeOf(c.Size))
		pending = &v1alpha1.Rehearsal{Decision: v1alpha1.DecisionHold, To: c.Held.Wants, Guard: c.Held.Guard}
	case pending == nil:
		return
	}
	entry := b.changeOf(pending.Decision, plan.SizeOf(c.Size), plan.SizeOf(pending.To), c.Replicas)
	for _, l := range comp.lines {
		if pending.Decision == v1alpha1.DecisionHold {
			l.blocked.add(entry)
		} else {
			l.pending.add(entry)
		}
	}
	b.reportSaving(comp, entry, Item{Status: c, Next: pending})
	comp.tenant.pending.add(entry)
	comp.tenant.steps = append(comp.tenant.steps, truncate(formatPending(c, pending)))
	if pending.Decision == v1alpha1.DecisionHold {
		b.addBlocked(pending.Guard, entry, c.Held)
	}
}

func (b *Builder) countKills(all []v1alpha1.OOMKill) (n int) {
	for _, k := range all {
		if k.OOMKilled() && b.inPeriod(k.Time.Time) {
			n++
		}
	}
	return n
}

func (b *Builder) inPeriod(at time.Time) bool {
	return !at.Before(b.options.From) && !at.After(b.options.To)
}

// Record adds a ScalingRecord. Older records are not counted; they only show that none in the period was pruned.
func (b *Builder) Record(r *v1alpha1.ScalingRecord) {
	if r.Spec.Decision != v1alpha1.DecisionProtect { // a gateway rule changes no size
		b.sizingRecord(r)
	}
}

func (b *Builder) sizingRecord(r *v1alpha1.ScalingRecord) {
	t := b.tenants[objectKey{r.Namespace, r.Spec.Scaler}]
	if t != nil {
		t.component(r.Spec.Component).retained[record.CategoryOf(r)].add(r, &b.options)
	}
	switch {
	case !b.inPeriod(r.Spec.DecidedAt.Time):
		return
	case t == nil:
		b.orphanedRecords++
		return
	}
	comp := b.countedComponent(t, r.Spec.Component)
	t.risks = append(t.risks, risksOfRecord(r)...)
	switch s := &r.Spec; {
	case r.Status.Phase == v1alpha1.PhaseFailed:
		comp.eachLine(func(l *line) { l.failed++ })
	case s.Decision == v1alpha1.DecisionHold:
		b.guardRow(cmp.Or(convert.BlockingGuard(s), "unknown")).WrittenDown++ // counts records of blocked changes
	case s.DryRun && model.IsRescue(s.Source):
		comp.eachLine(func(l *line) { l.dryRunRescues++ })
	case s.DryRun, r.Status.Phase == "", r.Status.Phase == v1alpha1.PhaseDecided: // Not applied.
	default:
		b.addApplied(comp, r)
	}
}

// addApplied counts an applied change and its outcome.
func (b *Builder) addApplied(comp *component, r *v1alpha1.ScalingRecord) {
	from, to := plan.SizeOf(r.Spec.From), plan.SizeOf(r.Spec.To)
	entry := b.changeOf(r.Spec.Decision, from, withoutBoost(&r.Spec, from, to), podsOf(r, comp.replicas))
	entry.up = oneIf(grows(from, to)) // a CPU boost counts as a scale-up, but adds no lasting resources
	b.reportSaving(comp, entry, Item{Record: r})
	comp.eachLine(func(l *line) {
		l.applied.add(entry)
		switch r.Status.Phase {
		case v1alpha1.PhaseRegretted:
			l.rollbacks++
		case v1alpha1.PhaseEscalated:
			l.escalated++
		case v1alpha1.PhaseDegraded:
			l.degraded++
		default:
		}
	})
	if r.Spec.Decision == v1alpha1.DecisionUp && r.Spec.Source != "" {
		b.latenciesOf(r.Spec.Source).add(&r.Status)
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

func (comp *component) eachLine(do func(*line)) {
	for _, l := range comp.lines {
		do(l)
	}
}

// podsOf returns the recorded number of pods, or else the current number of replicas.
func podsOf(r *v1alpha1.ScalingRecord, replicas int32) int32 {
	if s := r.Spec.Saving; s != nil && r.Spec.Pods == 0 {
		return s.Pods
	}
	return cmp.Or(r.Spec.Pods, replicas)
}

// changeOf returns the effect of one decision on all pods.
func (b *Builder) changeOf(d v1alpha1.Decision, from, to model.Size, pods int32) change {
	c := change{up: oneIf(grows(from, to)), down: oneIf(grows(to, from) && !grows(from, to))}
	if d == v1alpha1.DecisionRestart {
		return change{restarts: 1}
	}
	if pods == 0 {
		b.unknownPods++
	}
	c.setResize(from, to, int64(pods))
	c.addReplicaChange(from, to)
	return c
}

// Report returns the result. It does not depend on the order of the objects within a kind.
func (b *Builder) Report() *v1alpha1.FleetReport {
	o := &b.options
	r := &v1alpha1.FleetReport{
		APIVersion: v1alpha1.GroupVersion.String(), Kind: "FleetReport",
		Spec: v1alpha1.FleetReportSpec{Namespace: o.Namespace, From: metav1.NewTime(o.From), To: metav1.NewTime(o.To), By: o.By, Top: int32(o.Top)},
		Status: v1alpha1.FleetReportStatus{
			Total: b.total.toAPI(), Holds: b.topGuards(), Reactions: b.latencySummaries(), Causes: b.topCauses(),
			Riskiest: b.riskiest(), Saving: b.saving(), Unknown: b.caveats(),
			Hibernation: b.hibernation(),
		},
	}
	for i, by := range o.By {
		lines := slices.SortedFunc(maps.Values(b.lines[i]), byMagnitude)
		s := v1alpha1.ReportSummary{By: by, More: int32(max(0, len(lines)-o.Top)), Lines: []v1alpha1.ReportLine{}}
		for _, l := range lines[:min(len(lines), o.Top)] {
			s.Lines = append(s.Lines, l.toAPI())
		}
		r.Status.Summaries = append(r.Status.Summaries, s)
	}
	return r
}

// caveats lists what is missing from the report's totals, and why.
func (b *Builder) caveats() (all []string) {
	applied, unapplied := b.countPruned()
	for _, entry := range []struct {
		n      int
		format string
	}{
		{b.unknownPods, "changes excluded from the totals because their pod count is unknown: %s"},
		{b.unknownReplicas, "components excluded from the requested total because their replica count is unknown: %s"},
		{b.orphanedRecords, "decisions excluded from the totals because their ClusterScaler was deleted: %s"},
		{b.legacyStatuses, "components whose status, from an older cluster-scaler, has blocked but no pending changes: %s"},
		{applied, "components whose applied changes may be undercounted because old records were pruned: %s"},
		{unapplied, "components whose failed or blocked changes may be undercounted because old records were pruned: %s"},
	} {
		if entry.n > 0 {
			all = append(all, fmt.Sprintf(entry.format, render.Thousands(entry.n)))
		}
	}
	return all
}

func oneIf(b bool) int {
	if b {
		return 1
	}
	return 0
}
