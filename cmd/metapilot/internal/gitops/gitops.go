// Package gitops implements metapilot gitops.
package gitops

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"github.com/google/renameio/v2"
	"github.com/spf13/cobra"

	"github.com/metapilot/metapilot/cmd/metapilot/internal/cli"
	"github.com/metapilot/metapilot/cmd/metapilot/internal/gitops/remote"
	"github.com/metapilot/metapilot/gitops"
)

// repositoryOptions are the flags of all commands about a provider's repository.
type repositoryOptions struct {
	folder, cacheFolder string
	fetch               bool
	cache               *remote.Cache
	builds              sync.Map // A build cache that all rendered revisions share.
}

// Command returns metapilot gitops.
func Command() *cobra.Command {
	var ro repositoryOptions
	cmd := &cobra.Command{
		Use:   "gitops",
		Short: "Preview and review changes to a GitOps repository",
		Long: `Preview and review changes to a GitOps repository before they are applied.

The repository may have folders of manifests, kustomize bases and overlays, Flux Kustomizations and
HelmReleases, and Argo CD Applications. These commands need no cluster, and no network without
--fetch-remote. A cell is what one region, overlay or cluster puts into one namespace, such as
eu-1/general or prod/fleet.`,
		Example: `  metapilot gitops diff
  metapilot gitops report origin/main HEAD`,
	}
	cmd.PersistentFlags().StringVarP(&ro.folder, "repository", "C", ".", "Directory of the repository, or a directory in it.")
	cmd.PersistentFlags().StringVar(&ro.cacheFolder, "remote-cache", "", "Directory from which remote charts and bases are rendered.")
	cmd.PersistentFlags().BoolVar(&ro.fetch, "fetch-remote", false,
		"Download remote charts and bases into --remote-cache, or into the user's cache directory.")
	cmd.AddCommand(initCommand(&ro), initRegionCommand(&ro), renderCommand(&ro), diffCommand(&ro), impactReportCommand(&ro), proposeCommand(&ro))
	return cmd
}

func initRegionCommand(ro *repositoryOptions) *cobra.Command {
	var n gitops.NewRegion
	var products []string
	cmd := &cobra.Command{
		Use:     "init-region NAME --environment ENVIRONMENT --product PRODUCT=VERSION",
		Short:   "Create the file that defines a new region",
		Example: "  metapilot gitops init-region ap-1 --environment staging --product general=1.36",
		Args:    cli.ExactArgs("NAME"),
		RunE: func(cmd *cobra.Command, args []string) error {
			n.Name = args[0]
			for _, p := range products {
				product, version, _ := strings.Cut(p, "=")
				n.Cells = append(n.Cells, gitops.NewCell{Product: product, Version: version})
			}
			file, err := ro.createRegion(cmd.Context(), &n)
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

// createRegion writes the file of a new region and returns its path. It removes the file if the region fails to render.
func (ro *repositoryOptions) createRegion(ctx context.Context, n *gitops.NewRegion) (string, error) {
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
