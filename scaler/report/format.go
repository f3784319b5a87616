package report

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/format/render"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/plan"
)

// formatPending describes a component's pending change.
func formatPending(c *v1alpha1.ScaledComponent, pending *v1alpha1.Rehearsal) string {
	from, to := plan.SizeOf(c.Size), plan.SizeOf(pending.To)
	var parts []string
	for _, r := range [...]model.Resource{model.Memory, model.MemoryRequest, model.CPU, model.Replicas} {
		if a, b := from.Amount(r), to.Amount(r); a != b {
			parts = append(parts, fmt.Sprintf("%s %s -> %s", r, model.FormatAmount(r, a), model.FormatAmount(r, b)))
		}
	}
	text := c.Name + ": " + strings.Join(parts, ", ")
	switch {
	case pending.Guard != "":
		return text + " (blocked by " + pending.Guard + ")"
	case len(parts) == 0:
		return c.Name + ": " + string(pending.Decision)
	}
	return text
}

// cores formats millicores, with a dash for zero.
func cores(milli int64) string {
	if milli == 0 {
		return "-"
	}
	return fmt.Sprintf("%.2f", float64(milli)/1000)
}

func gib(bytes int64) string {
	if bytes == 0 {
		return "-"
	}
	return fmt.Sprintf("%.2f", float64(bytes)/(1<<30))
}

// seconds formats a percentile, with a dash if there are no samples.
func seconds(t v1alpha1.ReportTimes, ms int64) string {
	if t.Count == 0 {
		return "-"
	}
	return fmt.Sprintf("%.1fs", float64(ms)/1000)
}

// formatCounts lists the number of changes of each kind.
func formatCounts(c *v1alpha1.ReportChange) string {
	var parts []string
	for _, count := range []struct {
		n         int32
		direction string
	}{{c.Up, "up"}, {c.Down, "down"}} {
		if count.n > 0 {
			parts = append(parts, render.Thousands(count.n)+" "+count.direction)
		}
	}
	if c.Restarts > 0 {
		parts = append(parts, render.Count(c.Restarts, "restart"))
	}
	return render.OrDash(strings.Join(parts, ", "))
}

// formatSize lists requests and limits in cores and GiB.
func formatSize(s v1alpha1.Size) string {
	size := plan.SizeOf(s)
	var parts []string
	if size.Requests.CPU > 0 {
		parts = append(parts, cores(size.Requests.CPU)+" cores")
	}
	if size.Requests.Memory > 0 {
		parts = append(parts, gib(size.Requests.Memory)+" GiB")
	}
	if size.Limits.CPU > 0 {
		parts = append(parts, cores(size.Limits.CPU)+" cores in limits")
	}
	if size.Limits.Memory > 0 {
		parts = append(parts, gib(size.Limits.Memory)+" GiB in limits")
	}
	return cmp.Or(strings.Join(parts, ", "), "nothing")
}
