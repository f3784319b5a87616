package gitops

import (
	"context"
	"fmt"
	"os"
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

// currentCommit returns the local branch's commit, or "". It fails if the branch or a remote's copy has a person's work:
// a commit without the trailer, or an amended one, whose commit date differs from its author date.
func (b *Branch) currentCommit(ctx context.Context, top string) (commit string, _ error) {
	key, _, _ := strings.Cut(b.Trailer, " ")
	const format = "--format=%(refname) %(objectname) %(authordate:unix) %(committerdate:unix) %(contents)%00"
	out, err := source.Git(ctx, top, "for-each-ref", format, "refs/heads/"+b.Name, "refs/remotes/*/"+b.Name)
	for entry := range strings.SplitSeq(string(out), "\x00") {
		var ref, id, authored, committed string
		_, _ = fmt.Sscan(entry, &ref, &id, &authored, &committed) // The last entry is empty.
		if ref != "" && (authored != committed || !strings.Contains(entry, "\n"+key)) {
			return "", fmt.Errorf("branch %s has commits that metapilot did not create; delete it once they are merged, "+
				"and run git fetch --prune", ref)
		}
		if ref == "refs/heads/"+b.Name {
			commit = id
		}
	}
	return commit, err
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
	out, err := source.GitWithInput(g.ctx, g.folder, g.env, in, args...)
	g.err = err
	return strings.TrimSpace(string(out))
}
