package gitops

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	yamlv3 "go.yaml.in/yaml/v3"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/metapilot/metapilot/internal/manifest"
)

// validate returns the reasons for which the cluster would reject an object, each with its file and line.
func (s *source) validate(o *object) error {
	problems, err := manifest.Validate(o.Unstructured, nil)
	for _, p := range problems {
		err = errors.Join(err, fmt.Errorf("%s: %s %s: %s", s.locate(o, p.Field), o.GetKind(), o.GetName(), p))
	}
	err = errors.Join(err, checkDeployerKind(o))
	if size := dataSize(o); size > 1<<20 {
		err = errors.Join(err, fmt.Errorf("%s: %s %s: its data is %.1f MiB, over the limit of 1 MiB; split or shorten it",
			s.locate(o, "data"), o.GetKind(), o.GetName(), float64(size)/(1<<20)))
	}
	return err
}

func dataSize(o *object) (size int) {
	if data, _ := o.Object["data"].(map[string]any); o.GetKind() == "ConfigMap" {
		for _, value := range data {
			text, _ := value.(string)
			size += len(text)
		}
	}
	return size
}

var fieldStep = regexp.MustCompile(`\[[^\]]*\]|[^.\[]+`)

// fieldSteps splits a path such as spec.components[0].name or metadata.labels[example.org/team].
func fieldSteps(field string) []string {
	steps := fieldStep.FindAllString(field, -1)
	for i := range steps {
		steps[i] = strings.Trim(steps[i], "[]")
	}
	return steps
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

// locate returns the file and line that set a field of a rendered object. Kustomize and Helm do not track this, so a
// value that is not in the object's manifest is searched for in its patches or Helm values.
func (s *source) locate(o *object, field string) string {
	steps := fieldSteps(field)
	value := scalarAt(o.Object, steps)
	if o.layers != nil {
		return locateValue(o, steps, value)
	}
	where := o.file
	if o.root != nil {
		where = fmt.Sprintf("%s:%d", o.file, manifest.LineOf(o.root, field))
		if n, _, found := descend(o.root, steps...); found == len(steps) && (value == "" || n.Value == value) {
			return where
		}
	}
	if patch := s.locatePatch(o, steps, value); patch != "" {
		return patch
	}
	return where
}

// locatePatch prefers the last file that names the object, and a line that has both the field and its value.
func (s *source) locatePatch(o *object, steps []string, value string) string {
	if len(steps) == 0 {
		return ""
	}
	key := steps[len(steps)-1]
	searches := [][]string{{key, value}, {value}}
	if value == "" {
		searches = [][]string{{key}}
	}
	for _, words := range searches {
		for _, mustName := range []bool{true, false} {
			for _, file := range slices.Backward(o.patches) {
				if line := s.lineWith(file, words...); line > 0 && (!mustName || s.lineWith(file, o.GetName()) > 0) {
					return fmt.Sprintf("%s:%d", file, line)
				}
			}
		}
	}
	return ""
}

// lineWith returns the first line of a file that has all the words outside a comment, or zero.
func (s *source) lineWith(file string, words ...string) int {
	text, _ := s.readBytes(file) // An unreadable file has no lines.
	patterns := make([]*regexp.Regexp, len(words))
	for i, word := range words {
		patterns[i] = regexp.MustCompile(`^([^#]*[^\w#])?` + regexp.QuoteMeta(strings.ToValidUTF8(word, "?")) + `(\W|$)`)
	}
	for i, line := range strings.Split(string(text), "\n") {
		if !slices.ContainsFunc(patterns, func(p *regexp.Regexp) bool { return !p.MatchString(line) }) {
			return i + 1
		}
	}
	return 0
}

// locateValue finds a field of a chart's output. Charts mostly copy values into objects, so it is the last value whose
// path ends like the field's, preferably below a key that is the object's name.
func locateValue(o *object, steps []string, value string) string {
	var paths [][]string
	switch {
	case slices.Equal(steps, []string{"metadata", "name"}):
		paths, value = [][]string{{value}}, ""
	case len(steps) > 1:
		paths = [][]string{append([]string{o.GetName()}, steps...), append([]string{o.GetName()}, steps[1:]...), steps[1:]}
	}
	for _, wanted := range []string{value, ""} {
		for _, path := range paths {
			if where := searchLayers(o.layers, func(n *yamlv3.Node) int { return search(n, path, wanted) }); where != "" {
				return where
			}
		}
	}
	if where := searchLayers(o.layers, func(n *yamlv3.Node) int { return searchScalar(n, value) }); where != "" {
		return where
	}
	where, _ := o.at()
	return where
}

func searchLayers(layers []layer, find func(*yamlv3.Node) int) string {
	for _, l := range slices.Backward(layers) {
		if l.root == nil {
			continue
		}
		if line := find(l.root); line > 0 {
			return fmt.Sprintf("%s:%d", l.file, l.above+line)
		}
	}
	return ""
}

// search returns the line of the last match of a path below any node, with the value unless that is empty.
func search(n *yamlv3.Node, steps []string, value string) (line int) {
	if at, l, found := descend(n, steps...); found == len(steps) && (at.Value == value || value == "") {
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

// Locate returns the file and line that set a field of one of the cell's objects, such as spec.version. It returns the
// empty string if the cell has no such object.
func (c *Cell) Locate(object *unstructured.Unstructured, field string) string {
	for i := range c.origins {
		if o := &c.origins[i]; identity(o.Unstructured, c.Namespace) == identity(object, c.Namespace) {
			return c.files.locate(o, field)
		}
	}
	return ""
}
