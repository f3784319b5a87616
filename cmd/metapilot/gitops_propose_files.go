package main

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"time"

	"github.com/metapilot/metapilot/gitops"
	"github.com/metapilot/metapilot/gitops/proposal"
)

// proposalFiles returns the files that add a proposal to a cell, at the first of its homes where it has that effect
// and no other.
func proposalFiles(tree *gitops.Tree, fleet *gitops.Fleet, c *gitops.Cell, bounds []proposal.Bound, until time.Time) (map[string][]byte, error) {
	reasons := []error{errors.New("found no file to which a ScalingPolicy can be added for this cell alone; change the bounds by hand")}
	for _, home := range c.Homes() {
		files, err := editHome(tree, home, c.Namespace, bounds, until)
		// The inline values of a product's release belong to its cell alone, which saves a rendering for each cell.
		if err == nil && (home.Values == "" || c.Product == "") {
			err = checkProposal(tree, fleet, c, files)
		}
		if err == nil {
			return files, nil
		}
		reasons = append(reasons, fmt.Errorf("%s: %w", home.Values+home.Folder, err))
	}
	return nil, errors.Join(reasons...)
}

func editHome(tree *gitops.Tree, home gitops.Home, namespace string, bounds []proposal.Bound, until time.Time) (map[string][]byte, error) {
	files := map[string][]byte{}
	edit := func(name string, change func(text []byte) ([]byte, error)) error {
		target, text, err := tree.Editable(name)
		if err == nil {
			files[target], err = change(text)
		}
		return err
	}
	if home.Values != "" {
		return files, edit(home.Values, func(text []byte) ([]byte, error) { return proposal.WriteValues(text, home.Line, bounds, until) })
	}
	name := proposal.FileName(namespace)
	err := edit(path.Join(home.Folder, name), func(text []byte) ([]byte, error) { return proposal.Manifest(text, namespace, bounds, until) })
	if err == nil && home.Kustomization != "" {
		err = edit(home.Kustomization, func(text []byte) ([]byte, error) { return proposal.AddResource(text, name) })
	}
	return files, err
}

// checkProposal renders the edited repository, and requires that only the cell's policies change.
func checkProposal(tree *gitops.Tree, before *gitops.Fleet, c *gitops.Cell, files map[string][]byte) error {
	after, err := tree.Preview(files)
	if err != nil {
		return err
	}
	broken := gitops.UnknownCells(before.Cells)
	for _, cell := range after.Cells {
		if cell.Err != nil && broken[cell.Name] == nil {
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
