package manifest

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	yamlv3 "go.yaml.in/yaml/v3"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/json"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"sigs.k8s.io/yaml"
)

// Read the objects of a file with one YAML document or many. All that is wrong is told at once, each with its line.
func Read(file string, text []byte) ([]*unstructured.Unstructured, error) {
	known, err := kinds()
	if err != nil {
		return nil, err
	}
	known = slices.DeleteFunc(slices.Clone(known), func(k kind) bool { return !slices.Contains(fromFiles, k.name) })
	var all []*unstructured.Unstructured
	var wrong []error
	for _, d := range Documents(text) {
		object, problems := d.read(known)
		for _, p := range problems {
			wrong = append(wrong, fmt.Errorf("%s:%w", file, p))
		}
		if object != nil {
			all = append(all, object)
		}
	}
	if len(all) == 0 && len(wrong) == 0 {
		return nil, fmt.Errorf("%s contains no objects; expected a %s", file, names(known))
	}
	return all, errors.Join(wrong...)
}

// fromFiles are the kinds that people write for the commands that read files; the others are known for Check alone.
var fromFiles = []string{"ClusterScaler", "ScalingPolicy"}

// Document of a file, with as many empty lines before it as it had others, so that every parser tells the lines of the file.
type Document []byte

// Documents of a file.
func Documents(text []byte) (all []Document) {
	var one Document
	line := 0
	for part := range bytes.Lines(text) {
		line++
		rest, separates := bytes.CutPrefix(part, []byte("---"))
		if rest = bytes.TrimSpace(rest); separates && (len(rest) == 0 || rest[0] == '#') {
			all, one = append(all, one), bytes.Repeat([]byte("\n"), line)
			continue
		}
		one = append(one, part...)
	}
	return append(all, one)
}

// problem in a line.
type problem struct {
	line int
	says string
}

func (p problem) Error() string {
	if p.line == 0 {
		return " " + p.says
	}
	return strconv.Itoa(p.line) + ": " + p.says
}

// read one object; nil if the document is empty or wrong.
func (d Document) read(known []kind) (*unstructured.Unstructured, []error) {
	raw, err := yaml.YAMLToJSONStrict(d)
	if err != nil {
		return nil, []error{problem{says: strings.TrimPrefix(err.Error(), "yaml: ")}}
	}
	var value any
	if err := json.Unmarshal(raw, &value); err != nil {
		return nil, []error{problem{says: err.Error()}}
	}
	if value == nil {
		return nil, nil
	}
	var root yamlv3.Node
	if err := yamlv3.Unmarshal(d, &root); err != nil {
		return nil, []error{problem{says: err.Error()}}
	}
	content, ok := value.(map[string]any)
	if !ok {
		return nil, []error{problem{lineOf(&root, ""), "not a Kubernetes object; expected a " + names(known)}}
	}
	object := &unstructured.Unstructured{Object: content}
	if wrong := d.judge(known, object, &root); len(wrong) > 0 {
		return nil, wrong
	}
	return object, nil
}

// judge an object: what is wrong with it, line by line, for the library tells it in any order.
func (d Document) judge(known []kind, object *unstructured.Unstructured, root *yamlv3.Node) []error {
	var k *kind
	for i := range known {
		if known[i].name == object.GetKind() && known[i].version == object.GetAPIVersion() {
			k = &known[i]
		}
	}
	switch {
	case k == nil:
		return []error{problem{lineOf(root, "kind"), fmt.Sprintf("unsupported kind %s %s; expected a %s of %s",
			object.GetAPIVersion(), object.GetKind(), names(known), known[0].version)}}
	case object.GetName() == "":
		return []error{problem{lineOf(root, "metadata"), "metadata.name is required"}}
	}
	var found []problem
	for _, e := range k.check(object.Object) {
		found = append(found, problem{lineOf(root, e.Field), says(e)})
	}
	slices.SortFunc(found, func(a, b problem) int { return cmp.Or(cmp.Compare(a.line, b.line), cmp.Compare(a.says, b.says)) })
	wrong := make([]error, len(found))
	for i := range found {
		wrong[i] = found[i]
	}
	return wrong
}

func says(e *field.Error) string {
	switch {
	case e.Type == field.ErrorTypeForbidden:
		return e.Field + ": " + e.Detail
	case e.Type == field.ErrorTypeTypeInvalid && e.BadValue == "boolean":
		return e.Field + ": expected a string, got a boolean; quote the value, because YAML reads on, off, yes and no as booleans"
	}
	return e.Error()
}

// lineOf a field, or of what it should be in.
func lineOf(n *yamlv3.Node, path string) int {
	if n.Kind == yamlv3.DocumentNode && len(n.Content) > 0 {
		n = n.Content[0]
	}
	line := n.Line
	for _, step := range steps(path) {
		next := childOf(n, step)
		if next == nil {
			break
		}
		n, line = next, next.Line
	}
	return line
}

func childOf(n *yamlv3.Node, step string) *yamlv3.Node {
	switch n.Kind {
	case yamlv3.MappingNode:
		for i := 0; i+1 < len(n.Content); i += 2 {
			if n.Content[i].Value == step {
				return n.Content[i+1]
			}
		}
	case yamlv3.SequenceNode:
		if i, err := strconv.Atoi(step); err == nil && i >= 0 && i < len(n.Content) {
			return n.Content[i]
		}
	case yamlv3.DocumentNode, yamlv3.ScalarNode, yamlv3.AliasNode:
	}
	return nil
}
