package helm

import (
	"fmt"
	"strings"

	yamlv3 "go.yaml.in/yaml/v3"
	"helm.sh/helm/v4/pkg/chart/v2/loader"

	"github.com/metapilot/metapilot/gitops/internal/build"
	"github.com/metapilot/metapilot/internal/manifest"
)

// FileLayer reads a values file.
func FileLayer(r *build.Repository, name string) (build.Layer, error) {
	r.MarkUsed(name)
	text, err := r.ReadText(name)
	if err != nil {
		return build.Layer{}, err
	}
	return TextLayer(build.Place{File: r.Original(name)}, string(text))
}

// InlineLayer returns the layer for values that are written in an object, in the field at path.
func InlineLayer(o *build.Object, values map[string]any, path ...string) build.Layer {
	l := build.Layer{Place: o.Place, Values: values}
	if l.Root != nil {
		l.Root, _, _ = manifest.Descend(l.Root, path...)
	}
	return l
}

// EmbeddedPlace is the place of YAML text that is a string field of an object.
func EmbeddedPlace(o *build.Object, path ...string) build.Place {
	p := build.Place{File: o.File}
	if o.Root != nil {
		n, line, _ := manifest.Descend(o.Root, path...)
		p.LineOffset = line - 1
		if n.Style&(yamlv3.LiteralStyle|yamlv3.FoldedStyle) != 0 {
			p.LineOffset = n.Line
		}
	}
	return p
}

// TextLayer parses values that are written at a place.
func TextLayer(p build.Place, text string) (build.Layer, error) {
	l := build.Layer{Place: p}
	l.Root = &yamlv3.Node{}
	err := yamlv3.Unmarshal([]byte(text), l.Root)
	if err == nil {
		err = duplicateKey(l.Root)
	}
	if err == nil {
		l.Values, err = loader.LoadValues(strings.NewReader(text))
	}
	if err != nil {
		return l, build.WithFileAndLine(l.File, l.LineOffset, err)
	}
	return l, nil
}

// duplicateKey finds a key that is set twice, of which Helm would silently use the last.
func duplicateKey(n *yamlv3.Node) error {
	seen := map[string]int{}
	for i, child := range n.Content {
		if n.Kind == yamlv3.MappingNode && i%2 == 0 && child.Tag != "!!merge" {
			if first, found := seen[child.Value]; found {
				return fmt.Errorf("line %d: duplicate key %q, %d lines after the first; remove one", child.Line, child.Value, child.Line-first)
			}
			seen[child.Value] = child.Line
		}
		if err := duplicateKey(child); err != nil {
			return err
		}
	}
	return nil
}

// locateInLayers returns the FILE:LINE that sets a value, from the last layer with the longest prefix of the path.
func locateInLayers(layers []build.Layer, path ...string) string {
	where, most := "", -1
	for _, l := range layers {
		if at, found := l.At(path...); found >= most {
			where, most = at, found
		}
	}
	return where
}
