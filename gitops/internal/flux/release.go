package flux

import (
	"cmp"
	"errors"
	"fmt"
	"path"
	"strings"

	helmv2 "github.com/fluxcd/helm-controller/api/v2"
	"helm.sh/helm/v4/pkg/chart/v2/loader"
	"helm.sh/helm/v4/pkg/strvals"
	"sigs.k8s.io/json"

	"github.com/metapilot/metapilot/gitops/internal/build"
	"github.com/metapilot/metapilot/gitops/internal/helm"
	"github.com/metapilot/metapilot/gitops/internal/kustomize"
	"github.com/metapilot/metapilot/gitops/internal/source"
	"github.com/metapilot/metapilot/gitops/internal/vfs"
)

// Release is a Flux HelmRelease.
type Release struct {
	*helmv2.HelmRelease
	Origin *build.Object
}

// DecodeRelease decodes a HelmRelease, and reports all unknown fields.
func DecodeRelease(o build.Object) (*helmv2.HelmRelease, error) {
	hr := &helmv2.HelmRelease{}
	raw, err := o.MarshalJSON()
	if err != nil {
		return nil, err
	}
	strictErrs, err := json.UnmarshalStrict(raw, hr)
	if err != nil {
		return nil, o.ErrorAt("", "HelmRelease %s: %w", o.GetName(), err)
	}
	for _, strictErr := range strictErrs {
		if found := build.UnknownField.FindStringSubmatch(strictErr.Error()); found != nil {
			where, _ := o.At(strings.FieldsFunc(found[1], func(r rune) bool { return strings.ContainsRune(".[]", r) })...)
			err = errors.Join(err, fmt.Errorf("%s: unknown HelmRelease field %s", where, found[1]))
		}
	}
	return hr, err
}

