package gitops

import (
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"sigs.k8s.io/kustomize/api/types"
	"sigs.k8s.io/yaml"
)

// local: whatever a kustomization names is in the repository, and so is what those name that it names. Kustomize itself would fetch the rest.
func (r *repository) local(file string, seen map[string]bool) error {
	if seen[file] {
		return nil
	}
	seen[file] = true
	text, err := read(r.tree, file)
	if err != nil {
		return err
	}
	var k types.Kustomization
	if err := yaml.UnmarshalStrict(text, &k); err != nil {
		return located(file, 0, err)
	}
	if len(k.Generators)+len(k.Transformers)+len(k.Validators)+len(k.HelmCharts)+len(k.HelmChartInflationGenerator)+len(k.PatchesStrategicMerge)+len(k.PatchesJson6902)+len(k.Bases)+len(k.OpenAPI) > 0 { //nolint:staticcheck // what is deprecated is still done
		return fmt.Errorf("%s: unsupported kustomize feature; use only resources, components, patches, replacements, "+
			"configMapGenerator and secretGenerator", file)
	}
	for _, name := range named(&k) {
		if err := r.names(file, name, seen); err != nil {
			return err
		}
	}
	return nil
}

// names a file or a folder of the repository.
func (r *repository) names(file, name string, seen map[string]bool) error {
	whole := path.Join(path.Dir(file), name)
	if err := r.broken[whole]; err != nil {
		return err
	}
	info, err := fs.Stat(r.tree, whole)
	if err != nil || strings.Contains(name, ":") || strings.Contains(name, "github.com") { // kustomize takes such a name for an address, also if there is a file of it
		return fmt.Errorf("%s references %s, which is not a file in this repository; only local files are supported", file, name)
	}
	if inner := r.kustomization(whole); info.IsDir() && inner != "" {
		return r.local(inner, seen)
	}
	return nil
}

// named files and folders.
func named(k *types.Kustomization) []string {
	names := slices.Concat(k.Resources, k.Components, k.Crds, k.Configurations)
	for _, p := range k.Patches {
		names = append(names, p.Path)
	}
	for _, p := range k.Replacements {
		names = append(names, p.Path)
	}
	sources := make([]types.KvPairSources, 0, len(k.ConfigMapGenerator)+len(k.SecretGenerator))
	for _, g := range k.ConfigMapGenerator {
		sources = append(sources, g.KvPairSources)
	}
	for _, g := range k.SecretGenerator {
		sources = append(sources, g.KvPairSources)
	}
	for _, s := range sources {
		names = append(append(names, s.EnvSource), s.EnvSources...)
		for _, from := range s.FileSources {
			names = append(names, from[strings.Index(from, "=")+1:])
		}
	}
	return slices.DeleteFunc(names, func(name string) bool { return name == "" })
}
