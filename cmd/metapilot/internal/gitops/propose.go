package gitops

import (
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/metapilot/metapilot/cmd/metapilot/internal/cli"
	"github.com/metapilot/metapilot/forecast"
	"github.com/metapilot/metapilot/gitops"
	"github.com/metapilot/metapilot/gitops/proposal"
	"github.com/metapilot/metapilot/internal/format/render"
	"github.com/metapilot/metapilot/internal/gitops/rendered"
)

type proposalOptions struct {
	repository                   *repositoryOptions
	snapshots, revision          string
	limits                       proposal.Limits
	expiresAfter, maxSnapshotAge time.Duration
	branches, format             string
	created                      []createdBranch
}

// createdBranch is a proposed change for one cell, which is what one region or overlay puts into one namespace.
type createdBranch struct {
	Branch  string   `json:"branch"`
	Cell    string   `json:"cell"`
	Until   string   `json:"until"`
	Changes []string `json:"changes"`
}

var proposalFormats = map[string]func(io.Writer, []createdBranch) error{
	"json": func(out io.Writer, all []createdBranch) error { return render.JSON(out, map[string]any{"items": all}) },
	"yaml": func(out io.Writer, all []createdBranch) error { return render.YAML(out, map[string]any{"items": all}) },
	"name": writeBranchNames,
	"wide": writeBranchTable,
}

// writeBranchNames prints only the branch names, so that a script can push them.
func writeBranchNames(out io.Writer, all []createdBranch) error {
	for _, b := range all {
		if _, err := fmt.Fprintln(out, b.Branch); err != nil {
			return err
		}
	}
	return nil
}

func writeBranchTable(out io.Writer, all []createdBranch) error {
	t := render.Table{Columns: []render.Column{{Name: "Branch"}, {Name: "Cell"}, {Name: "Until"}, {Name: "Changes"}}}
	for _, b := range all {
		t.Add(b.Branch, b.Cell, b.Until, strings.Join(b.Changes, "; "))
	}
	return render.WriteText(out, &render.Document{Tables: []render.Table{t}}, true)
}

func proposeCommand(ro *repositoryOptions) *cobra.Command {
	po := proposalOptions{repository: ro, created: []createdBranch{}}
	cmd := &cobra.Command{
		Use:   "propose",
		Short: "Create branches that relax the bounds that block scaling",
		Long: `Create a branch for each cell in which policy bounds keep tenants from the sizes that they need,
based on the regions' snapshots. Sizes themselves are never stored in Git.

Each branch has one commit, which adds a ScalingPolicy with an expiry date to the cell's Helm
values, or as a file beside its manifests. After that date, metapilot gitops report warns about it.
The command prints the branch names. It does not push, change the working tree, or overwrite a
branch with manual commits.`,
		Example: "  metapilot gitops propose | xargs --no-run-if-empty git push --force-with-lease origin",
		Args:    cobra.NoArgs,
		RunE:    func(cmd *cobra.Command, _ []string) error { return po.run(cmd) },
	}
	f := cmd.Flags()
	addSnapshotFlags(f, &po.snapshots, &po.maxSnapshotAge, "Reject snapshots that are this much older than the revision.")
	f.StringVar(&po.revision, "revision", "HEAD", "Git revision that the branches start from.")
	f.Int64Var(&po.limits.Least, "min-change-percent", 10, "Smallest change to a bound that is proposed.")
	f.Int64Var(&po.limits.Most, "max-change-percent", 100, "Largest change to a bound in one proposal.")
	cli.DurationVar(f, &po.expiresAfter, "expires-after", 30*24*time.Hour, "Time from the revision until a proposal expires.")
	f.StringVar(&po.branches, "branch-prefix", "proposals", "Branches are named PREFIX/CELL.")
	f.StringVarP(&po.format, "output", "o", "name", "Output format: name for the branch names alone, wide, json or yaml.")
	cli.AliasFlag(f, "least", "min-change-percent")
	cli.AliasFlag(f, "most", "max-change-percent")
	cli.AliasFlag(f, "lasts", "expires-after")
	cli.AliasFlag(f, "branches", "branch-prefix")
	return cmd
}

func (po *proposalOptions) check() error {
	switch {
	case po.limits.Least < 1 || po.limits.Least > 100:
		return fmt.Errorf("invalid --min-change-percent %d: must be between 1 and 100", po.limits.Least)
	case po.limits.Most < 10 || po.limits.Most > 1000:
		return fmt.Errorf("invalid --max-change-percent %d: must be between 10 and 1000", po.limits.Most)
	case po.expiresAfter < 24*time.Hour:
		return fmt.Errorf("invalid --expires-after %s: must be at least 24h", po.expiresAfter)
	case po.revision == "":
		return errors.New("--revision must name a commit, such as HEAD")
	}
	return cli.CheckFormat(po.format, proposalFormats)
}

func (po *proposalOptions) run(cmd *cobra.Command) error {
	if err := po.check(); err != nil {
		return err
	}
	tree, err := po.repository.open(cmd.Context(), po.revision)
	if err != nil {
		return err
	}
	fleet, err := gitops.Render(tree)
	if err != nil {
		return err
	}
	config, err := forecastConfig(cmd, tree, po.snapshots)
	if err != nil {
		return err
	}
	config.Stale = po.maxSnapshotAge
	blocking, skipped, err := forecast.BlockingBounds(cmd.Context(), fleet.Cells, config)
	err = errors.Join(tenantErrors(fleet), err) // Cells without errors still get proposals.
	for _, message := range slices.Compact(skipped) {
		fmt.Fprintln(cmd.ErrOrStderr(), render.Sanitize(message))
	}
	proposed := 0
	for i := range fleet.Cells {
		c := &fleet.Cells[i]
		bounds := proposal.Choose(blocking[c.Name], po.limits)
		if len(bounds) == 0 {
			continue
		}
		proposed++
		if proposeErr := po.propose(cmd, tree, fleet, c, bounds); proposeErr != nil {
			err = errors.Join(err, fmt.Errorf("cell %s: %w", c.Name, proposeErr))
		}
	}
	if proposed == 0 && err == nil {
		fmt.Fprintln(cmd.ErrOrStderr(), "Nothing to propose.")
	}
	return errors.Join(err, proposalFormats[po.format](cmd.OutOrStdout(), po.created))
}

