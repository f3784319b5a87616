package install

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/e2e/metacluster/cluster"
	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/e2e/metacluster/progress"
	"github.com/metapilot/metapilot/e2e/metacluster/timeout"
)

// Helm is its program, pointed at a cluster.
type Helm struct {
	Cluster *cluster.Cluster
	Program string
}

// NewHelm builds the program if it is not there yet.
func NewHelm(ctx context.Context, c *cluster.Cluster, r *progress.Reporter) (Helm, error) {
	store, err := component.NewStore()
	if err != nil {
		return Helm{}, err
	}
	built, err := cluster.Build(ctx, store, r, component.Helm)
	return Helm{c, built[component.Helm].Path(component.Helm)}, err
}

// patience is how long Helm waits for programs; it is less than limit, so that Helm is the one who says what is missing.
var patience = timeout.Scale(90 * time.Second).String()

// Upgrade installs a chart of the checkout, or brings what has changed. Fields that somebody else has set since, as kubectl scale does, are taken back.
func (h Helm) Upgrade(ctx context.Context, namespace, release, chart string, values map[string]any) error {
	checkout, err := component.Checkout()
	if err != nil {
		return err
	}
	return h.UpgradeFrom(ctx, namespace, release, filepath.Join(checkout, "charts", chart), values)
}

// UpgradeFrom is Upgrade for the chart at a path.
func (h Helm) UpgradeFrom(ctx context.Context, namespace, release, chart string, values map[string]any) error {
	raw, err := yaml.Marshal(values)
	if err != nil {
		return err
	}
	cmd := h.command(ctx, "upgrade", "--install", release, chart, "--namespace", namespace, "--values", "-",
		"--server-side=true", "--force-conflicts", "--wait", "--timeout", patience)
	cmd.Stdin = bytes.NewReader(raw)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("installing chart %s: %w: %s", chart, err, out)
	}
	return nil
}

// Values returns the values that a release was installed with.
func (h Helm) Values(ctx context.Context, namespace, release string) (values map[string]any, err error) {
	raw, err := h.command(ctx, "get", "values", release, "--namespace", namespace, "--output", "yaml").Output()
	if err != nil {
		return nil, fmt.Errorf("reading the values of release %s: %w", release, err)
	}
	err = yaml.Unmarshal(raw, &values)
	return values, err
}

// Uninstall removes a release if it is installed.
func (h Helm) Uninstall(ctx context.Context, namespace, release string) error {
	cmd := h.command(ctx, "uninstall", release, "--namespace", namespace, "--ignore-not-found", "--wait", "--timeout", patience)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("uninstalling release %s: %w: %s", release, err, out)
	}
	return nil
}

// command is a call of Helm that keeps nothing in the user's home.
func (h Helm) command(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, h.Program, args...)
	cmd.Env = append(os.Environ(), "KUBECONFIG="+h.Cluster.Kubeconfig())
	if h.Cluster.Own() {
		folder := filepath.Join(h.Cluster.State, "helm")
		for _, kind := range []string{"CACHE", "CONFIG", "DATA"} {
			cmd.Env = append(cmd.Env, fmt.Sprintf("HELM_%s_HOME=%s", kind, folder))
		}
	}
	return cmd
}
