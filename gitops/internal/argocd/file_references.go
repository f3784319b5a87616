package argocd

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/metapilot/metapilot/gitops/internal/build"
	"github.com/metapilot/metapilot/gitops/internal/source"
)

// sourceInputs returns what determines a source's output: its fields, and the revisions of the $ref sources.
func (b *argoBuild) sourceInputs(s *argoSource) map[string]any {
	rawSource, _, _ := unstructured.NestedFieldNoCopy(b.owner.Object, s.field[:2]...) // Such as spec.source.
	if all, isList := rawSource.([]any); isList {                                     // s.field is spec.sources.INDEX.
		index, _ := strconv.Atoi(s.field[2])
		rawSource = all[index]
	}
	refs := sha256.New() // Hashed, so that "metapilot" in a URL is not mistaken for a sign of Metapilot's objects.
	for _, other := range b.spec.Sources {
		if other.Ref != "" {
			fmt.Fprintln(refs, other.Ref, source.NormalURL(other.RepoURL), other.TargetRevision)
		}
	}
	return map[string]any{"name": b.owner.GetName(), "source": rawSource, "destination": b.spec.Destination, "refs": refs.Sum(nil)}
}

// FileReferences returns the files that an Application, or the Applications of an ApplicationSet, would read.
func FileReferences(r *build.Repository, o *build.Object) (refs build.FileReferences) {
	spec, _ := o.Object["spec"].(map[string]any)
	b := argoBuild{Repository: r, owner: o}
	if build.IsApplicationSet(o) {
		refs = generatorReferences(r, spec)
		spec, _, _ = unstructured.NestedMap(spec, "template", "spec")
	}
	_ = build.Convert(spec, &b.spec) // A placeholder may have the wrong type. The other fields are still decoded.
	for _, s := range b.spec.sources() {
		for _, folder := range possiblePaths(o, s.Path) {
			s.Path = folder
			sourceRefs := b.sourceReferences(&s)
			refs.Reads = append(refs.Reads, sourceRefs.Reads...)
			refs.Deploys = append(refs.Deploys, sourceRefs.Deploys...)
			refs.LocalCopies = append(refs.LocalCopies, sourceRefs.LocalCopies...)
			refs.Transforms = refs.Transforms || sourceRefs.Transforms
		}
	}
	return refs
}

// generatorReferences returns the files that Git generators read, and the paths that override the template's path.
func generatorReferences(r *build.Repository, spec map[string]any) (refs build.FileReferences) {
	build.VisitStrings("", spec["generators"], func(field, value string) {
		switch overridesSource := strings.Contains(field, ".template.spec.source"); {
		case strings.HasSuffix(field, ".git.files.path"):
			refs.Reads = append(refs.Reads, r.FromRoot(build.ToPattern(value)))
		case overridesSource && strings.HasSuffix(field, ".path"):
			refs.Deploys = append(refs.Deploys, r.FromRoot(build.ToPattern(value)))
		case overridesSource:
			refs.Transforms = true
		}
	})
	patch, _ := spec["templatePatch"].(string)
	for _, name := range build.PathsIn([]byte(patch)) {
		refs.Deploys = append(refs.Deploys, r.FromRoot(name))
	}
	refs.Transforms = refs.Transforms || strings.Contains(patch, "source")
	return refs
}

var leadingParameter = regexp.MustCompile(`^\{\{\s*\.?([\w.]+)\s*\}\}`)

// possiblePaths expands the parameter at the start of an ApplicationSet's path, as in {{path}}/prod, to each value that
// its generators give it. An unexpanded parameter would match every folder of the repository.
func possiblePaths(set *build.Object, template string) (paths []string) {
	match := leadingParameter.FindStringSubmatch(template)
	if match == nil {
		return []string{template}
	}
	parameter, rest := match[1], template[len(match[0]):]
	isGitPath := parameter == "path" || parameter == "path.path" // The folder that a Git generator has matched.
	generators, _, _ := unstructured.NestedFieldNoCopy(set.Object, "spec", "generators")
	build.VisitStrings("", generators, func(field, value string) {
		switch fromFiles := strings.HasSuffix(field, ".git.files.path"); {
		case fromFiles && isGitPath:
			paths = append(paths, path.Dir(value)+rest)
		case fromFiles, strings.HasSuffix(field, ".elementsYaml"), strings.Contains(field, ".plugin."): // These may set any parameter.
			paths = append(paths, template)
		case isGitPath && strings.HasSuffix(field, ".git.directories.path"), strings.HasSuffix(field, ".elements."+parameter),
			strings.HasPrefix(parameter, "values.") && strings.HasSuffix(field, "."+parameter):
			paths = append(paths, value+rest)
		}
	})
	if len(paths) == 0 {
		return []string{template}
	}
	return paths
}

