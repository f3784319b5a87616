package status

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/conditions"
	"github.com/metapilot/metapilot/internal/format/render"
	"github.com/metapilot/metapilot/scaler/internal/observe"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/record"
)

// Reasons of a ClusterScaler's conditions. Package target has further reasons for Stalled.
const (
	reasonWatching = "Watching" // Ready

	reasonResizing     = "Resizing" // Reconciling
	reasonActFailed    = "ActFailed"
	reasonSizesUnknown = "SizesUnknown"

	reasonAdmissionRefused = "AdmissionRefused" // Stalled
	reasonRescueBlocked    = "RescueBlocked"
	reasonForeignWriter    = "ForeignWriter"
	reasonBadMaintenance   = "BadMaintenance"
	reasonContradiction    = "Contradiction"

	reasonKnown       = "Known" // UsageKnown
	reasonNoReading   = "NoReading"
	reasonNothingRuns = "NothingRuns"

	reasonFit        = "Fit" // NodesFit
	reasonNoNodeFits = "NoNodeFits"
)

// nodeCapacityGuard is the name of the guard in scaler/plan that checks free capacity on nodes.
const nodeCapacityGuard = "node-capacity"

func buildConditions(in *Input) []metav1.Condition {
	all := []metav1.Condition{usageKnown(in.Components), nodesFit(in.Components)}
	if in.Target.Hibernated && in.Target.Fault.Reason == "" {
		return append(all, conditions.Is(v1alpha1.ReadyCondition, v1alpha1.HibernatedReason,
			"nothing is scaled while the tenant hibernates"))
	}
	if c, found := abnormalCondition(in); found {
		return append(all, c, conditions.IsNot(v1alpha1.ReadyCondition, c.Reason, c.Message))
	}
	return append(all, conditions.Is(v1alpha1.ReadyCondition, reasonWatching, "managing "+render.Count(len(in.Components), "component")))
}

// abnormalCondition returns the most important reason why the ClusterScaler is Stalled or Reconciling. A change that a
// guard blocks is normal, unless a user has to intervene.
func abnormalCondition(in *Input) (c metav1.Condition, found bool) {
	stalled := func(reason, message string) (metav1.Condition, bool) {
		return conditions.Is(v1alpha1.StalledCondition, reason, message), true
	}
	reconciling := func(reason, message string) (metav1.Condition, bool) {
		return conditions.Is(v1alpha1.ReconcilingCondition, reason, message), true
	}
	t := in.Target
	if t.Fault.Reason != "" {
		return stalled(t.Fault.Reason, t.Fault.Message)
	}
	if reason, message := blockedEmergency(in.Components); reason != "" {
		if in.ActErr != nil { // Reconciling, which otherwise reports it, cannot be set together with Stalled
			message += "; also failed: " + in.ActErr.Error()
		}
		return stalled(reason, message)
	}
	if in.ActErr != nil {
		return reconciling(reasonActFailed, in.ActErr.Error())
	}
	if len(in.Components) == 0 {
		return reconciling(reasonSizesUnknown, "waiting for the master-operator to report the sizes of the TenantCluster")
	}
	if message := foreignWriter(in.Components); message != "" {
		return stalled(reasonForeignWriter, message)
	}
	if t.MaintenanceError != "" {
		return stalled(reasonBadMaintenance, t.MaintenanceError)
	}
	if conflicts := t.Layers.Conflicts(t.ComponentNames()); len(conflicts) > 0 {
		return stalled(reasonContradiction, strings.Join(conflicts, "; "))
	}
	if message := pendingResize(in.Components); message != "" {
		return reconciling(reasonResizing, message)
	}
	return metav1.Condition{}, false
}

// blockedEmergency describes the blocked emergency scale-ups and overrides. The reason is empty if there are none.
func blockedEmergency(components []Component) (reason, message string) {
	var messages []string
	for _, c := range components {
		switch {
		case c.Plan.Stalled != "": // blocked by admission
			reason, messages = reasonAdmissionRefused, append(messages, c.State.Component+": "+c.Plan.Stalled)
		case c.Plan.Blocked != "": // blocked by bounds.max or node capacity
			reason, messages = cmp.Or(reason, reasonRescueBlocked), append(messages, c.State.Component+": "+c.Plan.Blocked)
		}
	}
	return reason, strings.Join(messages, "; ")
}

