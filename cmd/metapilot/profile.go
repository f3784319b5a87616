package main

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/api/resource"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/render"
)

func explainProfileCommand(o *options) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "profile [KIND/]WORKLOAD",
		Short: "Show a workload's usage and recommended size",
		Long: `Show a workload's usage and recommended size, from its WorkloadProfile.

A tenant's workloads run in the pod namespace that metapilot status TENANT shows. The algorithm that
auto uses for memory is marked with *. Wide output adds percentiles and each algorithm's reason.`,
		Example: `  metapilot explain profile etcd -n POD_NAMESPACE
  metapilot explain profile deployment/web -n shop -o wide`,
		Args: exactArgs("WORKLOAD"),
	}
	return runWithOutput(cmd, func(cmd *cobra.Command, args []string) (result, error) {
		c, namespace, err := o.connect()
		if err != nil {
			return result{}, err
		}
		p, err := findProfile(cmd.Context(), c, namespace, args[0])
		if err != nil {
			return result{}, err
		}
		return result{data: withKind(p), text: func(out *render.Text) { writeProfile(out, p, time.Now()) }}, nil
	})
}

func findProfile(ctx context.Context, c client.Client, namespace, workload string) (found *v1alpha1.WorkloadProfile, err error) {
	var matches []string
	var list v1alpha1.WorkloadProfileList
	err = eachPage(ctx, c, "WorkloadProfiles", namespace, &list, func() {
		for i := range list.Items {
			ref := list.Items[i].Spec.TargetRef
			if qualified := strings.ToLower(ref.Kind) + "/" + ref.Name; workload == ref.Name || strings.EqualFold(workload, qualified) {
				found, matches = list.Items[i].DeepCopy(), append(matches, qualified)
			}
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
			render.Count(s.Replicas, "replica"), formatAge(s.LastSample.Time, now))
	}
	fields := []render.Field{
		field("Workload", fmt.Sprintf("%s %s/%s", p.Spec.TargetRef.Kind, p.Namespace, p.Spec.TargetRef.Name)),
		field("Algorithm", s.Algorithm), field("Samples", samples),
	}
	if s.TargetExceedance != "" {
		fields = append(fields, field("Target exceedance", s.TargetExceedance+" of the time, for CPU"))
	}
	for _, source := range s.Sources {
		if source.LastSample != nil {
			fields = append(fields, field("Source", source.Name+", "+formatAge(source.LastSample.Time, now)+" ago"))
		}
	}
	for _, c := range abnormalConditions(s.Conditions) {
		fields = append(fields, field("Condition", fmt.Sprintf("%s=%s, %s", c.Type, c.Status, formatCondition(&c))))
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
		fields = append(fields, field("Recommended", formatSize(c.Recommended)))
	}
	cpuChart, memoryChart := sparkline(&c.CPU, 1), sparkline(&c.Memory, 1000<<20)
	fields = append(fields, field("CPU reason", c.CPU.Reason), field("Memory reason", c.Memory.Reason),
		field("CPU peaks", cpuChart), field("Memory peaks", memoryChart))
	if cpuChart+memoryChart != "" {
		fields = append(fields, field("Legend", "one bar per 30m; █ is the target, ! is above it, · has no data"))
	}
	if f := c.OOMFloor; f != nil {
		fields = append(fields, field("OOM floor", fmt.Sprintf("%s after %s, the last %s ago at %s; %d of 168 low-usage hours until it expires",
			&f.Bytes, render.Count(f.Kills, "OOM kill"), formatAge(f.LastKill.Time, now), &f.Limit, f.ContraryHours)))
	}
	for _, bad := range c.BadSamples {
		fields = append(fields, field("Dropped", fmt.Sprintf("%s (%s)", render.Count(bad.Count, "sample"), bad.Fault)))
	}
	return fields
}

var bars = []rune("▁▂▃▄▅▆▇█")

// sparkline draws the last day's peaks relative to the target. Peaks are in the given number of milli-units.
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
		column("Resource"), column("Target"), column("Lower"), column("Upper"), wideColumn("Uncapped"),
		column("P50 24h"), wideColumn("P90 24h"), column("P95 24h"), wideColumn("P99 24h"), column("Max 24h"), column("Max 7d"),
		wideColumn("Growth/h"), wideColumn("Samples"), column("History"), column("Gaps"),
	}}
	for _, r := range profiledResources(c) {
		history := ""
		if r.Since != nil {
			history = formatAge(r.Since.Time, now)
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
		column("Algorithm"), column("Resource"), column("Target"), column("Cost"), column("Idle"), column("Exceeded"),
		column("Changes/day"), wideColumn("Reason"),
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
