package fleetreport

import (
	"context"
	"fmt"
	"slices"
	"time"

	apimeta "k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/internal/target"
	"github.com/metapilot/metapilot/scaler/plan"
	"github.com/metapilot/metapilot/scaler/record"
	"github.com/metapilot/metapilot/scaler/report"
)

// Measured adds to the histories of one tenant's components what was measured. Home is where its pods run.
type Measured interface {
	Measure(ctx context.Context, home string, spec *v1alpha1.FleetReportSpec, all []report.History) error
}

// mostDrawn tenants of each list have charts: a page has to stay one that a browser opens.
const mostDrawn = 20

// Charts draws the components of the tenants that a report names. What cannot be measured is said in the report, and what records tell is drawn all the same.
func (r Reader) Charts(ctx context.Context, of *v1alpha1.FleetReport, m Measured) ([]report.Chart, error) {
	var charts []report.Chart
	drawn := map[client.ObjectKey]bool{}
	for _, list := range [...]*v1alpha1.ReportTenants{&of.Status.Riskiest, &of.Status.Saving} {
		for i := range list.Tenants[:min(len(list.Tenants), mostDrawn)] {
			key := client.ObjectKey{Namespace: list.Tenants[i].Namespace, Name: list.Tenants[i].Scaler}
			if drawn[key] {
				continue
			}
			drawn[key] = true
			all, created, err := r.Histories(ctx, key, of, m)
			if err != nil {
				return nil, err
			}
			from := slices.MaxFunc([]time.Time{of.Spec.From.Time, created}, time.Time.Compare)
			for j := range all {
				charts = append(charts, report.ChartOf(&all[j], from, of.Spec.To.Time))
			}
		}
	}
	return charts, nil
}

// Histories returns those of a ClusterScaler's components, and when its tenant was created. There are none if the
// ClusterScaler is gone, or if the tenant is newer than the report.
func (r Reader) Histories(
	ctx context.Context, key client.ObjectKey, of *v1alpha1.FleetReport, m Measured,
) (all []report.History, created time.Time, err error) {
	var cs v1alpha1.ClusterScaler
	if err := r.Client.Get(ctx, key, &cs); err != nil {
		return nil, created, client.IgnoreNotFound(err)
	}
	home, created, err := r.home(ctx, &cs)
	if err != nil || created.After(of.Spec.To.Time) {
		return nil, created, err
	}
	records := map[string][]*v1alpha1.ScalingRecord{}
	list := &v1alpha1.ScalingRecordList{}
	err = r.Each(ctx, list, func() {
		for i := range list.Items {
			one := list.Items[i].DeepCopy()
			records[one.Spec.Component] = append(records[one.Spec.Component], one)
		}
	}, client.InNamespace(key.Namespace), client.MatchingLabels{record.ScalerLabel: key.Name})
	if err != nil {
		return nil, created, fmt.Errorf("listing the ScalingRecords of %s: %w", key, err)
	}
	tenant := scalerTarget(&cs)
	for i := range cs.Status.Components {
		c := &cs.Status.Components[i]
		all = append(all, report.History{
			Namespace: key.Namespace, Tenant: tenant, Scaler: key.Name, Component: c.Name,
			Workload: cs.Spec.WorkloadComponent(c.Name).Workload, Container: target.PartOf(&cs, c.Name).Container,
			Size: plan.SizeOf(c.Size), Records: records[c.Name],
		})
	}
	if m != nil && len(all) > 0 && home != "" {
		if err := m.Measure(ctx, home, &of.Spec, all); err != nil {
			of.Status.Unknown = append(of.Status.Unknown, fmt.Sprintf("usage in namespace %s is missing or incomplete: %v", home, err))
		}
	}
	return all, created, nil
}

// home returns the namespace of the pods and the tenant's creation time. Each is empty if it is not known.
func (r Reader) home(ctx context.Context, cs *v1alpha1.ClusterScaler) (string, time.Time, error) {
	if len(cs.Spec.Workloads) > 0 {
		return cs.Namespace, time.Time{}, nil
	}
	var tc v1alpha1.TenantCluster
	err := r.Client.Get(ctx, client.ObjectKey{Namespace: cs.Namespace, Name: scalerTarget(cs)}, &tc)
	if apimeta.IsNoMatchError(err) {
		err = nil
	}
	return tc.Status.Namespace, tc.CreationTimestamp.Time, client.IgnoreNotFound(err)
}
