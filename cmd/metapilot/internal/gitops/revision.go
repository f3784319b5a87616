package gitops

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/metapilot/metapilot/cmd/metapilot/internal/gitops/remote"
	"github.com/metapilot/metapilot/gitops"
	"github.com/metapilot/metapilot/gitops/report"
)

// revision is a rendered revision of the repository.
type revision struct {
	*gitops.Fleet
	name string // Empty for the working tree.
	tree *gitops.Tree
}

func (r *revision) describe() report.Revision {
	return report.Revision{Name: cmp.Or(r.name, "working tree"), Commit: r.tree.Commit, Time: r.tree.Time}
}

// open returns the files of a revision, with the remote sources that the flags allow.
func (ro *repositoryOptions) open(ctx context.Context, name string) (*gitops.Tree, error) {
	tree, err := gitops.Open(ctx, ro.folder, name)
	if err != nil || ro.cacheFolder == "" && !ro.fetch {
		return tree, err
	}
	if ro.cacheFolder == "" {
		home, err := os.UserCacheDir()
		if err != nil {
			return nil, fmt.Errorf("--fetch-remote needs --remote-cache: %w", err)
		}
		ro.cacheFolder = filepath.Join(home, "metapilot", "remote")
	}
	if ro.cache == nil {
		if ro.cache, err = remote.New(ctx, ro.cacheFolder, ro.fetch); err != nil {
			return nil, fmt.Errorf("invalid --remote-cache: %w", err)
		}
	}
	tree.Options.Remote = ro.cache
	return tree, nil
}

// render renders a revision. If it has no manifests, the result is an empty fleet together with gitops.ErrNoManifests.
func (ro *repositoryOptions) render(ctx context.Context, name string) (*revision, error) {
	tree, err := ro.open(ctx, name)
	if err != nil {
		return nil, err
	}
	r := &revision{name: name, tree: tree}
	tree.Options.Builds = &ro.builds
	r.Fleet, err = gitops.Render(tree)
	if err != nil && name != "" {
		err = fmt.Errorf("revision %s: %w", name, err)
	}
	return r, err
}

// revisionRange holds the two revisions that the arguments "[FROM [TO]]", "FROM...TO" or "FROM..TO" select.
type revisionRange struct {
	from, to string // to is empty for the working tree.
	label    string // The display name of from, if from was replaced by the merge base.
	warnings []string
}

const rangeHelp = `FROM defaults to HEAD, and TO to the working tree. As in a pull request, TO is compared with
its merge base with FROM; FROM...TO means the same. FROM..TO compares the two revisions themselves.`

func (ro *repositoryOptions) parseRange(ctx context.Context, args []string) (revisionRange, error) {
	names := []string{"HEAD", ""}
	copy(names, args)
	r := revisionRange{from: names[0], to: names[1]}
	from, to, isRange := strings.Cut(r.from, "..")
	to, threeDots := strings.CutPrefix(to, ".")
	switch {
	case isRange && len(args) > 1:
		return r, fmt.Errorf("%s is a range, so it cannot be followed by %s", r.from, r.to)
	case isRange:
		r.from, r.to = cmp.Or(from, "HEAD"), cmp.Or(to, "HEAD")
	}
	if len(args) == 0 || isRange && !threeDots {
		return r, nil
	}
	return r, r.useMergeBase(ctx, ro.folder, threeDots)
}

// useMergeBase replaces r.from with the merge base of both revisions. A shallow clone may lack the merge base, which is
// an error if required is set, and a warning otherwise.
func (r *revisionRange) useMergeBase(ctx context.Context, folder string, required bool) error {
	to := cmp.Or(r.to, "HEAD")
	from, err := gitops.Open(ctx, folder, r.from)
	if err != nil {
		return err
	}
	tip, err := gitops.Open(ctx, folder, to)
	if err != nil {
		return err
	}
	switch base, err := gitops.Open(ctx, folder, r.from+"..."+to); {
	case err != nil && required:
		return err
	case err != nil:
		r.warnings = []string{fmt.Sprintf("%v; the revisions themselves are compared, so changes of others may appear", err)}
	case base.Commit != from.Commit:
		if base.Commit == tip.Commit && r.to != "" {
			r.warnings = []string{fmt.Sprintf("%s contains %s, so a merge changes nothing; to preview a rollback, use %[1]s..%[2]s", r.from, to)}
		}
		r.from, r.label = base.Commit, "merge base with "+r.from
	}
	return nil
}

// renderBoth renders the revisions of a range. One of them may be empty, as before the first commit.
func (ro *repositoryOptions) renderBoth(cmd *cobra.Command, args []string) (before, after *revision, warnings []string, err error) {
	ctx := cmd.Context()
	r, err := ro.parseRange(ctx, args)
	if err != nil {
		return nil, nil, nil, err
	}
	if len(args) == 0 && gitops.Unborn(ctx, ro.folder) {
		before = &revision{Fleet: &gitops.Fleet{}, name: "no commit yet", tree: &gitops.Tree{}}
	} else if before, err = ro.render(ctx, r.from); err != nil && !errors.Is(err, gitops.ErrNoManifests) {
		return nil, nil, nil, err
	}
	before.name = cmp.Or(r.label, before.name)
	beforeIsEmpty := err != nil || before.tree.FS == nil
	after, err = ro.render(ctx, r.to)
	if errors.Is(err, gitops.ErrNoManifests) && (!beforeIsEmpty || len(after.OtherFiles) > 0) {
		err = nil
	}
	return before, after, r.warnings, err
}
