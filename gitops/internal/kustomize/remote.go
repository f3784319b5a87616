package kustomize

import (
	"cmp"
	"encoding/json"
	"errors"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strings"

	"sigs.k8s.io/kustomize/api/types"
	"sigs.k8s.io/kustomize/kyaml/resid"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/gitops/internal/build"
	"github.com/metapilot/metapilot/gitops/internal/source"
	"github.com/metapilot/metapilot/internal/gitops/rendered"
	"github.com/metapilot/metapilot/internal/manifest"
)

// drop records a remote base, chart or plugin that is omitted from the build. inputs and paths detect changes to it.
func (c *References) drop(file string, err error, inputs any, paths ...string) {
	f := build.NewFailure(build.NotRenderable(build.CommitOutput, err))
	f.Subject, f.File, f.Paths = c.Original(file), c.Original(file), paths
	f.SetInputs(inputs)
	c.dropped = append(c.dropped, f)
	c.rewritten = true
}

// dropCharts leaves out helmCharts, for which kustomize would run helm.
func (c *References) dropCharts(file string, k *types.Kustomization) {
	for _, chart := range k.HelmCharts {
		var paths []string
		home := path.Join(cmp.Or(cmp.Or(k.HelmGlobals, &types.HelmGlobals{}).ChartHome, types.HelmDefaultHome), chart.Name)
		for _, reference := range append([]string{chart.ValuesFile, home}, chart.AdditionalValuesFiles...) {
			if name := c.Join(path.Dir(file), reference); reference != "" && c.Exists(name) {
				paths, c.Names = append(paths, c.Original(name)), append(c.Names, name)
			}
		}
		c.drop(file, c.errorAt(file, "helmCharts", "the chart %s is not rendered, because kustomize would run helm", chart.Name),
			map[string]any{"chart": chart.Name, "values": chart}, paths...)
	}
	k.HelmCharts = nil
}

// localize replaces remote resources by their mounted copies, and drops those that have none.
func (c *References) localize(file string, resources []string) (local []string) {
	for _, reference := range resources {
		if source.IsRemote(reference) {
			name, err := remoteBase(c.Files, reference)
			if err != nil {
				c.drop(file, c.errorAt(file, reference, "%s is not rendered, because it is remote%s", source.WithoutCredentials(reference), source.RemoteNote(err)),
					map[string]any{"url": reference})
				c.dropped[len(c.dropped)-1].Remedy = build.FetchRemote
				continue
			}
			toRepoRoot := strings.Repeat("../", strings.Count(c.Full(file), "/"))
			reference, c.rewritten = toRepoRoot+c.Full(name), true
		}
		local = append(local, reference)
	}
	return local
}

// gitReference splits a remote base as kustomize does: at _git/NAME, // or .git, or else after two steps of its path.
var gitReference = []*regexp.Regexp{
	regexp.MustCompile(`^(.*/_git/[^/]+)/*(.*)$`), regexp.MustCompile(`^(.*?[^:/])//(.*)$`), regexp.MustCompile(`^(.*?\.git)(/.*|)$`),
	regexp.MustCompile(`^((?:\w+://[^/]+/|[^/:]+[:/])[^/]+/[^/]+)(/.*|)$`),
}

// remoteBase mounts a remote file or Git repository, and returns the local name that replaces the reference.
func remoteBase(s *source.Files, reference string) (string, error) {
	address, rawQuery, _ := strings.Cut(strings.TrimPrefix(reference, "git::"), "?")
	if strings.HasPrefix(address, "http") && manifest.IsManifest(address) && strings.Count(address, "//") == 1 && !strings.Contains(address, ".git/") {
		return s.RemoteFile(reference, path.Base(address), func() ([]byte, error) { return s.Remote.File(reference) })
	}
	query, _ := url.ParseQuery(rawQuery) // Kustomize ignores an invalid query.
	if strings.HasPrefix(address, "github.com") {
		address = "https://" + strings.Replace(address, "github.com:", "github.com/", 1)
	}
	folder := ""
	if i := slices.IndexFunc(gitReference, func(r *regexp.Regexp) bool { return r.MatchString(address) }); i >= 0 {
		parts := gitReference[i].FindStringSubmatch(address)
		address, folder = parts[1], parts[2]
	}
	mounted, err := s.RemoteRepository(address, cmp.Or(query.Get("ref"), query.Get("version")))
	if err != nil {
		return "", err
	}
	return mounted.FromRoot(folder), nil
}

