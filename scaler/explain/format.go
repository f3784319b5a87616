package explain

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/duration"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/format/render"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/plan"
)

// TenantNotReconciled describes a TenantCluster without conditions.
const TenantNotReconciled = "not reconciled yet; check that the master-operator is running (metapilot doctor)"

// firstReconcileDelay is how long a running master-operator may take to write the status of a new tenant.
const firstReconcileDelay = time.Minute

// NotReconciledMessage describes a TenantCluster without conditions. It suggests a fault only after the first minute.
func NotReconciledMessage(tc *v1alpha1.TenantCluster, now time.Time) string {
	if now.Sub(tc.CreationTimestamp.Time) < firstReconcileDelay {
		return "just created; it has no status yet"
	}
	return TenantNotReconciled
}

func field(name, value string) render.Field { return render.Field{Name: name, Value: value} }

// FormatAge returns the time since an event, or a dash if that is unknown.
func FormatAge(since, now time.Time) string {
	if since.IsZero() {
		return "-"
	}
	return formatDuration(now.Sub(since))
}

// formatDuration writes minutes as "min", because "25m" beside a size reads as millicores.
func formatDuration(d time.Duration) string {
	return strings.Replace(duration.HumanDuration(d), "m", "min", 1)
}

// FormatTime returns a time in UTC.
func FormatTime(t time.Time) string { return t.UTC().Format(time.RFC3339) }

// FormatCondition returns the reason and the message.
func FormatCondition(c *metav1.Condition) string { return c.Reason + ": " + c.Message }

// amount is one figure of a size.
type amount struct {
	name     string
	resource model.Resource
	value    int64
}

func amountsOf(size v1alpha1.Size) []amount {
	s := plan.SizeOf(size)
	return []amount{
		{"CPU request", model.CPU, s.Requests.CPU},
		{"CPU limit", model.CPU, s.Limits.CPU},
		{"memory request", model.Memory, s.Requests.Memory},
		{"memory limit", model.Memory, s.Limits.Memory},
		{"replicas", model.Replicas, s.Replicas},
	}
}

func (a amount) String() string { return a.name + " " + model.FormatAmount(a.resource, a.value) }

// FormatSize describes a size in one line.
func FormatSize(s v1alpha1.Size) string {
	var parts []string
	for _, a := range amountsOf(s) {
		if a.value > 0 {
			parts = append(parts, a.String())
		}
	}
	return cmp.Or(strings.Join(parts, ", "), "no requests or limits")
}

// SizeChanges lists the amounts that differ between two sizes.
func SizeChanges(before, after v1alpha1.Size) (changes []string) {
	from := amountsOf(before)
	for i, to := range amountsOf(after) {
		if to != from[i] {
			changes = append(changes, fmt.Sprintf("%s -> %s", from[i], model.FormatAmount(to.resource, to.value)))
		}
	}
	return changes
}

// FormatSaving describes what a scale-down frees.
func FormatSaving(s *v1alpha1.Saving) string {
	saved := plan.SizeOf(v1alpha1.Size{Requests: s.Requests, Limits: s.Limits})
	return plan.Saving{Pods: int(s.Pods), Requests: saved.Requests, Limits: saved.Limits}.String()
}

// AbnormalConditions returns the conditions that report a problem, each message once.
func AbnormalConditions(conditions []metav1.Condition) (abnormal []metav1.Condition) {
	seen := map[string]bool{}
	for _, c := range conditions {
		if c.Type == v1alpha1.ReconcilingCondition && c.Status == metav1.ConditionTrue {
			seen[c.Message] = c.Reason == resizingReason // Ready repeats it, but a resize is not a problem.
		}
	}
	for _, c := range conditions {
		isTrue := c.Status == metav1.ConditionTrue
		abnormalIfTrue := c.Type == v1alpha1.StalledCondition || c.Type == v1alpha1.RestoreInProgressCondition
		if c.Type != v1alpha1.ReconcilingCondition && isTrue == abnormalIfTrue && !seen[c.Message] {
			abnormal, seen[c.Message] = append(abnormal, c), true
		}
	}
	return abnormal
}

// TenantMessage explains why a tenant is stalled, not ready or rolling out. Otherwise it is empty.
func TenantMessage(tc *v1alpha1.TenantCluster) string {
	ready := apimeta.FindStatusCondition(tc.Status.Conditions, v1alpha1.ReadyCondition)
	stalled := TrueCondition(tc.Status.Conditions, v1alpha1.StalledCondition)
	rollout := TrueCondition(tc.Status.Conditions, v1alpha1.ReconcilingCondition)
	switch {
	case stalled != nil && TrueCondition(tc.Status.Conditions, v1alpha1.AvailableCondition) != nil:
		return "stalled, but still serving: " + FormatCondition(stalled)
	case stalled != nil:
		return "stalled: " + FormatCondition(stalled)
	case tc.Status.Hibernation != nil && tc.Status.Hibernation.Phase == v1alpha1.PhaseHibernated:
		return "hibernated; start it with metapilot wake"
	case ready == nil:
		return TenantNotReconciled
	case ready.Status != metav1.ConditionTrue:
		return FormatCondition(ready)
	case rollout != nil:
		return "in progress: " + FormatCondition(rollout)
	}
	return ""
}

// TrueCondition returns the condition if it is present and true, and otherwise nil.
func TrueCondition(conditions []metav1.Condition, conditionType string) *metav1.Condition {
	if !apimeta.IsStatusConditionTrue(conditions, conditionType) {
		return nil
	}
	return apimeta.FindStatusCondition(conditions, conditionType)
}

// FindOverride returns a component's override, which may have expired, or nil.
func FindOverride(cs *v1alpha1.ClusterScaler, component string) *v1alpha1.SizeOverride {
	i := slices.IndexFunc(cs.Spec.Overrides, func(o v1alpha1.SizeOverride) bool { return o.Name == component })
	if i < 0 {
		return nil
	}
	return &cs.Spec.Overrides[i]
}

// FormatOverrideOf describes an override of a ClusterScaler, or returns "" for nil. It calls the memory amount a
// request if the container has no limit.
func FormatOverrideOf(cs *v1alpha1.ClusterScaler, o *v1alpha1.SizeOverride, now time.Time) string {
	for i := range cs.Status.Components {
		if c := &cs.Status.Components[i]; o != nil && c.Name == o.Name {
			return formatOverride(o, scaledMemory(c), now)
		}
	}
	return FormatOverride(o, now)
}

// scaledMemory returns the name of the memory amount that is scaled: the limit, or the request if there is no limit.
func scaledMemory(c *v1alpha1.ScaledComponent) string {
	if c.Size.Limits.Memory == nil {
		return "memory request"
	}
	return "memory limit"
}

// FormatOverride describes an override, which may be nil, of a container that has a memory limit.
func FormatOverride(o *v1alpha1.SizeOverride, now time.Time) string {
	return formatOverride(o, "memory limit", now)
}

func formatOverride(o *v1alpha1.SizeOverride, memory string, now time.Time) string {
	if o == nil {
		return ""
	}
	var floors []string
	if o.Memory != nil {
		floors = append(floors, memory+" "+o.Memory.String())
	}
	if o.CPU != nil {
		floors = append(floors, "CPU request "+o.CPU.String())
	}
	end := "until cleared"
	switch {
	case !o.Active(now):
		end = "expired at " + FormatTime(o.Until.Time)
	case o.Until != nil:
		end = "until " + FormatTime(o.Until.Time)
	}
	return fmt.Sprintf("at least %s, %s: %s", strings.Join(floors, " and "), end, render.Sanitize(o.Reason))
}
