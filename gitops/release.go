package gitops

import (
	"errors"
	"fmt"
	"maps"
	"path"
	"regexp"
	"strings"

	helmv2 "github.com/fluxcd/helm-controller/api/v2"
	"helm.sh/helm/v4/pkg/chart/common"
	"helm.sh/helm/v4/pkg/chart/common/util"
	chart "helm.sh/helm/v4/pkg/chart/v2"
	"helm.sh/helm/v4/pkg/chart/v2/loader"
	chartutil "helm.sh/helm/v4/pkg/chart/v2/util"
	"helm.sh/helm/v4/pkg/engine"
	releaseutil "helm.sh/helm/v4/pkg/release/v1/util"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/json"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/internal/manifest"
)

// release is a HelmRelease, with where it is written.
type release struct {
	*helmv2.HelmRelease
	place
}

var unknownField = regexp.MustCompile(`unknown field "(.*)"`)

// releaseOf an object that Flux would take, and that can be rendered as Flux does.
func releaseOf(o object) (*release, error) {
	hr, err := decode(o)
	if err != nil {
		return nil, err
	}
	where, _ := o.at("spec")
	switch {
	case hr.Spec.Chart == nil || hr.Spec.Chart.Spec.SourceRef.Kind != "GitRepository":
		return nil, fmt.Errorf("%s: the chart of HelmRelease %s is not in this repository, so it cannot be reviewed; "+
			"copy it to %s and set chart.spec.sourceRef.kind to GitRepository", where, hr.Name, chartsFolder)
	case len(hr.Spec.PostRenderers) > 0 || hr.Spec.CommonMetadata != nil || len(hr.Spec.Chart.Spec.ValuesFiles) > 0:
		return nil, fmt.Errorf("%s: postRenderers, commonMetadata and valuesFiles are not supported; use the values of HelmRelease %s",
			where, hr.Name)
	}
	return &release{hr, o.place}, nil
}

// decode a HelmRelease, with all fields that there are not.
func decode(o object) (*helmv2.HelmRelease, error) {
	hr := &helmv2.HelmRelease{}
	raw, err := o.MarshalJSON()
	if err != nil {
		return nil, err
	}
	strict, err := json.UnmarshalStrict(raw, hr)
	if err != nil {
		where, _ := o.at()
		return nil, fmt.Errorf("%s: HelmRelease %s: %w", where, o.GetName(), err)
	}
	for _, wrong := range strict {
		if found := unknownField.FindStringSubmatch(wrong.Error()); found != nil {
			where, _ := o.at(strings.FieldsFunc(found[1], func(r rune) bool { return strings.ContainsRune(".[]", r) })...)
			err = errors.Join(err, fmt.Errorf("%s: unknown HelmRelease field %s", where, found[1]))
		}
	}
	return hr, err
}

// render what helm-controller would install.
func (r *repository) render(release *release, shared map[string]object) ([]*unstructured.Unstructured, error) {
	layers, err := r.layers(release, shared)
	if err != nil {
		return nil, err
	}
	c, err := r.chart(release.Spec.Chart.Spec.Chart)
	if err != nil {
		where, _ := release.at("spec", "chart", "spec", "chart")
		return nil, fmt.Errorf("%s: %w", where, err)
	}
	layers = append([]layer{c.defaults}, layers...)
	installed, values, err := c.prepare(release, layers[1:])
	if err == nil {
		err = c.check(values["Values"], layers)
	}
	if err != nil {
		return nil, err
	}
	files, err := engine.Engine{CustomTemplateFuncs: steady}.Render(installed, values)
	if err != nil {
		return nil, release.failed(err, layers)
	}
	return objectsOf(files, layers)
}

// prepare a chart for a release. It is read anew, for Helm writes into it.
func (c *chartFolder) prepare(release *release, layers []layer) (*chart.Chart, common.Values, error) {
	installed, err := loader.LoadFiles(c.files)
	if err != nil {
		return nil, nil, fmt.Errorf("%s: %w", path.Dir(c.defaults.file), err)
	}
	values := map[string]any{}
	for _, l := range layers {
		values = loader.MergeMaps(values, l.values)
	}
	if err := chartutil.ProcessDependencies(installed, values); err != nil {
		return nil, nil, fmt.Errorf("%s: %w", path.Dir(c.defaults.file), err)
	}
	all, err := util.ToRenderValuesWithSchemaValidation(installed, values, common.ReleaseOptions{
		Name: release.GetReleaseName(), Namespace: release.GetReleaseNamespace(), Revision: 1, IsInstall: true,
	}, able, true)
	if err != nil {
		where, _ := release.at()
		return nil, nil, fmt.Errorf("%s: values of HelmRelease %s: %w", where, release.Name, err)
	}
	return installed, all, nil
}

var byChart = regexp.MustCompile(`(?s)execution error at \([^)]*\): (([^ :]+): .*)`)

// failed rendering, told where the value is that the chart itself finds wrong, if it says which.
func (r *release) failed(err error, layers []layer) error {
	if says := byChart.FindStringSubmatch(err.Error()); says != nil {
		return fmt.Errorf("%s: %s", blame(layers, strings.Split(says[2], ".")...), says[1])
	}
	where, _ := r.at()
	return fmt.Errorf("%s: HelmRelease %s: %w", where, r.Name, err)
}

// objectsOf rendered files, in the order in which Helm makes them. Those of our kinds are checked as an API server does.
func objectsOf(files map[string]string, layers []layer) (all []*unstructured.Unstructured, err error) {
	maps.DeleteFunc(files, func(name, _ string) bool { return strings.HasSuffix(name, "NOTES.txt") })
	hooks, manifests, err := releaseutil.SortManifests(files, nil, releaseutil.InstallOrder)
	if err != nil {
		return nil, fmt.Errorf("the chart renders invalid YAML: %w", err)
	}
	for _, h := range hooks {
		manifests = append(manifests, releaseutil.Manifest{Name: h.Path, Content: h.Manifest})
	}
	for _, m := range manifests {
		o, wrong := objectOf(m)
		if wrong == nil {
			wrong = judge(o, layers)
		}
		all, err = append(all, o), errors.Join(err, wrong)
	}
	return all, err
}

func objectOf(m releaseutil.Manifest) (*unstructured.Unstructured, error) {
	o := &unstructured.Unstructured{}
	raw, err := yaml.YAMLToJSONStrict([]byte(m.Content))
	if err == nil {
		err = o.UnmarshalJSON(raw)
	}
	if err != nil {
		return nil, fmt.Errorf("%s does not render a Kubernetes object: %w", m.Name, err)
	}
	return o, nil
}

// judge an object as an API server does.
func judge(o *unstructured.Unstructured, layers []layer) error {
	refused, err := manifest.Check(o)
	for _, wrong := range refused {
		err = errors.Join(err, fmt.Errorf("%s: %s %s: %w", suspect(layers, wrong), o.GetKind(), o.GetName(), wrong))
	}
	return err
}
