package profile

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	vpav1 "k8s.io/autoscaler/vertical-pod-autoscaler/pkg/apis/autoscaling.k8s.io/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/controller/shard"
	"github.com/metapilot/metapilot/recommender/estimator"
	"github.com/metapilot/metapilot/recommender/model"
)

const (
	// RecommenderName selects this recommender in a VerticalPodAutoscaler's spec.recommenders.
	RecommenderName = "metapilot"
	// checkpointVersion is model.SupportedCheckpointVersion of VPA v1.7.3.
	checkpointVersion = "v3"
	vpaKind           = "VerticalPodAutoscaler"
)

// listVPAs returns the VerticalPodAutoscalers that select this recommender, by targetKey. Their CRD is optional.
func (r *Recommender) listVPAs(ctx context.Context) (map[string][]*vpav1.VerticalPodAutoscaler, error) {
	ctx, cancel := context.WithTimeout(ctx, apiTimeout) // The cache blocks while they cannot be listed.
	defer cancel()
	var list vpav1.VerticalPodAutoscalerList
	err := r.Client.List(ctx, &list, client.UnsafeDisableDeepCopy)
	if apimeta.IsNoMatchError(err) {
		return nil, nil
	}
	ours := map[string][]*vpav1.VerticalPodAutoscaler{}
	for i := range list.Items {
		v := &list.Items[i]
		if v.Spec.TargetRef == nil || !v.DeletionTimestamp.IsZero() || !selectsMetapilot(v) {
			continue
		}
		key := targetKey(v.Namespace, targetOf(v))
		ours[key] = append(ours[key], v)
	}
	return ours, err
}

func selectsMetapilot(v *vpav1.VerticalPodAutoscaler) bool {
	return len(v.Spec.Recommenders) > 0 && v.Spec.Recommenders[0] != nil && v.Spec.Recommenders[0].Name == RecommenderName
}

func targetOf(v *vpav1.VerticalPodAutoscaler) v1alpha1.ProfileTarget {
	ref := v.Spec.TargetRef
	return v1alpha1.ProfileTarget{APIVersion: cmp.Or(ref.APIVersion, "apps/v1"), Kind: ref.Kind, Name: ref.Name}
}

// targetKey identifies a workload.
func targetKey(namespace string, ref v1alpha1.ProfileTarget) string {
	return fmt.Sprint(namespace, " ", ref.APIVersion, " ", ref.Kind, " ", ref.Name)
}

// createVPAProfiles creates a profile for each VerticalPodAutoscaler target that has none.
func (r *Recommender) createVPAProfiles(
	ctx context.Context, vpas map[string][]*vpav1.VerticalPodAutoscaler, profiles []*v1alpha1.WorkloadProfile,
) (errs error) {
	has := map[string]bool{}
	for _, p := range profiles {
		has[targetKey(p.Namespace, p.Spec.TargetRef)] = true
	}
	for key, all := range vpas {
		if has[key] {
			continue
		}
		v := all[0]
		leave, ok := shard.From(ctx).Enter(ctx, tenantOfWorkload(ctx, r.Client, v.Namespace, targetOf(v)))
		if !ok {
			continue
		}
		err := r.Client.Create(ctx, &v1alpha1.WorkloadProfile{
			Name: NameFor(v.Spec.TargetRef.Kind, v.Spec.TargetRef.Name), Namespace: v.Namespace, Labels: map[string]string{managedBy: Owner},
			OwnerReferences: []metav1.OwnerReference{{APIVersion: vpav1.SchemeGroupVersion.String(), Kind: vpaKind, Name: v.Name, UID: v.UID}},
			Spec:            v1alpha1.WorkloadProfileSpec{TargetRef: targetOf(v)},
		}, client.FieldOwner(Owner))
		leave()
		errs = errors.Join(errs, client.IgnoreAlreadyExists(err))
	}
	return errs
}

