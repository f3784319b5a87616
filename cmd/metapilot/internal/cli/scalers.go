package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/explain"
)

// ErrNoScaler is wrapped by the error of FindScaler if no ClusterScaler matches.
var ErrNoScaler = errors.New("no ClusterScaler")

// FindScaler returns the ClusterScaler of the named tenant, or else the named ClusterScaler of plain workloads.
func FindScaler(ctx context.Context, c client.Client, namespace, name string) (found *v1alpha1.ClusterScaler, err error) {
	err = Each(ctx, c, "ClusterScalers", namespace, &v1alpha1.ClusterScalerList{}, func(cs *v1alpha1.ClusterScaler) {
		if explain.TargetName(cs) == name && (found == nil || explain.TakesPrecedence(cs, found)) {
			found = cs.DeepCopy()
		}
	})
	if err == nil && found == nil {
		err = fmt.Errorf("%w in namespace %s manages %s; check the name and -n, "+
			"or enable autoscaling by creating a ClusterScaler with the tenant's name", ErrNoScaler, namespace, name)
	}
	return found, err
}

// ListRecords returns the records of the named ClusterScaler, or all if the name is empty, newest first.
func ListRecords(ctx context.Context, c client.Client, namespace, scalerName string) (records []v1alpha1.ScalingRecord, err error) {
	err = Each(ctx, c, "ScalingRecords", namespace, &v1alpha1.ScalingRecordList{}, func(r *v1alpha1.ScalingRecord) {
		if scalerName == "" || r.Spec.Scaler == scalerName {
			records = append(records, *r.DeepCopy())
		}
	})
	slices.SortFunc(records, func(a, b v1alpha1.ScalingRecord) int { return b.Spec.DecidedAt.Compare(a.Spec.DecidedAt.Time) })
	return records, err
}