// foreignWriter describes the first component whose size another field manager controls, or returns "".
func foreignWriter(components []Component) string {
	for _, c := range components {
		switch o := c.State; {
		case o.Foreign == "" || o.PodsOnly || c.Plan.Acts(): // No other field manager (Foreign) is in the way.
		case !o.Yields.IsZero(): // The other manager's size is kept until this time.
			return fmt.Sprintf("%s: %s overwrote the autoscaled size, so only emergency scale-ups and overrides are "+
				"applied until %s; remove the container's resources from the manifest that %[2]s applies to restore "+
				"the autoscaled size",
				o.Component, o.Foreign, o.Yields.UTC().Format(time.RFC3339))
		default:
			return fmt.Sprintf("%s: field manager %s owns this component's spec.sizing, which disables its "+
				"autoscaling, including OOM recovery; remove the component from spec.sizing of the TenantCluster, "+
				"and use spec.overrides to set a minimum size",
				o.Component, o.Foreign)
		}
	}
	return ""
}

// pendingResize describes the first size from the scaler that has not reached all pods, or returns "".
func pendingResize(components []Component) string {
	for _, c := range components {
		if !observe.SizedByScaler(c.State) {
			continue
		}
		if why := record.PendingReason(c.State); why != "" {
			return c.State.Component + ": " + why
		}
	}
	return ""
}

func usageKnown(components []Component) metav1.Condition {
	hasPods := false
	for _, c := range components {
		if len(c.State.Pods) == 0 {
			continue
		}
		hasPods = true
		if c.State.Metrics != "" {
			return conditions.IsNot(v1alpha1.UsageKnownCondition, reasonNoReading,
				c.State.Component+": "+c.State.Metrics+"; only usage-based scaling depends on these metrics")
		}
	}
	if !hasPods {
		return conditions.Is(v1alpha1.UsageKnownCondition, reasonNothingRuns, "the target has no pods")
	}
	return conditions.Is(v1alpha1.UsageKnownCondition, reasonKnown, "usage metrics are available")
}

// nodesFit returns the NodesFit condition, which is true if the nodes have capacity for all current and desired sizes.
func nodesFit(components []Component) metav1.Condition {
	var shortages []string
	for i := range components {
		if shortage := capacityShortage(&components[i]); shortage != "" {
			shortages = append(shortages, shortage)
		}
	}
	if len(shortages) > 0 {
		return conditions.IsNot(v1alpha1.NodesFitCondition, reasonNoNodeFits,
			strings.Join(shortages, "; ")+"; add a node with enough free capacity")
	}
	return conditions.Is(v1alpha1.NodesFitCondition, reasonFit, "the nodes have capacity for all pods")
}

func capacityShortage(c *Component) string {
	o := c.State
	for i := range o.Pods {
		switch pod := &o.Pods[i]; {
		case pod.Pending == corev1.PodReasonUnschedulable:
			return fmt.Sprintf("%s: pod %s is unschedulable with requests of %s (%s)",
				o.Component, pod.Name, formatRequests(pod.Size), pod.Says)
		case pod.Refused: // by admission, which Stalled reports
		case pod.Pending == corev1.PodReasonInfeasible, pod.Pending == corev1.PodReasonDeferred:
			return fmt.Sprintf("%s: node %s has too little free capacity for requests of %s for pod %s",
				o.Component, pod.Node, formatRequests(o.Size), pod.Name)
		}
	}
	if verdict := c.Plan.Held; verdict != nil && verdict.Guard == nodeCapacityGuard {
		return fmt.Sprintf("%s: %s; the desired requests are %s", o.Component, verdict.Says, formatRequests(c.Plan.Wants))
	}
	return ""
}

func formatRequests(s model.Size) string {
	return model.FormatAmount(model.CPU, s.Requests.CPU) + " CPU and " + model.FormatAmount(model.Memory, s.Requests.Memory) + " memory"
}
