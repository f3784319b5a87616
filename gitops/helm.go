package gitops

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"helm.sh/helm/v4/pkg/chart/common"
	"helm.sh/helm/v4/pkg/chart/common/util"
	chart "helm.sh/helm/v4/pkg/chart/v2"
	"helm.sh/helm/v4/pkg/chart/v2/loader"
	chartutil "helm.sh/helm/v4/pkg/chart/v2/util"
	"helm.sh/helm/v4/pkg/engine"
	releaseutil "helm.sh/helm/v4/pkg/release/v1/util"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/json"
	"sigs.k8s.io/yaml"
)

// installation is a chart with the values of one release.
type installation struct {
	owner                *object // The HelmRelease or Application.
	chart                *chartFolder
	name, namespace      string
	skipCRDs, skipSchema bool
	defaults             map[string]any // If not nil, they replace the chart's values.yaml.
	layers               []layer
	values               map[string]any      // The layers, merged.
	unknown              *unknownValues      // Those in the sources of its values.
	missing              []*chart.Dependency // Remote dependencies, which are left out.
	upgrade              bool                // It is rendered as an upgrade instead of a first install.
	loaded               *chart.Chart        // Set by render.
	tenantTemplates      []string            // Those that have produced one of Metapilot's objects or a Namespace.
	calledLookup         bool                // Set by render.
}

// add merges a copy of the layer's values, because Helm modifies them.
func (in *installation) add(l layer) {
	in.layers, in.values = append(in.layers, l), loader.MergeMaps(in.values, runtime.DeepCopyJSON(l.values))
}

func (in *installation) errorf(err error) error {
	return in.owner.errorAt("", "%s %s: %w", in.owner.GetKind(), in.owner.GetName(), err)
}

// build renders the chart. Each missing dependency is a gap beside its objects.
func (in *installation) build() (built result) {
	objects, err := in.render()
	if err != nil {
		if len(in.missing) > 0 || in.unknown != nil || strings.Contains(err.Error(), notDeterministic) {
			err = opaque(err)
		}
		f := newFailure(err)
		f.Paths = []string{in.chart.folder}
		for _, l := range in.layers {
			if l.file != in.owner.file {
				f.Paths = append(f.Paths, l.file)
			}
		}
		return result{failures: []failure{f}}
	}
	built.objects = objects
	for _, d := range in.missing {
		name := cmp.Or(d.Alias, d.Name)
		f := newFailure(in.owner.opaqueAt("", "the dependency %s of its chart is not in this repository", d.Name))
		f.Key, f.Namespace = "dependency "+name, in.namespace
		f.setInputs(map[string]any{"chart": d.Name, "url": d.Repository, "version": d.Version, "values": []any{
			in.chart.defaultValues()[name], in.values[name], in.values["global"],
		}})
		built.failures = append(built.failures, f)
	}
	return built
}

func (c *chartFolder) defaultValues() (values map[string]any) {
	_ = c.defaults.root.Decode(&values) // Helm has reported invalid values already.
	return values
}

// render returns the objects that Helm would install, in its order.
func (in *installation) render() ([]object, error) {
	installed, values, err := in.prepare()
	if err != nil {
		return nil, in.errorf(err)
	}
	layers := append([]layer{in.chart.defaults}, in.layers...)
	if !in.skipSchema {
		if err := in.chart.check(values["Values"], layers); err != nil {
			return nil, err
		}
	}
	in.loaded = installed
	files, err := engine.Engine{CustomTemplateFuncs: merged(steady, map[string]any{"lookup": in.lookup})}.Render(installed, values)
	if says := byChart.FindStringSubmatch(fmt.Sprint(err)); says != nil {
		return nil, fmt.Errorf("%s: %s", blame(layers, strings.Split(says[2], ".")...), says[1])
	}
	if err != nil {
		return nil, in.errorf(err)
	}
	objects, err := in.objects(installed, files)
	if err != nil {
		return nil, in.errorf(err)
	}
	homes := in.homes()
	for i := range objects {
		o := &objects[i]
		o.place, o.entry, o.via, o.layers, o.homes = in.owner.place, in.owner.entry, in.owner.inner(), layers, homes
		o.unknown, o.origin.Chart = cmp.Or(in.owner.unknown, in.unknown), installed.Name()
	}
	return objects, nil
}

