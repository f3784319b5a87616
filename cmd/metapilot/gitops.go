package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/google/renameio/v2"
	"github.com/spf13/cobra"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/gitops"
)

// repositoryOptions are the flags of all commands about a provider's repository.
type repositoryOptions struct{ folder string }

func gitopsCommand() *cobra.Command {
	var ro repositoryOptions
	cmd := &cobra.Command{
		Use:   "gitops",
		Short: "Preview and review changes to a GitOps fleet repository",
		Long: `Preview and review changes to a GitOps fleet repository before Flux applies them.

These commands need no cluster access, and their output is deterministic. A cell is one product in
one region, such as eu-1/general.`,
		Example: `  metapilot gitops diff
  metapilot gitops report origin/main HEAD`,
	}
	cmd.PersistentFlags().StringVarP(&ro.folder, "repository", "C", ".", "Directory that contains base, regions and charts.")
	cmd.AddCommand(initRegionCommand(&ro), renderCommand(&ro), diffCommand(&ro), impactReportCommand(&ro), proposeCommand(&ro))
	return cmd
}

// fleet of a revision; of the folder as it is if that is empty.
func (ro *repositoryOptions) fleet(ctx context.Context, revision string) (*gitops.Fleet, error) {
	tree, err := gitops.Open(ctx, ro.folder, revision)
	if err != nil {
		return nil, err
	}
	f, err := gitops.Render(tree)
	if err != nil && revision != "" {
		return nil, fmt.Errorf("revision %s: %w", revision, err)
	}
	return f, err
}

func renderCommand(ro *repositoryOptions) *cobra.Command {
	var revision string
	cmd := &cobra.Command{
		Use:     "render [CELL]",
		Short:   "Print the rendered manifests of all cells, or of one",
		Example: "  metapilot gitops render eu-1/general",
		Args:    cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			f, err := ro.fleet(cmd.Context(), revision)
			if err != nil {
				return err
			}
			return writeFleet(cmd.OutOrStdout(), cmd.ErrOrStderr(), f, strings.Join(args, ""))
		},
	}
	cmd.Flags().StringVar(&revision, "revision", "", "Git revision to render. Defaults to the working tree.")
	return cmd
}

// writeFleet or one cell of it. What is wrong anywhere is an error: a render that lacks a cell is none.
func writeFleet(out, info io.Writer, f *gitops.Fleet, only string) error {
	var names []string
	for _, c := range f.Cells {
		names = append(names, c.Name)
		if only != "" && only != c.Name {
			continue
		}
		for _, o := range c.Objects {
			raw, err := yaml.Marshal(o.Object)
			if err != nil {
				return fmt.Errorf("%s %s of cell %s: %w", o.GetKind(), o.GetName(), c.Name, err)
			}
			fmt.Fprintf(out, "---\n# %s\n%s", c.Name, raw)
		}
		if only != "" {
			return c.Err
		}
	}
	if only != "" {
		return fmt.Errorf("cell %s not found; available: %s", only, strings.Join(names, ", "))
	}
	return complete(info, f, "")
}

// complete says how many cells were rendered, and fails if that is not all.
func complete(info io.Writer, f *gitops.Fleet, of string) error {
	fmt.Fprintf(info, "%d of %d cells rendered%s\n", f.Rendered(), len(f.Cells), of)
	return f.Err()
}

func diffCommand(ro *repositoryOptions) *cobra.Command {
	return &cobra.Command{
		Use:   "diff [FROM [TO]]",
		Short: "Show the difference in rendered manifests between two Git revisions",
		Long: `Show the difference in rendered manifests between two Git revisions. FROM defaults to HEAD, and TO
to the working tree. Secret values are masked.`,
		Example: "  metapilot gitops diff\n  metapilot gitops diff origin/main HEAD",
		Args:    cobra.MaximumNArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			from, to := revisionArgs(args)
			before, err := ro.fleet(cmd.Context(), from)
			if err != nil {
				return err
			}
			after, err := ro.fleet(cmd.Context(), to)
			if err != nil {
				return err
			}
			for _, c := range gitops.Diff(before, after) {
				fmt.Fprint(cmd.OutOrStdout(), c.String())
			}
			return errors.Join(complete(cmd.ErrOrStderr(), before, " before"), complete(cmd.ErrOrStderr(), after, " after"))
		},
	}
}

// revisionArgs returns the revisions of "[FROM [TO]]". The empty revision is the working tree.
func revisionArgs(args []string) (from, to string) {
	revisions := []string{"HEAD", ""}
	copy(revisions, args)
	return revisions[0], revisions[1]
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
