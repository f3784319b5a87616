package gitops

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"regexp"
	"strconv"
	"strings"

	yamlv3 "go.yaml.in/yaml/v3"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/json"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/internal/manifest"
)

// largest file: what is in it becomes a ConfigMap or a HelmRelease, and an API server takes no more of one.
const largest = 1 << 20

// read a file that people write.
func read(tree fs.FS, name string) ([]byte, error) {
	info, err := fs.Stat(tree, name)
	if err != nil {
		return nil, err
	}
	if info.Size() > largest {
		return nil, fmt.Errorf("%s is %.1f MiB, over the 1 MiB limit for a Kubernetes object; split or shorten it",
			name, float64(info.Size())/largest)
	}
	text, err := fs.ReadFile(tree, name)
	if err != nil {
		return nil, err
	}
	return text, unfinished(name, text)
}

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

// object with where it is written.
type object struct {
	*unstructured.Unstructured
	place
}

// parse the objects of a file.
func parse(name string, text []byte) (all []object, err error) {
	for _, d := range manifest.Documents(text) {
		var root yamlv3.Node
		raw, wrong := yaml.YAMLToJSONStrict(d)
		if wrong == nil {
			wrong = yamlv3.Unmarshal(d, &root)
		}
		if wrong != nil {
			err = errors.Join(err, located(name, 0, wrong))
			continue
		}
		if string(raw) == "null" {
			continue
		}
		o := object{&unstructured.Unstructured{}, place{file: name, root: &root}}
		where, _ := o.at()
		if json.Unmarshal(raw, &o.Object) != nil || o.GetKind() == "" || o.GetAPIVersion() == "" || o.GetName() == "" {
			err = errors.Join(err, fmt.Errorf("%s: not a Kubernetes object; apiVersion, kind and metadata.name are required", where))
			continue
		}
		all = append(all, o)
	}
	return all, err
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
