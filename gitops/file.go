package gitops

import (
	"bytes"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	yamlv3 "go.yaml.in/yaml/v3"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/json"

	"github.com/metapilot/metapilot/internal/manifest"
	"github.com/metapilot/metapilot/internal/rendered"
)

// unfinished merges parse as YAML where a text spans lines.
func unfinished(name string, text []byte) error {
	line := 0
	for l := range bytes.Lines(text) {
		line++
		if bytes.HasPrefix(l, []byte("<<<<<<< ")) || bytes.HasPrefix(l, []byte(">>>>>>> ")) {
			return fmt.Errorf("%s:%d: unresolved merge conflict; resolve it and remove the <<<<<<<, ======= and >>>>>>> lines", name, line)
		}
	}
	return nil
}

// place where something is written.
type place struct {
	file  string
	root  *yamlv3.Node
	above int // lines of the file above the text that root is of
}

// at a path, or what it should be in: the file with its line, and how many steps of the path are there.
func (p place) at(path ...string) (where string, found int) {
	if p.root == nil {
		return p.file, 0
	}
	_, line, found := descend(p.root, path...)
	return fmt.Sprintf("%s:%d", p.file, p.above+line), found
}

// descend as far as a path goes: what is there, and the line that it begins in.
func descend(n *yamlv3.Node, path ...string) (at *yamlv3.Node, line, found int) {
	if n.Kind == yamlv3.DocumentNode && len(n.Content) > 0 {
		n = n.Content[0]
	}
	line = n.Line
	for _, step := range path {
		key, value := child(n, step)
		if key == nil {
			break
		}
		n, line, found = value, key.Line, found+1
	}
	return n, line, found
}

// child of a map or a list, and the key that it stands at.
func child(n *yamlv3.Node, step string) (key, value *yamlv3.Node) {
	if n.Kind == yamlv3.AliasNode {
		n = n.Alias
	}
	if n.Kind == yamlv3.SequenceNode {
		if i, err := strconv.Atoi(step); err == nil && i >= 0 && i < len(n.Content) {
			return n.Content[i], n.Content[i]
		}
		return nil, nil
	}
	for i := 0; n.Kind == yamlv3.MappingNode && i+1 < len(n.Content); i += 2 {
		if n.Content[i].Value == step {
			return n.Content[i], n.Content[i+1]
		}
	}
	return nil, nil
}

// object is a Kubernetes object with its origin.
type object struct {
	*unstructured.Unstructured
	place
	entry     string            // The file or kustomization folder that was built to produce it.
	via       []string          // The scopes that apply it, outermost first.
	patches   []string          // Files that may have changed it since it was read, in the order of their application.
	generated map[string]string // For a generated ConfigMap or Secret, the file of each key.
	layers    []layer           // For the output of a chart, its values.
	homes     []Home
	origin    rendered.Origin
	unknown   *unknownValues // Nil unless some of its values are encrypted or not in the repository.
}

// scope is that of the object itself, and of what it applies.
func (o *object) scope() string {
	if len(o.via) == 0 {
		return identity(o.Unstructured, "")
	}
	return o.via[0] + " " + identity(o.Unstructured, "")
}

// inner returns the scopes of what the object applies.
func (o *object) inner() []string { return append(slices.Clip(o.via), o.scope()) }

// parse returns the objects of a file.
func parse(name string, text []byte) ([]object, error) {
	decoded, err := manifest.Decode(name, text)
	all := make([]object, len(decoded))
	for i, o := range decoded {
		all[i] = object{Unstructured: o.Unstructured, place: place{file: name, root: o.Node}, entry: name}
	}
	return all, err
}

func (o *object) is(group, kind string) bool {
	return o.GetKind() == kind && strings.HasPrefix(o.GetAPIVersion(), group+"/")
}

// errorAt returns an error that starts with the position of a field, given as a dotted path.
func (o *object) errorAt(field, format string, args ...any) error {
	where, _ := o.at(fieldSteps(field)...)
	return fmt.Errorf("%s: %w", where, fmt.Errorf(format, args...))
}

// decodeSpec fills a struct with the fields of the object's spec that it has.
func (o *object) decodeSpec(into any) error {
	raw, err := json.Marshal(o.Object["spec"])
	if err == nil {
		err = json.Unmarshal(raw, into)
	}
	if err != nil {
		return o.errorAt("spec", "%s %s: %w", o.GetKind(), o.GetName(), err)
	}
	return nil
}

var yamlLine = regexp.MustCompile(`^(?:yaml: )?(?:unmarshal errors:\s*)?line (\d+): `)

// located puts the line that a parser of YAML tells where others have theirs.
func located(name string, above int, err error) error {
	says := strings.TrimPrefix(strings.TrimPrefix(err.Error(), "error converting YAML to JSON: "), "yaml: ")
	if found := yamlLine.FindStringSubmatch(says); found != nil {
		line, _ := strconv.Atoi(found[1])
		return fmt.Errorf("%s:%d: %s", name, above+line, says[len(found[0]):])
	}
	return fmt.Errorf("%s: %s", name, says)
}