// Install returns what helm-controller would install.
func Install(r *build.Repository, c *build.Cluster, hr *Release) (built build.Result, err error) {
	in, err := newInstallation(r, c, hr)
	if err != nil {
		return built, err
	}
	for i := 0; err == nil && i < len(hr.Spec.ValuesFrom); i++ {
		err = addValuesFrom(r, c, hr, in, i)
	}
	if err != nil {
		f := build.NewFailure(err)
		f.Paths = []string{in.Chart.Folder}
		return build.Result{Failures: []build.Failure{f}}, nil
	}
	if hr.Spec.Values != nil {
		in.Add(helm.InlineLayer(hr.Origin, hr.GetValues(), "spec", "values"))
	}
	built = in.BuildForFlux()
	if len(built.Objects) > 0 {
		built.Objects, err = postRender(r, hr, built.Objects)
	}
	if hr.Spec.Chart != nil {
		built.SetSource("", branchOf(r, c, hr.Origin, chartSource(hr.HelmRelease)))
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
func findChart(r *build.Repository, c *build.Cluster, hr *Release, spec *helmv2.HelmChartTemplateSpec) (*source.Files, string, error) {
	ref, field := chartSource(hr.HelmRelease), "spec.chart.spec.sourceRef"
	if hr.Spec.Chart == nil {
		field = "spec.chartRef"
	}
	if ref.Kind != "HelmRepository" && ref.Kind != "OCIRepository" {
		s, err := filesOf(r, c, hr.Origin, field, ref)
		if err != nil {
			return nil, "", err
		}
		if r.FleetLayout && s.Root == "" && !source.Within(r.Resolve("charts"), ".") {
			s = &r.Files // The example repository links to its charts, and Flux's view would omit links.
		}
		return s, s.FromRoot(spec.Chart), nil
	}
	name, err := "", source.ErrOffline
	if from, defined := sourceOf(r, c, hr.Origin, ref); defined {
		url, chart, version := build.StringAt(&from, "spec", "url"), spec.Chart, spec.Version
		if ref.Kind == "OCIRepository" {
			url, chart = path.Split(url)
			version = cmp.Or(build.StringAt(&from, "spec", "ref", "digest"), pinOf(&from), "latest")
		}
		name, err = r.RemoteChart(url, chart, version)
	}
	if err != nil {
		return nil, "", hr.Origin.NotRenderableAt(build.FetchRemote, field, "its chart is in the %s %s%s", ref.Kind, ref.Name, source.RemoteNote(err))
	}
	if len(spec.ValuesFiles) > 0 {
		return nil, "", hr.Origin.NotRenderableAt(build.CommitValues, "spec.chart.spec.valuesFiles", "its valuesFiles are in a remote chart")
	}
	return &r.Files, name, nil
}

func newInstallation(r *build.Repository, c *build.Cluster, hr *Release) (*helm.Installation, error) {
	o := hr.Origin
	if hr.Spec.Chart == nil && hr.Spec.ChartRef == nil {
		return nil, o.ErrorAt("spec", "HelmRelease %s has neither chart nor chartRef", hr.Name)
	}
	spec := &cmp.Or(hr.Spec.Chart, &helmv2.HelmChartTemplate{}).Spec
	s, folder, err := findChart(r, c, hr, spec)
	if err != nil {
		return nil, err
	}
	in := &helm.Installation{
		Owner: o, Name: hr.GetReleaseName(), Namespace: cmp.Or(hr.GetReleaseNamespace(), build.DefaultNamespace),
		SkipCRDs:   hr.GetInstall().CRDs == helmv2.Skip,
		SkipSchema: hr.GetInstall().DisableSchemaValidation && hr.GetUpgrade().DisableSchemaValidation,
	}
	if in.Chart, err = helm.Load(r, s, folder); err != nil {
		return nil, o.ErrorAt("spec.chart.spec.chart", "%w", err)
	}
	for _, reference := range spec.ValuesFiles { // Together they replace the chart's values.yaml.
		name := s.FromRoot(reference)
		if spec.IgnoreMissingValuesFiles && !s.Exists(name) {
			continue
		}
		l, err := helm.FileLayer(r, name)
		if err != nil {
			return nil, o.ErrorAt("spec.chart.spec.valuesFiles", "%w", err)
		}
		in.Defaults, in.Layers = loader.MergeMaps(in.Defaults, l.Values), append(in.Layers, l)
	}
	return in, nil
}

func addValuesFrom(r *build.Repository, c *build.Cluster, hr *Release, in *helm.Installation, index int) error {
	ref, field := &hr.Spec.ValuesFrom[index], fmt.Sprintf("spec.valuesFrom[%d]", index)
	config, found := c.Config(ref.Kind, hr.Namespace, ref.Name)
	if !found || build.IsEncrypted(&config) {
		return unknownValues(r, c, hr, ref, field)
	}
	r.ValueSources.Store(config.Unstructured, true)
	in.Unknown = cmp.Or(in.Unknown, config.Unknown)
	data, err := build.DataOf(&config)
	if err != nil {
		return hr.Origin.ErrorAt(field, "%w", err)
	}
	key := ref.GetValuesKey()
	text, found := data[key]
	switch {
	case !found && ref.Optional:
		return nil
	case !found:
		return config.ErrorAt("", "%s %s has no key %s", ref.Kind, ref.Name, key)
	case ref.TargetPath != "":
		// Flux merges the inline values first, so that a targetPath can index their lists.
		in.Add(build.Layer{Place: hr.Origin.Place, Values: hr.GetValues()})
		if err := setValue(in.Values, ref.TargetPath, text, ref.Literal); err != nil {
			return hr.Origin.ErrorAt(field, "cannot set %s: %w", ref.TargetPath, err)
		}
		return nil
	}
	l, err := helm.TextLayer(valuesPlace(&config, key), text)
	in.Add(l)
	return err
}

// unknownValues returns the error for a valuesFrom entry that is missing or encrypted. In the fleet layout, which keeps
// all ConfigMaps in Git, a missing ConfigMap is an error instead of a warning.
func unknownValues(r *build.Repository, c *build.Cluster, hr *Release, ref *helmv2.ValuesReference, field string) error {
	switch _, found := c.Config(ref.Kind, hr.Namespace, ref.Name); {
	case found:
		return hr.Origin.NotRenderableAt(build.CommitValues, field, "%s %s is encrypted", ref.Kind, ref.Name)
	case ref.Optional && secretProducerSpec(c, hr.Namespace, ref.Name) == "":
		return nil
	case r.FleetLayout && ref.Kind == "ConfigMap":
		return hr.Origin.ErrorAt(field, "%s %s not found; %s", ref.Kind, ref.Name, c.Alternatives(ref.Kind, hr.Namespace, ref.Name))
	}
	return hr.Origin.NotRenderableAt(build.CommitValues, field, "%s %s is not in this repository", ref.Kind, ref.Name)
}

func valuesPlace(config *build.Object, key string) build.Place {
	if file := config.Generated[key]; file != "" {
		return build.Place{File: file}
	}
	if config.GetKind() == "Secret" {
		return helm.EmbeddedPlace(config, "stringData", key)
	}
	return helm.EmbeddedPlace(config, "data", key)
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
func postRender(r *build.Repository, hr *Release, objects []build.Object) ([]build.Object, error) {
	var spec struct {
		PostRenderers []struct {
			Kustomize fluxTransforms `json:"kustomize"`
		} `json:"postRenderers"`
		CommonMetadata *commonMetadata `json:"commonMetadata"`
	}
	err := hr.Origin.DecodeSpec(&spec)
	for i := 0; err == nil && i < len(spec.PostRenderers); i++ {
		if change := spec.PostRenderers[i].Kustomize.overlay(hr.Origin.File); change != nil {
			objects, err = kustomize.Transform(r, new(source.New(vfs.NewIndex())), ".", objects, change)
		}
	}
	spec.CommonMetadata.apply(objects, hr.Origin.File)
	return objects, err
}
