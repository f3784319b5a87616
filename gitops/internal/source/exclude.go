package source

import (
	"bytes"
	"io/fs"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/fluxcd/pkg/sourceignore"
	"github.com/fluxcd/pkg/sourceignore/gitignore"

	"github.com/metapilot/metapilot/gitops/internal/vfs"
	"github.com/metapilot/metapilot/internal/manifest"
)

// ExclusionFile lists paths in the syntax of .gitignore. They are not searched for manifests, and their unrendered
// parts never fail a report. An excluded file is still rendered if a kustomization or an owner elsewhere refers to it.
const ExclusionFile = ".metapilotignore"

// Exclusions returns the matcher of the revision's [ExclusionFile].
func (s *Files) Exclusions() func(name string, isDir bool) bool {
	text, _ := s.ReadBytes(ExclusionFile) // The file is optional.
	if decoded, err := manifest.UTF8(text); err == nil {
		text = decoded
	}
	matcher := sourceignore.NewMatcher(sourceignore.ReadPatterns(bytes.NewReader(text), nil))
	return func(name string, isDir bool) bool {
		return len(text) > 0 && name != "" && name != "." && matcher.Match(strings.Split(name, "/"), isDir)
	}
}

// WithSourceIgnore hides the files that Flux leaves out of a GitRepository's artifact: the ignored ones, and
// symbolic links. Rules is its spec.ignore.
func (s *Files) WithSourceIgnore(rules string) *Files {
	rootPrefix := ""
	if s.Root != "" {
		rootPrefix = s.Full(s.Root) + "/"
	}
	patterns := map[string][]gitignore.Pattern{}
	patternsOf := func(domain []string) []gitignore.Pattern {
		folder := path.Join(domain...)
		if _, known := patterns[folder]; !known {
			text, _ := s.ReadBytes(s.Relative(path.Join(rootPrefix, folder, sourceignore.IgnoreFile))) // Most folders have none.
			patterns[folder] = sourceignore.ReadPatterns(strings.NewReader(string(text)), domain)
		}
		return patterns[folder]
	}
	vcs, defaults := sourceignore.VCSPatterns(nil), sourceignore.NewDefaultMatcher(nil, nil)
	specPatterns := sourceignore.ReadPatterns(strings.NewReader(rules), nil)
	// Flux applies its defaults, such as *.png and .github/, only if the whole repository has no rule of its own.
	hasRules := sync.OnceValue(func() bool { return len(specPatterns) > 0 || s.hasIgnoreRules(path.Clean(rootPrefix)) })
	filtered := *s
	filtered.Filter = "flux " + rules
	filtered.Ignored = func(name string, isDir bool) bool {
		artifactPath, found := strings.CutPrefix(s.Full(name), rootPrefix)
		if !found || Within(artifactPath, vfs.MountFolder) { // Remote bases and dependencies are not part of the artifact.
			return false
		}
		if s.isLinked(name) {
			return true
		}
		if isDir { // A later rule may include a file below an excluded folder.
			return false
		}
		steps := strings.Split(artifactPath, "/")
		all := slices.Clone(vcs)
		for i := range steps {
			all = append(all, patternsOf(steps[:i:i])...)
		}
		return sourceignore.NewMatcher(append(all, specPatterns...)).Match(steps, false) || defaults.Match(steps, false) && !hasRules()
	}
	return &filtered
}

// hasIgnoreRules reports whether a .sourceignore has a rule at or below a path from the top of the Git repository.
func (s *Files) hasIgnoreRules(folder string) bool {
	text, _ := s.ReadBytes(s.Relative(path.Join(folder, sourceignore.IgnoreFile)))
	entries, _ := fs.ReadDir(s.Top, folder)
	return len(sourceignore.ReadPatterns(bytes.NewReader(text), nil)) > 0 || slices.ContainsFunc(entries, func(e fs.DirEntry) bool {
		name := path.Join(folder, e.Name())
		return e.IsDir() && e.Name() != ".git" && !s.GitIgnored[name] && s.hasIgnoreRules(name)
	})
}

// isLinked reports whether a name is a symbolic link, or lies below one.
func (s *Files) isLinked(name string) bool {
	for at := s.Full(name); at != "." && at != s.prefix; at = path.Dir(at) {
		if _, err := fs.ReadLink(s.Top, at); err == nil {
			return true
		}
	}
	return false
}

// ExclusionNote returns a suffix for the error about a missing file, if the file exists but Flux ignores it.
func (s *Files) ExclusionNote(name string) string {
	switch {
	case s.Ignored == nil || !s.Ignored(name, false):
		return ""
	case s.isLinked(name):
		return " as Flux sees it, because Flux omits symbolic links"
	}
	return " as Flux sees it; check .sourceignore"
}
