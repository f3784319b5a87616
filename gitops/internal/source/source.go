package source

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"

	"sigs.k8s.io/kustomize/api/konfig"

	"github.com/metapilot/metapilot/gitops/internal/vfs"
	"github.com/metapilot/metapilot/internal/gitops/rendered"
	"github.com/metapilot/metapilot/internal/manifest"
)

// Files gives access to the files of a repository. Names are relative to the folder that is rendered, and start with
// ".." for the rest of its Git repository. Nothing outside that can be read.
type Files struct {
	Top     *vfs.Mounts
	prefix  string
	Root    string // The mounted folder at which paths of Flux and Argo CD start, if the source is not this repository.
	Remotes []string
	Edits   map[string][]byte                  // Files that are added or replaced.
	Ignored func(name string, isDir bool) bool // Files that are treated as missing. It may be nil.
	Filter  string                             // Identifies Ignored in the keys of caches.

	GitIgnored map[string]bool // Paths from the top that will not be committed. They are not searched for manifests.
	git        *Subtree        // Nil for files that are not from gitops.Open.
	Remote     rendered.Remote // Nil unless remote charts and bases are rendered.
	Copies     *sync.Map       // For each file of a generated artifact, the file that it is a copy of.
}

// New returns the files of a tree, which may be a [Subtree].
func New(tree fs.FS) Files {
	s := Files{prefix: ".", Copies: &sync.Map{}}
	if sub, ok := tree.(*Subtree); ok {
		tree, s.prefix, s.Remotes, s.GitIgnored, s.git = sub.Top, sub.Prefix, sub.Remotes, sub.GitIgnored, sub
	}
	s.Top = &vfs.Mounts{Base: tree}
	return s
}

// Mount mounts another file system, and returns a view of the files whose Root is that mount.
func (s *Files) Mount(name string, files fs.FS) *Files {
	mounted := *s
	mounted.Root, mounted.Ignored = s.Relative(s.Top.Mount(name, files)), nil
	return &mounted
}

// Original returns the file that a file of a generated artifact is a copy of. Other names stay as they are.
func (s *Files) Original(name string) string {
	if original, copied := s.Copies.Load(name); copied {
		return original.(string)
	}
	return name
}

// Full returns the path from the top of the Git repository.
func (s *Files) Full(name string) string { return path.Join(s.prefix, name) }

// Relative is the inverse of Full: it converts a path from the top of the Git repository to a name.
func (s *Files) Relative(full string) string {
	name, err := filepath.Rel(s.prefix, full)
	if err != nil {
		return full
	}
	return filepath.ToSlash(name)
}

// Join resolves a reference relative to a folder, and returns the file's canonical name.
func (s *Files) Join(folder, reference string) string {
	return s.Relative(path.Join(s.prefix, folder, reference))
}

// FromRoot resolves a path in a Flux or Argo CD object. Such paths start at the top of the Git repository, or at the
// rendered folder if that is a complete GitOps repository nested in another one.
func (s *Files) FromRoot(reference string) string {
	clean := path.Join(".", path.Clean("/"+reference))
	if s.Root != "" {
		return s.Join(s.Root, clean)
	}
	fromTop := s.Relative(clean)
	if Within(clean, s.prefix) || !s.Exists(clean) && s.Exists(fromTop) {
		return fromTop
	}
	return clean
}

// Within reports whether a name is a folder or lies below it.
func Within(name, folder string) bool {
	if folder == "." {
		return !strings.HasPrefix(name+"/", "../")
	}
	return strings.HasPrefix(name+"/", folder+"/")
}

// Stat describes a file or folder, following links.
func (s *Files) Stat(name string) (fs.FileInfo, error) {
	if !fs.ValidPath(s.Full(name)) {
		return nil, fmt.Errorf("%s is outside the repository", name)
	}
	info, err := fs.Stat(s.Top, s.Full(name))
	if err == nil && s.Ignored != nil && s.Ignored(name, info.IsDir()) {
		return nil, fmt.Errorf("%s is excluded from Flux's source: %w", name, fs.ErrNotExist)
	}
	return info, err
}

// Exists reports whether there is a file or folder.
func (s *Files) Exists(name string) bool {
	_, edited := s.Edits[name]
	_, err := s.Stat(name)
	return err == nil || edited
}

// IsDir reports whether there is a folder.
func (s *Files) IsDir(name string) bool {
	info, err := s.Stat(name)
	return err == nil && info.IsDir()
}

// Resolve replaces the symbolic links in a name by their targets.
func (s *Files) Resolve(name string) string {
	done, rest := ".", strings.Split(s.Full(name), "/")
	for links := 0; len(rest) > 0 && links < 40; {
		next := path.Join(done, rest[0])
		rest = rest[1:]
		if target, err := fs.ReadLink(s.Top, next); err == nil && !path.IsAbs(target) {
			rest, links = append(strings.Split(target, "/"), rest...), links+1
		} else {
			done = next
		}
	}
	return s.Relative(done)
}

