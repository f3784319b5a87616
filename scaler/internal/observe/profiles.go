package observe

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/internal/convert"
	"github.com/metapilot/metapilot/scaler/model"
)

// Profiles reads WorkloadProfiles. Without their CRD the scaler still scales up, but never down.
type Profiles struct {
	cache     client.Reader
	installed bool
}

// NewProfiles returns a reader of WorkloadProfiles, given whether their CRD is installed.
func NewProfiles(cache client.Reader, installed bool) Profiles {
	return Profiles{cache: cache, installed: installed}
}

// List returns the profiles in a namespace. Callers must not modify them.
func (p Profiles) List(ctx context.Context, namespace string, filters ...client.ListOption) ([]v1alpha1.WorkloadProfile, error) {
	if !p.installed {
		return nil, nil
	}
	var list v1alpha1.WorkloadProfileList
	err := p.cache.List(ctx, &list, append(filters, client.InNamespace(namespace), client.UnsafeDisableDeepCopy)...)
	return list.Items, err
}

// Select returns the profile of a workload's container from the result of List.
func (p Profiles) Select(profiles []v1alpha1.WorkloadProfile, kind, name, container string) model.Profile {
	if !p.installed {
		return model.Profile{Unknown: "the WorkloadProfile CRD was not installed when the cluster-scaler started; " +
			"install it and restart the cluster-scaler"}
	}
	found := targeting(profiles, kind, name)
	switch len(found) {
	case 0:
		return model.Profile{Unknown: fmt.Sprintf("no WorkloadProfile exists for %s %s", kind, name)}
	case 1:
		return convert.ProfileFromAPI(found[0], container)
	default:
		slices.SortFunc(found, func(a, b *v1alpha1.WorkloadProfile) int { return strings.Compare(a.Name, b.Name) })
		return model.Profile{Unknown: fmt.Sprintf("WorkloadProfiles %s and %s both target %s %s; delete one of them",
			found[0].Name, found[1].Name, kind, name)}
	}
}

// targeting returns the profiles of a workload.
func targeting(profiles []v1alpha1.WorkloadProfile, kind, name string) (found []*v1alpha1.WorkloadProfile) {
	for i := range profiles {
		if ref := &profiles[i].Spec.TargetRef; ref.Kind == kind && ref.Name == name {
			found = append(found, &profiles[i])
		}
	}
	return found
}
