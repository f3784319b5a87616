package profile

import (
	"context"
	"fmt"
	"strings"

	autoscalingv1 "k8s.io/api/autoscaling/v1"
	batchv1 "k8s.io/api/batch/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// Reasons for which a profile is Stalled.
const (
	reasonUnknownKind = "UnknownKind"
	reasonNoSelector  = "NoSelector"
)

// otherWorkload reads a target whose kind is not cached: a Job, a CronJob, or any kind with a scale subresource.
func (r *Recommender) otherWorkload(ctx context.Context, key client.ObjectKey, ref v1alpha1.ProfileTarget) (target, error) {
	version, err := schema.ParseGroupVersion(ref.APIVersion)
	if err != nil {
		return target{}, &apimeta.NoKindMatchError{GroupKind: schema.GroupKind{Kind: ref.Kind}}
	}
	switch kind := version.WithKind(ref.Kind); kind {
	case batchv1.SchemeGroupVersion.WithKind("Job"):
		job := &batchv1.Job{}
		if err := r.Live.Get(ctx, key, job); err != nil {
			return target{}, err
		}
		selector, err := metav1.LabelSelectorAsSelector(job.Spec.Selector)
		return target{object: job, selector: selector}, err
	case batchv1.SchemeGroupVersion.WithKind("CronJob"):
		cronJob := &batchv1.CronJob{}
		if err := r.Live.Get(ctx, key, cronJob); err != nil {
			return target{}, err
		}
		return target{object: cronJob, selector: labels.SelectorFromSet(cronJob.Spec.JobTemplate.Spec.Template.Labels)}, nil
	default:
		return r.scalable(ctx, key, kind)
	}
}

// scalable reads a target through its scale subresource. The object itself is needed only for its annotations, so
// permission to read it is optional.
func (r *Recommender) scalable(ctx context.Context, key client.ObjectKey, kind schema.GroupVersionKind) (target, error) {
	object := &unstructured.Unstructured{}
	object.SetGroupVersionKind(kind)
	object.SetNamespace(key.Namespace)
	object.SetName(key.Name)
	err := r.Live.Get(ctx, key, object)
	if err != nil && !apierrors.IsForbidden(err) {
		return target{}, err
	}
	exists := err == nil

	// The client requires the subresource of an unstructured object to be unstructured too.
	scale := &unstructured.Unstructured{}
	scale.SetGroupVersionKind(autoscalingv1.SchemeGroupVersion.WithKind("Scale"))
	switch err := r.Client.SubResource("scale").Get(ctx, object, scale); {
	case apierrors.IsNotFound(err) && exists:
		message := fmt.Sprintf("kind %s has no scale subresource; target the workload that runs its pods", kind.Kind)
		return target{fault: fault{reasonUnknownKind, message}}, nil
	case err != nil:
		return target{}, err
	}
	object.SetUID(scale.GetUID())

	text, _, _ := unstructured.NestedString(scale.Object, "status", "selector")
	selector, err := labels.Parse(text)
	if err != nil || selector.Empty() {
		message := fmt.Sprintf("the scale subresource of %s %s has no valid pod selector (status.selector is %q); "+
			"its CRD must set labelSelectorPath, and its controller must fill that field", kind.Kind, key.Name, text)
		return target{fault: fault{reasonNoSelector, message}}, nil
	}
	return target{object: object, selector: selector}, nil
}

// startedBy reports whether owner is a Job of the CronJob. Those are named after it and their scheduled time.
func startedBy(cronJob *batchv1.CronJob, owner *metav1.OwnerReference) bool {
	if owner == nil || owner.Kind != "Job" {
		return false
	}
	scheduled, ok := strings.CutPrefix(owner.Name, cronJob.Name+"-")
	return ok && strings.Trim(scheduled, "0123456789") == ""
}
