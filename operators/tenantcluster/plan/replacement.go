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
		was, oldErr := old.Template(component)
		is, nextErr := next.Template(component)
		if problem := errors.Join(oldErr, nextErr); problem != nil {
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
	parts = append(parts, specChanges(old.Tenant, next.Tenant, component)...)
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

// specChanges names the parts of the spec that have changed for a component, other than its version and flags.
func specChanges(before, after *v1alpha1.TenantCluster, component string) (parts []string) {
	add := func(what string, same bool) {
		if !same {
			parts = append(parts, what+" changed")
		}
	}
	was, is := &before.Spec, &after.Spec
	sameImage := tenant.ComponentSpec(before, component).Image == tenant.ComponentSpec(after, component).Image
	add("image", sameImage && was.ImageRepository == is.ImageRepository)
	add("image pull secrets", slices.Equal(was.ImagePullSecrets, is.ImagePullSecrets))
	add("files", slices.Equal(config.MountedFiles(before, component), config.MountedFiles(after, component)))
	add("placement", reflect.DeepEqual(was.Placement, is.Placement))
	add("pod metadata", reflect.DeepEqual(was.PodMetadata, is.PodMetadata))
	if component == APIServer {
		add("readiness gates", reflect.DeepEqual(was.Expose.Rollout, is.Expose.Rollout))
		add("sidecars", reflect.DeepEqual(render.Sidecars(before), render.Sidecars(after)))
	}
	return parts
}
