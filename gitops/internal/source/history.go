package source

import (
	"context"
	"errors"
	"strings"

	"github.com/metapilot/metapilot/gitops/internal/vfs"
)

// AtLastChange returns the latest commit up to this one that changes a matching line of a file, and its files.
func (s *Files) AtLastChange(ctx context.Context, name, linePattern string) (commit string, files *Files, err error) {
	if s.git == nil || s.git.Commit == "" {
		return "", nil, errors.New("the revision is not a commit")
	}
	tree := *s.git
	out, err := Git(ctx, tree.Checkout, "log", "-1", "--first-parent", "-m", "--no-patch", "--no-show-signature", "--format=%H %P",
		"-G"+linePattern, tree.Commit, "--", ":(literal)"+s.Full(name))
	if err != nil {
		return "", nil, err
	}
	commit, _, hasParent := strings.Cut(strings.TrimSpace(string(out)), " ")
	if commit == "" {
		return "", nil, errors.New("no such commit was found")
	}
	shallow, _ := Git(ctx, tree.Checkout, "rev-parse", "--is-shallow-repository") // A failure counts as shallow.
	if !hasParent && strings.TrimSpace(string(shallow)) != "false" {
		return "", nil, errors.New("the clone is shallow; run git fetch --unshallow")
	}
	listing, err := Git(ctx, tree.Checkout, "ls-tree", "-r", "-z", commit)
	tree.Commit, tree.Top = commit, vfs.Git(ctx, tree.Checkout, listing)
	return commit, new(New(&tree)), err
}