// lookup finds nothing, as in helm template.
func (in *installation) lookup(_, _, _, _ string) map[string]any {
	in.calledLookup = true
	return map[string]any{}
}

// byChart matches a chart's own error message that starts with the path of a value.
var byChart = regexp.MustCompile(`(?s)execution error at \([^)]*\): (([^ :]+): .*)`)

// prepare loads the chart again for each release, because Helm modifies it.
func (in *installation) prepare() (*chart.Chart, common.Values, error) {
	installed, err := loader.LoadFiles(in.chart.files)
	if err != nil {
		return nil, nil, err
	}
	if in.defaults != nil {
		installed.Values = in.defaults
	}
	if err := in.checkChart(installed); err != nil {
		return nil, nil, err
	}
	if err := chartutil.ProcessDependencies(installed, in.values); err != nil {
		return nil, nil, err
	}
	options := common.ReleaseOptions{Name: in.name, Namespace: in.namespace, Revision: 1, IsInstall: true}
	if in.upgrade {
		options.Revision, options.IsInstall, options.IsUpgrade = 2, false, true
	}
	values, err := util.ToRenderValuesWithSchemaValidation(installed, in.values, options, capabilities, true)
	return installed, values, err
}

// checkChart rejects what helm install rejects before it renders, but leaves out the dependencies that are missing.
func (in *installation) checkChart(c *chart.Chart) error {
	if c.Metadata.Type == "library" {
		return fmt.Errorf("%s is a library chart, which cannot be installed", c.Name())
	}
	c.Metadata.Dependencies = slices.DeleteFunc(c.Metadata.Dependencies, func(d *chart.Dependency) bool {
		missing := !slices.ContainsFunc(c.Dependencies(), func(sub *chart.Chart) bool { return sub.Name() == d.Name })
		if missing {
			in.missing = append(in.missing, d)
		}
		return missing
	})
	return nil
}

func (in *installation) objects(installed *chart.Chart, files map[string]string) (all []object, err error) {
	maps.DeleteFunc(files, func(name, _ string) bool { return strings.HasSuffix(name, "NOTES.txt") })
	hooks, manifests, err := releaseutil.SortManifests(files, nil, releaseutil.InstallOrder)
	if err != nil {
		return nil, fmt.Errorf("the chart renders invalid YAML: %w", err)
	}
	var crds []releaseutil.Manifest
	for _, crd := range installed.CRDObjects() {
		if !in.skipCRDs {
			crds = append(crds, releaseutil.Manifest{Name: crd.Filename, Content: string(crd.File.Data)})
		}
	}
	for _, h := range hooks {
		manifests = append(manifests, releaseutil.Manifest{Name: h.Path, Content: h.Manifest})
	}
	for i, m := range append(crds, manifests...) {
		objects, failed := parseOutput(m)
		for j := range objects {
			objects[j].origin.Untracked = i < len(crds) || i >= len(crds)+len(manifests)-len(hooks)
			if isOurs(&objects[j]) || objects[j].GetKind() == "Namespace" {
				in.tenantTemplates = append(in.tenantTemplates, m.Name)
			}
		}
		all, err = append(all, objects...), errors.Join(err, failed)
	}
	return all, err
}

// parseOutput reads what a template has produced. A single well-formed object needs no line numbers, which saves
// parsing it twice.
func parseOutput(m releaseutil.Manifest) ([]object, error) {
	text, u := []byte(m.Content), &unstructured.Unstructured{}
	if raw, err := yaml.YAMLToJSONStrict(text); err == nil && !strings.Contains(m.Content, "\n---") &&
		json.Unmarshal(raw, &u.Object) == nil && u.GetAPIVersion() != "" && u.GetKind() != "" && !strings.HasSuffix(u.GetKind(), "List") {
		return []object{{Unstructured: u}}, nil
	}
	return parse("the output of "+m.Name, text)
}

// homes returns the places for new policies: the values that define tenants, then the folder of the release itself.
func (in *installation) homes() (homes []Home) {
	for _, l := range slices.Backward(in.layers) {
		if l.values["tenants"] != nil && l.root != nil && l.above == 0 {
			if n, _, _ := descend(l.root); len(n.Content) > 0 {
				homes = append(homes, Home{Values: l.file, Line: n.Content[0].Line})
			}
		}
	}
	return append(homes, in.owner.homes...)
}
