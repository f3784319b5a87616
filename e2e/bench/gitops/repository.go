package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/metapilot/metapilot/gitops"
)

// The size of the fleet.
const (
	regions        = 20
	tenantsPerCell = 25
)

// products lists the products with their Kubernetes versions.
var products = [...]struct{ name, version string }{{"general", "1.36"}, {"analytics", "1.36"}}

// repository is a fleet repository whose last commit is the change to report on.
type repository struct {
	folder, checkout string
	cells            []cell
	tenants          int
}

// cell is the group of tenants of one product in one region.
type cell struct{ region, product, version, values string } // values is the path of a Helm values file

// create copies the example repository, adds the regions, and commits twice: the baseline, and the change to report on.
func (r *repository) create(ctx context.Context) error {
	if err := r.sh(ctx, "cp", "-rL", filepath.Join(r.checkout, "gitops/fleet")+"/.", r.folder); err != nil {
		return err
	}
	if err := os.RemoveAll(filepath.Join(r.folder, "regions")); err != nil {
		return err
	}
	for i := range regions {
		if err := r.addRegion(ctx, i); err != nil {
			return err
		}
	}
	if err := r.commit(ctx, "as it was"); err != nil {
		return err
	}
	// Enable scale-downs for all tenants, and add a flag to the API servers of one product.
	return r.change(ctx, map[string][2]string{
		"base/environments/production.yaml": {"policies:\n", "policies:\n  earlier:\n    mode: {down: Auto}\n    defaults: {scaleDown: {belowPercent: 60, window: 6h}}\n"},
		"base/products/general.yaml":        {"  spec:\n", "  spec:\n    apiServer: {extraArgs: [{name: event-ttl, value: 30m}]}\n"},
	})
}

// addRegion writes a region's file as the init-region command does, the values of its cells, and its usage snapshot.
func (r *repository) addRegion(ctx context.Context, i int) error {
	tree, err := gitops.Open(ctx, r.folder, "")
	if err != nil {
		return err
	}
	n := gitops.NewRegion{Name: fmt.Sprintf("r-%02d", i), Environment: "production"}
	for _, p := range products {
		n.Cells = append(n.Cells, gitops.NewCell{Product: p.name, Version: p.version})
	}
	if err := os.MkdirAll(filepath.Join(r.folder, "regions"), 0o755); err != nil {
		return err
	}
	name, text, err := n.File(tree)
	if err != nil {
		return err
	}
	var names []string
	for j := range tenantsPerCell {
		names = append(names, fmt.Sprintf("t-%02d", j))
	}
	const first = "      first: {}\n"
	all := "      " + strings.Join(names, ": {}\n      ") + ": {}\n"
	if err := r.write(name, strings.ReplaceAll(string(text), first, all)); err != nil {
		return err
	}
	for _, p := range products {
		c := cell{n.Name, p.name, p.version, filepath.Join(".values", n.Name+"-"+p.name+".yaml")}
		if err := r.write(c.values, "labels: {region: "+n.Name+"}\ntenants:\n"+all); err != nil {
			return err
		}
		r.cells = append(r.cells, c)
		r.tenants += len(names)
	}
	return r.writeUsageSnapshot(n.Name, names)
}

func (r *repository) write(name, text string) error {
	file := filepath.Join(r.folder, filepath.FromSlash(name))
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		return err
	}
	return os.WriteFile(file, []byte(text), 0o644)
}

// change replaces one string in each file, and commits.
func (r *repository) change(ctx context.Context, files map[string][2]string) error {
	for name, edit := range files {
		before, err := os.ReadFile(filepath.Join(r.folder, name))
		if err != nil {
			return err
		}
		after := strings.Replace(string(before), edit[0], edit[1], 1)
		if after == string(before) {
			return fmt.Errorf("%s has no %q any more, so that there is no change to report on", name, edit[0])
		}
		if err := r.write(name, after); err != nil {
			return err
		}
	}
	return r.commit(ctx, "the change")
}

func (r *repository) commit(ctx context.Context, message string) error {
	for _, args := range [][]string{{"init", "-q"}, {"add", "-A"}, {"commit", "-q", "-m", message}} {
		if err := r.sh(ctx, "git", append([]string{"-c", "user.name=bench", "-c", "user.email=bench@example.org"}, args...)...); err != nil {
			return err
		}
	}
	return nil
}

func (r *repository) sh(ctx context.Context, name string, args ...string) error {
	cmd := exec.CommandContext(ctx, name, args...)
	if name == "git" {
		cmd.Dir = r.folder
		cmd.Env = append(os.Environ(), "GIT_AUTHOR_DATE=2026-12-07T09:00:00Z", "GIT_COMMITTER_DATE=2026-12-07T09:00:00Z")
	}
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s %v: %w: %s", name, args, err, out)
	}
	return nil
}

// templates returns the helm template commands for both releases of each cell.
func (r *repository) templates(helm string) (all [][]string) {
	for _, c := range r.cells {
		layers := []string{"-n", c.region + "-" + c.product, "-f", "base/products/" + c.product + ".yaml", "-f", "base/versions/" + c.version + ".yaml", "-f", "base/environments/production.yaml", "-f", c.values}
		all = append(all,
			append([]string{helm, "template", c.product, "charts/region"}, layers...),
			append([]string{helm, "template", "autopilot", "charts/region", "--set", "stage=autopilot"}, layers...))
	}
	return all
}
