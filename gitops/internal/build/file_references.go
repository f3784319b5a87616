package build

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/metapilot/metapilot/internal/gitops/rendered"
)

// FileReferences lists the files that an owner (a Kustomization, HelmRelease or Application) would read, judging by its
// manifest alone. The names are patterns, in which * stands for any text.
type FileReferences struct {
	Reads       []string // Files that may affect all of its objects, such as values.
	Deploys     []string // Folders and charts that it applies from this revision.
	LocalCopies []string // Local folders and charts that may be copies of what it applies from a remote source.
	Transforms  bool     // It passes values, patches or variables to what it deploys.
}

// UnownedTenantFiles is a special pattern for all files that define tenants, but that no known owner applies.
const UnownedTenantFiles = "(unowned)"

// Names returns all patterns.
func (p FileReferences) Names() []string { return slices.Concat(p.Reads, p.Deploys, p.LocalCopies) }

// AddFileReferences records on a failure the files that its owner would have read.
func (f *Failure) AddFileReferences(refs FileReferences) {
	f.Evidence = slices.Concat(f.Evidence, refs.Names())
	if f.Class != rendered.Skipped {
		f.Paths, f.Deploys, f.Transforms = slices.Concat(f.Paths, refs.Reads), refs.Deploys, refs.Transforms
	}
}

var (
	// variablePart matches the placeholders of Go templates, ResourceSets and shells, and the wildcards of globs.
	variablePart = regexp.MustCompile(`(\{\{-?\s*(if|range|with)\b.*\}\}|\{\{.*?\}\}|<<.*?>>|\$?\{.*?\}|\$\w+|\[.*?\]|\*\*/|[*?])+`)
	pathField    = regexp.MustCompile(`(?m)(?:\b(?:path|chart)|_path|Path)"?[ \t]*[:=][ \t]*["']?((?:\{\{.*?\}\}|<<.*?>>|\$\{.*?\}|[\w./*-])+)`)
)

// ToPattern replaces the parts of a path that are not known by *.
func ToPattern(name string) string { return variablePart.ReplaceAllString(name, "*") }

// PathsIn returns the patterns of the paths and charts that a text in any language names.
func PathsIn(text []byte) (patterns []string) {
	for _, match := range pathField.FindAllSubmatch(text, -1) {
		if name := path.Clean(ToPattern(string(match[1]))); name != "." && !path.IsAbs(name) {
			patterns = append(patterns, name)
		}
	}
	return patterns
}

// AdjustForSource turns all references into LocalCopies if the source is another repository or a pinned revision.
func (r *Repository) AdjustForSource(refs FileReferences, isThisRepo, pinned bool) FileReferences {
	switch {
	case !isThisRepo:
		return FileReferences{LocalCopies: r.WithoutCatchAll(refs.Names())}
	case pinned:
		return FileReferences{LocalCopies: refs.Names()}
	}
	return refs
}

// WithoutCatchAll drops the patterns that match the whole repository, because they match any other repository too.
func (r *Repository) WithoutCatchAll(patterns []string) []string {
	return slices.DeleteFunc(patterns, func(name string) bool { return name == r.FromRoot(".") || strings.Trim(name, "*/") == "" })
}

// ChartsNamed returns the local chart folders with the name of a remote chart, which may be published from them.
func (r *Repository) ChartsNamed(name string) []string {
	return slices.DeleteFunc(slices.Clone(r.ChartFolders), func(folder string) bool { return path.Base(folder) != path.Base(name) })
}

// CompilePattern matches the names that a pattern stands for, and those below them.
func CompilePattern(pattern string) *regexp.Regexp {
	return regexp.MustCompile("^" + strings.ReplaceAll(regexp.QuoteMeta(strings.ToValidUTF8(pattern, "*")), `\*`, ".*") + "(/|$)")
}
