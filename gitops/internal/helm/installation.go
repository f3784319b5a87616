package helm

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
	releaseutil "helm.sh/helm/v4/pkg/release/v1/util"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/json"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/gitops/internal/build"
	"github.com/metapilot/metapilot/internal/manifest"
)

// Installation is a chart with the values of one release.
type Installation struct {
	Owner                *build.Object // The HelmRelease or Application.
	Chart                *Chart
	Name, Namespace      string
	SkipCRDs, SkipSchema bool
	KubeVersion          string // If set, it replaces the cluster's, and so do APIVersions.
	APIVersions          []string
	Defaults             map[string]any // If not nil, they replace the chart's values.yaml.
	Layers               []build.Layer
	Values               map[string]any       // The layers, merged.
	Unknown              *build.UnknownValues // Set if a source of its values has unknown values.
	missingDependencies  []*chart.Dependency  // Remote dependencies, which are left out.
	upgrade              bool                 // It is rendered as an upgrade instead of a first install.
	loaded               *chart.Chart         // Set by render.
	tenantTemplates      []string             // The templates that produced a Metapilot object or a Namespace.
	calledLookup         bool                 // Set by render.
}

// Add merges a copy of the layer's values, because Helm modifies them.
func (in *Installation) Add(l build.Layer) {
	in.Layers, in.Values = append(in.Layers, l), loader.MergeMaps(in.Values, runtime.DeepCopyJSON(l.Values))
}

func (in *Installation) errorf(err error) error {
	return in.Owner.ErrorAt("", "%s %s: %w", in.Owner.GetKind(), in.Owner.GetName(), err)
}

// Build renders the chart. Each missing dependency is reported as a failure, in addition to the rendered objects.
func (in *Installation) Build() (built build.Result) {
	objects, err := in.render()
	if err != nil {
		if len(in.missingDependencies) > 0 || in.Unknown != nil || strings.Contains(err.Error(), notDeterministic) {
			err = build.NotRenderable(build.CommitOutput, err) // The chart may well render in the cluster.
		}
		f := build.NewFailure(err)
		f.Paths = in.files()
		return build.Result{Failures: []build.Failure{f}}
	}
	built.Objects = objects
	for _, d := range in.missingDependencies {
		name := cmp.Or(d.Alias, d.Name)
		f := build.NewFailure(in.Owner.NotRenderableAt(build.FetchRemote, "", "the dependency %s of its chart is not in this repository", d.Name))
		f.Key, f.Namespace = "dependency "+name, in.Namespace
		f.SetInputs(map[string]any{"chart": d.Name, "url": d.Repository, "version": d.Version, "values": []any{
			in.Chart.defaultValues()[name], in.Defaults[name], in.Values[name], in.Values["global"], in.conditionsAndTagsOf(d),
		}})
		built.Failures = append(built.Failures, f)
	}
	return built
}

func (c *Chart) defaultValues() (values map[string]any) {
	_ = c.defaults.Root.Decode(&values) // Helm has reported invalid values already.
	return values
}

// render returns the objects that Helm would install, in its order.
func (in *Installation) render() ([]build.Object, error) {
	installed, values, err := in.prepare()
	if err != nil {
		return nil, in.errorf(err)
	}
	layers := append([]build.Layer{in.Chart.defaults}, in.Layers...)
	if !in.SkipSchema {
		if err := in.Chart.check(values["Values"], layers); err != nil {
			return nil, err
		}
	}
	in.loaded = installed
	objects, err := in.execute(installed, values)
	if match := chartErrorPattern.FindStringSubmatch(fmt.Sprint(err)); match != nil {
		return nil, fmt.Errorf("%s: %s", locateInLayers(layers, strings.Split(match[2], ".")...), match[1])
	}
	if err != nil {
		return nil, in.errorf(err)
	}
	homes, inputs := in.homes(), in.files()
	for i := range objects {
		o := &objects[i]
		o.Place, o.Entry, o.ApplierIDs = in.Owner.Place, in.Owner.Entry, in.Owner.ApplierIDsWithSelf()
		o.Layers, o.Homes = layers, homes
		o.Unknown = cmp.Or(in.Owner.Unknown, in.Unknown)
		o.Origin.Chart, o.Origin.ChartFiles = installed.Name(), inputs
	}
	return objects, nil
}

// lookup replaces Helm's lookup function. It finds nothing, as in helm template, and records that it was called.
func (in *Installation) lookup(_, _, _, _ string) map[string]any {
	in.calledLookup = true
	return map[string]any{}
}

// chartErrorPattern matches a chart's own error message that starts with the path of a value.
var chartErrorPattern = regexp.MustCompile(`(?s)execution error at \([^)]*\): (([^ :]+): .*)`)

