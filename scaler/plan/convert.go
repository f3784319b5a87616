package plan

import (
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/internal/convert"
	"github.com/metapilot/metapilot/scaler/model"
)

// SizeToAPI converts a size to its API form.
func SizeToAPI(s model.Size) v1alpha1.Size { return convert.SizeToAPI(s) }

// SizeOf converts a size from its API form.
func SizeOf(s v1alpha1.Size) model.Size { return convert.SizeFromAPI(s) }

// ResourcesOf converts a size to the form of TenantCluster.spec.sizing.
func ResourcesOf(s model.Size) v1alpha1.Resources { return convert.ResourcesToAPI(s) }

// Quantity converts an amount in millicores, bytes or replicas to a quantity.
func Quantity(r model.Resource, amount int64) *resource.Quantity {
	return convert.QuantityToAPI(r, amount)
}
