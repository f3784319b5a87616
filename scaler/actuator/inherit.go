package actuator

import (
	"cmp"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// inheritsSize reports whether a component has the main etcd's size while it has no entry in spec.sizing.
func inheritsSize(component string) bool {
	resource, _ := v1alpha1.EtcdComponent(component)
	return resource != "" && !resource.HasOwnSizing()
}

// keepInheritedSizes adds an entry to sizing for each dedicated etcd that has the main etcd's size. The main etcd's
// usage says nothing about theirs, so they must not follow its change. The target of a split does until it has data.
func keepInheritedSizes(object *unstructured.Unstructured, sizing map[string]any) error {
	var tc v1alpha1.TenantCluster
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, &tc); err != nil {
		return err
	}
	for _, reported := range tc.Status.Sizes {
		resource, _ := v1alpha1.EtcdComponent(reported.Name)
		_, hasEntry := tc.Spec.Sizing.Auxiliary.Lookup(reported.Name)
		if etcd := tc.DedicatedEtcdStatus(resource); !inheritsSize(reported.Name) || hasEntry || !etcd.Routed && !etcd.Moved {
			continue
		}
		// The status may lag behind the spec. It fills the gaps, because owning an empty map would break a user's apply.
		fill := func(a v1alpha1.Amounts, q v1alpha1.Quantities) v1alpha1.Amounts {
			return v1alpha1.Amounts{CPU: cmp.Or(a.CPU, q.CPU), Memory: cmp.Or(a.Memory, q.Memory)}
		}
		size := Resources(&tc, reported.Name)
		size.Requests, size.Limits = fill(size.Requests, reported.Size.Requests), fill(size.Limits, reported.Size.Limits)
		if err := (Change{Resources: &size}).applyTo(sizing, fieldOf(reported.Name)); err != nil {
			return err
		}
	}
	return nil
}
