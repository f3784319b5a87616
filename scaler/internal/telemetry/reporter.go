// Package telemetry emits the Kubernetes events and Prometheus metrics about decisions and their outcomes.
package telemetry

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	corev1 "k8s.io/api/core/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/events"
	"k8s.io/utils/lru"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/conditions"
	"github.com/metapilot/metapilot/scaler/model"
)

const (
	// A recurring cause gets one event per causeEventInterval. The last maxRememberedCauses are tracked.
	causeEventInterval  = time.Hour
	maxRememberedCauses = 10_000
)

// Reporter emits events and updates metrics. It is safe for concurrent use.
type Reporter struct {
	recorder   events.EventRecorder
	causeTimes *lru.Cache // causeKey -> time of its last event
}

type causeKey struct {
	scaler           types.UID
	component, cause string
}

// NewReporter returns a Reporter.
func NewReporter(recorder events.EventRecorder) *Reporter {
	return &Reporter{recorder: recorder, causeTimes: lru.New(maxRememberedCauses)}
}

// Subject is what events are attached to.
type Subject struct {
	Scaler *v1alpha1.ClusterScaler
	Tenant *v1alpha1.TenantCluster // nil for plain workloads
}

// Decision reports a decision that has been recorded.
func (r *Reporter) Decision(s Subject, p *model.Plan, rec *v1alpha1.ScalingRecord) {
	component := rec.Spec.Component
	decisions.WithLabelValues(component, string(p.Decision), strconv.FormatBool(p.DryRun)).Inc()
	eventType, reason := corev1.EventTypeNormal, "Scaled"+string(p.Decision)
	switch {
	case p.Decision == model.Follow: // happens daily, so an event would be noise
		return
	case p.Decision == model.Hold:
		eventType, reason = corev1.EventTypeWarning, "Held"
		if p.Held != nil {
			blockedChanges.WithLabelValues(component, p.Held.Guard).Inc()
		}
	case p.DryRun:
		reason = "DryRun"
	}
	r.emit(s, rec, eventType, reason, "Scale", component+": "+rec.Spec.Reason)
}

// ApplyFailed reports that a recorded decision could not be executed.
func (r *Reporter) ApplyFailed(s Subject, rec *v1alpha1.ScalingRecord, err error) {
	r.warn(s, rec, "ScaleFailed", err.Error())
}

// RecordChanged reports that a record is about to get a new status.
func (r *Reporter) RecordChanged(s Subject, rec *v1alpha1.ScalingRecord, next *v1alpha1.ScalingRecordStatus) {
	if next.Phase == v1alpha1.PhaseEffective {
		observeReaction(rec, "effect", next.SignalToEffectMilliseconds)
	}
	bad := []v1alpha1.RecordPhase{v1alpha1.PhaseEscalated, v1alpha1.PhaseDegraded, v1alpha1.PhaseRegretted}
	if next.Phase != rec.Status.Phase && slices.Contains(bad, next.Phase) {
		r.warn(s, rec, string(next.Phase), next.Message)
	}
}

// RecordApplied reports the latency of a decision that has just been executed.
func (r *Reporter) RecordApplied(rec *v1alpha1.ScalingRecord, applied *v1alpha1.ScalingRecordStatus) {
	observeReaction(rec, "decision", applied.SignalToDecisionMilliseconds)
}

// StatusChanged reports what is new in a status that has just replaced that of the subject's ClusterScaler.
func (r *Reporter) StatusChanged(s Subject, next *v1alpha1.ClusterScalerStatus, now time.Time) {
	r.nodesFitChanged(s, next)
	for i := range next.Components {
		c := &next.Components[i]
		var old v1alpha1.ScaledComponent
		for _, candidate := range s.Scaler.Status.Components {
			if candidate.Name == c.Name && candidate.TargetUID == c.TargetUID {
				old = candidate
			}
		}
		countNewKills(&old, c)
		r.newCauses(s, &old, c, now)
		for _, b := range c.Boosts {
			if !b.DryRun && !slices.ContainsFunc(old.Boosts, func(before v1alpha1.Boost) bool { return before.UID == b.UID }) {
				r.emit(s, nil, corev1.EventTypeNormal, "Boosted", "Scale",
					fmt.Sprintf("%s: temporary CPU request of %s: %s", c.Name, &b.CPU, b.Reason))
			}
		}
	}
}

// nodesFitChanged emits an event when a size stops fitting the nodes, and when it fits again.
func (r *Reporter) nodesFitChanged(s Subject, next *v1alpha1.ClusterScalerStatus) {
	c := apimeta.FindStatusCondition(next.Conditions, v1alpha1.NodesFitCondition)
	wasFalse := apimeta.IsStatusConditionFalse(s.Scaler.Status.Conditions, v1alpha1.NodesFitCondition)
	switch {
	case c == nil:
	case c.Status == metav1.ConditionFalse && !wasFalse:
		r.emit(s, nil, corev1.EventTypeWarning, c.Reason, "Place", c.Message)
	case c.Status == metav1.ConditionTrue && wasFalse:
		r.emit(s, nil, corev1.EventTypeNormal, "NodesFit", "Place", c.Message)
	}
}

func (r *Reporter) newCauses(s Subject, old, next *v1alpha1.ScaledComponent, now time.Time) {
	for _, cause := range next.Causes {
		if slices.ContainsFunc(old.Causes, func(c v1alpha1.Cause) bool { return c.Type == cause.Type }) {
			continue
		}
		key := causeKey{s.Scaler.UID, next.Name, cause.Type}
		if last, found := r.causeTimes.Get(key); found && now.Sub(last.(time.Time)) < causeEventInterval {
			continue
		}
		r.causeTimes.Add(key, now)
		eventType := corev1.EventTypeWarning
		if cause.Mends { // scaling resolves it
			eventType = corev1.EventTypeNormal
		}
		r.emit(s, nil, eventType, cause.Type, "Scale", next.Name+": "+cause.Says+". Remedy: "+cause.Helps)
	}
}

func (r *Reporter) warn(s Subject, rec *v1alpha1.ScalingRecord, reason, message string) {
	note := fmt.Sprintf("%s: %s (%s)", rec.Spec.Component, message, rec.Spec.Reason)
	r.emit(s, rec, corev1.EventTypeWarning, reason, "Scale", note)
}

func (r *Reporter) emit(s Subject, related runtime.Object, eventType, reason, action, note string) {
	note = conditions.EventNote(note)
	r.recorder.Eventf(s.Scaler, related, eventType, reason, action, "%s", note)
	if s.Tenant != nil {
		r.recorder.Eventf(s.Tenant, related, eventType, reason, action, "%s", note)
	}
}
