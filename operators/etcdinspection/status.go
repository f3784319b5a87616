package etcdinspection

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/conditions"
	"github.com/metapilot/metapilot/internal/etcd/etcdaccess"
	"github.com/metapilot/metapilot/internal/etcd/etcdinspect/check"
	"github.com/metapilot/metapilot/internal/format/render"
	"github.com/metapilot/metapilot/operators/internal/phase"
	"github.com/metapilot/metapilot/operators/internal/status"
)

// Reasons of the Ready condition.
const (
	// InspectedReason means that all checks ran.
	InspectedReason = "Inspected"
	// IncompleteReason means that some checks could not run. The inspection is ready nevertheless.
	IncompleteReason = "Incomplete"
	// SuspendedReason means that spec.suspend is set.
	SuspendedReason = "Suspended"
	// UnreachableReason means that no member responds.
	UnreachableReason = "Unreachable"
	// ClusterUnavailableReason means that the EtcdCluster or its credentials are missing, or that it is being restored.
	ClusterUnavailableReason = "ClusterUnavailable"
	// ClusterInvalidReason means that the EtcdCluster or its Secret must be corrected.
	ClusterInvalidReason = "ClusterInvalid"
)

// setNotRun marks all checks as Unknown, and drops the earlier results, which can no longer be confirmed. It returns
// the conditions to report, as does setResult.
func setNotRun(s *v1alpha1.EtcdInspectionStatus, checks []check.Check, cause error) []metav1.Condition {
	s.Severity, s.Checks, s.Findings, s.Resources = v1alpha1.SeverityUnknown, nil, nil, nil
	for _, c := range checks {
		s.Checks = append(s.Checks, v1alpha1.EtcdCheck{
			Name: c.Name, Result: v1alpha1.CheckUnknown, Message: "not checked: " + cause.Error(),
		})
	}
	if errors.Is(cause, etcdaccess.ErrInvalid) {
		return phase.Stall(ClusterInvalidReason, cause.Error()).Conditions()
	}
	return phase.Wait(ClusterUnavailableReason, cause.Error()).Conditions()
}

func setResult(s *v1alpha1.EtcdInspectionStatus, report check.Report, d *check.Data, scanned time.Time) []metav1.Condition {
	s.Severity, s.Checks, s.Findings, s.Resources = report.Severity, report.Checks, report.Findings, report.Resources
	s.LastInspectionTime, s.LastScanTime = &metav1.Time{Time: d.Now}, nil
	if !scanned.IsZero() {
		s.LastScanTime = &metav1.Time{Time: scanned}
	}
	if len(d.Members) > 0 && !slices.ContainsFunc(d.Members, func(m check.Member) bool { return m.Error == "" }) {
		return phase.Wait(UnreachableReason,
			render.Sanitize(fmt.Sprintf("no member responds; %s: %s", d.Members[0].Name, d.Members[0].Error))).Conditions()
	}
	reason, message := InspectedReason, render.Count(len(s.Findings), "finding")
	if failed := check.WithResult(s.Checks, v1alpha1.CheckFailed); len(failed) > 0 {
		message += "; failed: " + strings.Join(failed, ", ")
	}
	if unknown := check.WithResult(s.Checks, v1alpha1.CheckUnknown); len(unknown) > 0 {
		reason, message = IncompleteReason, message+"; could not run: "+strings.Join(unknown, ", ")
	}
	return phase.Succeed(reason, message).Conditions()
}

func isReady(ei *v1alpha1.EtcdInspection) bool {
	return apimeta.IsStatusConditionTrue(ei.Status.Conditions, v1alpha1.ReadyCondition)
}

// report writes the status, the metrics and the events. The optimistic lock keeps a stale cache from repeating events.
func (r *Reconciler) report(ctx context.Context, before, ei *v1alpha1.EtcdInspection, outcome ...metav1.Condition) error {
	conditions.Set(ei, r.Clock.Now(), outcome...)
	ei.Status.ObservedGeneration = ei.Generation
	status.MarkRequestHandled(ei, &ei.Status.LastHandledReconcileAt)
	recordMetrics(ei)
	written, err := status.Write(ctx, r.Client, before, ei)
	if written {
		r.emitEvents(before, ei)
	}
	return client.IgnoreNotFound(err)
}

// emitEvents emits at most one event for each check: for its most severe new finding, or when it passes again. The
// action is the name of the check, which keeps the recorder from merging the events of different checks.
func (r *Reconciler) emitEvents(before, ei *v1alpha1.EtcdInspection) {
	failedBefore := check.WithResult(before.Status.Checks, v1alpha1.CheckFailed)
	for _, c := range ei.Status.Checks {
		i := slices.IndexFunc(ei.Status.Findings, func(f v1alpha1.EtcdFinding) bool {
			old := check.Find(before.Status.Findings, f)
			return f.Check == c.Name && f.Severity != v1alpha1.SeverityInfo &&
				(old == nil || check.CompareSeverity(f.Severity, old.Severity) > 0)
		})
		if i >= 0 {
			f := ei.Status.Findings[i]
			r.event(ei, corev1.EventTypeWarning, f.Severity+"Finding", c.Name,
				fmt.Sprintf("%s: %s; remedy: %s", strings.TrimSpace(c.Name+" "+f.Subject), f.Message, f.Remedy))
		} else if c.Result == v1alpha1.CheckPassed && slices.Contains(failedBefore, c.Name) {
			r.event(ei, corev1.EventTypeNormal, "CheckPassed", c.Name, "the "+c.Name+" check passes again")
		}
	}
	if ready := apimeta.FindStatusCondition(ei.Status.Conditions, v1alpha1.ReadyCondition); isReady(before) && !isReady(ei) {
		r.event(ei, corev1.EventTypeWarning, ready.Reason, "Inspect", ready.Message)
	}
}

func (r *Reconciler) event(ei *v1alpha1.EtcdInspection, eventType, reason, action, message string) {
	r.Recorder.Eventf(ei, nil, eventType, reason, action, "%s", conditions.EventNote(message))
}
