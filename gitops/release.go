package gitops

import (
	"cmp"
	"embed"
	"errors"
	"fmt"
	"regexp"
	"strings"

	helmv2 "github.com/fluxcd/helm-controller/api/v2"
	"helm.sh/helm/v4/pkg/chart/v2/loader"
	"helm.sh/helm/v4/pkg/strvals"
	"sigs.k8s.io/json"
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
func (r *repository) install(c *cluster, hr *release) ([]object, error) {
	in, err := r.newInstallation(c, hr)
	if err != nil {
		return nil, err
	}
	for i := range hr.Spec.ValuesFrom {
		if err := hr.addValuesFrom(c, in, i); err != nil {
			return nil, err
		}
	}
	if hr.Spec.Values != nil {
		in.add(inlineLayer(hr.origin, hr.GetValues(), "spec", "values"))
	}
	objects, err := in.render()
	if err != nil {
		return nil, err
	}
	return r.postRender(hr, objects)
}

func (r *repository) newInstallation(c *cluster, hr *release) (*installation, error) {
	o := hr.origin
	if hr.Spec.Chart == nil {
		return nil, o.errorAt("spec.chartRef", "HelmRelease %s cannot be rendered, because its chart is not in this repository; "+
			"copy it here and refer to it in spec.chart, %s", hr.Name, skipRemedy)
	}
	spec := &hr.Spec.Chart.Spec
	ref := sourceRef{Kind: spec.SourceRef.Kind, Name: spec.SourceRef.Name, Namespace: spec.SourceRef.Namespace}
	s, err := r.fluxSource(c, o, "spec.chart.spec.sourceRef", ref)
	if err != nil {
		return nil, err
	}
	in := &installation{
		owner: o, name: hr.GetReleaseName(), namespace: cmp.Or(hr.GetReleaseNamespace(), defaultNamespace),
		skipCRDs:   hr.GetInstall().CRDs == helmv2.Skip,
		skipSchema: hr.GetInstall().DisableSchemaValidation && hr.GetUpgrade().DisableSchemaValidation,
	}
	if in.chart, err = r.chart(s.fromRoot(spec.Chart)); err != nil {
		return nil, o.errorAt("spec.chart.spec.chart", "%w", err)
	}
	for _, reference := range spec.ValuesFiles { // Together they replace the chart's values.yaml.
		name := s.fromRoot(reference)
		if spec.IgnoreMissingValuesFiles && !s.exists(name) {
			continue
		}
		l, err := s.fileLayer(name)
		if err != nil {
			return nil, o.errorAt("spec.chart.spec.valuesFiles", "%w", err)
		}
		in.defaults, in.layers = loader.MergeMaps(in.defaults, l.values), append(in.layers, l)
	}
	return in, nil
}

func (hr *release) addValuesFrom(c *cluster, in *installation, index int) error {
	ref, field := &hr.Spec.ValuesFrom[index], fmt.Sprintf("spec.valuesFrom[%d]", index)
	config, found := c.config(ref.Kind, hr.Namespace, ref.Name)
	if !found {
		if ref.Optional {
			return nil
		}
		return hr.origin.errorAt(field, "%s %s not found; %s", ref.Kind, ref.Name, c.alternatives(ref.Kind, hr.Namespace, ref.Name))
	}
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

// noFiles is an empty file system.
var noFiles embed.FS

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
			objects, err = r.transform(&source{top: noFiles, prefix: "."}, ".", objects, change)
		}
	}
	spec.CommonMetadata.apply(objects, hr.origin.file)
	return objects, err
}
