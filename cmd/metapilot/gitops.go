package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/google/renameio/v2"
	"github.com/spf13/cobra"

	"github.com/metapilot/metapilot/gitops"
	"github.com/metapilot/metapilot/gitops/report"
)

// repositoryOptions are the flags of all commands about a provider's repository.
type repositoryOptions struct{ folder string }

func gitopsCommand() *cobra.Command {
	var ro repositoryOptions
	cmd := &cobra.Command{
		Use:   "gitops",
		Short: "Preview and review changes to a GitOps repository",
		Long: `Preview and review changes to a GitOps repository before they are applied.

The repository may have folders of manifests, kustomize bases and overlays, Flux Kustomizations and
HelmReleases, and Argo CD Applications. These commands need no cluster or network, and their output
is deterministic. A cell is what one region, overlay or cluster puts into one namespace, such as
eu-1/general or prod/fleet.`,
		Example: `  metapilot gitops diff
  metapilot gitops report origin/main HEAD`,
	}
	cmd.PersistentFlags().StringVarP(&ro.folder, "repository", "C", ".", "Directory of the repository, or a directory in it.")
	cmd.AddCommand(initCommand(&ro), initRegionCommand(&ro), renderCommand(&ro), diffCommand(&ro), impactReportCommand(&ro), proposeCommand(&ro))
	return cmd
}

// revision is a rendered revision of the repository.
type revision struct {
	*gitops.Fleet
	name string // Empty for the working tree.
	tree *gitops.Tree
}

func (r *revision) describe() report.Revision {
	return report.Revision{Name: cmp.Or(r.name, "working tree"), Commit: r.tree.Commit, Time: r.tree.Time}
}

// render returns an empty fleet together with gitops.ErrNoManifests.
func (ro *repositoryOptions) render(ctx context.Context, name string, previous *gitops.Fleet) (*revision, error) {
	tree, err := gitops.Open(ctx, ro.folder, name)
	if err != nil {
		return nil, err
	}
	r := &revision{name: name, tree: tree}
	r.Fleet, err = gitops.RenderAfter(tree, previous)
	if err != nil && name != "" {
		err = fmt.Errorf("revision %s: %w", name, err)
	}
	return r, err
}

// renderBoth renders the revisions of "[FROM [TO]]". One of them may be empty, as before the first commit.
func (ro *repositoryOptions) renderBoth(ctx context.Context, args []string) (before, after *revision, err error) {
	names := []string{"HEAD", ""}
	copy(names, args)
	if len(args) == 0 && gitops.Unborn(ctx, ro.folder) {
		before = &revision{Fleet: &gitops.Fleet{}, name: "no commit yet", tree: &gitops.Tree{}}
	} else if before, err = ro.render(ctx, names[0], &gitops.Fleet{}); err != nil && !errors.Is(err, gitops.ErrNoManifests) {
		return nil, nil, err
	}
	after, err = ro.render(ctx, names[1], before.Fleet)
	if errors.Is(err, gitops.ErrNoManifests) && len(before.Cells) > 0 {
		err = nil
	}
	return before, after, err
}

func initRegionCommand(ro *repositoryOptions) *cobra.Command {
	var n gitops.NewRegion
	var products []string
	cmd := &cobra.Command{
		Use:     "init-region NAME --environment ENVIRONMENT --product PRODUCT=VERSION",
		Short:   "Create the file that defines a new region",
		Example: "  metapilot gitops init-region ap-1 --environment staging --product general=1.36",
		Args:    exactArgs("NAME"),
		RunE: func(cmd *cobra.Command, args []string) error {
			n.Name = args[0]
			for _, p := range products {
				product, version, _ := strings.Cut(p, "=")
				n.Cells = append(n.Cells, gitops.NewCell{Product: product, Version: version})
			}
			file, err := ro.begin(cmd.Context(), &n)
			if err != nil {
				return err
			}
			fmt.Fprintf(cmd.OutOrStdout(), "Created %s. Add its tenants, review it with metapilot gitops diff, and commit it.\n", file)
			return nil
		},
	}
	cmd.Flags().StringVar(&n.Environment, "environment", "", "Environment from base/environments.")
	cmd.Flags().StringArrayVar(&products, "product", nil, "PRODUCT=VERSION, from base/products and base/versions. Repeatable.")
	return cmd
}

// begin a region: its file is written, and taken away again if it cannot be rendered.
func (ro *repositoryOptions) begin(ctx context.Context, n *gitops.NewRegion) (string, error) {
	tree, err := gitops.Open(ctx, ro.folder, "")
	if err != nil {
		return "", err
	}
	if _, err := os.Stat(filepath.Join(ro.folder, "charts", "region")); err != nil {
		return "", fmt.Errorf("%s has no charts/region, which a region installs; create a repository with metapilot gitops init", ro.folder)
	}
	name, text, err := n.File(tree)
	if err != nil {
		return "", err
	}
	file := filepath.Join(ro.folder, filepath.FromSlash(name))
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return "", err
	}
	if err := renameio.WriteFile(file, text, 0o644); err != nil {
		return "", err
	}
	f, err := gitops.Render(tree)
	for i := 0; err == nil && i < len(f.Cells); i++ {
		if f.Cells[i].Region == n.Name {
			err = f.Cells[i].Err
		}
	}
	if err != nil {
		return "", errors.Join(fmt.Errorf("region %s was not created: %w", n.Name, err), os.RemoveAll(filepath.Dir(file)))
	}
	return file, nil
}