// inheritVPATargets treats the previous recommender's targets as published, so that a short history cannot lower them.
func (h *history) inheritVPATargets(p *v1alpha1.WorkloadProfile, v *vpav1.VerticalPodAutoscaler) {
	if v.Status.Recommendation == nil {
		return
	}
	if h.published == nil {
		h.published = targetsFromStatus(&p.Status)
	}
	for _, entry := range v.Status.Recommendation.ContainerRecommendations {
		before := h.published[entry.ContainerName]
		for r := range model.Resources {
			if q, found := entry.Target[corev1.ResourceName(r.String())]; found && before[r] == 0 {
				before[r] = fromQuantity(r, &q)
			}
		}
		h.published[entry.ContainerName] = before
	}
}

// updateVPA writes a VerticalPodAutoscaler's status and, if they are due, its checkpoints.
func (r *Recommender) updateVPA(ctx context.Context, v *vpav1.VerticalPodAutoscaler, t target, h *history, recs []containerRecommendation) error {
	now := r.Clock.Now()
	after := v.DeepCopy()
	after.Status.ObservedGeneration = &v.Generation
	if rec := vpaRecommendation(v, recs); t.fault.reason == "" && rec != nil {
		after.Status.Recommendation = rec // Otherwise keep the previous one.
	}
	for _, c := range vpaConditions(t, after.Status.Recommendation) {
		c.ObservedGeneration = v.Generation
		setCondition(&after.Status, c, now)
	}
	var errs error
	if !equality.Semantic.DeepEqual(after.Status, v.Status) {
		errs = client.IgnoreNotFound(r.Client.Status().Patch(ctx, after, client.MergeFrom(v), client.FieldOwner(Owner)))
	}
	if len(recs) > 0 && now.Sub(h.vpaCheckpointed[v.UID]) >= jitter(v.UID, r.writeInterval(r.Options.Save)) {
		h.vpaCheckpointed[v.UID] = now
		errs = errors.Join(errs, r.writeVPACheckpoints(ctx, v, h, now))
	}
	return errs
}

// vpaRecommendation applies the autoscaler's resource policy to the recommendations. It returns nil if nothing remains.
func vpaRecommendation(v *vpav1.VerticalPodAutoscaler, recs []containerRecommendation) *vpav1.RecommendedPodResources {
	all := &vpav1.RecommendedPodResources{}
	for _, rec := range recs {
		policy := policyFor(v.Spec.ResourcePolicy, rec.container)
		if policy.Mode != nil && *policy.Mode == vpav1.ContainerScalingModeOff {
			continue
		}
		entry := vpav1.RecommendedContainerResources{
			ContainerName: rec.container, Target: corev1.ResourceList{}, LowerBound: corev1.ResourceList{},
			UpperBound: corev1.ResourceList{}, UncappedTarget: corev1.ResourceList{},
		}
		for r, bounded := range rec.byResource {
			setVPAResource(&entry, policy, model.Resource(r), bounded)
		}
		if len(entry.Target) > 0 {
			all.ContainerRecommendations = append(all.ContainerRecommendations, entry)
		}
	}
	if len(all.ContainerRecommendations) == 0 {
		return nil
	}
	return all
}

func setVPAResource(
	entry *vpav1.RecommendedContainerResources, policy vpav1.ContainerResourcePolicy, r model.Resource, bounded estimator.BoundedRecommendation,
) {
	name := corev1.ResourceName(r.String())
	if bounded.Target == 0 || policy.ControlledResources != nil && !slices.Contains(*policy.ControlledResources, name) {
		return
	}
	minAllowed, maxAllowed := policy.MinAllowed[name], policy.MaxAllowed[name]
	clamp := func(n float64) float64 {
		n = max(n, fromQuantity(r, &minAllowed))
		if highest := fromQuantity(r, &maxAllowed); highest > 0 {
			n = min(n, highest)
		}
		return n
	}
	entry.Target[name], entry.LowerBound[name] = *toQuantity(r, clamp(bounded.Target)), *toQuantity(r, clamp(bounded.Lower))
	entry.UpperBound[name], entry.UncappedTarget[name] = *toQuantity(r, clamp(bounded.Upper)), *toQuantity(r, bounded.Uncapped)
}

