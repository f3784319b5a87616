package gitops

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/metapilot/metapilot/gitops/internal/vfs"
	"github.com/metapilot/metapilot/internal/private"
	"github.com/metapilot/metapilot/internal/rendered"
)

// Tree is the files of a provider's repository.
type Tree struct {
	fs.FS
	// Commit and Time of a revision; empty for a folder as it is.
	Commit string
	Time   time.Time

	remoteField //nolint:unused // private.Of reads it.
}

// remoteField supplies remote charts and bases. Without it they are not rendered.
type remoteField = private.Field[rendered.Remote] //nolint:unused // private.Of reads it.

// Open returns a folder as it was at a revision of its Git repository, or as it is if that is empty. The revision
// A...B is the merge base of A and B. Links are not followed out of the Git repository, because the author of a change
// could otherwise read files of the machine that reviews it.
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
		err = t.readCommit(ctx, top, revision)
	}
	if err != nil {
		return t, err
	}
	sub := &subtree{top: t.FS, checkout: top, commit: t.Commit, prefix: filepath.ToSlash(inside), remotes: remoteURLs(ctx, top)}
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
	checkout   string // The folder of the Git repository.
	commit     string // Empty for the working tree.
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

func (t *Tree) readCommit(ctx context.Context, top, revision string) (err error) {
	if from, to, isRange := strings.Cut(revision, "..."); isRange {
		if revision, err = mergeBase(ctx, top, cmp.Or(from, "HEAD"), cmp.Or(to, "HEAD")); err != nil {
			return err
		}
	}
	out, err := git(ctx, top, "show", "--no-patch", "--no-show-signature", "--format=%H %cI", "--end-of-options", revision+"^{commit}")
	if err != nil {
		return err
	}
	commit, date, _ := strings.Cut(strings.TrimSpace(string(out)), " ")
	if t.Time, err = time.Parse(time.RFC3339, date); err != nil {
		return fmt.Errorf("%s is not a single commit", revision)
	}
	listing, err := git(ctx, top, "ls-tree", "-r", "-z", commit)
	t.Commit, t.FS = commit, vfs.Git(ctx, top, listing)
	return err
}

func mergeBase(ctx context.Context, top, from, to string) (string, error) {
	for _, revision := range []string{from, to} {
		if _, err := git(ctx, top, "rev-parse", "--verify", "--end-of-options", revision+"^{commit}"); err != nil {
			return "", fmt.Errorf("unknown revision %s: %w", revision, err)
		}
	}
	base, err := git(ctx, top, "merge-base", "--end-of-options", from, to)
	if err != nil {
		return "", fmt.Errorf("%s and %s have no merge base; in a shallow clone, run git fetch --unshallow", from, to)
	}
	return strings.TrimSpace(string(base)), nil
}

// changedSince returns the files that differ from those of a commit, from the top. Without a commit, all do.
func (t *subtree) changedSince(ctx context.Context, commit string) (names []string, err error) {
	diff := []string{"diff", "--name-only", "--no-renames", "--no-relative", "--no-ext-diff", "-z"}
	untracked := []string{"ls-files", "-z", "--others", "--exclude-standard"}
	commands := [][]string{slices.Concat(diff, []string{commit, t.commit, "--"})}
	switch {
	case commit == "":
		commands = [][]string{append(untracked, "--cached")}
	case t.commit == "":
		commands = [][]string{append(diff, commit, "--"), untracked}
	}
	for _, args := range commands {
		out, err := git(ctx, t.checkout, args...)
		if err != nil {
			return nil, err
		}
		names = append(names, strings.FieldsFunc(string(out), func(r rune) bool { return r == 0 })...)
	}
	slices.Sort(names)
	return slices.Compact(names), nil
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
