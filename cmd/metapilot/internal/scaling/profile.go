package scaling

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/api/resource"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/cmd/metapilot/internal/cli"
	"github.com/metapilot/metapilot/internal/format/render"
	"github.com/metapilot/metapilot/scaler/explain"
)

func explainProfileCommand(o *cli.Options) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "profile [KIND/]WORKLOAD",
		Short: "Show a workload's usage and recommended size",
		Long: `Show a workload's usage and recommended size, from its WorkloadProfile.

A tenant's workloads run in the pod namespace that metapilot status TENANT shows. The algorithm that
auto uses for memory is marked with *. Wide output adds percentiles and each algorithm's reason.`,
		Example: `  metapilot explain profile etcd -n POD_NAMESPACE
  metapilot explain profile deployment/web -n shop -o wide`,
		Args: cli.ExactArgs("WORKLOAD"),
	}
	return o.RunWithClient(cmd, func(cmd *cobra.Command, c client.Client, key client.ObjectKey) (cli.Result, error) {
		p, err := findProfile(cmd.Context(), c, key.Namespace, key.Name)
		if err != nil {
			return cli.Result{}, err
		}
		return cli.Result{Data: cli.WithKind(p), Text: func(out *render.Text) { writeProfile(out, p, time.Now()) }}, nil
	})
}

func findProfile(ctx context.Context, c client.Client, namespace, workload string) (found *v1alpha1.WorkloadProfile, err error) {
	var matches []string
	err = cli.Each(ctx, c, "WorkloadProfiles", namespace, &v1alpha1.WorkloadProfileList{}, func(p *v1alpha1.WorkloadProfile) {
		ref := p.Spec.TargetRef
		if qualified := strings.ToLower(ref.Kind) + "/" + ref.Name; workload == ref.Name || strings.EqualFold(workload, qualified) {
			found, matches = p.DeepCopy(), append(matches, qualified)
		}
	})
	switch {
	case err != nil:
		return nil, err
	case len(matches) == 0:
		return nil, fmt.Errorf("no WorkloadProfile for %s in namespace %s; for a tenant, use the pod namespace that "+
			"metapilot status TENANT shows; for other workloads, create a WorkloadProfile or add the label %s",
			workload, namespace, v1alpha1.TenantLabel)
	case len(matches) > 1:
		return nil, fmt.Errorf("%s is ambiguous; use one of %s", workload, strings.Join(matches, ", "))
	}
	return found, nil
}

func writeProfile(out *render.Text, p *v1alpha1.WorkloadProfile, now time.Time) {
	s := &p.Status
	samples := "none yet"
	if s.LastSample != nil {
		samples = fmt.Sprintf("maximum across %s seen in the last day; the latest is %s old",
			render.Count(s.Replicas, "replica"), explain.FormatAge(s.LastSample.Time, now))
	}
	fields := []render.Field{
		cli.Field("Workload", fmt.Sprintf("%s %s/%s", p.Spec.TargetRef.Kind, p.Namespace, p.Spec.TargetRef.Name)),
		cli.Field("Algorithm", s.Algorithm), cli.Field("Samples", samples),
	}
	if s.TargetExceedance != "" {
		fields = append(fields, cli.Field("Target exceedance", s.TargetExceedance+" of the time, for CPU"))
	}
	for _, source := range s.Sources {
		if source.LastSample != nil {
			fields = append(fields, cli.Field("Source", source.Name+", "+explain.FormatAge(source.LastSample.Time, now)+" ago"))
		}
	}
	for _, c := range explain.AbnormalConditions(s.Conditions) {
		fields = append(fields, cli.Field("Condition", fmt.Sprintf("%s=%s, %s", c.Type, c.Status, explain.FormatCondition(&c))))
	}
	out.Fields("", fields...)
	for i := range s.Containers {
		c := &s.Containers[i]
		out.Blank()
		out.Linef("Container %s", c.Name)
		out.Fields("  ", containerFields(c, now)...)
		for _, table := range []*render.Table{usageTable(c, now), algorithmTable(c)} {
			out.Blank()
			out.Table("  ", table)
		}
	}
}

type namedResource struct {
	name string
	*v1alpha1.ResourceProfile
}

func profiledResources(c *v1alpha1.ContainerProfile) []namedResource {
	return []namedResource{{"cpu", &c.CPU}, {"memory", &c.Memory}}
}

