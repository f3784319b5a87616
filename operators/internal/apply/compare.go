package apply

import (
	"maps"
	"reflect"
	"slices"
)

// Includes reports whether want is a subset of have. Maps may have extra keys; lists must match element by element.
func Includes(have, want any) bool {
	switch want := want.(type) {
	case map[string]any:
		have, ok := have.(map[string]any)
		return ok && includesAll(have, want)
	case []any:
		have, ok := have.([]any)
		return ok && slices.EqualFunc(have, want, Includes)
	}
	return reflect.DeepEqual(have, want)
}

// includesAll ignores a missing apiVersion or kind, which cached typed objects lack.
func includesAll(have, want map[string]any) bool {
	for key, value := range want {
		omitted := have[key] == nil && (key == "apiVersion" || key == "kind")
		if !omitted && !Includes(have[key], value) {
			return false
		}
	}
	return true
}

// overlay merges want into a copy of have. Lists of equal length are merged by element, which keeps server defaults.
func overlay(have, want any) any {
	switch want := want.(type) {
	case map[string]any:
		have, _ := have.(map[string]any)
		merged := map[string]any{}
		maps.Copy(merged, have)
		for key, value := range want {
			merged[key] = overlay(merged[key], value)
		}
		return merged
	case []any:
		merged := slices.Clone(want)
		if have, ok := have.([]any); ok && len(have) == len(want) {
			for i := range merged {
				merged[i] = overlay(have[i], want[i])
			}
		}
		return merged
	}
	return want
}

// project returns have, restricted to the map keys of want. Lists are kept whole.
func project(have, want any) any {
	haveMap, isMap := have.(map[string]any)
	wantMap, wantsMap := want.(map[string]any)
	if !isMap || !wantsMap {
		return have
	}
	part := make(map[string]any, len(wantMap))
	for key, value := range wantMap {
		part[key] = project(haveMap[key], value)
	}
	return part
}

// prune removes the nulls and empty objects that unset struct fields produce.
func prune(m map[string]any) {
	for key, value := range m {
		switch value := value.(type) {
		case nil:
			delete(m, key)
		case map[string]any:
			prune(value)
			if len(value) == 0 && key != "emptyDir" {
				delete(m, key)
			}
		case []any:
			for _, element := range value {
				if element, ok := element.(map[string]any); ok {
					prune(element)
				}
			}
		}
	}
}
