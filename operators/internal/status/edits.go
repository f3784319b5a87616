package status

import (
	"maps"
	"reflect"
	"strings"

	"k8s.io/apimachinery/pkg/api/equality"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// SameInputs reports whether a decision about the observed object also holds for its current version: they differ at most
// in the labels and annotations of other tools. Those may change more often than a probe of a failing server times out.
func SameInputs(observed, current client.Object) bool {
	return equality.Semantic.DeepEqual(inputs(observed), inputs(current))
}

// inputs leaves out the spec and the deletion, because each advances the generation.
func inputs(o client.Object) []any {
	return []any{
		o.GetUID(), o.GetGeneration(), o.GetFinalizers(), o.GetOwnerReferences(), ownKeys(o.GetLabels()), ownKeys(o.GetAnnotations()),
		reflect.ValueOf(o).Elem().FieldByName("Status").Interface(),
	}
}

func ownKeys(all map[string]string) map[string]string {
	own := maps.Clone(all)
	maps.DeleteFunc(own, func(key, _ string) bool { return !strings.Contains(key, v1alpha1.GroupVersion.Group+"/") })
	return own
}
