package gitops

import (
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	"sigs.k8s.io/kustomize/api/konfig"
	"sigs.k8s.io/kustomize/api/types"

	"github.com/metapilot/metapilot/internal/manifest"
)

// remoteReference matches everything that kustomize would download or clone, even if a file has that name.
var remoteReference = regexp.MustCompile(`(?i)^(git::|[a-z][a-z0-9+.-]*://|https?:|[a-z][a-z0-9-]*@|github\.com[:/])`)

func isRemote(reference string) bool { return remoteReference.MatchString(reference) }

func isKustomizationFile(name string) bool {
	return slices.Contains(konfig.RecognizedKustomizationFileNames(), path.Base(name))
}

// kustomizationFile returns the kustomization of a folder, or the empty string.
func (s *source) kustomizationFile(folder string) string {
	for _, base := range konfig.RecognizedKustomizationFileNames() {
		if name := path.Join(folder, base); s.exists(name) && !s.isDir(name) {
			return name
		}
	}
	return ""
}

func (s *source) readKustomization(file string) (*types.Kustomization, error) {
	text, err := s.readText(file)
	if err != nil {
		return nil, err
	}
	k := &types.Kustomization{}
	if err := k.Unmarshal(text); err != nil {
		message := strings.TrimPrefix(strings.TrimPrefix(err.Error(), "invalid Kustomization: "), "json: ")
		if field := unknownField.FindStringSubmatch(message); field != nil {
			message = fmt.Sprintf("line %d: %s", max(1, s.lineWith(file, field[1])), message)
		}
		return nil, located(file, 0, errors.New(message))
	}
	k.FixKustomization()
	return k, nil
}

// references collects what a kustomization refers to, directly or not, and checks that all of it is in the repository.
// Kustomize has no option that keeps it off the network, so remote references are replaced or dropped before it runs.
type references struct {
	*source
	names      []string          // Files and folders.
	resources  []string          // Files with objects.
	patches    []string          // Kustomizations and patch files, innermost first.
	generated  map[string]string // Generators' files, by generator name and key.
	ownOpenAPI bool
	err        error

	all        map[string]*types.Kustomization // By file.
	rewritten  bool                            // Some of them differ from their files.
	dropped    []failure                       // What they leave out, because it cannot be rendered.
	ownPatches []ownPatch
}

func (c *references) collect(file string, k *types.Kustomization) {
	c.all[file] = k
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
	c.ownOpenAPI = c.ownOpenAPI || len(k.OpenAPI) > 0
	for _, reference := range slices.Concat(k.Crds, k.Configurations, []string{k.OpenAPI["path"]}) {
		c.add(file, reference)
	}
	for i := range k.ConfigMapGenerator {
		c.addGenerator(file, &k.ConfigMapGenerator[i].GeneratorArgs)
	}
	for i := range k.SecretGenerator {
		c.addGenerator(file, &k.SecretGenerator[i].GeneratorArgs)
	}
	for _, plugins := range []*[]string{&k.Generators, &k.Transformers, &k.Validators} {
		*plugins = slices.DeleteFunc(*plugins, func(reference string) bool { return !c.addPlugin(file, reference) })
	}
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
	return strings.ContainsAny(reference, "\n{") && !isRemote(reference)
}

func (c *references) errorAt(file, near, format string, args ...any) error {
	where := c.original(file)
	if line := c.lineWith(file, near); line > 0 {
		where = fmt.Sprintf("%s:%d", where, line)
	}
	return fmt.Errorf("%s: %s", where, fmt.Sprintf(format, args...))
}

func (c *references) fail(file, near, format string, args ...any) {
	c.err = errors.Join(c.err, c.errorAt(file, near, format, args...))
}

// add returns the name of the file or folder, or the empty string if it cannot be used.
func (c *references) add(file, reference string) string {
	name := c.join(path.Dir(file), reference)
	switch {
	case reference == "":
		return ""
	case isRemote(reference):
		c.err = errors.Join(c.err, opaque(c.errorAt(file, reference, "%s is not rendered, because it is remote", withoutCredentials(reference))))
		return ""
	case path.IsAbs(reference) || !c.exists(name):
		c.fail(file, reference, "%s is not a file or directory in this repository%s", reference, c.exclusionNote(name))
		return ""
	}
	c.names = append(c.names, name)
	if manifest.IsManifest(name) && !c.isDir(name) {
		if _, err := c.readText(name); err != nil {
			c.err = errors.Join(c.err, err)
			return ""
		}
	}
	return name
}

func (c *references) exclusionNote(name string) string {
	if c.ignored != nil && c.ignored(name, false) {
		return " as Flux sees it; check .sourceignore"
	}
	return ""
}

func (c *references) addResource(file, reference string) {
	name := c.add(file, reference)
	if name == "" {
		return
	}
	if !c.isDir(name) {
		c.resources = append(c.resources, name)
		return
	}
	inner := c.kustomizationFile(c.resolve(name))
	if inner == "" {
		c.fail(file, reference, "the directory %s has no kustomization.yaml; add one, or list its files", reference)
		return
	}
	if slices.Contains(c.names, inner) {
		return
	}
	c.names = append(c.names, inner)
	if k, err := c.readKustomization(inner); err != nil {
		c.err = errors.Join(c.err, err)
	} else {
		c.collect(inner, k)
	}
}

func (c *references) addGenerator(file string, g *types.GeneratorArgs) {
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

// addPlugin accepts the configuration of kustomize's built-in generators and transformers, inline or in a file. It
// reports whether the plugin can run.
func (c *references) addPlugin(file, reference string) bool {
	text := []byte(reference)
	if !isInline(reference) {
		name := c.add(file, reference)
		if name == "" {
			return false
		}
		c.patches = append(c.patches, name)
		text, _ = c.readBytes(name) // A folder has no text, and is reported below.
	}
	configs, err := parse(file, text)
	if err != nil || len(configs) == 0 {
		c.fail(file, reference, "a generator or transformer must be a file that configures a built-in plugin of kustomize")
	}
	for _, config := range configs {
		if config.GetAPIVersion() != konfig.BuiltinPluginApiVersion || config.GetKind() == "HelmChartInflationGenerator" {
			c.drop(file, c.errorAt(file, reference, "the plugin %s is not rendered, because rendering executes no programs", config.GetKind()),
				config.Object)
			return false
		}
		c.addPluginFiles(file, config)
	}
	return true
}

func (c *references) addPluginFiles(file string, config object) {
	var fields struct {
		types.GeneratorArgs
		Path, TargetFilePath string
		Paths                []string
		Replacements         []struct{ Path string }
	}
	if err := convert(config.Object, &fields); err != nil {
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