// policyFor returns the container's own policy, or else the one named "*".
func policyFor(p *vpav1.PodResourcePolicy, container string) (found vpav1.ContainerResourcePolicy) {
	if p == nil {
		return found
	}
	for _, c := range p.ContainerPolicies {
		if c.ContainerName == container {
			return c
		}
		if c.ContainerName == vpav1.DefaultContainerResourcePolicy {
			found = c
		}
	}
	return found
}

func vpaConditions(t target, rec *vpav1.RecommendedPodResources) []vpav1.VerticalPodAutoscalerCondition {
	provided := vpav1.VerticalPodAutoscalerCondition{Type: vpav1.RecommendationProvided, Status: corev1.ConditionTrue}
	if rec == nil {
		provided.Status, provided.Reason, provided.Message = corev1.ConditionFalse, "NothingSeen", "no usage samples for its pods yet"
	}
	unsupported := vpav1.VerticalPodAutoscalerCondition{Type: vpav1.ConfigUnsupported, Status: corev1.ConditionFalse}
	if t.fault.reason != "" {
		unsupported.Status, unsupported.Reason, unsupported.Message = corev1.ConditionTrue, t.fault.reason, t.fault.message
	}
	noPods := vpav1.VerticalPodAutoscalerCondition{Type: vpav1.NoPodsMatched, Status: corev1.ConditionFalse}
	if t.fault.reason == "" && len(t.pods) == 0 {
		noPods.Status, noPods.Reason, noPods.Message = corev1.ConditionTrue, "NoPodsMatched", "the target has no pods"
	}
	return []vpav1.VerticalPodAutoscalerCondition{provided, unsupported, noPods}
}

func setCondition(s *vpav1.VerticalPodAutoscalerStatus, c vpav1.VerticalPodAutoscalerCondition, now time.Time) {
	i := slices.IndexFunc(s.Conditions, func(entry vpav1.VerticalPodAutoscalerCondition) bool { return entry.Type == c.Type })
	c.LastTransitionTime = metav1.NewTime(now.Truncate(time.Second))
	if i < 0 {
		s.Conditions = append(s.Conditions, c)
		return
	}
	if s.Conditions[i].Status == c.Status {
		c.LastTransitionTime = s.Conditions[i].LastTransitionTime
	}
	s.Conditions[i] = c
}

// writeVPACheckpoints saves the history in VPA's format, so that users can switch back to VPA's recommender.
func (r *Recommender) writeVPACheckpoints(ctx context.Context, v *vpav1.VerticalPodAutoscaler, h *history, now time.Time) (errs error) {
	for _, name := range h.names() {
		o := vpaCheckpoint(v, name, h.containers[name], now)
		stored := &vpav1.VerticalPodAutoscalerCheckpoint{}
		err := r.Live.Get(ctx, client.ObjectKeyFromObject(o), stored)
		switch {
		case apierrors.IsNotFound(err):
			err = r.Client.Create(ctx, o, client.FieldOwner(Owner))
		case err == nil && stored.Status.TotalSamplesCount > o.Status.TotalSamplesCount:
			continue // Keep VPA's longer history.
		case err == nil:
			o.ResourceVersion = stored.ResourceVersion
			err = r.Client.Update(ctx, o, client.FieldOwner(Owner))
		}
		errs = errors.Join(errs, err)
	}
	return errs
}

func vpaCheckpoint(
	v *vpav1.VerticalPodAutoscaler, container string, c *model.Container, now time.Time,
) *vpav1.VerticalPodAutoscalerCheckpoint {
	cpu, memory := c.Usage(model.CPU), c.Usage(model.Memory)
	return &vpav1.VerticalPodAutoscalerCheckpoint{
		Name: v.Name + "-" + container, Namespace: v.Namespace,
		Spec: vpav1.VerticalPodAutoscalerCheckpointSpec{VPAObjectName: v.Name, ContainerName: container},
		Status: vpav1.VerticalPodAutoscalerCheckpointStatus{
			LastUpdateTime: metav1.NewTime(now), Version: checkpointVersion, CPUHistogram: cpu.Histogram(), MemoryHistogram: memory.Histogram(),
			FirstSampleStart: metav1.Unix(cpu.First(), 0), LastSampleStart: metav1.Unix(cpu.End(), 0), TotalSamplesCount: cpu.Samples(),
		},
	}
}
