package manifest

import (
	"regexp"
	"strconv"
	"strings"

	yamlv3 "go.yaml.in/yaml/v3"
)

const (
	mergeTag = "!!merge"
	// maxMergeDepth ends the search in mappings that merge themselves.
	maxMergeDepth = 8
)

// LineOf returns the line of a field of the object. See [LineOf].
func (o Object) LineOf(path string) int { return LineOf(o.Node, path) }

// LineOf returns the line of a field such as spec.components[0].name or metadata.labels[example.org/team]. If the
// field is absent, it returns the line of its closest parent.
func LineOf(node *yamlv3.Node, path string) int {
	if node == nil {
		return 0
	}
	_, line, _ := Descend(node, SplitPath(path)...)
	return line
}

// Descend follows a path as far as it exists. It returns the last node, its line and the number of elements followed.
func Descend(n *yamlv3.Node, path ...string) (at *yamlv3.Node, line, found int) {
	if n.Kind == yamlv3.DocumentNode && len(n.Content) > 0 {
		n = n.Content[0]
	}
	line = n.Line
	for _, step := range path {
		key, value := childOf(n, step, 0)
		if key == nil {
			break
		}
		n, line, found = value, key.Line, found+1
	}
	return n, line, found
}

var pathStep = regexp.MustCompile(`\[[^\]]*\]|[^.\[]+`)

// SplitPath splits a path such as spec.components[0].name or metadata.labels[example.org/team] into keys and indexes.
func SplitPath(path string) []string {
	all := pathStep.FindAllString(path, -1)
	for i := range all {
		all[i] = strings.Trim(all[i], "[]")
	}
	return all
}

// childOf returns the key and value of a mapping's entry, or a sequence's item as both. It follows aliases.
func childOf(node *yamlv3.Node, step string, depth int) (key, value *yamlv3.Node) {
	if node == nil || depth > maxMergeDepth {
		return nil, nil
	}
	switch node.Kind {
	case yamlv3.AliasNode:
		return childOf(node.Alias, step, depth)
	case yamlv3.MappingNode:
		return entryOf(node, step, depth)
	case yamlv3.SequenceNode:
		if i, err := strconv.Atoi(step); err == nil && i >= 0 && i < len(node.Content) {
			return node.Content[i], node.Content[i]
		}
	default:
	}
	return nil, nil
}

func entryOf(mapping *yamlv3.Node, name string, depth int) (key, value *yamlv3.Node) {
	var merged []*yamlv3.Node
	for i := 0; i+1 < len(mapping.Content); i += 2 {
		key, value = mapping.Content[i], mapping.Content[i+1]
		switch {
		case key.Value == name:
			return key, value
		case key.Tag == mergeTag && value.Kind == yamlv3.SequenceNode:
			merged = append(merged, value.Content...)
		case key.Tag == mergeTag:
			merged = append(merged, value)
		}
	}
	for _, source := range merged {
		key, value = childOf(source, name, depth+1)
		if value != nil {
			return key, value
		}
	}
	return nil, nil
}

// Sets reports whether the file sets a field or, for a field nested below a child of the spec, at least its parent.
func (o Object) Sets(path string) bool {
	node, all := o.Node, SplitPath(path)
	for i, step := range all {
		_, node = childOf(node, step, 0)
		if node == nil {
			return i > 1 && i == len(all)-1
		}
	}
	return true
}
