package gitops

import (
	"fmt"
	"strings"

	yamlv3 "go.yaml.in/yaml/v3"
	"helm.sh/helm/v4/pkg/chart/v2/loader"
)

// layer is a set of Helm values, with the place where they are written.
type layer struct {
	place
	values map[string]any
}

func (r *repository) fileLayer(name string) (layer, error) {
	r.use(name)
	text, err := r.readText(name)
	if err != nil {
		return layer{}, err
	}
	return textLayer(place{file: r.original(name)}, string(text))
}

// inlineLayer is for values that are a field of an object.
func inlineLayer(o *object, values map[string]any, path ...string) layer {
	l := layer{place: o.place, values: values}
	if l.root != nil {
		l.root, _, _ = descend(l.root, path...)
	}
	return l
}

// embeddedPlace is the place of YAML text that is a string field of an object.
func embeddedPlace(o *object, path ...string) place {
	p := place{file: o.file}
	if o.root != nil {
		n, line, _ := descend(o.root, path...)
		if p.above = line - 1; n.Style&(yamlv3.LiteralStyle|yamlv3.FoldedStyle) != 0 {
			p.above = n.Line
		}
	}
	return p
}

func textLayer(p place, text string) (layer, error) {
	l := layer{place: p}
	l.root = &yamlv3.Node{}
	err := yamlv3.Unmarshal([]byte(text), l.root)
	if err == nil {
		err = duplicateKey(l.root)
	}
	if err == nil {
		l.values, err = loader.LoadValues(strings.NewReader(text))
	}
	if err != nil {
		return l, located(l.file, l.above, err)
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

// blame returns the last layer that has the most of a path.
func blame(layers []layer, path ...string) string {
	where, most := "", -1
	for _, l := range layers {
		if at, found := l.at(path...); found >= most {
			where, most = at, found
		}
	}
	return where
}
