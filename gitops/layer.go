package gitops

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	yamlv3 "go.yaml.in/yaml/v3"
	"helm.sh/helm/v4/pkg/chart/common"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"sigs.k8s.io/yaml"
)

// layer of values, with where they are written.
type layer struct {
	place
	values map[string]any
}

// layersOf all drafts, by the namespaces and names of their ConfigMaps.
func layersOf(drafts []*draft) map[string]object {
	all := map[string]object{}
	for _, d := range drafts {
		for _, o := range d.written {
			if o.GetKind() == "ConfigMap" {
				all[o.GetNamespace()+"/"+o.GetName()] = o
			}
		}
	}
	return all
}

// layers of a release, as helm-controller puts them together.
func (r *repository) layers(release *release, shared map[string]object) ([]layer, error) {
	var all []layer
	for i, ref := range release.Spec.ValuesFrom {
		where, _ := release.at("spec", "valuesFrom", fmt.Sprint(i))
		config, found := shared[release.GetNamespace()+"/"+ref.Name]
		switch {
		case ref.Kind != "ConfigMap" || ref.TargetPath != "":
			return nil, fmt.Errorf("%s: valuesFrom supports only whole ConfigMaps; Secrets and targetPath cannot be reviewed", where)
		case !found && ref.Optional:
			continue
		case !found:
			return nil, fmt.Errorf("%s: ConfigMap %s not found; available: %s", where, ref.Name, alike(ref.Name, release.GetNamespace(), shared))
		}
		l, err := r.layer(config, ref.GetValuesKey())
		if err != nil {
			return nil, err
		}
		all = append(all, l)
	}
	if release.Spec.Values != nil {
		p := release.place
		if p.root != nil {
			p.root, _, _ = descend(p.root, "spec", "values")
		}
		all = append(all, layer{p, release.GetValues()})
	}
	return all, nil
}

// layer that a ConfigMap holds.
func (r *repository) layer(config object, key string) (layer, error) {
	text, found, _ := unstructured.NestedString(config.Object, "data", key)
	where, _ := config.at()
	if !found {
		return layer{}, fmt.Errorf("%s: ConfigMap %s has no key %s", where, config.GetName(), key)
	}
	l := layer{place: place{file: config.file, root: &yamlv3.Node{}}}
	if file, generated := r.texts[text]; generated {
		l.file = file
	} else if config.root != nil {
		n, line, _ := descend(config.root, "data", key)
		if l.above = line - 1; n.Style&(yamlv3.LiteralStyle|yamlv3.FoldedStyle) != 0 {
			l.above = n.Line
		}
	}
	_, err := yaml.YAMLToJSONStrict([]byte(text))
	if err == nil {
		err = yamlv3.Unmarshal([]byte(text), l.root)
	}
	if err == nil {
		l.values, err = common.ReadValues([]byte(text))
	}
	if err != nil {
		return l, located(l.file, l.above, err)
	}
	return l, nil
}

// blame the layer that says something last: the one that has most of its path.
func blame(layers []layer, path ...string) string {
	where, most := "", -1
	for _, l := range layers {
		if at, found := l.at(path...); found >= most {
			where, most = at, found
		}
	}
	return where
}

// suspect what an API server would refuse of a rendered object: charts put values into objects as they are, so it is the last place whose path ends as that of
// the field does, with the same value if there is one.
func suspect(layers []layer, wrong *field.Error) string {
	steps := strings.FieldsFunc(strings.TrimPrefix(wrong.Field, "spec"), func(r rune) bool { return strings.ContainsRune(".[]", r) })
	if len(steps) > 0 {
		for _, value := range []string{fmt.Sprint(wrong.BadValue), ""} {
			for _, l := range slices.Backward(layers) {
				if line := search(l.root, steps, value); line > 0 {
					return fmt.Sprintf("%s:%d", l.file, l.above+line)
				}
			}
		}
	}
	where, _ := layers[len(layers)-1].at()
	return where
}

// search for a path below any node, with a value if that is not empty; the line of its last match.
func search(n *yamlv3.Node, steps []string, value string) (line int) {
	if at, l, found := descend(n, steps...); found == len(steps) && (at.Value == value || value == "") {
		line = l
	}
	for _, inner := range n.Content {
		line = max(line, search(inner, steps, value))
	}
	return line
}

// alike are the ConfigMaps of the same kind of layer, or all.
func alike(name, namespace string, shared map[string]object) string {
	kind, _, _ := strings.Cut(name, "-")
	var all, some []string
	for _, key := range slices.Sorted(maps.Keys(shared)) {
		if other, here := strings.CutPrefix(key, namespace+"/"); here {
			all = append(all, other)
			if strings.HasPrefix(other, kind+"-") {
				some = append(some, other)
			}
		}
	}
	if len(some) == 0 {
		some = all
	}
	return strings.Join(some, ", ")
}
