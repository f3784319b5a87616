package kustomize

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"sigs.k8s.io/kustomize/api/konfig"
	"sigs.k8s.io/kustomize/api/types"

	"github.com/metapilot/metapilot/gitops/internal/build"
	"github.com/metapilot/metapilot/gitops/internal/source"
	"github.com/metapilot/metapilot/internal/manifest"
)

// Read parses a kustomization file.
func Read(s *source.Files, file string) (*types.Kustomization, error) {
	text, err := s.ReadText(file)
	if err != nil {
		return nil, err
	}
	k := &types.Kustomization{}
	if err := k.Unmarshal(text); err != nil {
		message := strings.TrimPrefix(strings.TrimPrefix(err.Error(), "invalid Kustomization: "), "json: ")
		if field := build.UnknownField.FindStringSubmatch(message); field != nil {
			message = fmt.Sprintf("line %d: %s", max(1, s.LineWith(file, field[1])), message)
		}
		return nil, build.WithFileAndLine(file, 0, errors.New(message))
	}
	k.FixKustomization()
	return k, nil
}

// References collects what a kustomization refers to, directly or not, and checks that all of it is in the repository.
// Kustomize has no option that keeps it off the network, so remote references are replaced or dropped before it runs.
type References struct {
	*source.Files
	Names         []string          // Files and folders.
	Resources     []string          // Files with objects.
	patches       []string          // Kustomizations and patch files, innermost first.
	generated     map[string]string // Generators' files, by generator name and key.
	customOpenAPI bool
	err           error

	kustomizations   map[string]*types.Kustomization // By file.
	rewritten        bool                            // Some kustomizations were edited in memory.
	dropped          []build.Failure                 // The parts that were removed because they cannot be rendered.
	metapilotPatches []metapilotPatch

	lacksTransformer bool // A transformer was dropped, so the built objects may be inaccurate.
}

func (c *References) collect(file string, k *types.Kustomization) {
	c.kustomizations[file] = k
	c.dropCharts(file, k)
	k.Resources, k.Components = c.localize(file, k.Resources), c.localize(file, k.Components)
	for _, reference := range slices.Concat(k.Resources, k.Components) {
		c.addResource(file, reference)
	}
	c.patches = append(c.patches, file)
	for _, reference := range patchFiles(k) {
		if name := c.add(file, reference); name != "" {
			c.patches = append(c.patches, name)
		}
	}
	c.customOpenAPI = c.customOpenAPI || len(k.OpenAPI) > 0
	for _, reference := range slices.Concat(k.Crds, k.Configurations, []string{k.OpenAPI["path"]}) {
		c.add(file, reference)
	}
	for i := range k.ConfigMapGenerator {
		c.addGenerator(file, &k.ConfigMapGenerator[i].GeneratorArgs)
	}
	for i := range k.SecretGenerator {
		c.addGenerator(file, &k.SecretGenerator[i].GeneratorArgs)
	}
	transformers := len(k.Transformers)
	for _, plugins := range []*[]string{&k.Generators, &k.Transformers, &k.Validators} {
		*plugins = slices.DeleteFunc(*plugins, func(reference string) bool { return !c.addPlugin(file, reference) })
	}
	c.lacksTransformer = c.lacksTransformer || len(k.Transformers) < transformers
}

//nolint:staticcheck // Kustomize still applies its deprecated fields.
func patchFiles(k *types.Kustomization) (files []string) {
	for _, p := range slices.Concat(k.Patches, k.PatchesJson6902) {
		files = append(files, p.Path)
	}
	for _, p := range k.PatchesStrategicMerge {
		if !isInline(string(p)) {
			files = append(files, string(p))
		}
	}
	for _, p := range k.Replacements {
		files = append(files, p.Path)
	}
	return files
}

func isInline(reference string) bool {
	return strings.ContainsAny(reference, "\n{") && !source.IsRemote(reference)
}

func (c *References) errorAt(file, near, format string, args ...any) error {
	where := c.Original(file)
	if line := c.LineWith(file, near); line > 0 {
		where = fmt.Sprintf("%s:%d", where, line)
	}
	return fmt.Errorf("%s: %s", where, fmt.Sprintf(format, args...))
}

func (c *References) fail(file, near, format string, args ...any) {
	c.err = errors.Join(c.err, c.errorAt(file, near, format, args...))
}

