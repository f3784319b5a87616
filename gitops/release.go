package gitops

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"regexp"
	"strings"

	helmv2 "github.com/fluxcd/helm-controller/api/v2"
	"helm.sh/helm/v4/pkg/chart/v2/loader"
	"helm.sh/helm/v4/pkg/strvals"
	"sigs.k8s.io/json"

	"github.com/metapilot/metapilot/gitops/internal/vfs"
)

// release is a Flux HelmRelease.
type release struct {
	*helmv2.HelmRelease
	origin *object
}

func isRelease(o *object) bool { return o.is("helm.toolkit.fluxcd.io", "HelmRelease") }

var unknownField = regexp.MustCompile(`unknown field "(.*)"`)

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

// install returns what helm-controller would install.
func (r *repository) install(c *cluster, hr *release) (built result, err error) {
	in, err := r.newInstallation(c, hr)
	if err != nil {
		return built, err
	}
	for i := 0; err == nil && i < len(hr.Spec.ValuesFrom); i++ {
		err = r.addValuesFrom(c, hr, in, i)
	}
	if err != nil {
		f := newFailure(err)
		f.Paths = []string{in.chart.folder}
		return result{failures: []failure{f}}, nil
	}
	if hr.Spec.Values != nil {
		in.add(inlineLayer(hr.origin, hr.GetValues(), "spec", "values"))
	}
	if built = r.buildForFlux(in); len(built.objects) > 0 {
		built.objects, err = r.postRender(hr, built.objects)
	}
	if hr.Spec.Chart != nil {
		built.setSource("", r.fluxBranch(c, hr.origin, chartSource(hr.HelmRelease)))
	}
	return built, err
}

// chartSource returns the source of a release's chart.
func chartSource(hr *helmv2.HelmRelease) sourceRef {
	switch {
	case hr.Spec.Chart != nil:
		ref := hr.Spec.Chart.Spec.SourceRef
		return sourceRef{Kind: ref.Kind, Name: ref.Name, Namespace: ref.Namespace}
	case hr.Spec.ChartRef != nil:
		return sourceRef{Kind: hr.Spec.ChartRef.Kind, Name: hr.Spec.ChartRef.Name, Namespace: hr.Spec.ChartRef.Namespace}
	}
	return sourceRef{}
}

// findChart returns the source of a release's chart, and the chart's folder or archive.
func (r *repository) findChart(c *cluster, hr *release, spec *helmv2.HelmChartTemplateSpec) (*source, string, error) {
	ref, field := chartSource(hr.HelmRelease), "spec.chart.spec.sourceRef"
	if hr.Spec.Chart == nil {
		field = "spec.chartRef"
	}
	if ref.Kind != "HelmRepository" && ref.Kind != "OCIRepository" {
		s, err := r.fluxSource(c, hr.origin, field, ref)
		if err != nil {
			return nil, "", err
		}
		return s, s.fromRoot(spec.Chart), nil
	}
	name, err := "", errOffline
	if from, defined := r.sourceOf(c, hr.origin, ref); defined {
		url, chart, version := stringAt(&from, "spec", "url"), spec.Chart, spec.Version
		if ref.Kind == "OCIRepository" {
			url, chart = path.Split(url)
			version = cmp.Or(stringAt(&from, "spec", "ref", "digest"), pinOf(&from), "latest")
		}
		name, err = r.remoteChart(url, chart, version)
	}
	if err != nil {
		return nil, "", hr.origin.opaqueAt(field, "its chart is in the %s %s%s", ref.Kind, ref.Name, remoteNote(err))
	}
	if len(spec.ValuesFiles) > 0 {
		return nil, "", hr.origin.opaqueAt("spec.chart.spec.valuesFiles", "its valuesFiles are in a remote chart")
	}
	return &r.source, name, nil
}