// List returns the sorted names in a folder. It omits Git's own files, and submodules, which are other repositories.
func (s *Files) List(folder string) (names []string, err error) {
	entries, err := fs.ReadDir(s.Top, s.Full(folder))
	if folder == "." && errors.Is(err, fs.ErrNotExist) { // The folder is newer than the revision.
		return nil, nil
	}
	for _, e := range entries {
		name := s.Join(folder, e.Name())
		if e.Name() == ".git" || s.Ignored != nil && s.Ignored(name, e.IsDir()) || e.IsDir() && s.Exists(path.Join(name, ".git")) {
			continue
		}
		names = append(names, name)
	}
	for name := range s.Edits {
		if path.Dir(name) == folder {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names), err
}

// Walk visits what is below a folder, following links. It enters a folder if visit returns true.
func (s *Files) Walk(folder string, visit func(name string, isDir bool) bool) error {
	var enter func(folder string, parents []string) error
	enter = func(folder string, parents []string) error {
		resolved := s.Resolve(folder)
		if slices.Contains(parents, resolved) {
			return nil
		}
		names, err := s.List(folder)
		for _, name := range names {
			if isDir := s.IsDir(name); visit(name, isDir) && isDir {
				err = errors.Join(err, enter(name, append(slices.Clip(parents), resolved)))
			}
		}
		return err
	}
	return enter(folder, nil)
}

// ReadBytes returns a file as it is.
func (s *Files) ReadBytes(name string) ([]byte, error) {
	if text, edited := s.Edits[name]; edited {
		return text, nil
	}
	info, err := s.Stat(name)
	switch {
	case err != nil:
		return nil, fmt.Errorf("%s: cannot read the file; it must exist inside the repository: %w", name, err)
	case !info.Mode().IsRegular():
		return nil, fmt.Errorf("%s is not a regular file", name)
	case info.Size() > manifest.MaxFileBytes:
		return nil, fmt.Errorf("%s is %.1f MiB, over the limit of %d MiB; split or shorten it",
			name, float64(info.Size())/(1<<20), manifest.MaxFileBytes>>20)
	}
	return fs.ReadFile(s.Top, s.Full(name))
}

// ReadText is ReadBytes, but rejects merge conflicts and the encodings that kustomize, Helm and Flux would misread.
func (s *Files) ReadText(name string) ([]byte, error) {
	text, err := s.ReadBytes(name)
	if err != nil {
		return nil, err
	}
	if bytes.HasPrefix(text, []byte{0xff, 0xfe}) || bytes.HasPrefix(text, []byte{0xfe, 0xff}) {
		return nil, fmt.Errorf("%s:1: the file is UTF-16, which kustomize, Helm and Flux do not read correctly; save it as UTF-8", name)
	}
	if bytes.Contains(text, []byte("\r---")) {
		return nil, fmt.Errorf("%s:1: its lines end in CR alone, so kustomize and Helm would drop documents; save it with LF", name)
	}
	return text, CheckMergeConflict(name, text)
}

// IsYAML reports whether a file name has a YAML extension.
func IsYAML(name string) bool { return path.Ext(name) == ".yaml" || path.Ext(name) == ".yml" }

// IsHidden reports whether any step of a name starts with a dot.
func IsHidden(name string) bool {
	return slices.ContainsFunc(strings.Split(name, "/"), func(step string) bool {
		return strings.HasPrefix(step, ".") && step != "." && step != ".."
	})
}

// IsKustomizationFile reports whether a file has one of the names that kustomize accepts.
func IsKustomizationFile(name string) bool {
	return slices.Contains(konfig.RecognizedKustomizationFileNames(), path.Base(name))
}

// KustomizationFile returns the kustomization of a folder, or the empty string.
func (s *Files) KustomizationFile(folder string) string {
	for _, base := range konfig.RecognizedKustomizationFileNames() {
		if name := path.Join(folder, base); s.Exists(name) && !s.IsDir(name) {
			return name
		}
	}
	return ""
}

// CheckMergeConflict returns an error for merge conflict markers, which are valid YAML inside a multi-line string.
func CheckMergeConflict(name string, text []byte) error {
	line := 0
	for l := range bytes.Lines(text) {
		line++
		if bytes.HasPrefix(l, []byte("<<<<<<< ")) || bytes.HasPrefix(l, []byte(">>>>>>> ")) {
			return fmt.Errorf("%s:%d: unresolved merge conflict; resolve it and remove the <<<<<<<, ======= and >>>>>>> lines", name, line)
		}
	}
	return nil
}

// LineWith returns the first line of a file that has all the words outside a comment, or zero.
func (s *Files) LineWith(file string, words ...string) int {
	text, _ := s.ReadBytes(file) // An unreadable file has no lines.
	patterns := make([]*regexp.Regexp, len(words))
	for i, word := range words {
		patterns[i] = regexp.MustCompile(`^([^#]*[^\w#])?` + regexp.QuoteMeta(strings.ToValidUTF8(word, "?")) + `(\W|$)`)
	}
	for i, line := range strings.Split(string(text), "\n") {
		if !slices.ContainsFunc(patterns, func(p *regexp.Regexp) bool { return !p.MatchString(line) }) {
			return i + 1
		}
	}
	return 0
}

// Text returns a file as UTF-8, or nothing if it cannot be read.
func (s *Files) Text(name string) []byte {
	raw, _ := s.ReadBytes(name)
	if text, err := manifest.UTF8(raw); err == nil {
		return text
	}
	return raw
}

// Offline returns a view of the files that fetches nothing remote, for inspecting parts that may never be applied.
func (s *Files) Offline() *Files {
	local := *s
	local.Remote = nil
	return &local
}

// FilesIn returns the files below a folder, as far as they can be listed.
func (s *Files) FilesIn(folder string) (files []string) {
	_ = s.Walk(folder, func(name string, isDir bool) bool {
		ignored := s.GitIgnored[s.Full(name)]
		if !isDir && !ignored {
			files = append(files, name)
		}
		return !ignored
	})
	return files
}