// add checks and records a reference. It returns the resolved name, or the empty string if that cannot be used.
func (c *References) add(file, reference string) string {
	name := c.Join(path.Dir(file), reference)
	switch {
	case reference == "":
		return ""
	case source.IsRemote(reference):
		c.err = errors.Join(c.err, build.NotRenderable(build.CommitOutput, c.errorAt(file, reference, "%s is not rendered, because it is remote", source.WithoutCredentials(reference))))
		return ""
	case path.IsAbs(reference) || !c.Exists(name):
		c.fail(file, reference, "%s is not a file or directory in this repository%s", reference, c.ExclusionNote(name))
		return ""
	}
	c.Names = append(c.Names, name)
	if manifest.IsManifest(name) && !c.IsDir(name) {
		if _, err := c.ReadText(name); err != nil {
			c.err = errors.Join(c.err, err)
			return ""
		}
	}
	return name
}

func (c *References) addResource(file, reference string) {
	name := c.add(file, reference)
	if name == "" {
		return
	}
	if !c.IsDir(name) {
		c.Resources = append(c.Resources, name)
		return
	}
	inner := c.KustomizationFile(c.Resolve(name))
	if inner == "" {
		c.fail(file, reference, "the directory %s has no kustomization.yaml; add one, or list its files", reference)
		return
	}
	if slices.Contains(c.Names, inner) {
		return
	}
	c.Names = append(c.Names, inner)
	if k, err := Read(c.Files, inner); err != nil {
		c.err = errors.Join(c.err, err)
	} else {
		c.collect(inner, k)
	}
}

func (c *References) addGenerator(file string, g *types.GeneratorArgs) {
	for _, reference := range append(slices.Clone(g.EnvSources), g.EnvSource) {
		c.add(file, reference)
	}
	for _, from := range g.FileSources {
		key, reference, hasKey := strings.Cut(from, "=")
		if !hasKey {
			key, reference = path.Base(from), from
		}
		c.generated[g.Name+"/"+key] = c.add(file, reference)
	}
}

// addPlugin records a generator or transformer, inline or in a file, and reports whether it is built in and can run.
func (c *References) addPlugin(file, reference string) bool {
	text := []byte(reference)
	if !isInline(reference) {
		name := c.add(file, reference)
		if name == "" {
			return false
		}
		c.patches = append(c.patches, name)
		text, _ = c.ReadBytes(name) // A folder has no text, and is reported below.
	}
	configs, err := build.Parse(file, text)
	if err != nil || len(configs) == 0 {
		c.fail(file, reference, "a generator or transformer must be a file that configures a built-in plugin of kustomize")
	}
	for _, config := range configs {
		if config.GetAPIVersion() != konfig.BuiltinPluginApiVersion || config.GetKind() == "HelmChartInflationGenerator" {
			c.drop(file, c.errorAt(file, reference, "the plugin %s is not rendered, because rendering executes no programs", config.GetKind()),
				config.Object, c.namedBy(file, config)...)
			return false
		}
		c.addPluginFiles(file, config)
	}
	return true
}

func (c *References) addPluginFiles(file string, config build.Object) {
	var fields struct {
		types.GeneratorArgs
		Path, TargetFilePath string
		Paths                []string
		Replacements         []struct{ Path string }
	}
	if err := build.Convert(config.Object, &fields); err != nil {
		c.fail(file, config.GetKind(), "%s: %v", config.GetKind(), err)
	}
	c.addGenerator(file, &fields.GeneratorArgs)
	for _, r := range fields.Replacements {
		c.add(file, r.Path)
	}
	for _, reference := range append(slices.DeleteFunc(fields.Paths, isInline), fields.Path, fields.TargetFilePath) {
		c.add(file, reference)
	}
}

// namedBy returns the files and folders that the configuration of a plugin names.
func (c *References) namedBy(file string, config build.Object) (names []string) {
	build.VisitStrings("", config.Object, func(_, value string) {
		if name := c.Join(path.Dir(file), value); !source.Within(path.Dir(file), name) && c.Exists(name) {
			names = append(names, c.Original(name))
		}
	})
	return names
}

// Inputs returns the files and charts that a kustomization is built from, without building it.
func Inputs(s *source.Files, file string) []string {
	k, err := Read(s, file)
	if err != nil {
		return nil
	}
	refs := ReferencesOf(s.Offline(), file, k)
	names := refs.files()
	for _, f := range refs.dropped {
		names = append(names, f.Paths...)
	}
	return names
}
