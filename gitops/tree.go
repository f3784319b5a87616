package gitops

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/metapilot/metapilot/gitops/internal/source"
	"github.com/metapilot/metapilot/gitops/internal/vfs"
	"github.com/metapilot/metapilot/internal/gitops/rendered"
)

// Tree holds the files of a GitOps repository.
type Tree struct {
	fs.FS
	// Commit and Time identify the revision. They are zero for a working tree.
	Commit string
	Time   time.Time

	// Options are shared with other revisions. They are for use within this module.
	Options rendered.Options
}

func sourceFor(files fs.FS) source.Files {
	t, isTree := files.(*Tree)
	if !isTree {
		return source.New(files)
	}
	s := source.New(t.FS)
	s.Remote = t.Options.Remote
	return s
}

// Open returns a folder's files at a Git revision, or in the working tree if revision is empty. The revision A...B is
// the merge base of A and B. Links are not followed out of the Git repository, because the author of a change could
// otherwise read files of the machine that reviews it.
func Open(ctx context.Context, folder, revision string) (*Tree, error) {
	folder, err := filepath.Abs(folder)
	if err != nil {
		return nil, err
	}
	if _, err := os.Stat(folder); err != nil {
		return nil, err
	}
	top := source.Checkout(folder)
	inside, err := filepath.Rel(top, folder)
	if err != nil {
		return nil, err
	}
	t := &Tree{}
	if revision == "" {
		t.FS, err = openRootFS(top)
	} else {
		err = t.readCommit(ctx, top, revision)
	}
	if err != nil {
		return t, err
	}
	sub := &source.Subtree{Top: t.FS, Checkout: top, Commit: t.Commit, Prefix: filepath.ToSlash(inside), Remotes: source.RemoteURLs(ctx, top)}
	if revision == "" {
		sub.GitIgnored = source.IgnoredPaths(ctx, top)
	}
	sub.FS, err = fs.Sub(sub.Top, sub.Prefix)
	t.FS = sub
	return t, err
}

// Unborn reports whether a folder is in a Git repository whose current branch has no commit yet.
func Unborn(ctx context.Context, folder string) bool {
	if _, err := source.Git(ctx, folder, "symbolic-ref", "--quiet", "HEAD"); err != nil {
		return false
	}
	_, err := source.Git(ctx, folder, "rev-parse", "--quiet", "--verify", "HEAD")
	return err != nil
}

func openRootFS(folder string) (fs.FS, error) {
	root, err := os.OpenRoot(folder)
	if err != nil {
		return nil, err
	}
	return root.FS(), nil
}

func (t *Tree) readCommit(ctx context.Context, top, revision string) (err error) {
	if from, to, isRange := strings.Cut(revision, "..."); isRange {
		if revision, err = source.MergeBase(ctx, top, cmp.Or(from, "HEAD"), cmp.Or(to, "HEAD")); err != nil {
			return err
		}
	}
	out, err := source.Git(ctx, top, "show", "--no-patch", "--no-show-signature", "--format=%H %cI", "--end-of-options", revision+"^{commit}")
	if err != nil {
		return err
	}
	commit, date, _ := strings.Cut(strings.TrimSpace(string(out)), " ")
	if t.Time, err = time.Parse(time.RFC3339, date); err != nil {
		return fmt.Errorf("%s is not a single commit", revision)
	}
	listing, err := source.Git(ctx, top, "ls-tree", "-r", "-z", commit)
	t.Commit, t.FS = commit, vfs.Git(ctx, top, listing)
	return err
}
