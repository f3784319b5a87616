package plan

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/config"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/render"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// Replacement is a rollout that replaces all pods of a component.
type Replacement struct {
	Component string
	Pods      int32
	Because   string
}

// Replacements returns the rollouts that a new spec would cause in a running tenant, or why it would not be applied.
func Replacements(before, after *v1alpha1.TenantCluster) (all []Replacement, err error) {
	c := Config{Images: Images{Repository: "any"}, APIGatewayImage: "any"}
	old := renderOf(withEtcdVersion(Observed{Tenant: before, Address: "any"}, c), c)
	etcd := StatefulSet{Version: old.Version(Etcd)}
	next := renderOf(withEtcdVersion(Observed{Tenant: after, Address: "any", Etcd: etcd}, c), c)
	for _, component := range Components {
		if wrong := next.SpecFault(component); wrong != "" {
			err = errors.Join(err, errors.New(wrong))
			continue
		}
		was, problem := old.Template(component)
		is, another := next.Template(component)
		problem = errors.Join(problem, another)
		if problem != nil {
			err = errors.Join(err, problem)
			continue
		}
		if was.Annotations[HashAnnotation] != is.Annotations[HashAnnotation] {
			all = append(all, Replacement{component, PodCount(after, component), describeChange(old, next, component)})
		}
	}
	return all, err
}

func describeChange(old, next render.Input, component string) string {
	var parts []string
	if was, is := old.Version(component), next.Version(component); was != is {
		parts = append(parts, fmt.Sprintf("%s -> %s", was, is))
	}
	parts = append(parts, imageChanges(old.Tenant, next.Tenant, component)...)
	parts = append(parts, podChanges(old.Tenant, next.Tenant, component)...)
	had, has := old.Args(component), next.Args(component)
	for _, arg := range has {
		if !slices.Contains(had, arg) {
			parts = append(parts, arg)
		}
	}
	for _, arg := range had {
		name, _, _ := strings.Cut(arg, "=")
		if !slices.ContainsFunc(has, func(other string) bool { return strings.HasPrefix(other, name+"=") }) {
			parts = append(parts, "without "+name)
		}
	}
	return strings.Join(parts, ", ")
}

func imageChanges(before, after *v1alpha1.TenantCluster, component string) (parts []string) {
	if tenant.ComponentSpec(before, component).Image != tenant.ComponentSpec(after, component).Image ||
		before.Spec.ImageRepository != after.Spec.ImageRepository {
		parts = append(parts, "image changed")
	}
	if !slices.Equal(before.Spec.ImagePullSecrets, after.Spec.ImagePullSecrets) {
		parts = append(parts, "image pull secrets changed")
	}
	return parts
}

func podChanges(before, after *v1alpha1.TenantCluster, component string) (parts []string) {
	if !slices.Equal(config.MountedFiles(before, component), config.MountedFiles(after, component)) {
		parts = append(parts, "files changed")
	}
	if !reflect.DeepEqual(before.Spec.Placement, after.Spec.Placement) {
		parts = append(parts, "placement changed")
	}
	if !reflect.DeepEqual(before.Spec.PodMetadata, after.Spec.PodMetadata) {
		parts = append(parts, "pod metadata changed")
	}
	if component == APIServer && !reflect.DeepEqual(before.Spec.Expose.Rollout, after.Spec.Expose.Rollout) {
		parts = append(parts, "readiness gates changed")
	}
	if component == APIServer && !reflect.DeepEqual(render.Sidecars(before), render.Sidecars(after)) {
		parts = append(parts, "sidecars changed")
	}
	return parts
}
