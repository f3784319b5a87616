package profile

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/conditions"
	"github.com/metapilot/metapilot/recommender/estimator"
	"github.com/metapilot/metapilot/recommender/model"
)

// report writes the status if a recommendation, a condition or a statistic used for requests has changed, if a
// reconcile was requested, or if the periodic update is due. While the target is missing, only the conditions change.
// It runs for every profile in every pass, so it sends one patch instead of using conditions.Patch.
func (r *Recommender) report(ctx context.Context, p *v1alpha1.WorkloadProfile, t target, h *history) error {
	now := r.Clock.Now()
	after := p.DeepCopy()
	choice := r.chooseAlgorithm(p, t)
	var recs []containerRecommendation
	if t.fault.reason == "" {
		recs = t.withoutRemoved(h.recommend(now, p, choice))
	}
	setConditions(after, now, r.conditions(h, t, choice, recs)...)
	changed := !equality.Semantic.DeepEqual(after.Status.Conditions, p.Status.Conditions) ||
		after.Status.ObservedGeneration != p.Status.ObservedGeneration ||
		after.Status.LastHandledReconcileAt != p.Status.LastHandledReconcileAt || h.targetsChanged(recs) ||
		h.statisticsChanged(&p.Status, now, recs)
	if !changed && now.Sub(h.statusWritten) < jitter(p.UID, r.writeInterval(r.Options.Tell)) { // Tell is the status interval.
		return nil
	}
	after.Status.Sources = r.sourceStatuses(h)
	if t.fault.reason == "" {
		h.fillStatus(&after.Status, now, t, choice, recs)
	}
	err := r.Client.Status().Patch(ctx, after, client.MergeFrom(p), client.FieldOwner(Owner))
	if client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("writing the status of WorkloadProfile %s: %w", client.ObjectKeyFromObject(p), err)
	}
	h.statusWritten = now
	h.recordPublished(recs)
	return nil
}

// reportDuplicate stalls a profile whose workload already has an older one.
func (r *Recommender) reportDuplicate(ctx context.Context, p *v1alpha1.WorkloadProfile) error {
	message := fmt.Sprintf("an older WorkloadProfile already targets %s; delete one of the two", displayName(p.Spec.TargetRef))
	after := p.DeepCopy()
	setConditions(after, r.Clock.Now(), conditions.Is(v1alpha1.StalledCondition, "TargetTaken", message))
	return conditions.Patch(ctx, r.Client, p, after, Owner)
}

// setConditions also records the generation and the reconcile request that the conditions respond to.
func setConditions(p *v1alpha1.WorkloadProfile, now time.Time, desired ...metav1.Condition) {
	conditions.Set(p, now, desired...)
	p.Status.ObservedGeneration = p.Generation
	if request, pending := pendingRequest(p); pending {
		p.Status.LastHandledReconcileAt = request
	}
}

// algorithmChoice is the algorithm that applies to a profile.
type algorithmChoice struct {
	algorithm        estimator.Algorithm
	targetExceedance string
	unknownAlgorithm string // set if the requested algorithm does not exist and the default is used
}

func (r *Recommender) targetExceedance(p *v1alpha1.WorkloadProfile) string {
	return cmp.Or(p.Spec.TargetExceedance, p.Spec.PolicyTargetExceedance, r.Options.TargetExceedance, estimator.DefaultTargetExceedance)
}

func settingsFor(targetExceedance string) *estimator.Settings {
	s := estimator.SettingsFor(&v1alpha1.WorkloadProfileSpec{TargetExceedance: targetExceedance})
	return &s
}

func (r *Recommender) chooseAlgorithm(p *v1alpha1.WorkloadProfile, t target) algorithmChoice {
	exceedance := r.targetExceedance(p)
	name, origin := p.Spec.Algorithm, "spec.algorithm"
	if name == "" && t.object != nil {
		name = t.object.GetAnnotations()[v1alpha1.AlgorithmAnnotation]
		origin = fmt.Sprintf("the annotation %s of %s", v1alpha1.AlgorithmAnnotation, displayName(p.Spec.TargetRef))
	}
	fallback, _ := estimator.Named(r.Options.Algorithm)
	if name == "" {
		return algorithmChoice{algorithm: fallback, targetExceedance: exceedance}
	}
	if algorithm, ok := estimator.Named(name); ok {
		return algorithmChoice{algorithm: algorithm, targetExceedance: exceedance}
	}
	return algorithmChoice{fallback, exceedance, fmt.Sprintf("%s specifies unknown algorithm %q; use one of %s; "+
		"until then, %s is used and recommendations are not decreased",
		origin, name, strings.Join(estimator.Names(), ", "), fallback.Name)}
}

