package build

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strconv"

	yamlv3 "go.yaml.in/yaml/v3"

	"github.com/metapilot/metapilot/gitops/internal/source"
	"github.com/metapilot/metapilot/internal/manifest"
)

// Validate returns the reasons for which the cluster would reject an object, each with its file and line.
func Validate(s *source.Files, o *Object) error {
	violations, err := manifest.Validate(o.Unstructured, nil)
	for _, p := range violations {
		err = errors.Join(err, fmt.Errorf("%s: %s %s: %s", Locate(s, o, p.Field), o.GetKind(), o.GetName(), p))
	}
	err = errors.Join(err, checkDeployerKind(o), checkOwnerFields(o))
	if size := dataSize(o); size > 1<<20 {
		err = errors.Join(err, fmt.Errorf("%s: %s %s: its data is %.1f MiB, over the limit of 1 MiB; split or shorten it",
			Locate(s, o, "data"), o.GetKind(), o.GetName(), float64(size)/(1<<20)))
	}
	return err
}

func dataSize(o *Object) (size int) {
	if data, _ := o.Object["data"].(map[string]any); o.GetKind() == "ConfigMap" {
		for _, value := range data {
			text, _ := value.(string)
			size += len(text)
		}
	}
	return size
}

// scalarAt returns the value at a path as text. It is empty for a map, a list or a missing field.
func scalarAt(value any, steps []string) string {
	for _, step := range steps {
		list, isList := value.([]any)
		if i, err := strconv.Atoi(step); isList && err == nil && i >= 0 && i < len(list) {
			value = list[i]
		} else {
			fields, _ := value.(map[string]any)
			value = fields[step]
		}
	}
	switch value.(type) {
	case nil, []any, map[string]any:
		return ""
	}
	return fmt.Sprint(value)
}

// Locate returns the file and line that set a field of a rendered object. Kustomize and Helm do not track this, so a
// value that is not in the object's manifest is searched for in its patches or Helm values.
func Locate(s *source.Files, o *Object, field string) string {
	steps := manifest.SplitPath(field)
	value := scalarAt(o.Object, steps)
	if o.Layers != nil {
		return locateValue(o, steps, value)
	}
	where := o.File
	if o.Root != nil {
		where = fmt.Sprintf("%s:%d", o.File, manifest.LineOf(o.Root, field))
		if n, _, found := manifest.Descend(o.Root, steps...); found == len(steps) && (value == "" || n.Value == value) {
			return where
		}
	}
	return cmp.Or(locatePatch(s, o, steps, value), where)
}

// locatePatch returns the FILE:LINE of the patch that sets a field. It prefers the last file that names the object, and
// a line that has both the field and its value.
func locatePatch(s *source.Files, o *Object, steps []string, value string) string {
	if len(steps) == 0 {
		return ""
	}
	key := steps[len(steps)-1]
	searches := [][]string{{key, value}, {value}}
	if value == "" {
		searches = [][]string{{key}}
	}
	for _, words := range searches {
		for _, mustNameObject := range []bool{true, false} {
			for _, file := range slices.Backward(o.Patches) {
				if line := s.LineWith(file, words...); line > 0 && (!mustNameObject || s.LineWith(file, o.GetName()) > 0) {
					return fmt.Sprintf("%s:%d", file, line)
				}
			}
		}
	}
	return ""
}

// locateValue returns the FILE:LINE of the Helm value behind a field. Charts mostly copy values into objects, so it
// picks the last value whose path ends like the field's, preferably below a key that is the object's name.
func locateValue(o *Object, steps []string, value string) string {
	var paths [][]string
	switch {
	case slices.Equal(steps, []string{"metadata", "name"}):
		paths, value = [][]string{{value}}, "" // The name is a key in the values, as in tenants.NAME.
	case len(steps) > 1: // For spec.version, try NAME.spec.version, NAME.version and version.
		paths = [][]string{append([]string{o.GetName()}, steps...), append([]string{o.GetName()}, steps[1:]...), steps[1:]}
	}
	for _, wanted := range []string{value, ""} { // First with the same value, then with any.
		for _, path := range paths {
			if where := searchLayers(o.Layers, func(n *yamlv3.Node) int { return search(n, path, wanted) }); where != "" {
				return where
			}
		}
	}
	if where := searchLayers(o.Layers, func(n *yamlv3.Node) int { return searchScalar(n, value) }); where != "" {
		return where
	}
	where, _ := o.At()
	return where
}

func searchLayers(layers []Layer, find func(*yamlv3.Node) int) string {
	for _, l := range slices.Backward(layers) {
		if l.Root == nil {
			continue
		}
		if line := find(l.Root); line > 0 {
			return fmt.Sprintf("%s:%d", l.File, l.LineOffset+line)
		}
	}
	return ""
}

// search returns the line of the last match of a path at any depth. Unless value is empty, it must match too.
func search(n *yamlv3.Node, steps []string, value string) (line int) {
	if at, l, found := manifest.Descend(n, steps...); found == len(steps) && (at.Value == value || value == "") {
		line = l
	}
	for _, inner := range n.Content {
		line = max(line, search(inner, steps, value))
	}
	return line
}

func searchScalar(n *yamlv3.Node, value string) (line int) {
	if n.Kind == yamlv3.ScalarNode && n.Value == value && value != "" {
		return n.Line
	}
	for _, inner := range n.Content {
		line = max(line, searchScalar(inner, value))
	}
	return line
}

// Check is [Validate], but evaluates the rules of Metapilot's CRDs only once for all clusters and revisions.
func (r *Repository) Check(o *Object) error {
	if !IsMetapilot(o) || !manifest.HasValidMetadata(o.Unstructured) {
		return Validate(&r.Files, o)
	}
	// CRD validation rules see only the name in the metadata, so the cache key omits the rest.
	key := sha256.Sum256(fmt.Appendf(nil, "valid %#v", Merged(o.Object, map[string]any{"metadata": o.GetName()})))
	if _, valid := r.BuildCache.Load(key); valid {
		return nil
	}
	err := Validate(&r.Files, o)
	if err == nil {
		r.BuildCache.Store(key, true)
	}
	return err
}