// tenantErrors returns the rendering errors of the cells that may contain tenants. Other cells do not affect proposals.
func tenantErrors(fleet *gitops.Fleet) error {
	relevant := &gitops.Fleet{Cells: slices.DeleteFunc(slices.Clone(fleet.Cells), func(c gitops.Cell) bool {
		details := c.Details()
		return c.Product == "" && !slices.ContainsFunc(details.Objects, (*rendered.Object).IsMetapilot) &&
			!slices.ContainsFunc(details.Gaps, details.MayHold) // Gaps are the parts that were not rendered.
	})}
	return relevant.Err()
}

// propose creates the branch that relaxes the bounds of one cell.
func (po *proposalOptions) propose(cmd *cobra.Command, tree *gitops.Tree, fleet *gitops.Fleet, c *gitops.Cell, bounds []proposal.Bound) error {
	until := tree.Time.Add(po.expiresAfter)
	files, err := proposalFiles(tree, fleet, c, bounds, until)
	if err != nil {
		return err
	}
	var changes []string
	for i := range bounds {
		changes = append(changes, bounds[i].String())
	}
	b := gitops.Branch{
		Name: path.Join(po.branches, c.Name), Base: tree, Files: files,
		Message: fmt.Sprintf("Relax the bounds that block scaling in %s\n\n%s", c.Name, strings.Join(changes, "\n")),
		Trailer: "Proposed-Until: " + until.UTC().Format(time.DateOnly),
	}
	if err := b.Write(cmd.Context(), po.repository.folder); err != nil {
		return err
	}
	po.created = append(po.created,
		createdBranch{Branch: b.Name, Cell: c.Name, Until: until.UTC().Format(time.DateOnly), Changes: changes})
	for _, line := range changes {
		fmt.Fprintf(cmd.ErrOrStderr(), "%s: %s\n", c.Name, line)
	}
	return nil
}

// proposalFiles returns the edited files that add a ScalingPolicy to a cell. It tries each place where the cell could
// define one (Helm values or a manifest folder), and uses the first that takes effect and changes no other cell.
func proposalFiles(tree *gitops.Tree, fleet *gitops.Fleet, c *gitops.Cell, bounds []proposal.Bound, until time.Time) (map[string][]byte, error) {
	errs := []error{errors.New("found no file to which a ScalingPolicy can be added for this cell alone; change the bounds by hand")}
	for _, location := range c.Homes() {
		files, err := addPolicyAt(tree, location, c.Namespace, bounds, until)
		// The inline values of a product's HelmRelease affect only its own cell, so the costly check is skipped.
		if err == nil && (location.Values == "" || c.Product == "") {
			err = checkProposal(tree, fleet, c, files)
		}
		if err == nil {
			return files, nil
		}
		errs = append(errs, fmt.Errorf("%s: %w", location.Values+location.Folder, err))
	}
	return nil, errors.Join(errs...)
}

// addPolicyAt adds the ScalingPolicy to the Helm values or the manifest folder of location. It returns the edited files.
func addPolicyAt(tree *gitops.Tree, location gitops.Home, namespace string, bounds []proposal.Bound, until time.Time) (map[string][]byte, error) {
	files := map[string][]byte{}
	edit := func(name string, change func(text []byte) ([]byte, error)) error {
		target, text, err := tree.Editable(name)
		if err == nil {
			files[target], err = change(text)
		}
		return err
	}
	if location.Values != "" {
		return files, edit(location.Values, func(text []byte) ([]byte, error) { return proposal.WriteValues(text, location.Line, bounds, until) })
	}
	name := proposal.FileName(namespace)
	err := edit(path.Join(location.Folder, name), func(text []byte) ([]byte, error) { return proposal.Manifest(text, namespace, bounds, until) })
	if err == nil && location.Kustomization != "" {
		err = edit(location.Kustomization, func(text []byte) ([]byte, error) { return proposal.AddResource(text, name) })
	}
	return files, err
}

// checkProposal renders the edited repository, and requires that only the cell's policies change.
func checkProposal(tree *gitops.Tree, before *gitops.Fleet, c *gitops.Cell, files map[string][]byte) error {
	after, err := tree.Preview(files)
	if err != nil {
		return err
	}
	alreadyBroken := gitops.UnknownCells(before.Cells)
	for _, cell := range after.Cells {
		if cell.Err != nil && alreadyBroken[cell.Name] == nil {
			return cell.Err
		}
	}
	changes := gitops.Diff(before, after)
	if i := slices.IndexFunc(changes, func(change gitops.Change) bool { return change.Cell != c.Name }); i >= 0 {
		return fmt.Errorf("the edit would also change cell %s", changes[i].Cell)
	}
	if !slices.ContainsFunc(changes, func(change gitops.Change) bool { return change.Kind == "ScalingPolicy" && change.New != nil }) {
		return errors.New("a policy that is added there is not applied")
	}
	return nil
}
