package plan

import "slices"

// keptKinds are never deleted, because users' data would go with them.
var keptKinds = []string{"Namespace", "CustomResourceDefinition", "PersistentVolumeClaim", "PersistentVolume"}

// MayPrune returns a function that reports whether an object that no add-on wants any more may be deleted.
//
// An add-on keeps its old objects until all new ones are applied. While the source of any user add-on is unreadable, no
// user add-on is pruned, since an object may have moved there. Bootstrap objects always stay for joined nodes.
func MayPrune(addons []Addon, results map[string]Result) func(Object) bool {
	kept, sourceUnknown := map[string]bool{Bootstrap: true, Endpoint: true}, false
	for _, addon := range addons {
		result := results[addon.Name]
		if len(addon.Objects) == 0 || len(result.Errors) > 0 || len(result.Foreign) > 0 {
			kept[addon.Name] = true
		}
		sourceUnknown = sourceUnknown || len(addon.Objects) == 0 && !IsBuiltin(addon.Name)
	}
	return func(object Object) bool {
		return !kept[object.Addon()] && !object.Unmanaged() && !slices.Contains(keptKinds, object.Kind()) &&
			(!sourceUnknown || IsBuiltin(object.Addon()))
	}
}
