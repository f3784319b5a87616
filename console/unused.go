package console

import (
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	estimate "github.com/metapilot/metapilot/internal/sizing/savings"
)

type missedSavingsView struct {
	*v1alpha1.ReportUnusedSavings
	Region string `json:"region"`
}

// unusedSavings serves, for each region, the savings that are missed because scale-down or node packing is off.
func unusedSavings(r *request) (any, error) {
	views := []missedSavingsView{}
	err := r.eachRegion(func(reg *region) error {
		visible, err := r.visibleTenants(reg)
		if err != nil {
			return err
		}
		var fleet estimate.Fleet
		for cs := range objects[*v1alpha1.ClusterScaler](reg.scalers, visible) {
			fleet.AddScaler(cs)
		}
		var reader client.Reader = reg.client
		if r.viewer != nil {
			reader = r.viewer.client
		}
		if fleet.NeedsNodes() {
			var nodes corev1.NodeList
			if err := reader.List(r.ctx, &nodes); err != nil && !apierrors.IsForbidden(err) {
				return err
			}
			fleet.AddNodes(nodes.Items)
		}
		if report := fleet.Report(); report != nil {
			views = append(views, missedSavingsView{report, reg.Name})
		}
		return nil
	})
	return views, err
}
