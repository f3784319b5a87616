package gitops

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strings"
	"time"

	"github.com/metapilot/metapilot/gitops/internal/source"
)

// Branch is a change on a branch of its own. Files that are checked out and what is staged are left alone.
type Branch struct {
	Name    string
	Base    *Tree             // that it is a change of: a revision
	Files   map[string][]byte // by their paths in the repository's folder
	Message string
	Trailer string // how a branch that a program has written is known, such as Proposed-Until: 2026-12-31
}

// Write the branch, in the place of the one before if a program has written that. The same change of the same base is the same commit.
func (b *Branch) Write(ctx context.Context, folder string) error {
	folder, err := filepath.Abs(folder)
	if err != nil {
		return err
	}
	top := source.Checkout(folder)
	inside, err := filepath.Rel(top, folder)
	if err != nil {
		return err
	}
	before, err := b.before(ctx, top)
	if err != nil {
		return err
	}
	scratch, err := os.MkdirTemp("", "metapilot-index-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(scratch)
	date := b.Base.Time.Format(time.RFC3339)
	g := gitProgram{ctx, top, []string{"GIT_INDEX_FILE=" + filepath.Join(scratch, "index"), "GIT_AUTHOR_DATE=" + date, "GIT_COMMITTER_DATE=" + date}, nil}
	g.do(nil, "read-tree", b.Base.Commit)
	for name, text := range b.Files {
		blob := g.do(text, "hash-object", "-w", "--stdin")
		g.do(nil, "update-index", "--add", "--cacheinfo", "100644,"+blob+","+path.Join(filepath.ToSlash(inside), name))
	}
	tree := g.do(nil, "write-tree")
	commit := g.do([]byte(b.Message+"\n\n"+b.Trailer+"\n"), "commit-tree", tree, "-p", b.Base.Commit)
	g.do(nil, "update-ref", "refs/heads/"+b.Name, commit, before)
	return g.err
}

// before is the commit that the branch has now; empty if there is none. One of somebody else is not written over.
func (b *Branch) before(ctx context.Context, top string) (string, error) {
	said, err := source.Git(ctx, top, "for-each-ref", "--format=%(objectname) %(contents)", "refs/heads/"+b.Name)
	if err != nil {
		return "", err
	}
	commit, message, _ := strings.Cut(string(said), " ")
	if key, _, _ := strings.Cut(b.Trailer, " "); message != "" && !strings.Contains(message, "\n"+key) {
		return "", fmt.Errorf("branch %s has commits that metapilot did not create; merge or delete it", b.Name)
	}
	return commit, nil
}

// gitProgram runs one command after the other, until one fails.
type gitProgram struct {
	ctx    context.Context //nolint:containedctx // it lives as long as one call
	folder string
	env    []string
	err    error
}

func (g *gitProgram) do(in []byte, args ...string) string {
	if g.err != nil {
		return ""
	}
	cmd := exec.CommandContext(g.ctx, "git", append([]string{"-C", g.folder}, args...)...)
	cmd.Env, cmd.Stdin = append(os.Environ(), g.env...), bytes.NewReader(in)
	out, err := cmd.Output()
	var failed *exec.ExitError
	if errors.As(err, &failed) {
		err = errors.New(string(bytes.TrimSpace(failed.Stderr)))
	}
	if err != nil {
		g.err = fmt.Errorf("git %s in %s: %w", args[0], g.folder, err)
	}
	return strings.TrimSpace(string(out))
}