// conditions returns the conditions of a profile that is not a duplicate.
func (r *Recommender) conditions(h *history, t target, c algorithmChoice, recs []containerRecommendation) []metav1.Condition {
	ready := readiness(t, recs)
	return []metav1.Condition{
		conditionFor(v1alpha1.TargetFoundCondition, t.fault, "Found", "the workload exists"),
		conditionFor(v1alpha1.AlgorithmKnownCondition, fault{"UnknownAlgorithm", c.unknownAlgorithm}, "Known", "using algorithm "+c.algorithm.Name),
		conditionFor(v1alpha1.SourcesAnswerCondition, fault{"Faulty", r.sourceFaultMessage()}, "Answer", "all sources returned complete data"),
		checkpointCondition(h.checkpoint),
		ready,
		progress(ready),
	}
}

// conditionFor returns a false condition if the fault has a message, and otherwise a true one.
func conditionFor(kind string, f fault, reason, message string) metav1.Condition {
	if f.message != "" {
		return conditions.IsNot(kind, f.reason, f.message)
	}
	return conditions.Is(kind, reason, message)
}

func (r *Recommender) sourceFaultMessage() string {
	var all []string
	for _, s := range r.Sources {
		if f := r.sourceFaults[s.Name()]; f != "" {
			all = append(all, s.Name()+": "+f)
		}
	}
	return strings.Join(all, "; ")
}

func checkpointCondition(c checkpointState) metav1.Condition {
	switch {
	case c.fault.reason != "":
		return conditions.IsNot(v1alpha1.CheckpointSavedCondition, c.fault.reason, c.fault.message)
	case c.damage != "":
		return conditions.Is(v1alpha1.CheckpointSavedCondition, "DamagedCheckpoint", c.damage)
	case c.saved.IsZero():
		return conditions.IsNot(v1alpha1.CheckpointSavedCondition, "NotYet", "no checkpoint has been saved yet")
	}
	return conditions.Is(v1alpha1.CheckpointSavedCondition, "Saved", "the history is saved in a checkpoint")
}

func readiness(t target, recs []containerRecommendation) metav1.Condition {
	if t.fault.reason != "" {
		return conditions.IsNot(v1alpha1.ReadyCondition, t.fault.reason, t.fault.message)
	}
	var missing []string
	for _, rec := range recs {
		for resource, bounded := range rec.byResource {
			if bounded.Target == 0 {
				missing = append(missing, rec.container+" "+model.Resource(resource).String())
			}
		}
	}
	switch {
	case len(recs) == 0:
		return conditions.IsNot(v1alpha1.ReadyCondition, v1alpha1.NothingSeenReason, "no usage samples for its pods yet")
	case len(missing) > 0:
		return conditions.IsNot(v1alpha1.ReadyCondition, v1alpha1.NothingSeenReason, "no usage samples yet for "+
			strings.Join(missing, ", ")+"; CPU usage in the first minutes after a start may not count")
	}
	return conditions.Is(v1alpha1.ReadyCondition, "Recommends", "every container has a recommendation")
}

// progress returns the Stalled condition if a user must change the profile, and otherwise the Reconciling condition.
func progress(ready metav1.Condition) metav1.Condition {
	switch {
	case ready.Status == metav1.ConditionTrue:
		return conditions.IsNot(v1alpha1.ReconcilingCondition, ready.Reason, ready.Message)
	case ready.Reason == reasonUnknownKind, ready.Reason == reasonNoSelector:
		return conditions.Is(v1alpha1.StalledCondition, ready.Reason, ready.Message)
	}
	return conditions.Is(v1alpha1.ReconcilingCondition, ready.Reason, ready.Message)
}

func (r *Recommender) sourceStatuses(h *history) (all []v1alpha1.ProfileSource) {
	for _, s := range r.Sources {
		status := v1alpha1.ProfileSource{Name: s.Name(), Fault: r.sourceFaults[s.Name()]}
		if at := h.lastBySource[s.Name()]; !at.IsZero() {
			status.LastSample = timeOf(at)
		}
		all = append(all, status)
	}
	return all
}

func timeOf(at time.Time) *metav1.Time {
	return &metav1.Time{Time: at.Truncate(time.Second)}
}
