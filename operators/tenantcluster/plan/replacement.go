package plan

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/config"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/metadata"
	"github.com/metapilot/metapilot/operators/tenantcluster/internal/tenant"
)

// Replacement of all pods of a component, one after the other.
type Replacement struct {
	Component string
	Pods      int32
	Because   string
}

// Replacements returns the rollouts that a new spec would cause in a running tenant, or why it would not be applied.
func Replacements(before, after *v1alpha1.TenantCluster) (all []Replacement, err error) {
	c := Config{Images: Images{Repository: "any"}, APIGatewayImage: "any"}
	old := withEtcdVersion(Observed{Tenant: before, Address: "any"}, c)
	next := withEtcdVersion(Observed{Tenant: after, Address: "any", Etcd: StatefulSet{Version: old.Tenant.Spec.Etcd.Version}}, c)
	for _, component := range Components {
		if wrong := cmp.Or(checkArgs(next, component), specFault(next, component).Message); wrong != "" {
			err = errors.Join(err, errors.New(wrong))
			continue
		}
		was, problem := template(old, c, component)
		is, another := template(next, c, component)
		if problem = errors.Join(problem, another); problem != nil {
			err = errors.Join(err, problem)
			continue
		}
		if was.Annotations[HashAnnotation] != is.Annotations[HashAnnotation] {
			all = append(all, Replacement{component, PodCount(after, component), because(old, next, component)})
		}
	}
	return all, err
}

// specFault is the part of configurationFault, besides checkArgs, that needs nothing but the spec.
func specFault(o Observed, component string) tenant.Fault {
	if component != Etcd {
		return tenant.Fault{}
	}
	return cmp.Or(placementFault(o.Tenant), metadata.Check(o.Tenant), quotaFault(o))
}

// because describes the change of version or flags that replaces the pods.
func because(old, next Observed, component string) string {
	var parts []string
	if was, is := programOf(old, component).version, programOf(next, component).version; was != is {
		parts = append(parts, fmt.Sprintf("%s -> %s", was, is))
	}
	parts = append(parts, imageChanges(old.Tenant, next.Tenant, component)...)
	parts = append(parts, podChanges(old.Tenant, next.Tenant, component)...)
	had, has := componentArgs(old, component), componentArgs(next, component)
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
	if tenant.ImageOverride(before, component) != tenant.ImageOverride(after, component) || before.Spec.ImageRepository != after.Spec.ImageRepository {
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
	if component == APIServer && !reflect.DeepEqual(extraSidecars(before), extraSidecars(after)) {
		parts = append(parts, "sidecars changed")
	}
	return parts
}