func (r *repository) newInstallation(c *cluster, hr *release) (*installation, error) {
	o := hr.origin
	if hr.Spec.Chart == nil && hr.Spec.ChartRef == nil {
		return nil, o.errorAt("spec", "HelmRelease %s has neither chart nor chartRef", hr.Name)
	}
	spec := &cmp.Or(hr.Spec.Chart, &helmv2.HelmChartTemplate{}).Spec
	s, folder, err := r.findChart(c, hr, spec)
	if err != nil {
		return nil, err
	}
	in := &installation{
		owner: o, name: hr.GetReleaseName(), namespace: cmp.Or(hr.GetReleaseNamespace(), defaultNamespace),
		skipCRDs:   hr.GetInstall().CRDs == helmv2.Skip,
		skipSchema: hr.GetInstall().DisableSchemaValidation && hr.GetUpgrade().DisableSchemaValidation,
	}
	if in.chart, err = r.chart(folder); err != nil {
		return nil, o.errorAt("spec.chart.spec.chart", "%w", err)
	}
	for _, reference := range spec.ValuesFiles { // Together they replace the chart's values.yaml.
		name := s.fromRoot(reference)
		if spec.IgnoreMissingValuesFiles && !s.exists(name) {
			continue
		}
		l, err := r.fileLayer(name)
		if err != nil {
			return nil, o.errorAt("spec.chart.spec.valuesFiles", "%w", err)
		}
		in.defaults, in.layers = loader.MergeMaps(in.defaults, l.values), append(in.layers, l)
	}
	return in, nil
}

func (r *repository) addValuesFrom(c *cluster, hr *release, in *installation, index int) error {
	ref, field := &hr.Spec.ValuesFrom[index], fmt.Sprintf("spec.valuesFrom[%d]", index)
	config, found := c.config(ref.Kind, hr.Namespace, ref.Name)
	if !found || isEncrypted(&config) {
		return r.unknownValues(c, hr, ref, field)
	}
	r.usedSecrets.Store(config.Unstructured, true)
	in.unknown = cmp.Or(in.unknown, config.unknown)
	data, err := dataOf(&config)
	if err != nil {
		return hr.origin.errorAt(field, "%w", err)
	}
	key := ref.GetValuesKey()
	text, found := data[key]
	switch {
	case !found && ref.Optional:
		return nil
	case !found:
		return config.errorAt("", "%s %s has no key %s", ref.Kind, ref.Name, key)
	case ref.TargetPath != "":
		in.add(layer{place: hr.origin.place, values: hr.GetValues()}) // Flux merges them first, so that a path can index their lists.
		if err := setValue(in.values, ref.TargetPath, text, ref.Literal); err != nil {
			return hr.origin.errorAt(field, "cannot set %s: %w", ref.TargetPath, err)
		}
		return nil
	}
	l, err := textLayer(valuesPlace(&config, key), text)
	in.add(l)
	return err
}

// unknownValues returns the error for values that are missing or encrypted. The fleet layout has all its ConfigMaps in Git.
func (r *repository) unknownValues(c *cluster, hr *release, ref *helmv2.ValuesReference, field string) error {
	switch _, found := c.config(ref.Kind, hr.Namespace, ref.Name); {
	case found:
		return hr.origin.opaqueAt(field, "%s %s is encrypted", ref.Kind, ref.Name)
	case ref.Optional:
		return nil
	case r.fleetLayout && ref.Kind == "ConfigMap":
		return hr.origin.errorAt(field, "%s %s not found; %s", ref.Kind, ref.Name, c.alternatives(ref.Kind, hr.Namespace, ref.Name))
	}
	return hr.origin.opaqueAt(field, "%s %s is not in this repository", ref.Kind, ref.Name)
}

func valuesPlace(config *object, key string) place {
	if file := config.generated[key]; file != "" {
		return place{file: file}
	}
	if config.GetKind() == "Secret" {
		return embeddedPlace(config, "stringData", key)
	}
	return embeddedPlace(config, "data", key)
}

// setValue works like helm's --set, --set-string for a quoted value, and --set-literal.
func setValue(values map[string]any, path, value string, literal bool) error {
	if literal {
		return strvals.ParseLiteralInto(path+"="+value, values)
	}
	if unquoted := strings.Trim(value, `'"`); len(unquoted) <= len(value)-2 && value[0] == value[len(value)-1] {
		return strvals.ParseIntoString(path+"="+unquoted, values)
	}
	return strvals.ParseInto(path+"="+value, values)
}

// postRender applies the release's postRenderers and commonMetadata.
func (r *repository) postRender(hr *release, objects []object) ([]object, error) {
	var spec struct {
		PostRenderers []struct {
			Kustomize fluxTransforms `json:"kustomize"`
		} `json:"postRenderers"`
		CommonMetadata *commonMetadata `json:"commonMetadata"`
	}
	err := hr.origin.decodeSpec(&spec)
	for i := 0; err == nil && i < len(spec.PostRenderers); i++ {
		if change := spec.PostRenderers[i].Kustomize.overlay(hr.origin.file); change != nil {
			objects, err = r.transform(new(newSource(vfs.NewIndex())), ".", objects, change)
		}
	}
	spec.CommonMetadata.apply(objects, hr.origin.file)
	return objects, err
}
