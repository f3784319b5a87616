package proposal

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"
)

// ErrNoCell means that a file has no HelmRelease with tenants in the namespace.
var ErrNoCell = errors.New("no HelmRelease defines tenants in that namespace")

// Write adds a proposal, which is a policy with wider bounds, to the values of a namespace's HelmRelease. It replaces
// earlier proposals but keeps their bounds, because the original bounds would otherwise block the cluster-scaler again.
func Write(file []byte, namespace string, bounds []Bound, until time.Time) ([]byte, error) {
	values, err := valuesOf(file, namespace)
	if err != nil {
		return nil, err
	}
	return writeInto(file, values, bounds, until)
}

// WriteValues is like [Write] for values of the region chart in any file. line is where their YAML mapping starts.
func WriteValues(file []byte, line int, bounds []Bound, until time.Time) ([]byte, error) {
	roots, err := documents(file)
	for _, root := range roots {
		if values := valuesAt(root, line); values != nil {
			return writeInto(file, values, bounds, until)
		}
	}
	return nil, cmp.Or(err, ErrNoCell)
}

func valuesAt(n *yaml.Node, line int) *yaml.Node {
	if key, _ := child(n, "tenants"); key != nil && n.Content[0].Line == line {
		return n
	}
	for _, inner := range n.Content {
		if values := valuesAt(inner, line); values != nil {
			return values
		}
	}
	return nil
}

// documents returns the top nodes of a file, up to the first syntax error.
func documents(file []byte) (roots []*yaml.Node, err error) {
	for decoder := yaml.NewDecoder(bytes.NewReader(file)); ; {
		var document yaml.Node
		if err := decoder.Decode(&document); errors.Is(err, io.EOF) {
			return roots, nil
		} else if err != nil {
			return roots, err
		}
		roots = append(roots, document.Content...)
	}
}

func writeInto(file []byte, values *yaml.Node, bounds []Bound, until time.Time) ([]byte, error) {
	lines := strings.SplitAfter(string(file), "\n")
	if lines[len(lines)-1] != "" {
		lines[len(lines)-1] += "\n"
	}
	if len(values.Content) == 0 || values.Style&yaml.FlowStyle != 0 {
		return nil, fmt.Errorf("line %d: values must be a block-style YAML mapping, so that a policy can be added", values.Line)
	}
	policiesKey, policies := child(values, "policies")
	first := values.Content[0]
	switch {
	case policiesKey == nil:
		text := indented(first.Column-1, "policies:") + entry(first.Column+1, Name(until), mergeSettings(nil, bounds))
		return replaceLines(lines, first.Line, first.Line, text), nil
	case policies.Kind != yaml.MappingNode || policies.Style&yaml.FlowStyle != 0:
		if len(policies.Content) > 0 || policies.Line != policiesKey.Line {
			return nil, fmt.Errorf("line %d: policies must be a block-style YAML mapping, so that a policy can be added", policiesKey.Line)
		}
		text := indented(policiesKey.Column-1, "policies:") + entry(policiesKey.Column+1, Name(until), mergeSettings(nil, bounds))
		return replaceLines(lines, policiesKey.Line, policiesKey.Line+1, text), nil
	}
	return replaceProposals(lines, policiesKey, policies, bounds, until), nil
}

// replaceProposals removes earlier proposals, and inserts the new one as the first policy.
func replaceProposals(lines []string, policiesKey, policies *yaml.Node, bounds []Bound, until time.Time) []byte {
	var old []setting
	for i := len(policies.Content) - 2; i >= 0; i -= 2 {
		key, policy := policies.Content[i], policies.Content[i+1]
		if _, proposed := Until(key.Value); proposed {
			old = append(settingsOf(policy), old...)
			lines = slices.Delete(lines, key.Line-1, lastLine(policy))
		}
	}
	return replaceLines(lines, policiesKey.Line+1, policiesKey.Line+1, entry(policies.Content[0].Column-1, Name(until), mergeSettings(old, bounds)))
}

// valuesOf returns the values of the HelmRelease that defines a namespace's tenants.
func valuesOf(file []byte, namespace string) (*yaml.Node, error) {
	roots, err := documents(file)
	for _, root := range roots {
		_, spec := child(root, "spec")
		_, values := child(spec, "values")
		_, tenants := child(values, "tenants")
		if _, target := child(spec, "targetNamespace"); tenants != nil && target != nil && target.Value == namespace {
			return values, nil
		}
	}
	return nil, cmp.Or(err, ErrNoCell)
}

// child returns an entry of a mapping, or nil.
func child(n *yaml.Node, name string) (key, value *yaml.Node) {
	if n == nil || n.Kind != yaml.MappingNode {
		return nil, nil
	}
	for i := 0; i+1 < len(n.Content); i += 2 {
		if n.Content[i].Value == name {
			return n.Content[i], n.Content[i+1]
		}
	}
	return nil, nil
}

// lastLine returns the last line of a node's content.
func lastLine(n *yaml.Node) int {
	last := n.Line
	if n.Style&(yaml.LiteralStyle|yaml.FoldedStyle) != 0 {
		last += strings.Count(n.Value, "\n")
	}
	for _, c := range n.Content {
		last = max(last, lastLine(c))
	}
	return last
}

// replaceLines replaces the lines in [from, to), counted from 1, and keeps the file's line endings.
func replaceLines(lines []string, from, to int, text string) []byte {
	if strings.HasSuffix(lines[0], "\r\n") {
		text = strings.ReplaceAll(text, "\n", "\r\n")
	}
	return []byte(strings.Join(lines[:from-1], "") + text + strings.Join(lines[to-1:], ""))
}

func indented(spaces int, text string) string { return strings.Repeat(" ", spaces) + text + "\n" }
