package flux

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/gobwas/glob"
	"helm.sh/helm/v4/pkg/chart/v2/loader"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/gitops/internal/build"
	"github.com/metapilot/metapilot/gitops/internal/source"
	"github.com/metapilot/metapilot/gitops/internal/vfs"
)

// artifactGenerator has the fields of a Flux ArtifactGenerator's spec that affect its artifacts.
type artifactGenerator struct {
	Sources []struct {
		sourceRef
		Alias string `json:"alias"`
	} `json:"sources"`
	Artifacts []struct {
		Name string          `json:"name"`
		Copy []copyOperation `json:"copy"`
	} `json:"artifacts"`
}

type copyOperation struct {
	From     string   `json:"from"`
	To       string   `json:"to"`
	Exclude  []string `json:"exclude"`
	Strategy string   `json:"strategy"`
}

// artifact is the file tree that an ArtifactGenerator's copy operations build up.
type artifact struct {
	files     *vfs.Index
	originals map[string]string // For each file of the artifact, the file that it is a copy of.
	merged    []string          // Files that are combined with others.
}

// generateArtifact runs the copy operations of an artifact as source-watcher does, and mounts the result.
func generateArtifact(r *build.Repository, c *build.Cluster, generator *build.Object, name string) (*source.Files, error) {
	var spec artifactGenerator
	if err := generator.DecodeSpec(&spec); err != nil {
		return nil, err
	}
	a := &artifact{files: vfs.NewIndex(), originals: map[string]string{}}
	index := slices.Index(build.ArtifactNames(generator), name)
	for i, op := range spec.Artifacts[index].Copy {
		field := fmt.Sprintf("spec.artifacts[%d].copy[%d]", index, i)
		alias, pattern, _ := strings.Cut(strings.TrimPrefix(op.From, "@"), "/")
		s, err := aliasedSource(r, c, generator, &spec, alias)
		if err != nil {
			return nil, err
		}
		if op.Strategy == "Extract" {
			return nil, generator.NotRenderableAt(build.CommitOutput, field, "archives are not extracted")
		}
		if err := a.copy(s, pattern, op); err != nil {
			return nil, generator.ErrorAt(field, "ArtifactGenerator %s: %w", generator.GetName(), err)
		}
	}
	r.MarkUsed(a.merged...)
	mounted := r.Mount(fmt.Sprintf("%s %s %s", generator.ID(), c.Name, name), a.files)
	for name, original := range a.originals {
		r.Copies.Store(path.Join(mounted.Root, name), original)
	}
	return mounted, nil
}

func aliasedSource(r *build.Repository, c *build.Cluster, generator *build.Object, spec *artifactGenerator, alias string) (*source.Files, error) {
	for i, from := range spec.Sources {
		field := fmt.Sprintf("spec.sources[%d]", i)
		switch {
		case from.Alias != alias: // Keep searching.
		case from.Kind == build.ExternalArtifact:
			return nil, generator.NotRenderableAt(build.CommitOutput, field, "its source is another artifact")
		default:
			return filesOf(r, c, generator, field, from.sourceRef)
		}
	}
	return nil, generator.ErrorAt("spec.sources", "ArtifactGenerator %s has no source with the alias %q", generator.GetName(), alias)
}

// copy works like cp -r. The matches of a pattern keep their path, unless it ends in /**.
func (a *artifact) copy(s *source.Files, pattern string, op copyOperation) error {
	to, valid := strings.CutPrefix(op.To, "@artifact/")
	if !valid || !fs.ValidPath(path.Clean(to)) {
		return fmt.Errorf("invalid destination %q; it must be inside @artifact/", op.To)
	}
	sourceRoot := s.FromRoot(".")
	// If a subfolder of the Git repository is rendered, the pattern may still start at the top of the repository.
	if s.Root == "" && s.FromRoot(fixedPrefix(pattern)) != s.Join(sourceRoot, fixedPrefix(pattern)) {
		sourceRoot = s.Relative(".")
	}
	matches, err := fs.Glob(s.Top, s.Full(path.Join(sourceRoot, pattern)))
	if err != nil || len(matches) == 0 {
		return fmt.Errorf("no files match %s", op.From)
	}
	for _, match := range matches {
		err = errors.Join(err, a.copyMatch(s, s.Relative(match), strings.TrimPrefix(match, s.Full(sourceRoot)+"/"), pattern, op))
	}
	return err
}

