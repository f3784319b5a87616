package etcdcluster

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/conditions"
	"github.com/metapilot/metapilot/operators/etcdcluster/plan"
	"github.com/metapilot/metapilot/operators/internal/status"
)

// driftInterval is the least time between status writes if only the revision or database sizes changed slightly.
const driftInterval = 10 * time.Minute

// report stores the status. It returns a conflict if the plan was made for an outdated EtcdCluster, which may have been
// locked, paused or restored since.
func (s *session) report(ctx context.Context, p plan.Plan) error {
	before, after := s.cluster, s.withStatus(p)
	recordMetrics(after, s.target.Tenant, p) // An outage has to raise its alert also if the status cannot be written.
	var err error
	if after.Status.Features, err = s.features(ctx); err != nil {
		return err
	}
	switch {
	case s.needsWrite(after.Status):
		if _, err = status.Write(ctx, s.Client, before, after); err == nil {
			s.state.statusWritten = s.Clock.Now()
			s.emitEvents(before, after)
		}
	case len(p.Actions)+len(p.Expansions) > 0:
		err = s.checkCurrent(ctx)
	}
	return err
}

func (s *session) withStatus(p plan.Plan) *v1alpha1.EtcdCluster {
	ec := s.cluster.DeepCopy()
	ec.Status = p.Status
	conditions.Set(ec, s.Clock.Now(), p.Conditions...)
	if p.ApplyingSpec && ec.Status.ObservedGeneration > 0 && apimeta.IsStatusConditionTrue(ec.Status.Conditions, v1alpha1.ReadyCondition) {
		// A serving cluster stays Ready, so the generation advances only when the change is complete.
		conditions.KeepReadyGeneration(ec, ec.Status.ObservedGeneration)
	} else {
		ec.Status.ObservedGeneration = ec.Generation
	}
	status.MarkRequestHandled(ec, &ec.Status.LastHandledReconcileAt)
	return ec
}

func (s *session) needsWrite(status v1alpha1.EtcdClusterStatus) bool {
	stored := s.cluster.Status
	if s.Clock.Since(s.state.statusWritten) < driftInterval {
		status = plan.WithoutDrift(stored, status)
	}
	// The workload's controller may keep the conditions in another order.
	byType := func(a, b metav1.Condition) int { return strings.Compare(a.Type, b.Type) }
	stored.Conditions = slices.SortedFunc(slices.Values(stored.Conditions), byType)
	status.Conditions = slices.SortedFunc(slices.Values(status.Conditions), byType)
	return !equality.Semantic.DeepEqual(stored, status)
}

func (s *session) checkCurrent(ctx context.Context) error {
	current := &v1alpha1.EtcdCluster{}
	if err := s.Direct.Get(ctx, client.ObjectKeyFromObject(s.cluster), current); err != nil {
		return err
	}
	if !status.SameInputs(s.cluster, current) {
		return apierrors.NewConflict(schema.GroupResource{Resource: "etcdclusters"}, current.Name, errors.New("the cache is stale"))
	}
	return nil
}

func (s *session) emitEvents(before, after *v1alpha1.EtcdCluster) {
	for _, c := range after.Status.Conditions {
		previous := apimeta.FindStatusCondition(before.Status.Conditions, c.Type)
		if previous != nil && previous.Status == c.Status && previous.Reason == c.Reason {
			continue
		}
		if eventType := eventTypeOf(previous, c); eventType != "" {
			s.Recorder.Eventf(after, nil, eventType, c.Reason, c.Type, "%s", conditions.EventNote(c.Message))
		}
	}
}

// eventTypeOf returns the type of the event for a changed condition, or nothing if the change needs none.
func eventTypeOf(previous *metav1.Condition, c metav1.Condition) string {
	warnings := []string{plan.SharedNodeReason, plan.SharedZoneReason, plan.ExpansionRefusedReason}
	switch {
	case c.Type == v1alpha1.StalledCondition, slices.Contains(warnings, c.Reason):
		return corev1.EventTypeWarning
	case c.Type != v1alpha1.ReadyCondition:
		return ""
	case c.Status == metav1.ConditionTrue:
		return corev1.EventTypeNormal
	case previous != nil && previous.Status == metav1.ConditionTrue && previous.Reason != v1alpha1.HibernatedReason:
		return corev1.EventTypeWarning
	}
	return ""
}

// eventNote names the subject of an action, and the step that it was part of.
func eventNote(p plan.Plan, action plan.Action) string {
	step := apimeta.FindStatusCondition(p.Conditions, v1alpha1.ReconcilingCondition)
	if step == nil || action.Operation == plan.ExpandClaim {
		return action.Name
	}
	message, _, _ := strings.Cut(step.Message, plan.LastErrorPrefix)
	return conditions.EventNote(action.Name + ": " + message)
}
