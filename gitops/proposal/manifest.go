package proposal

import (
	"cmp"
	"errors"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"
)

// FileName is the name of the manifest that holds the proposal for a namespace.
func FileName(namespace string) string { return "proposed-bounds-" + namespace + ".yaml" }

// Manifest returns a proposal as a ScalingPolicy for all ClusterScalers of a namespace. It keeps the other bounds of
// the previous manifest, which may be empty.
func Manifest(previous []byte, namespace string, bounds []Bound, until time.Time) ([]byte, error) {
	roots, err := documents(previous)
	if err != nil {
		return nil, err
	}
	var old []setting
	for _, root := range roots {
		_, metadata := child(root, "metadata")
		_, name := child(metadata, "name")
		_, spec := child(root, "spec")
		if _, proposed := Until(cmp.Or(name, root).Value); !proposed || spec == nil {
			return nil, errors.New("it holds something other than a proposal; rename the file to keep that")
		}
		old = append(old, settingsOf(spec)...)
	}
	return []byte(`apiVersion: metapilot.io/v1alpha1
kind: ScalingPolicy
metadata: {name: ` + Name(until) + `, namespace: ` + strconv.Quote(namespace) + `}
spec:
  priority: 1000
  # Selects all ClusterScalers. A policy with a selector takes precedence over those without one.
  selector: {matchExpressions: [{key: metapilot.io/skip-proposals, operator: DoesNotExist}]}
` + componentLines(2, mergeSettings(old, bounds))), nil
}

// AddResource lists a file in a kustomization, unless it is listed already, and leaves the rest of the text as it is.
func AddResource(kustomization []byte, file string) ([]byte, error) {
	roots, err := documents(kustomization)
	if err != nil || len(roots) == 0 || roots[0].Style&yaml.FlowStyle != 0 {
		return nil, cmp.Or(err, errors.New("the kustomization must be a block-style YAML mapping, so that a resource can be added"))
	}
	lines := strings.SplitAfter(string(kustomization), "\n")
	key, list := child(roots[0], "resources")
	newList := indented(roots[0].Column-1, "resources:") + indented(roots[0].Column-1, "- "+file)
	switch {
	case key == nil:
		return replaceLines(lines, roots[0].Line, roots[0].Line, newList), nil
	case list.Kind == yaml.AliasNode:
		return nil, errors.New("resources is a YAML alias; write the list in its place, so that a resource can be added")
	case list.Kind != yaml.SequenceNode:
		return replaceLines(lines, key.Line, key.Line+1, newList), nil
	case slices.ContainsFunc(list.Content, func(item *yaml.Node) bool { return path.Clean(item.Value) == file }):
		return kustomization, nil
	case list.Style&yaml.FlowStyle != 0:
		lines[list.Line-1] = strings.Replace(lines[list.Line-1], "[", "["+file+", ", 1)
		return []byte(strings.Join(lines, "")), nil
	}
	return replaceLines(lines, list.Line, list.Line, indented(list.Column-1, "- "+file)), nil
}