// copyMatch copies one file or folder that the pattern matches. sourcePath is its path within the source.
func (a *artifact) copyMatch(s *source.Files, from, sourcePath, pattern string, op copyOperation) (err error) {
	target := a.target(strings.TrimPrefix(op.To, "@artifact/"), pattern, sourcePath, s.IsDir(from))
	visit := func(name string, isDir bool) bool {
		subPath := strings.TrimPrefix(name, from)
		if excluded(op.Exclude, sourcePath+subPath, fixedPrefix(pattern)) {
			return false
		}
		if !isDir && s.Exists(name) {
			err = errors.Join(err, a.add(s, name, path.Join(target, subPath), op.Strategy))
		}
		return true
	}
	if isDir := s.IsDir(from); visit(from, isDir) && isDir {
		walkErr := s.Walk(from, visit)
		err = errors.Join(err, walkErr)
	}
	return err
}

// target returns the name of a match in the artifact.
func (a *artifact) target(to, pattern, match string, isDir bool) string {
	if folder, recursive := strings.CutSuffix(pattern, "/**"); recursive {
		return path.Join(to, strings.TrimPrefix(match, folder+"/"))
	}
	if hasWildcard := fixedPrefix(pattern) != path.Clean(pattern); hasWildcard {
		return path.Join(to, match)
	}
	if info, err := a.files.Stat(path.Clean(to)); isDir || strings.HasSuffix(to, "/") || err == nil && info.IsDir() {
		return path.Join(to, path.Base(path.Clean(pattern)))
	}
	return to
}

// fixedPrefix returns the folders of a pattern before its first wildcard, such as apps for apps/prod-*/values.yaml.
func fixedPrefix(pattern string) string {
	if i := strings.IndexAny(pattern, "*?["); i >= 0 {
		return path.Dir(pattern[:i])
	}
	return path.Clean(pattern)
}

// excluded reports whether a pattern matches a name, from the top of the source or from the copied folder. A pattern
// without a slash matches at any depth.
func excluded(patterns []string, name, folder string) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		if rest, anyDepth := strings.CutPrefix(pattern, "**/"); anyDepth || !strings.Contains(pattern, "/") {
			pattern = "{" + rest + ",**/" + rest + "}"
		}
		g, err := glob.Compile(pattern, '/')
		return err == nil && (g.Match(name) || g.Match(strings.TrimPrefix(name, folder+"/")))
	})
}

func (a *artifact) add(s *source.Files, from, to, strategy string) error {
	var content vfs.Content = sourceFile{s, from}
	if existing, err := fs.ReadFile(a.files, to); err == nil && strategy == "Merge" {
		var base, overrides map[string]any
		added, err := content.Bytes()
		if err = cmp.Or(err, yaml.Unmarshal(existing, &base), yaml.Unmarshal(added, &overrides)); err != nil {
			return fmt.Errorf("merging %s: %w", from, err)
		}
		text, _ := yaml.Marshal(loader.MergeMaps(base, overrides)) // It was decoded from YAML.
		a.files.Add(to, 0, vfs.Bytes(text))
		a.merged = append(a.merged, from, a.originals[to])
		delete(a.originals, to)
		return nil
	}
	a.files.Add(to, 0, content)
	a.originals[to] = from
	return nil
}

// sourceFile is a vfs.Content that reads a file of the source on demand.
type sourceFile struct {
	source *source.Files
	name   string
}

func (f sourceFile) Bytes() ([]byte, error) { return f.source.ReadBytes(f.name) }

func (f sourceFile) Size() int64 {
	info, err := f.source.Stat(f.name)
	if err != nil {
		return 0
	}
	return info.Size()
}
