package manifest

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strconv"
	"strings"

	yamlv3 "go.yaml.in/yaml/v3"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/json"
	"sigs.k8s.io/yaml"
)

// MaxFileBytes is the size of the largest file that is read.
const MaxFileBytes = 32 << 20

// Object is a Kubernetes object with its position in a file.
type Object struct {
	*unstructured.Unstructured
	File string
	Line int
	Node *yamlv3.Node // The object's mapping. Its line numbers are those of the file.
}

// Error is a mistake in a file.
type Error struct {
	File    string
	Line    int // Zero if unknown.
	Message string
}

func (e *Error) Error() string {
	if e.Line == 0 {
		return e.File + ": " + e.Message
	}
	return fmt.Sprintf("%s:%d: %s", e.File, e.Line, e.Message)
}

// Decode returns the objects of a YAML or JSON stream, with lists replaced by their items. It does not validate them.
// Every document that is not empty yields objects or an [*Error]; the errors are joined.
func Decode(file string, text []byte) ([]Object, error) {
	if len(text) > MaxFileBytes {
		return nil, &Error{File: file, Message: fmt.Sprintf("larger than the limit of %d MiB; split it", MaxFileBytes>>20)}
	}
	d := decoder{file: file}
	text, err := UTF8(text)
	if err != nil {
		return nil, d.syntaxError(err, 0)
	}
	for _, doc := range split(text) {
		value, node, err := doc.parse()
		switch {
		case err != nil:
			d.errs = append(d.errs, d.syntaxError(err, doc.offset))
		case value != nil && d.prepare(node, doc.offset):
			d.add(value, node)
		}
	}
	return d.objects, errors.Join(d.errs...)
}

// parse returns the value as kubectl reads it, which is YAML 1.1, and the syntax tree for line numbers.
func (d document) parse() (value any, node *yamlv3.Node, err error) {
	raw := d.text
	if !d.isJSON {
		if raw, err = yaml.YAMLToJSON(d.text); err != nil {
			return nil, nil, err
		}
	}
	if err := json.Unmarshal(raw, &value); err != nil {
		return nil, nil, err
	}
	var root, next yamlv3.Node
	stream := yamlv3.NewDecoder(bytes.NewReader(d.text))
	switch err := stream.Decode(&root); {
	case err != nil && d.isJSON: // YAML lacks some of JSON's escapes.
		return value, &yamlv3.Node{Kind: yamlv3.MappingNode, Line: 1}, nil
	case errors.Is(err, io.EOF):
		return nil, nil, nil
	case err != nil:
		return nil, nil, err
	}
	// YAMLToJSON ignores whatever follows the first document.
	if err := stream.Decode(&next); !errors.Is(err, io.EOF) {
		return nil, nil, fmt.Errorf("line %d: unexpected text after the object that starts here; "+
			"check the indentation, and separate objects with ---", root.Content[0].Line)
	}
	return value, root.Content[0], nil
}

// decoder collects the results for one file.
type decoder struct {
	file    string
	objects []Object
	errs    []error
}

func (d *decoder) fail(line int, message string) {
	d.errs = append(d.errs, &Error{File: d.file, Line: line, Message: message})
}

var linePrefix = regexp.MustCompile(`^line (\d+): `)

// syntaxError converts a parser's line number, which is relative to the document, to that of the file.
func (d *decoder) syntaxError(err error, offset int) error {
	message, line := strings.TrimPrefix(err.Error(), "yaml: "), 1
	if m := linePrefix.FindStringSubmatch(message); m != nil {
		line, _ = strconv.Atoi(m[1])
		message = message[len(m[0]):]
	}
	return &Error{File: d.file, Line: offset + line, Message: message}
}

// prepare makes line numbers relative to the file and reports duplicate keys. It returns false if there are any.
func (d *decoder) prepare(node *yamlv3.Node, offset int) bool {
	node.Line += offset
	unique := true
	for _, child := range node.Content {
		unique = d.prepare(child, offset) && unique
	}
	if node.Kind != yamlv3.MappingNode {
		return unique
	}
	seen := map[string]int{}
	for i := 0; i < len(node.Content); i += 2 {
		key := node.Content[i]
		if first, found := seen[key.Value]; found && key.Tag != mergeTag {
			d.fail(key.Line, fmt.Sprintf("duplicate key %q, first set on line %d; remove one, or separate objects with ---",
				key.Value, first))
			return false
		}
		seen[key.Value] = key.Line
	}
	return unique
}

// add appends an object, or the items of a list.
func (d *decoder) add(value any, node *yamlv3.Node) {
	content, _ := value.(map[string]any)
	u := &unstructured.Unstructured{Object: content}
	if u.GetKind() == "" || u.GetAPIVersion() == "" {
		d.fail(node.Line, "not a Kubernetes object; apiVersion and kind are required")
		return
	}
	if _, hasItems := content["items"]; u.GetKind() == "List" || hasItems && strings.HasSuffix(u.GetKind(), "List") {
		d.addItems(u, node)
		return
	}
	d.objects = append(d.objects, Object{Unstructured: u, File: d.file, Line: node.Line, Node: node})
}

func (d *decoder) addItems(list *unstructured.Unstructured, node *yamlv3.Node) {
	value, hasItems := list.Object["items"]
	items, isSlice := value.([]any)
	if !hasItems || value != nil && !isSlice {
		d.fail(LineOf(node, "items"), "the items of a "+list.GetKind()+" must be a list of objects")
		return
	}
	_, nodes := childOf(node, "items", 0)
	for i, item := range items {
		// The API server omits the type of the items of a typed list.
		if content, ok := item.(map[string]any); ok && content["kind"] == nil && content["apiVersion"] == nil {
			content["apiVersion"], content["kind"] = list.GetAPIVersion(), strings.TrimSuffix(list.GetKind(), "List")
		}
		itemNode := node
		if _, child := childOf(nodes, strconv.Itoa(i), 0); child != nil {
			itemNode = child
		}
		d.add(item, itemNode)
	}
}
