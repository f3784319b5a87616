package scaler

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	autoscalingv2 "k8s.io/api/autoscaling/v2"
	corev1 "k8s.io/api/core/v1"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/builder"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/handler"
	"sigs.k8s.io/controller-runtime/pkg/predicate"
	"sigs.k8s.io/controller-runtime/pkg/reconcile"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/actuator"
	"github.com/metapilot/metapilot/scaler/internal/admission"
	"github.com/metapilot/metapilot/scaler/internal/hpa"
	"github.com/metapilot/metapilot/scaler/model"
	"github.com/metapilot/metapilot/scaler/plan"
)

// watchConstraints reconciles a ClusterScaler when a quota, LimitRange or autoscaler of its pods' namespace changes.
func (r *Reconciler) watchConstraints(b *builder.Builder) {
	for _, kind := range []client.Object{&corev1.ResourceQuota{}, &corev1.LimitRange{}} {
		b.Watches(kind, handler.EnqueueRequestsFromMapFunc(r.scalersOfNamespace), builder.WithPredicates(admission.Changed))
	}
	b.Watches(&autoscalingv2.HorizontalPodAutoscaler{}, handler.EnqueueRequestsFromMapFunc(r.scalersOfWorkload),
		builder.WithPredicates(predicate.Funcs{UpdateFunc: hpa.Changed}))
}

// scalersOfNamespace returns the ClusterScalers of the plain workloads and of the tenant in an object's namespace.
func (r *Reconciler) scalersOfNamespace(ctx context.Context, o client.Object) []reconcile.Request {
	all := r.scalersOfWorkload(ctx, o)
	var pods corev1.PodList
	err := r.Client.List(ctx, &pods, client.InNamespace(o.GetNamespace()), client.HasLabels{v1alpha1.TenantLabel}, client.Limit(1))
	if err != nil {
		ctrl.LoggerFrom(ctx).Error(err, "Reading pods from the cache failed")
	}
	for i := range pods.Items {
		all = append(all, r.scalersOfPart(ctx, &pods.Items[i])...)
	}
	return all
}

// findAutoscalers adds the HorizontalPodAutoscalers of plain workloads to their views.
func findAutoscalers(ctx context.Context, cache client.Reader, views []view) error {
	if len(views) == 0 || views[0].component.workload == nil {
		return nil
	}
	var list autoscalingv2.HorizontalPodAutoscalerList
	if err := cache.List(ctx, &list, client.InNamespace(views[0].component.home), client.UnsafeDisableDeepCopy); err != nil {
		return err
	}
	for i := range views {
		c := views[i].component
		views[i].observed.HPA = hpa.Find(list.Items, c.kind, c.name, c.container)
	}
	return nil
}

// constrain adds the namespace's constraints to views[i] and reports whether there are any. It skips a component
// whose plan cannot depend on them, as most in a large fleet. The views before it count with their planned sizes.
func constrain(ctx context.Context, cache client.Reader, views []view, i int) (bool, error) {
	v := &views[i]
	if v.plan.Decision == model.Stay && v.observed.Live() >= v.observed.Replicas {
		return false, nil
	}
	namespace, err := admission.Read(ctx, cache, v.component.home)
	if err != nil {
		return false, err
	}
	components := make([]admission.Component, len(views))
	for j := range views {
		if components[j] = views[j].admitted(); j < i && views[j].plan.Acts() {
			components[j].Size = views[j].plan.To
		}
	}
	known := namespace.For(components, i)
	known.Refusals = v.observed.Admission.Refusals
	v.observed.Admission = known
	return len(known.Constraints) > 0, nil
}

// admitted returns the component as package admission takes it.
func (v *view) admitted() admission.Component {
	c := v.component
	a := admission.Component{Container: c.container, Size: v.observed.Size, Replicas: c.replicas, Pods: c.pods}
	if c.workload == nil {
		a.Surge = c.kind == "Deployment" // the master-operator rolls with maxSurge 1 and maxUnavailable 0
		return a
	}
	a.Template = &actuator.Template(c.workload).Spec
	if d, ok := c.workload.(*appsv1.Deployment); ok {
		a.Surge = admission.NeedsSurge(d, c.replicas)
	}
	return a
}

// maxPreflights bounds the dry runs of one reconcile: both resources, memory alone, its limit alone, and one more.
const maxPreflights = 4

// preflight asks the API server whether it admits the size planned for a plain workload, and decides again as long as
// it does not. So webhooks, which no cache can predict, refuse a dry run and not the replacement of a pod.
func (r *Reconciler) preflight(ctx context.Context, cs *v1alpha1.ClusterScaler, v *view) error {
	c, o := v.component, &v.observed
	for range maxPreflights {
		if c.workload == nil || !v.plan.Acts() || v.plan.Decision == model.Revert && v.plan.Source != model.SourceRestore {
			return nil
		}
		refused, err := r.workload().Preflight(ctx, c.workload, c.container, c.pods, plan.ResourcesOf(v.plan.To))
		if err != nil { // quotas and LimitRanges are accounted for, and no pod is deleted without a check of its own
			ctrl.LoggerFrom(ctx).Error(err, "Dry run failed, writing the size unchecked", "component", c.name)
		}
		if refused == nil {
			return nil
		}
		refusal := model.NewRefusal(v.plan.From, v.plan.To, refused.Message, o.Now)
		refusal.Granted = requirements(&refused.Granted)
		o.Admission.Refusals = append(o.Admission.Refusals, refusal)
		r.refusals.Add(c.uid, refusal, o.Now)
		r.ledger.release(keyOf(cs, v), v)
		v.plan = plan.Decide(o, &v.policy)
		r.ledger.spend(keyOf(cs, v), v)
		v.would = v.rehearse()
	}
	if !v.plan.Acts() {
		return nil
	}
	r.ledger.release(keyOf(cs, v), v)
	return fmt.Errorf("admission refused %d sizes in a row, the last because %s", maxPreflights, o.Admission.Refusals[len(o.Admission.Refusals)-1].Message)
}

// blockedRescue returns the reason and message of the Stalled condition if a rescue or an override of any component is
// blocked; both are empty if none is.
func blockedRescue(views []view) (reason, message string) {
	var all []string
	for i := range views {
		v := &views[i]
		switch {
		case v.plan.Stalled != "":
			reason, all = "AdmissionRefused", append(all, v.component.name+": "+v.plan.Stalled)
		case v.plan.Blocked != "":
			reason, all = cmp.Or(reason, "RescueBlocked"), append(all, v.component.name+": "+v.plan.Blocked)
		}
	}
	return reason, strings.Join(all, "; ")
}
