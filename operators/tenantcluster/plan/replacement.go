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
		if message := next.SpecFault(component); message != "" {
			err = errors.Join(err, errors.New(message))
			continue
		}
		oldPods, oldErr := old.Template(component)
		newPods, nextErr := next.Template(component)
		if renderErr := errors.Join(oldErr, nextErr); renderErr != nil {
			err = errors.Join(err, renderErr)
			continue
		}
		if oldPods.Annotations[HashAnnotation] != newPods.Annotations[HashAnnotation] {
			all = append(all, Replacement{component, PodCount(after, component), describeChange(old, next, component)})
		}
	}
	return all, err
}

func describeChange(old, next render.Input, component string) string {
	var parts []string
	if from, to := old.Version(component), next.Version(component); from != to {
		parts = append(parts, fmt.Sprintf("%s -> %s", from, to))
	}
	parts = append(parts, specChanges(old.Tenant, next.Tenant, component)...)
	oldArgs, newArgs := old.Args(component), next.Args(component)
	for _, arg := range newArgs {
		if !slices.Contains(oldArgs, arg) {
			parts = append(parts, arg)
		}
	}
	for _, arg := range oldArgs {
		name, _, _ := strings.Cut(arg, "=")
		if !slices.ContainsFunc(newArgs, func(other string) bool { return strings.HasPrefix(other, name+"=") }) {
			parts = append(parts, "without "+name)
		}
	}
	return strings.Join(parts, ", ")
}

// specChanges names the parts of the spec that have changed for a component, other than its version and flags.
func specChanges(before, after *v1alpha1.TenantCluster, component string) (parts []string) {
	addUnless := func(what string, same bool) {
		if !same {
			parts = append(parts, what+" changed")
		}
	}
	oldSpec, newSpec := &before.Spec, &after.Spec
	sameImage := tenant.ComponentSpec(before, component).Image == tenant.ComponentSpec(after, component).Image
	addUnless("image", sameImage && oldSpec.ImageRepository == newSpec.ImageRepository)
	addUnless("image pull secrets", slices.Equal(oldSpec.ImagePullSecrets, newSpec.ImagePullSecrets))
	addUnless("files", slices.Equal(config.MountedFiles(before, component), config.MountedFiles(after, component)))
	addUnless("placement", reflect.DeepEqual(oldSpec.Placement, newSpec.Placement))
	addUnless("pod metadata", reflect.DeepEqual(oldSpec.PodMetadata, newSpec.PodMetadata))
	if component == APIServer {
		addUnless("readiness gates", reflect.DeepEqual(oldSpec.Expose.Rollout, newSpec.Expose.Rollout))
		addUnless("sidecars", reflect.DeepEqual(render.Sidecars(before), render.Sidecars(after)))
	}
	return parts
}
