package gitops

import (
	"archive/zip"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strings"
	"time"
)

// Tree is the files of a provider's repository.
type Tree struct {
	fs.FS
	// Commit and Time of a revision; empty for a folder as it is.
	Commit string
	Time   time.Time
}

// Open a folder as it was at a revision of its Git repository, or as it is if that is empty. What links lead out of the Git repository to is not read: whoever
// proposes a change could show files of the machine that reviews it.
func Open(ctx context.Context, folder, revision string) (*Tree, error) {
	folder, err := filepath.Abs(folder)
	if err != nil {
		return nil, err
	}
	if _, err := os.Stat(folder); err != nil {
		return nil, err
	}
	top := checkout(folder)
	inside, err := filepath.Rel(top, folder)
	if err != nil {
		return nil, err
	}
	t := &Tree{}
	if revision == "" {
		t.FS, err = rooted(top)
	} else {
		err = t.archived(ctx, top, revision)
	}
	if err != nil {
		return t, err
	}
	sub := &subtree{top: t.FS, prefix: filepath.ToSlash(inside), remotes: remoteURLs(ctx, top)}
	if revision == "" {
		sub.gitIgnored = ignoredPaths(ctx, top)
	}
	sub.FS, err = fs.Sub(sub.top, sub.prefix)
	t.FS = sub
	return t, err
}

// subtree is a folder of a Git repository. Its manifests may refer to files elsewhere in that repository.
type subtree struct {
	fs.FS
	top        fs.FS
	prefix     string
	remotes    []string
	gitIgnored map[string]bool
}

// ignoredPaths returns the untracked files and folders that Git ignores, from the top. A folder outside Git has none.
func ignoredPaths(ctx context.Context, top string) map[string]bool {
	out, _ := git(ctx, top, "ls-files", "-z", "--others", "--ignored", "--exclude-standard", "--directory")
	paths := map[string]bool{}
	for name := range strings.SplitSeq(string(out), "\x00") {
		paths[strings.TrimSuffix(name, "/")] = true
	}
	return paths
}

// remoteURLs returns the network addresses of a repository's remotes. A folder outside Git has none.
func remoteURLs(ctx context.Context, top string) (urls []string) {
	out, _ := git(ctx, top, "config", "--local", "--get-regexp", `^remote\..*\.url$`)
	for line := range strings.Lines(string(out)) {
		_, url, _ := strings.Cut(strings.TrimSpace(line), " ")
		if isRemote(url) && !strings.HasPrefix(url, "file:") {
			urls = append(urls, url)
		}
	}
	return urls
}

// Unborn reports whether a folder is in a Git repository whose current branch has no commit yet.
func Unborn(ctx context.Context, folder string) bool {
	if _, err := git(ctx, folder, "symbolic-ref", "--quiet", "HEAD"); err != nil {
		return false
	}
	_, err := git(ctx, folder, "rev-parse", "--quiet", "--verify", "HEAD")
	return err != nil
}

// checkout is the Git repository that a folder is in, or the folder.
func checkout(folder string) string {
	for above := folder; ; above = filepath.Dir(above) {
		if _, err := os.Stat(filepath.Join(above, ".git")); err == nil {
			return above
		}
		if above == filepath.Dir(above) {
			return folder
		}
	}
}

func rooted(folder string) (fs.FS, error) {
	root, err := os.OpenRoot(folder)
	if err != nil {
		return nil, err
	}
	return root.FS(), nil
}

// archived files of a revision, in memory.
func (t *Tree) archived(ctx context.Context, top, revision string) error {
	said, err := git(ctx, top, "show", "--no-patch", "--format=%H %cI", "--end-of-options", revision+"^{commit}")
	if err != nil {
		return err
	}
	commit, date, _ := strings.Cut(strings.TrimSpace(string(said)), " ")
	if t.Time, err = time.Parse(time.RFC3339, date); err != nil {
		return fmt.Errorf("parsing the commit time of %s: %w", revision, err)
	}
	t.Commit = commit
	packed, err := pack(ctx, top, commit)
	if err != nil {
		return err
	}
	files, err := zip.NewReader(bytes.NewReader(packed), int64(len(packed)))
	if err != nil {
		return fmt.Errorf("reading the files of %s: %w", revision, err)
	}
	t.FS, err = linked(files)
	return err
}

func git(ctx context.Context, folder string, args ...string) ([]byte, error) {
	out, err := exec.CommandContext(ctx, "git", append([]string{"-C", folder}, args...)...).Output()
	var failed *exec.ExitError
	if errors.As(err, &failed) {
		return nil, fmt.Errorf("git %s in %s: %s", args[0], folder, bytes.TrimSpace(failed.Stderr))
	}
	if err != nil {
		return nil, fmt.Errorf("running git, which is required to read revisions: %w", err)
	}
	return out, nil
}

// links of an archive, which has them as files with the names of others.
type links struct {
	fs.FS
	to map[string]string
}

func linked(files *zip.Reader) (fs.FS, error) {
	l := links{files, map[string]string{}}
	for _, f := range files.File {
		if f.Mode()&fs.ModeSymlink != 0 {
			target, err := fs.ReadFile(files, f.Name)
			if err != nil {
				return nil, err
			}
			l.to[f.Name] = string(target)
		}
	}
	return l, nil
}

// Open follows links inside the archive, as many as a kernel would.
func (l links) Open(name string) (fs.File, error) {
	for range 40 {
		next, linked := l.follow(name)
		if !linked {
			return l.FS.Open(name)
		}
		name = next
	}
	return nil, &fs.PathError{Op: "open", Path: name, Err: errors.New("too many levels of symbolic links")}
}

func (l links) follow(name string) (next string, linked bool) {
	for at := name; at != "." && at != "/"; at = path.Dir(at) {
		if to, is := l.to[at]; is {
			if !path.IsAbs(to) {
				to = path.Join(path.Dir(at), to)
			}
			return path.Join(to, strings.TrimPrefix(name, at)), true
		}
	}
	return name, false
}

// ReadLink returns the target of a link whose path contains no other link.
func (l links) ReadLink(name string) (string, error) {
	if to, is := l.to[name]; is {
		return to, nil
	}
	return "", &fs.PathError{Op: "readlink", Path: name, Err: fs.ErrInvalid}
}

// Lstat describes a file whose path contains no other link.
func (l links) Lstat(name string) (fs.FileInfo, error) { return fs.Stat(l.FS, name) }
