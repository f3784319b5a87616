package console

import (
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/model"
)

// trim removes the fields that no page shows from an object before it is cached. It is idempotent.
func trim(object any) {
	if o, ok := object.(client.Object); ok {
		trimMetadata(o)
	}
	switch o := object.(type) {
	case *v1alpha1.TenantCluster:
		s := &o.Status
		o.Spec = v1alpha1.TenantClusterSpec{
			APIGateway: o.Spec.APIGateway, Hibernate: o.Spec.Hibernate, HibernationSchedule: o.Spec.HibernationSchedule,
		}
		o.Status = v1alpha1.TenantClusterStatus{
			Namespace: s.Namespace, Version: s.Version,
			Etcd:  v1alpha1.EtcdStatus{ReadyMembers: s.Etcd.ReadyMembers, ServedBy: s.Etcd.ServedBy},
			Sizes: s.Sizes, APIGateway: s.APIGateway, Conditions: s.Conditions,
			Hibernation: s.Hibernation, HibernationSchedule: s.HibernationSchedule, Idle: s.Idle,
		}
	case *v1alpha1.ScalingRecord:
		s := &o.Spec
		o.Labels, s.Evidence, s.Causes, s.Proposals = nil, nil, nil, nil
		if !model.IsRescue(s.Source) { // Pages link an OOM kill only to the emergency scale-up that it caused.
			s.Kills = nil
		}
		s.Guards = filter(s.Guards, func(g v1alpha1.GuardVerdict) bool { return g.Held }) // Keep the guards that blocked it.
		o.Status = v1alpha1.ScalingRecordStatus{Phase: o.Status.Phase, Message: o.Status.Message}
	case *v1alpha1.EtcdCluster:
		o.Status.Endpoints, o.Status.Gateway = nil, nil
		o.Status.Features = filter(o.Status.Features, isFailing)
	case *v1alpha1.EtcdInspection:
		o.Status.Resources = nil
		o.Status.Checks = filter(o.Status.Checks, func(c v1alpha1.EtcdCheck) bool { return c.Result == v1alpha1.CheckUnknown })
	case *v1alpha1.NodeOperation:
		o.Spec.Pods, o.Status.RecentMoves = nil, nil
		if o.Status.Plan != nil {
			o.Status.Plan.Pods = nil
		}
	}
}

func trimMetadata(o client.Object) {
	o.SetManagedFields(nil)
	o.SetAnnotations(nil)
	o.SetOwnerReferences(nil)
	o.SetFinalizers(nil)
}

// filter returns a new slice, so that the original array can be freed.
func filter[T any](items []T, keep func(T) bool) (kept []T) {
	for _, item := range items {
		if keep(item) {
			kept = append(kept, item)
		}
	}
	return kept
}