// prepare loads the chart again for each release, because Helm modifies it.
func (in *Installation) prepare() (*chart.Chart, common.Values, error) {
	installed, err := loader.LoadFiles(in.Chart.files)
	if err != nil {
		return nil, nil, err
	}
	if in.Defaults != nil {
		installed.Values = in.Defaults
	}
	if err := in.checkAndPruneDependencies(installed); err != nil {
		return nil, nil, err
	}
	if err := chartutil.ProcessDependencies(installed, in.Values); err != nil {
		return nil, nil, err
	}
	options := common.ReleaseOptions{Name: in.Name, Namespace: in.Namespace, Revision: 1, IsInstall: true}
	if in.upgrade {
		options.Revision, options.IsInstall, options.IsUpgrade = 2, false, true
	}
	cluster, err := in.capabilities()
	if err != nil {
		return nil, nil, err
	}
	values, err := util.ToRenderValuesWithSchemaValidation(installed, in.Values, options, cluster, true)
	return installed, values, err
}

func (in *Installation) capabilities() (*common.Capabilities, error) {
	c := *capabilities
	if len(in.APIVersions) > 0 {
		c.APIVersions = slices.Concat(common.DefaultCapabilities.APIVersions, in.APIVersions)
	}
	if in.KubeVersion != "" {
		version, err := common.ParseKubeVersion(in.KubeVersion)
		if err != nil {
			return nil, fmt.Errorf("invalid kubeVersion: %w", err)
		}
		c.KubeVersion = *version
	}
	return &c, nil
}

// checkAndPruneDependencies rejects a library chart, and moves unavailable dependencies to in.missingDependencies.
func (in *Installation) checkAndPruneDependencies(c *chart.Chart) error {
	if c.Metadata.Type == "library" {
		return fmt.Errorf("%s is a library chart, which cannot be installed", c.Name())
	}
	c.Metadata.Dependencies = slices.DeleteFunc(c.Metadata.Dependencies, func(d *chart.Dependency) bool {
		missing := !slices.ContainsFunc(c.Dependencies(), func(sub *chart.Chart) bool { return sub.Name() == d.Name })
		if missing {
			in.missingDependencies = append(in.missingDependencies, d)
		}
		return missing
	})
	return nil
}

func (in *Installation) objects(installed *chart.Chart, files map[string]string) (all []build.Object, err error) {
	maps.DeleteFunc(files, func(name, _ string) bool { return strings.HasSuffix(name, "NOTES.txt") })
	hooks, manifests, err := releaseutil.SortManifests(files, nil, releaseutil.InstallOrder)
	if err != nil {
		return nil, fmt.Errorf("the chart renders invalid YAML: %w", err)
	}
	var crds []releaseutil.Manifest
	for _, crd := range installed.CRDObjects() {
		if !in.SkipCRDs {
			crds = append(crds, releaseutil.Manifest{Name: crd.Filename, Content: string(crd.File.Data)})
		}
	}
	for _, h := range hooks {
		manifests = append(manifests, releaseutil.Manifest{Name: h.Path, Content: h.Manifest})
	}
	for i, m := range append(crds, manifests...) {
		objects, parseErr := parseOutput(m)
		for j := range objects {
			objects[j].Origin.Untracked = i < len(crds) || i >= len(crds)+len(manifests)-len(hooks) // A CRD or a hook.
			if build.IsMetapilot(&objects[j]) || objects[j].GetKind() == "Namespace" {
				in.tenantTemplates = append(in.tenantTemplates, m.Name)
			}
		}
		all, err = append(all, objects...), errors.Join(err, parseErr)
	}
	return all, err
}

// parseOutput parses a template's output. A single well-formed object needs no line numbers, so it is parsed only once.
func parseOutput(m releaseutil.Manifest) ([]build.Object, error) {
	text, u := []byte(m.Content), &unstructured.Unstructured{}
	if raw, err := yaml.YAMLToJSONStrict(text); err == nil && !strings.Contains(m.Content, "\n---") &&
		json.Unmarshal(raw, &u.Object) == nil && u.GetAPIVersion() != "" && u.GetKind() != "" && !strings.HasSuffix(u.GetKind(), "List") {
		return []build.Object{{Unstructured: u}}, nil
	}
	return build.Parse("the output of "+m.Name, text)
}

// homes returns where a ScalingPolicy can be added: the values that define tenants, then the folder of the release.
func (in *Installation) homes() (homes []build.Home) {
	for _, l := range slices.Backward(in.Layers) {
		if l.Values["tenants"] != nil && l.Root != nil && l.LineOffset == 0 {
			if n, _, _ := manifest.Descend(l.Root); len(n.Content) > 0 {
				homes = append(homes, build.Home{Values: l.File, Line: n.Content[0].Line})
			}
		}
	}
	return append(homes, in.Owner.Homes...)
}

// conditionsAndTagsOf returns the conditions and tags that turn a dependency on or off, with their values.
func (in *Installation) conditionsAndTagsOf(d *chart.Dependency) (switches []any) {
	paths := strings.Split(d.Condition, ",")
	for _, tag := range d.Tags {
		paths = append(paths, "tags."+tag)
	}
	for _, values := range []common.Values{in.Chart.defaultValues(), in.Defaults, in.Values} {
		for _, name := range paths {
			value, _ := values.PathValue(strings.TrimSpace(name)) // It need not be set.
			switches = append(switches, name, value)
		}
	}
	return switches
}

// files returns the chart's folder and its values files, except for the owner's own file.
func (in *Installation) files() []string {
	names := []string{in.Chart.Folder}
	for _, l := range in.Layers {
		if l.File != in.Owner.File {
			names = append(names, l.File)
		}
	}
	return names
}
