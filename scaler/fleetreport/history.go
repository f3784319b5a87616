package fleetreport

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	apimeta "k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/credentials/tenanttrust"
	"github.com/metapilot/metapilot/internal/format/timeutil"
	"github.com/metapilot/metapilot/scaler/internal/target"
	"github.com/metapilot/metapilot/scaler/plan"
	"github.com/metapilot/metapilot/scaler/record"
	"github.com/metapilot/metapilot/scaler/report"
)

// Measurer adds measurements to the histories of the components whose pods run in a namespace.
type Measurer interface {
	Measure(ctx context.Context, namespace string, spec *v1alpha1.FleetReportSpec, all []report.History) error
}

// maxChartedTenants limits the charts of each list, to keep the page small enough for a browser.
const maxChartedTenants = 20

// Charts draws the components of the tenants in a report. If measurements are missing, it notes that in the report and
// draws what the ScalingRecords show.
func (r Reader) Charts(ctx context.Context, result *v1alpha1.FleetReport, m Measurer) ([]report.Chart, error) {
	var charts []report.Chart
	drawn := map[client.ObjectKey]bool{}
	for _, list := range [...]*v1alpha1.ReportTenants{&result.Status.Riskiest, &result.Status.Saving} {
		for i := range list.Tenants[:min(len(list.Tenants), maxChartedTenants)] {
			key := client.ObjectKey{Namespace: list.Tenants[i].Namespace, Name: list.Tenants[i].Scaler}
			if drawn[key] {
				continue
			}
			drawn[key] = true
			all, created, err := r.Histories(ctx, key, result, m)
			if err != nil {
				return nil, err
			}
			from := timeutil.Later(result.Spec.From.Time, created)
			for j := range all {
				charts = append(charts, report.ChartOf(&all[j], from, result.Spec.To.Time))
			}
		}
	}
	return charts, nil
}

// Histories returns the size and usage history of each component of a ClusterScaler, and its tenant's creation time. It
// returns no histories if the ClusterScaler is gone, or if the tenant is newer than the report.
func (r Reader) Histories(
	ctx context.Context, key client.ObjectKey, result *v1alpha1.FleetReport, m Measurer,
) (all []report.History, created time.Time, err error) {
	var cs v1alpha1.ClusterScaler
	if err := r.Client.Get(ctx, key, &cs); err != nil {
		return nil, created, client.IgnoreNotFound(err)
	}
	tc, err := r.tenantOf(ctx, &cs)
	created = tc.CreationTimestamp.Time
	if err != nil || created.After(result.Spec.To.Time) {
		return nil, created, err
	}
	records := map[string][]*v1alpha1.ScalingRecord{}
	list := &v1alpha1.ScalingRecordList{}
	err = r.Each(ctx, list, func() {
		for i := range list.Items {
			item := list.Items[i].DeepCopy()
			records[item.Spec.Component] = append(records[item.Spec.Component], item)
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
			Workload: cs.Spec.WorkloadComponent(c.Name).Workload, Container: target.PropertiesOf(&cs, c.Name).Container,
			Size: plan.SizeOf(c.Size), Records: records[c.Name],
		})
	}
	if m != nil {
		result.Status.Unknown = append(result.Status.Unknown, r.measure(ctx, m, &cs, tc, &result.Spec, all)...)
	}
	return all, created, nil
}

// measure adds usage to the histories of a ClusterScaler's components, and describes what is missing.
func (r Reader) measure(
	ctx context.Context, m Measurer, cs *v1alpha1.ClusterScaler, tc *v1alpha1.TenantCluster, spec *v1alpha1.FleetReportSpec, all []report.History,
) (missing []string) {
	note := func(namespace string, err error) {
		if err != nil {
			missing = append(missing, fmt.Sprintf("usage in namespace %s is missing or incomplete: %v", namespace, err))
		}
	}
	var err error
	home := cs.Namespace
	if len(cs.Spec.Workloads) == 0 && len(all) > 0 {
		home, err = tenanttrust.Namespace(ctx, cmp.Or(r.Namespaces, r.Client), tc)
		note(tc.Status.Namespace, err)
	}
	namespaces := slices.Repeat([]string{home}, len(all))
	for i := range all {
		if name := target.ScaledTarget(tc, &cs.Status.Components[i]); name != "" {
			namespaces[i], all[i].Workload, all[i].Container = cs.Namespace, name, target.Etcd
		}
	}
	for namespace, some := range report.ByNamespace(all, namespaces) {
		note(namespace, m.Measure(ctx, namespace, spec, some))
	}
	return missing
}

// tenantOf returns a ClusterScaler's TenantCluster, or an empty one if it has none.
func (r Reader) tenantOf(ctx context.Context, cs *v1alpha1.ClusterScaler) (*v1alpha1.TenantCluster, error) {
	tc := &v1alpha1.TenantCluster{}
	if len(cs.Spec.Workloads) > 0 {
		return tc, nil
	}
	err := r.Client.Get(ctx, client.ObjectKey{Namespace: cs.Namespace, Name: scalerTarget(cs)}, tc)
	if apimeta.IsNoMatchError(err) {
		err = nil
	}
	return tc, client.IgnoreNotFound(err)
}
