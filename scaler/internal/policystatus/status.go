package policystatus

import (
	"fmt"
	"slices"
	"strings"
	"time"

	fluxmeta "github.com/fluxcd/pkg/apis/meta"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/conditions"
	"github.com/metapilot/metapilot/scaler/policy"
)

// Reasons of a ScalingPolicy's conditions. Package policy has further reasons for Stalled.
const (
	reasonAccepted         = "Heard" // Ready
	reasonBadSelector      = "BadSelector"
	reasonBadWindow        = "BadWindow"
	reasonUnknownComponent = "UnknownComponent"
	reasonContradiction    = "Contradiction"
)

// Limits on the lists in a message.
const (
	maxConflicts      = 4
	maxComponentNames = 10
)

// withStatus returns a copy of the policy with its new status.
func (r *Reconciler) withStatus(p *v1alpha1.ScalingPolicy, finding *policy.Finding) *v1alpha1.ScalingPolicy {
	updated, now := p.DeepCopy(), r.clock.Now()
	updated.Status.ObservedGeneration = p.Generation
	updated.Status.ClusterScalers = int32(finding.Reaches)
	if requestedAt, ok := fluxmeta.ReconcileAnnotationValue(p.Annotations); ok {
		updated.Status.LastHandledReconcileAt = requestedAt
	}
	condition := conditions.Is(v1alpha1.ReadyCondition, reasonAccepted, readyMessage(p, finding.Reaches))
	if reason, message := r.problem(p, finding, now); reason != "" {
		condition = conditions.Is(v1alpha1.StalledCondition, reason, message)
	}
	conditions.Set(updated, now, condition)
	return updated
}

func readyMessage(p *v1alpha1.ScalingPolicy, selected int) string {
	switch {
	case selected == 0 && p.Spec.Discovery != nil:
		return "spec.discovery has found no control plane yet; check its selectors, containers and groupByLabel, and this policy's events"
	case selected == 0 && p.Spec.Selector != nil:
		return "the selector matches no ClusterScaler, so the policy has no effect yet"
	case selected == 0:
		return "no ClusterScaler is in the scope of this policy yet"
	case selected == 1:
		return "applies to 1 ClusterScaler"
	}
	return fmt.Sprintf("applies to %d ClusterScalers", selected)
}

// problem returns the Stalled reason and message for a mistake in the policy. The reason is empty if there is none.
func (r *Reconciler) problem(p *v1alpha1.ScalingPolicy, finding *policy.Finding, now time.Time) (reason, message string) {
	reason, message = policy.Validate(p)
	conflicts := finding.Conflicts
	switch invalidWindow := r.calendar.PolicyProblems(p, now); {
	case invalidWindow != "" && reason != reasonBadSelector:
		return reasonBadWindow, invalidWindow
	case reason != "":
		return reason, message
	case len(finding.Unknown) > 0:
		return reasonUnknownComponent, unknownComponentMessage(finding)
	case len(conflicts) > maxConflicts:
		shown := strings.Join(conflicts[:maxConflicts], "; ")
		return reasonContradiction, fmt.Sprintf("%s; and %d more", shown, len(conflicts)-maxConflicts)
	case len(conflicts) > 0:
		return reasonContradiction, strings.Join(conflicts, "; ")
	}
	return "", ""
}

func unknownComponentMessage(finding *policy.Finding) string {
	known := finding.Known
	if len(known) > maxComponentNames {
		known = slices.Concat(known[:maxComponentNames], []string{"others"})
	}
	return fmt.Sprintf("spec.components refers to %q, which no selected ClusterScaler has; use one of: %s",
		strings.Join(finding.Unknown, ", "), strings.Join(known, ", "))
}
