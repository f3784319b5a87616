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

// Branch is a commit to write to a branch. The working tree and the index are not touched.
type Branch struct {
	Name    string
	Base    *Tree             // the parent commit
	Files   map[string][]byte // by path, relative to the rendered folder
	Message string
	Trailer string // marks a generated commit, such as Proposed-Until: 2026-12-31
}

// Write creates the branch, or replaces an earlier generated one. The same files and base give the same commit.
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
	currentCommit, err := b.currentCommit(ctx, top)
	if err != nil {
		return err
	}
	scratch, err := os.MkdirTemp("", "metapilot-index-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(scratch)
	date := b.Base.Time.Format(time.RFC3339)
	g := gitSequence{ctx, top, []string{"GIT_INDEX_FILE=" + filepath.Join(scratch, "index"), "GIT_AUTHOR_DATE=" + date, "GIT_COMMITTER_DATE=" + date}, nil}
	g.run(nil, "read-tree", b.Base.Commit)
	for name, text := range b.Files {
		blob := g.run(text, "hash-object", "-w", "--stdin")
		g.run(nil, "update-index", "--add", "--cacheinfo", "100644,"+blob+","+path.Join(filepath.ToSlash(inside), name))
	}
	tree := g.run(nil, "write-tree")
	commit := g.run([]byte(b.Message+"\n\n"+b.Trailer+"\n"), "commit-tree", tree, "-p", b.Base.Commit)
	g.run(nil, "update-ref", "refs/heads/"+b.Name, commit, currentCommit)
	return g.err
}

// currentCommit returns the branch's commit, or the empty string if the branch does not exist. It fails if that commit
// lacks the trailer, so that a person's work is never overwritten.
func (b *Branch) currentCommit(ctx context.Context, top string) (string, error) {
	out, err := source.Git(ctx, top, "for-each-ref", "--format=%(objectname) %(contents)", "refs/heads/"+b.Name)
	if err != nil {
		return "", err
	}
	commit, message, _ := strings.Cut(string(out), " ")
	if key, _, _ := strings.Cut(b.Trailer, " "); message != "" && !strings.Contains(message, "\n"+key) {
		return "", fmt.Errorf("branch %s has commits that metapilot did not create; merge or delete it", b.Name)
	}
	return commit, nil
}

// gitSequence runs Git commands, and skips all after the first failure.
type gitSequence struct {
	ctx    context.Context //nolint:containedctx // it lives as long as one call
	folder string
	env    []string
	err    error
}

func (g *gitSequence) run(in []byte, args ...string) string {
	if g.err != nil {
		return ""
	}
	cmd := exec.CommandContext(g.ctx, "git", append([]string{"-C", g.folder}, args...)...)
	cmd.Env, cmd.Stdin = append(os.Environ(), g.env...), bytes.NewReader(in)
	out, err := cmd.Output()
	if failed, ok := errors.AsType[*exec.ExitError](err); ok {
		err = errors.New(string(bytes.TrimSpace(failed.Stderr)))
	}
	if err != nil {
		g.err = fmt.Errorf("git %s in %s: %w", args[0], g.folder, err)
	}
	return strings.TrimSpace(string(out))
}
