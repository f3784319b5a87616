package gitops

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"github.com/metapilot/metapilot/gitops/internal/vfs"
	"github.com/metapilot/metapilot/internal/manifest"
	"github.com/metapilot/metapilot/internal/private"
	"github.com/metapilot/metapilot/internal/rendered"
)

// source gives access to the files of a repository. Names are relative to the folder that is rendered, and start with
// ".." for the rest of its Git repository. Nothing outside that can be read.
type source struct {
	top     *vfs.Mounts
	prefix  string
	root    string // The mounted folder at which paths of Flux and Argo CD start, if the source is not this repository.
	remotes []string
	edits   map[string][]byte                  // Files that are added or replaced.
	ignored func(name string, isDir bool) bool // Files that are treated as missing. It may be nil.

	gitIgnored map[string]bool // Paths from the top that will not be committed. They are not searched for manifests.
	git        *subtree        // Nil for files that are not from Open.
	remote     rendered.Remote // Nil unless remote charts and bases are rendered.
	copies     *sync.Map       // For each file of a generated artifact, the file that it is a copy of.
}

func newSource(tree fs.FS) source {
	s := source{prefix: ".", copies: &sync.Map{}}
	if t, ok := tree.(*Tree); ok {
		tree, s.remote = t.FS, *private.Of(t)
	}
	if sub, ok := tree.(*subtree); ok {
		tree, s.prefix, s.remotes, s.gitIgnored, s.git = sub.top, sub.prefix, sub.remotes, sub.gitIgnored, sub
	}
	s.top = &vfs.Mounts{Base: tree}
	return s
}

// mount returns a source whose root is another file system.
func (s *source) mount(name string, files fs.FS) *source {
	mounted := *s
	mounted.root, mounted.ignored = s.relative(s.top.Mount(name, files)), nil
	return &mounted
}

// original returns the file that a file of a generated artifact is a copy of. Other names stay as they are.
func (s *source) original(name string) string {
	if original, copied := s.copies.Load(name); copied {
		return original.(string)
	}
	return name
}

// full returns the path from the top of the Git repository.
func (s *source) full(name string) string { return path.Join(s.prefix, name) }

// relative is the inverse of full.
func (s *source) relative(full string) string {
	name, err := filepath.Rel(s.prefix, full)
	if err != nil {
		return full
	}
	return filepath.ToSlash(name)
}

// join resolves a reference in a folder, so that each file has one name.
func (s *source) join(folder, reference string) string {
	return s.relative(path.Join(s.prefix, folder, reference))
}

// fromRoot resolves a path of Flux or Argo CD. Those start at the top of the Git repository, but a folder may also be a
// complete repository that is kept inside another one.
func (s *source) fromRoot(reference string) string {
	clean := path.Join(".", path.Clean("/"+reference))
	if s.root != "" {
		return s.join(s.root, clean)
	}
	fromTop := s.relative(clean)
	if within(clean, s.prefix) || !s.exists(clean) && s.exists(fromTop) {
		return fromTop
	}
	return clean
}

// within reports whether a name is a folder or lies below it.
func within(name, folder string) bool {
	if folder == "." {
		return !strings.HasPrefix(name+"/", "../")
	}
	return strings.HasPrefix(name+"/", folder+"/")
}

func (s *source) stat(name string) (fs.FileInfo, error) {
	if !fs.ValidPath(s.full(name)) {
		return nil, fmt.Errorf("%s is outside the repository", name)
	}
	info, err := fs.Stat(s.top, s.full(name))
	if err == nil && s.ignored != nil && s.ignored(name, info.IsDir()) {
		return nil, fmt.Errorf("%s is excluded from Flux's source: %w", name, fs.ErrNotExist)
	}
	return info, err
}

func (s *source) exists(name string) bool {
	_, edited := s.edits[name]
	_, err := s.stat(name)
	return err == nil || edited
}

func (s *source) isDir(name string) bool {
	info, err := s.stat(name)
	return err == nil && info.IsDir()
}

// resolve replaces the symbolic links in a name by their targets.
func (s *source) resolve(name string) string {
	done, rest := ".", strings.Split(s.full(name), "/")
	for links := 0; len(rest) > 0 && links < 40; {
		next := path.Join(done, rest[0])
		rest = rest[1:]
		if target, err := fs.ReadLink(s.top, next); err == nil && !path.IsAbs(target) {
			rest, links = append(strings.Split(target, "/"), rest...), links+1
		} else {
			done = next
		}
	}
	return s.relative(done)
}

// list returns the sorted names in a folder. It omits Git's own files, and submodules, which are other repositories.
func (s *source) list(folder string) (names []string, err error) {
	entries, err := fs.ReadDir(s.top, s.full(folder))
	if folder == "." && errors.Is(err, fs.ErrNotExist) { // The folder is newer than the revision.
		return nil, nil
	}
	for _, e := range entries {
		name := s.join(folder, e.Name())
		if e.Name() == ".git" || s.ignored != nil && s.ignored(name, e.IsDir()) || e.IsDir() && s.exists(path.Join(name, ".git")) {
			continue
		}
		names = append(names, name)
	}
	for name := range s.edits {
		if path.Dir(name) == folder {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names), err
}

// walk visits what is below a folder, following links. It enters a folder if visit returns true.
func (s *source) walk(folder string, visit func(name string, isDir bool) bool) error {
	var enter func(folder string, parents []string) error
	enter = func(folder string, parents []string) error {
		resolved := s.resolve(folder)
		if slices.Contains(parents, resolved) {
			return nil
		}
		names, err := s.list(folder)
		for _, name := range names {
			if isDir := s.isDir(name); visit(name, isDir) && isDir {
				err = errors.Join(err, enter(name, append(slices.Clip(parents), resolved)))
			}
		}
		return err
	}
	return enter(folder, nil)
}

// readBytes returns a file as it is.
func (s *source) readBytes(name string) ([]byte, error) {
	if text, edited := s.edits[name]; edited {
		return text, nil
	}
	info, err := s.stat(name)
	switch {
	case err != nil:
		return nil, fmt.Errorf("%s: cannot read the file; it must exist inside the repository: %w", name, err)
	case !info.Mode().IsRegular():
		return nil, fmt.Errorf("%s is not a regular file", name)
	case info.Size() > manifest.MaxFileBytes:
		return nil, fmt.Errorf("%s is %.1f MiB, over the limit of %d MiB; split or shorten it",
			name, float64(info.Size())/(1<<20), manifest.MaxFileBytes>>20)
	}
	return fs.ReadFile(s.top, s.full(name))
}

// readText returns a file for kustomize, Helm or Flux. They misread UTF-16, mostly by dropping documents.
func (s *source) readText(name string) ([]byte, error) {
	text, err := s.readBytes(name)
	if err != nil {
		return nil, err
	}
	if bytes.HasPrefix(text, []byte{0xff, 0xfe}) || bytes.HasPrefix(text, []byte{0xfe, 0xff}) {
		return nil, fmt.Errorf("%s:1: the file is UTF-16, which kustomize, Helm and Flux do not read correctly; save it as UTF-8", name)
	}
	if bytes.Contains(text, []byte("\r---")) {
		return nil, fmt.Errorf("%s:1: its lines end in CR alone, so kustomize and Helm would drop documents; save it with LF", name)
	}
	return text, unfinished(name, text)
}

func isYAML(name string) bool { return path.Ext(name) == ".yaml" || path.Ext(name) == ".yml" }

func isHidden(name string) bool {
	return slices.ContainsFunc(strings.Split(name, "/"), func(step string) bool {
		return strings.HasPrefix(step, ".") && step != "." && step != ".."
	})
}
