package fleetreport

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	apimeta "k8s.io/apimachinery/pkg/api/meta"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/internal/sizing/savings"
	"github.com/metapilot/metapilot/scaler/internal/target"
	"github.com/metapilot/metapilot/scaler/report"
)

// Reader lists a fleet's objects in pages of size Page, because all of them may not fit in memory.
type Reader struct {
	Client client.Reader
	Page   int64
	// Namespaces reads the Namespaces of tenants, to verify their owner. It defaults to Client.
	Namespaces client.Reader
}

// Gather builds a report from the tenants' labels, the ClusterScalers' status and the period's ScalingRecords.
func (r Reader) Gather(ctx context.Context, o report.Options) (*v1alpha1.FleetReport, error) {
	b, err := report.New(o)
	if err != nil {
		return nil, err
	}
	var fleet savings.Fleet
	for _, source := range []struct {
		kind string
		list client.ObjectList
	}{
		{"TenantClusters", &v1alpha1.TenantClusterList{}},
		{"ClusterScalers", &v1alpha1.ClusterScalerList{}},
		{"ScalingRecords", &v1alpha1.ScalingRecordList{}},
	} {
		if err := r.Each(ctx, source.list, func() { addPage(b, &fleet, source.list) }, client.InNamespace(o.Namespace)); err != nil {
			return nil, ListError(source.kind, err)
		}
	}
	if nodes := (&corev1.NodeList{}); fleet.NeedsNodes() {
		if err := r.Each(ctx, nodes, func() { fleet.AddNodes(nodes.Items) }); err != nil && !apierrors.IsForbidden(err) {
			return nil, ListError("nodes", err)
		}
	}
	result := b.Report()
	result.Status.UnusedSavings = fleet.Report()
	return result, r.addNodeGroups(ctx, &result.Status, o.Namespace)
}

// addNodeGroups adds the NodeGroups to a report. It tolerates a missing CRD and a user who may not list them.
func (r Reader) addNodeGroups(ctx context.Context, status *v1alpha1.FleetReportStatus, namespace string) error {
	var list v1alpha1.NodeGroupList
	err := r.Each(ctx, &list, func() {
		for i := range list.Items {
			status.NodeGroups = append(status.NodeGroups, report.NodeGroupLine(&list.Items[i]))
		}
	}, client.InNamespace(namespace))
	switch {
	case err == nil, apimeta.IsNoMatchError(err):
	case !apierrors.IsForbidden(err):
		return ListError("NodeGroups", err)
	case namespace == "":
		status.Unknown = append(status.Unknown, "nodes are left out because listing NodeGroups is forbidden")
	}
	return nil
}

// ListError describes a failure to list objects. It suggests installing the CRDs only if they are missing.
func ListError(kind string, err error) error {
	if apimeta.IsNoMatchError(err) {
		return fmt.Errorf("listing %s: %w; check that this is the meta cluster and that the metapilot-crds chart is installed", kind, err)
	}
	return fmt.Errorf("listing %s: %w", kind, err)
}

func addPage(b *report.Builder, fleet *savings.Fleet, page client.ObjectList) {
	switch list := page.(type) {
	case *v1alpha1.TenantClusterList:
		for i := range list.Items {
			b.Tenant(&list.Items[i])
		}
	case *v1alpha1.ClusterScalerList:
		for i := range list.Items {
			fleet.AddScaler(&list.Items[i])
			b.Scaler(&list.Items[i], target.TenantOf(&list.Items[i]))
		}
	case *v1alpha1.ScalingRecordList:
		for i := range list.Items {
			b.Record(&list.Items[i])
		}
	}
}

// Each reads each page into list and calls onPage. If the continue token expires, it resumes at the latest version.
func (r Reader) Each(ctx context.Context, list client.ObjectList, onPage func(), options ...client.ListOption) error {
	options = append(options, client.Limit(r.Page))
	for next := ""; ; {
		if err := r.Client.List(ctx, list, append(options, client.Continue(next))...); err != nil {
			var expired apierrors.APIStatus
			if !apierrors.IsResourceExpired(err) || !errors.As(err, &expired) || expired.Status().Continue == "" {
				return err
			}
			next = expired.Status().Continue
			continue
		}
		onPage()
		next = list.GetContinue()
		if next == "" {
			return nil
		}
	}
}

// scalerTarget returns the name of a ClusterScaler's tenant, or its own name if it scales plain workloads.
func scalerTarget(cs *v1alpha1.ClusterScaler) string {
	return cmp.Or(target.TenantOf(cs), cs.Name)
}