func containerFields(c *v1alpha1.ContainerProfile, now time.Time) (fields []render.Field) {
	if c.Recommended.Requests != (v1alpha1.Quantities{}) {
		fields = append(fields, cli.Field("Recommended", explain.FormatSize(c.Recommended)))
	}
	cpuChart, memoryChart := sparkline(&c.CPU, 1), sparkline(&c.Memory, 1000<<20)
	fields = append(fields, cli.Field("CPU reason", c.CPU.Reason), cli.Field("Memory reason", c.Memory.Reason),
		cli.Field("CPU peaks", cpuChart), cli.Field("Memory peaks", memoryChart))
	if cpuChart+memoryChart != "" {
		fields = append(fields, cli.Field("Legend", "one bar per 30min; █ is the target, ! is above it, · has no data"))
	}
	if f := c.OOMFloor; f != nil {
		fields = append(fields, cli.Field("OOM floor", fmt.Sprintf("%s after %s, the last %s ago at %s; %d of 168 low-usage hours until it expires",
			&f.Bytes, render.Count(f.Kills, "OOM kill"), explain.FormatAge(f.LastKill.Time, now), &f.Limit, f.ContraryHours)))
	}
	for _, bad := range c.BadSamples {
		fields = append(fields, cli.Field("Dropped", fmt.Sprintf("%s (%s)", render.Count(bad.Count, "sample"), bad.Fault)))
	}
	return fields
}

var bars = []rune("▁▂▃▄▅▆▇█")

// sparkline draws the last day's peaks relative to the target. milliUnits is the unit of the peaks, in thousandths of a
// core or of a byte.
func sparkline(r *v1alpha1.ResourceProfile, milliUnits int64) string {
	if r.Target == nil {
		return ""
	}
	target := r.Target.MilliValue() / milliUnits
	var line strings.Builder
	for _, peak := range r.Recent {
		switch {
		case peak < 0:
			line.WriteRune('·')
		case peak > target:
			line.WriteRune('!')
		default:
			line.WriteRune(bars[int(peak)*(len(bars)-1)/max(1, int(target))])
		}
	}
	return line.String()
}

func usageTable(c *v1alpha1.ContainerProfile, now time.Time) *render.Table {
	table := &render.Table{Columns: []render.Column{
		{Name: "Resource"}, {Name: "Target"}, {Name: "Lower"}, {Name: "Upper"}, cli.WideColumn("Uncapped"),
		{Name: "P50 24h"}, cli.WideColumn("P90 24h"), {Name: "P95 24h"}, cli.WideColumn("P99 24h"), {Name: "Max 24h"}, {Name: "Max 7d"},
		cli.WideColumn("Growth/h"), cli.WideColumn("Samples"), {Name: "History"}, {Name: "Gaps"},
	}}
	for _, r := range profiledResources(c) {
		history := ""
		if r.Since != nil {
			history = explain.FormatAge(r.Since.Time, now)
		}
		day, week := r.window("24h"), r.window("168h")
		row := []string{r.name}
		for _, q := range []*resource.Quantity{
			r.Target, r.Lower, r.Upper, r.Uncapped, &day.P50, &day.P90, &day.P95, &day.P99, &day.Max, &week.Max, r.GrowthPerHour,
		} {
			row = append(row, formatQuantity(q))
		}
		table.Add(append(row, fmt.Sprint(r.Samples), history, formatPercent(&r.GapsPercent))...)
	}
	return table
}

func (r namedResource) window(name string) v1alpha1.UsageWindow {
	for _, w := range r.Usage {
		if w.Window == name {
			return w
		}
	}
	return v1alpha1.UsageWindow{}
}

func algorithmTable(c *v1alpha1.ContainerProfile) *render.Table {
	table := &render.Table{Empty: "No algorithm has been scored yet.", Columns: []render.Column{
		{Name: "Algorithm"}, {Name: "Resource"}, {Name: "Target"}, {Name: "Cost"}, {Name: "Idle"}, {Name: "Exceeded"},
		{Name: "Changes/day"}, cli.WideColumn("Reason"),
	}}
	for _, r := range profiledResources(c) {
		for _, a := range r.Algorithms {
			name := a.Name
			if a.Chosen {
				name += " *"
			}
			table.Add(name, r.name, formatQuantity(a.Target), formatRatio(a.Score), formatPercent(a.IdlePercent),
				formatRatio(a.Exceeded), formatRatio(a.ChangesPerDay), a.Reason)
		}
	}
	return table
}

func formatQuantity(q *resource.Quantity) string {
	if q == nil || q.IsZero() {
		return ""
	}
	return q.String()
}

func formatRatio(q *resource.Quantity) string {
	if q == nil {
		return ""
	}
	return fmt.Sprintf("%.3f", float64(q.MilliValue())/1000)
}

func formatPercent(n *int32) string {
	if n == nil {
		return ""
	}
	return fmt.Sprintf("%d%%", *n)
}