// edited returns a view of the files in which the kustomizations are replaced by their edited versions.
func (c *References) edited(rootFile string) (*source.Files, error) {
	edited := *c.Files
	edited.Edits = build.Merged(edited.Edits, nil)
	for file, k := range c.kustomizations {
		if file == rootFile || c.rewritten {
			// A kustomization must not be empty.
			k.MetaData = &types.ObjectMeta{Name: "rendered"}
			text, err := json.Marshal(k)
			if err != nil {
				return nil, err
			}
			edited.Edits[file] = text
		}
	}
	return &edited, nil
}

// addPatchTargets gives each patch an explicit target if a resource was dropped. The patched object may be among the
// dropped ones, and kustomize only tolerates a patch that matches nothing if it has a target.
func (c *References) addPatchTargets() {
	for file, k := range c.kustomizations {
		if len(c.dropped) > 0 {
			c.addPatchTargetsIn(file, k)
		}
	}
}

//nolint:staticcheck // Kustomize still applies its deprecated fields.
func (c *References) addPatchTargetsIn(file string, k *types.Kustomization) {
	var patches, targeted []types.Patch
	for _, p := range k.PatchesStrategicMerge {
		patches = append(patches, types.Patch{Path: string(p)})
		if isInline(string(p)) {
			patches[len(patches)-1] = types.Patch{Patch: string(p)}
		}
	}
	for _, p := range append(patches, k.Patches...) {
		text := []byte(p.Patch)
		if p.Path != "" {
			text, _ = c.ReadBytes(c.Join(path.Dir(file), p.Path)) // It has been checked.
		}
		documents, err := build.Parse(file, text)
		if p.Target != nil || err != nil {
			targeted, documents = append(targeted, p), nil
			c.notePatch(p.Target)
		}
		for _, d := range documents {
			raw, _ := yaml.Marshal(d.Object) // It was decoded from YAML.
			id := resid.ResId{Group: d.GroupVersionKind().Group, Kind: d.GetKind(), Name: regexp.QuoteMeta(d.GetName()), Namespace: d.GetNamespace()}
			targeted = append(targeted, types.Patch{Patch: string(raw), Target: &types.Selector{ResId: id}, Options: p.Options})
			c.notePatch(&types.Selector{ResId: id})
		}
	}
	k.Patches, k.PatchesStrategicMerge = targeted, nil
}

// metapilotPatch is a patch of one of Metapilot's kinds.
type metapilotPatch struct{ kind, name string }

func (c *References) notePatch(target *types.Selector) {
	if target != nil && (target.Group == v1alpha1.GroupVersion.Group || build.DefinesMetapilot.MatchString(target.Kind)) {
		c.metapilotPatches = append(c.metapilotPatches, metapilotPatch{target.Kind, target.Name})
	}
}

// droppedFailure merges everything that was dropped from a build into at most one failure. It sets FailsReview, so
// that changing it fails the review, if the dropped parts may contain or transform Metapilot's objects.
func (c *References) droppedFailure(folder string, built []build.Object) []build.Failure {
	if len(c.dropped) == 0 {
		return nil
	}
	merged := build.Failure{Entry: folder,
		Key: "dropped"}
	merged.Class, merged.Remedy = rendered.NotRenderable, c.dropped[0].Remedy
	merged.Subject, merged.File = c.dropped[0].Subject, c.dropped[0].File
	merged.Evidence = []string{} // Not nil, or it would later default to Paths, which include the patches.
	for _, f := range c.dropped {
		merged.Err = errors.Join(merged.Err, f.Err)
		merged.Inputs += f.Inputs
		merged.FailsReview, merged.FailureHint = merged.FailsReview || f.FailsReview, cmp.Or(merged.FailureHint, f.FailureHint)
		merged.Paths, merged.Evidence = append(merged.Paths, f.Paths...), append(merged.Evidence, f.Paths...)
	}
	merged.Paths = append(merged.Paths, c.patches...)
	mayTransform := c.lacksTransformer && slices.ContainsFunc(built, func(o build.Object) bool { return build.IsMetapilot(&o) })
	matchesNothing := func(p metapilotPatch) bool { // The patched object must then be among the dropped parts.
		name, err := regexp.Compile(p.name)
		return err != nil || !slices.ContainsFunc(built, func(o build.Object) bool { return o.GetKind() == p.kind && name.MatchString(o.GetName()) })
	}
	merged.FailsReview = merged.FailsReview || mayTransform || slices.ContainsFunc(c.metapilotPatches, matchesNothing)
	return []build.Failure{merged}
}

// files returns the files that the kustomization is built from.
func (c *References) files() (files []string) {
	for _, name := range c.Names {
		if !c.IsDir(name) {
			files = append(files, c.Original(name))
		}
	}
	return files
}
