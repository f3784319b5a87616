package console

import (
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/scaler/explain"
)

// enableSnippet is the change in Git that lets the cluster-scaler apply a component's scale-downs. Both forms have the
// whole list of components, because Helm and merge patches replace lists.
type enableSnippet struct {
	// Manifest is a merge patch for the ClusterScaler.
	Manifest string `json:"manifest"`
	// Values is for the region chart. It is empty for a ClusterScaler that the chart cannot have made.
	Values string `json:"values,omitempty"`
}

// autoModeSnippet returns the YAML that sets a component's mode.down and mode.up to Auto, or nil if they already are.
// mode.up is needed to roll back a scale-down. Modes on a component override every ScalingPolicy, for it alone.
func autoModeSnippet(e *explain.Explanation, component string) *enableSnippet {
	if e.Mode(component) == (v1alpha1.ScalingMode{Up: v1alpha1.ModeAuto, Down: v1alpha1.ModeAuto}) {
		return nil
	}
	cs := e.Scaler
	spec := v1alpha1.ClusterScalerSpec{Components: slices.Clone(cs.Spec.Components)}
	i := slices.IndexFunc(spec.Components, func(c v1alpha1.NamedComponentPolicy) bool { return c.Name == component })
	if i < 0 {
		i, spec.Components = len(spec.Components), append(spec.Components, v1alpha1.NamedComponentPolicy{Name: component})
	}
	spec.Components[i].Mode = &v1alpha1.ComponentMode{Up: v1alpha1.ModeAuto, Down: v1alpha1.ModeAuto}
	fields, _ := runtime.DefaultUnstructuredConverter.ToUnstructured(&spec) // API types always convert.
	dropEmptyObjects(fields)
	result := &enableSnippet{Manifest: toYAML(map[string]any{
		"apiVersion": v1alpha1.GroupVersion.String(), "kind": "ClusterScaler",
		"metadata": map[string]any{"namespace": cs.Namespace, "name": cs.Name}, "spec": fields,
	})}
	if e.Tenant != nil && e.Tenant.Name == cs.Name {
		result.Values = toYAML(map[string]any{"tenants": map[string]any{cs.Name: map[string]any{"scaler": fields}}})
	}
	return result
}

// dropEmptyObjects removes the unset structs that omitempty keeps.
func dropEmptyObjects(value any) {
	switch v := value.(type) {
	case []any:
		for _, item := range v {
			dropEmptyObjects(item)
		}
	case map[string]any:
		maps.DeleteFunc(v, func(_ string, child any) bool {
			dropEmptyObjects(child)
			object, isObject := child.(map[string]any)
			return isObject && len(object) == 0
		})
	}
}

func toYAML(object map[string]any) string {
	text, _ := yaml.Marshal(object) // JSON values always marshal.
	return string(text)
}
