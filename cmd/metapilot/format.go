package main

import (
	"fmt"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/duration"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/render"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/plan"
)

func column(name string) render.Column { return render.Column{Name: name} }
func wrappedColumn(name string) render.Column {
	return render.Column{Name: name, Layout: render.Wrapped}
}
func belowColumn(name string) render.Column { return render.Column{Name: name, Layout: render.Below} }
func wideColumn(name string) render.Column  { return render.Column{Name: name, Layout: render.WideOnly} }

func field(name, value string) render.Field { return render.Field{Name: name, Value: value} }

// formatAge returns the time since an event, or a dash if that is unknown.
func formatAge(since, now time.Time) string {
	if since.IsZero() {
		return "-"
	}
	return duration.HumanDuration(now.Sub(since))
}

func formatTime(t time.Time) string { return t.UTC().Format(time.RFC3339) }

func formatCondition(c *metav1.Condition) string { return c.Reason + ": " + c.Message }

func formatSize(s v1alpha1.Size) string {
	size := plan.SizeOf(s)
	text := fmt.Sprintf("requests %s %s", model.Short(model.CPU, size.Requests.CPU), model.Short(model.Memory, size.Requests.Memory))
	if size.Limits.CPU > 0 {
		text += ", CPU limit " + model.Short(model.CPU, size.Limits.CPU)
	}
	if size.Limits.Memory > 0 {
		text += ", memory limit " + model.Short(model.Memory, size.Limits.Memory)
	}
	if size.Replicas > 0 {
		text += ", " + render.Count(size.Replicas, "replica")
	}
	return text
}

// sizeChanges lists the amounts that differ between two sizes.
func sizeChanges(before, after v1alpha1.Size) (changes []string) {
	from, to := plan.SizeOf(before), plan.SizeOf(after)
	for _, amount := range []struct {
		name     string
		resource model.Resource
		from, to int64
	}{
		{"cpu", model.CPU, from.Requests.CPU, to.Requests.CPU},
		{"memory", model.Memory, from.Requests.Memory, to.Requests.Memory},
		{"CPU limit", model.CPU, from.Limits.CPU, to.Limits.CPU},
		{"memory limit", model.Memory, from.Limits.Memory, to.Limits.Memory},
		{"replicas", model.Replicas, from.Replicas, to.Replicas},
	} {
		if amount.from != amount.to {
			changes = append(changes, fmt.Sprintf("%s %s -> %s",
				amount.name, model.Short(amount.resource, amount.from), model.Short(amount.resource, amount.to)))
		}
	}
	return changes
}

func formatSaving(s *v1alpha1.Saving) string {
	saved := plan.SizeOf(v1alpha1.Size{Requests: s.Requests, Limits: s.Limits})
	return plan.Saving{Pods: int(s.Pods), Requests: saved.Requests, Limits: saved.Limits}.String()
}

// abnormalConditions returns the conditions that report a problem, each message once.
func abnormalConditions(conditions []metav1.Condition) (abnormal []metav1.Condition) {
	seen := map[string]bool{}
	for _, c := range conditions {
		if c.Type == v1alpha1.ReconcilingCondition && c.Status == metav1.ConditionTrue {
			seen[c.Message] = c.Reason == resizingReason // Ready repeats it, but a resize is not a problem.
		}
	}
	for _, c := range conditions {
		isTrue := c.Status == metav1.ConditionTrue
		if c.Type != v1alpha1.ReconcilingCondition && isTrue == (c.Type == v1alpha1.StalledCondition) && !seen[c.Message] {
			abnormal, seen[c.Message] = append(abnormal, c), true
		}
	}
	return abnormal
}
