package flux

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"

	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/gitops/internal/build"
)

// timingFields are the fields of Flux's and Argo CD's kinds that do not affect which objects are applied.
var timingFields = []string{"interval", "retryInterval", "timeout", "dependsOn", "wait", "healthChecks", "driftDetection"}

// specRefs are the fields by which Flux's kinds refer to files and to other objects.
type specRefs struct {
	Path                string
	Components          []string
	SourceRef, ChartRef sourceRef
	Chart               struct {
		Spec struct {
			Chart       string
			ValuesFiles []string
			SourceRef   sourceRef
		}
	}
	ValuesFrom []sourceRef
	PostBuild  struct{ SubstituteFrom []sourceRef }
}

func refsOf(o *build.Object) (refs specRefs) {
	_ = build.Convert(o.Object["spec"], &refs) // Rendering reports an invalid spec.
	refs.SourceRef = cmp.Or(refs.SourceRef, refs.ChartRef, refs.Chart.Spec.SourceRef)
	return refs
}

func specOf(o *build.Object) map[string]any {
	spec, _ := o.Object["spec"].(map[string]any)
	spec = maps.Clone(spec)
	maps.DeleteFunc(spec, func(field string, _ any) bool { return slices.Contains(timingFields, field) })
	return spec
}

// InputsOf returns what determines a Flux object's output: its spec, and the sources and values that it refers to.
func InputsOf(r *build.Repository, o *build.Object) map[string]any {
	refs := refsOf(o)
	var sources, values []any
	if from, found := sourceOf(r, o.Cluster, o, refs.SourceRef); found {
		sources = append(sources, specOf(&from))
		if inner, found := sourceOf(r, o.Cluster, &from, refsOf(&from).SourceRef); found { // A HelmChart's own source.
			sources = append(sources, specOf(&inner))
		}
	}
	for _, ref := range slices.Concat(refs.ValuesFrom, refs.PostBuild.SubstituteFrom) {
		if config, found := sourceOf(r, o.Cluster, o, ref); found {
			data, _ := build.DataOf(&config)
			values = append(values, data)
		}
		values = append(values, secretProducerSpec(o.Cluster, o.GetNamespace(), ref.Name))
	}
	for i := 0; o.GetKind() == "ResourceSet" && i < len(o.Cluster.Objects); i++ {
		if other := &o.Cluster.Objects[i]; other.GetKind() == "ResourceSetInputProvider" && other.GetNamespace() == o.GetNamespace() {
			values = append(values, other.Object)
		}
	}
	if o.Unknown != nil {
		values = append(values, o.Unknown.Inputs)
	}
	return map[string]any{"name": o.GetName(), "spec": specOf(o), "sources": sources, "values": append(values, UnsimulatedSettings(r, o))}
}

// secretProducerSpec returns the spec of the SealedSecret or ExternalSecret that creates a Secret, or "".
func secretProducerSpec(c *build.Cluster, namespace, name string) string {
	if producer, found := c.Config(build.SecretProducer, namespace, name); found {
		return fmt.Sprint(producer.Object["spec"])
	}
	return ""
}

// FileReferences returns what a Kustomization, HelmRelease or ResourceSet would read, judging by its manifest alone.
func FileReferences(r *build.Repository, o *build.Object) (files build.FileReferences) {
	if isFragment(o) { // A patch of a Kustomization reads nothing.
		return files
	}
	if o.GetKind() == "ResourceSet" { // Its templates are not expanded, so every path in their text counts.
		text, _ := yaml.Marshal(o.Object["spec"]) // It was decoded from YAML.
		for _, name := range build.PathsIn(text) {
			files.Deploys = append(files.Deploys, r.FromRoot(name))
		}
		files.LocalCopies = []string{build.UnownedTenantFiles}
		files.Transforms = transformField.Match(text)
		return files
	}
	refs := refsOf(o)
	sourceObject, defined := sourceOf(r, cmp.Or(o.Cluster, build.NewCluster("")), o, refs.SourceRef)
	if defined && sourceObject.GetKind() == "HelmChart" {
		_ = build.Convert(sourceObject.Object["spec"], &refs.Chart.Spec) // Invalid fields are left empty.
		refs.SourceRef = refs.Chart.Spec.SourceRef
	}
	files = localReferences(r, o, &refs)
	switch kind := refs.SourceRef.Kind; {
	case kind != "GitRepository" && build.IsRelease(o): // The chart may be published from this repository.
		name := refs.Chart.Spec.Chart
		if defined {
			name = cmp.Or(name, build.StringAt(&sourceObject, "spec", "url"))
		}
		return build.FileReferences{LocalCopies: r.ChartsNamed(name)}
	case kind != "GitRepository": // An artifact may be published from any folder of this repository.
		files.Deploys, files.LocalCopies = r.WithoutCatchAll(files.Deploys), []string{build.UnownedTenantFiles}
	case defined && build.IsGitRepository(&sourceObject):
		return r.AdjustForSource(files, isOwnSource(r, &sourceObject), pinOf(&sourceObject) != "")
	}
	return files
}

// transformField matches the fields by which a Flux object modifies the files that it applies.
var transformField = regexp.MustCompile(`\b(patches|components|postBuild|values|valuesFrom|valuesFiles|postRenderers):`)

// localReferences returns the files that a Flux object reads if its source is this revision of this repository.
func localReferences(r *build.Repository, o *build.Object, refs *specRefs) build.FileReferences {
	folder := r.FromRoot(build.ToPattern(cmp.Or(refs.Chart.Spec.Chart, refs.Path)))
	p := build.FileReferences{Deploys: []string{folder}, Transforms: transformField.MatchString(fmt.Sprint(o.Object["spec"]))}
	for _, name := range refs.Components {
		p.Reads = append(p.Reads, r.Join(folder, build.ToPattern(name)))
	}
	for _, name := range refs.Chart.Spec.ValuesFiles {
		p.Reads = append(p.Reads, r.FromRoot(build.ToPattern(name)))
	}
	return p
}
