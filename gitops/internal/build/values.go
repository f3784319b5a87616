package build

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
)

// Merged returns a new map in which the second one overrides the first.
func Merged[V any](first, second map[string]V) map[string]V {
	all := make(map[string]V, len(first)+len(second))
	maps.Copy(all, first)
	maps.Copy(all, second)
	return all
}

// MergePatch applies a JSON merge patch to a copy: maps are merged, null removes a key, and other values replace.
func MergePatch(base, patch map[string]any) map[string]any {
	all := Merged(base, nil)
	for key, value := range patch {
		switch v := value.(type) {
		case nil:
			delete(all, key)
		case map[string]any:
			below, _ := all[key].(map[string]any)
			all[key] = MergePatch(below, v)
		default:
			all[key] = value
		}
	}
	return all
}

// Convert fills a struct from a decoded JSON value.
func Convert(value, into any) error {
	raw, err := json.Marshal(value)
	if err != nil {
		return err
	}
	return json.Unmarshal(raw, into)
}

// UnknownValues explains why some values of an object are unknown: they are encrypted, or not in the repository.
type UnknownValues struct {
	Reason string
	Inputs string // What is visible of the values, such as their ciphertext, for detecting changes.
}

// Layer is a set of Helm values, with the place where they are written.
type Layer struct {
	Place
	Values map[string]any
}

// VisitStrings visits each string in a decoded value, with the dotted keys that lead to it.
func VisitStrings(field string, value any, visit func(field, value string)) {
	switch v := value.(type) {
	case string:
		visit(field, v)
	case []any:
		for _, item := range v {
			VisitStrings(field, item, visit)
		}
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(v)) {
			VisitStrings(field+"."+key, v[key], visit)
		}
	}
}

// DataOf returns the keys of a ConfigMap or a Secret. Encrypted values stay encrypted.
func DataOf(o *Object) (map[string]string, error) {
	var fields struct{ Data, StringData map[string]string }
	if err := Convert(o.Object, &fields); err != nil {
		return nil, fmt.Errorf("%s %s has data that is not a string; quote it", o.GetKind(), o.GetName())
	}
	if o.GetKind() != "Secret" || IsEncrypted(o) {
		return Merged(fields.Data, fields.StringData), nil
	}
	for key, encoded := range fields.Data {
		value, err := base64.StdEncoding.DecodeString(encoded)
		if err != nil {
			return nil, fmt.Errorf("key %s of Secret %s is not valid base64", key, o.GetName())
		}
		fields.Data[key] = string(value)
	}
	return Merged(fields.Data, fields.StringData), nil
}