func (b *argoBuild) sourceReferences(s *argoSource) (p build.FileReferences) {
	folder := b.FromRoot(build.ToPattern(s.Path))
	local, referenced := b.valuePatterns(s, folder)
	switch {
	case s.Chart != "":
		p.LocalCopies = b.ChartsNamed(s.Chart)
	case s.Ref == "" || s.Path != "":
		p = build.FileReferences{Reads: local, Deploys: b.possibleFolders(s, folder), Transforms: s.Helm != nil || s.Kustomize != nil || s.Plugin != nil}
		for _, name := range cmp.Or(s.Kustomize, &argoKustomize{}).Components {
			p.Reads = append(p.Reads, b.joinPattern(folder, build.ToPattern(name)))
		}
		p.Reads = append(p.Reads, b.pluginInputs(s, folder)...)
		p = b.AdjustForSource(p, b.mayBeThisRepo(s.RepoURL), pinnedRevision.MatchString(s.TargetRevision))
	}
	p.Reads = append(p.Reads, referenced...)
	return p
}

// possibleFolders narrows the pattern of a Helm source to charts, because Argo CD fails on any other folder.
func (b *argoBuild) possibleFolders(s *argoSource, folder string) []string {
	if unlessEmpty(s.Helm) == nil || !strings.Contains(folder, "*") {
		return []string{folder}
	}
	pattern := build.CompilePattern(folder)
	return slices.DeleteFunc(slices.Clone(b.ChartFolders), func(chart string) bool { return !pattern.MatchString(chart) })
}

func (b *argoBuild) mayBeThisRepo(url string) bool { return hasPlaceholder(url) || b.IsOwnURL(url) }

var relativePath = regexp.MustCompile(`\.\./[\w./*-]+`)

// pluginInputs returns the files that a plugin may read: its whole folder, and the ../ paths in its parameters.
func (b *argoBuild) pluginInputs(s *argoSource, folder string) (patterns []string) {
	if s.Plugin != nil && !strings.Contains(folder, "*") {
		patterns = append(patterns, folder)
	}
	build.VisitStrings("", s.Plugin, func(_, value string) {
		for _, name := range relativePath.FindAllString(build.ToPattern(value), -1) {
			patterns = append(patterns, b.joinPattern(folder, name))
		}
	})
	return patterns
}

// secretsScheme matches the helm-secrets prefix of a values file, such as secrets:// or secrets+age-import://KEY?.
var secretsScheme = regexp.MustCompile(`^secrets[\w+-]*://(.*\?)?`)

// valuePatterns returns a source's values files: those in its own repository, and the $ref files in this repository.
func (b *argoBuild) valuePatterns(s *argoSource, folder string) (local, referenced []string) {
	h := cmp.Or(s.Helm, &argoHelm{})
	names := slices.Clone(h.ValueFiles)
	for _, parameter := range h.FileParameters {
		names = append(names, parameter.Path)
	}
	for _, name := range names {
		name = secretsScheme.ReplaceAllString(name, "")
		first, rest, _ := strings.Cut(name, "/")
		switch i := slices.IndexFunc(b.spec.Sources, func(s argoSource) bool { return "$"+s.Ref == first }); {
		case i >= 0: // $REF/FILE is in another source.
			if from := b.spec.Sources[i]; b.mayBeThisRepo(from.RepoURL) && !pinnedRevision.MatchString(from.TargetRevision) {
				referenced = append(referenced, b.FromRoot(build.ToPattern(rest)))
			}
		case first == "": // /FILE starts at the top of the repository.
			local = append(local, b.FromRoot(build.ToPattern(rest)))
		case strings.Contains(name, "../") || !strings.Contains(folder, "*"): // Others affect only their own chart.
			local = append(local, b.joinPattern(folder, build.ToPattern(name)))
		}
	}
	return local, referenced
}

// joinPattern resolves a name relative to a folder. If the folder has a wildcard, ../NAME may be anywhere: *NAME.
func (b *argoBuild) joinPattern(folder, name string) string {
	if i := strings.LastIndex(name, "../"); i >= 0 && strings.Contains(folder, "*") {
		return "*" + name[i+len("../"):]
	}
	return b.Join(folder, name)
}
