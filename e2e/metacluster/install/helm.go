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

// Helm runs the helm binary at the path Program against a cluster.
type Helm struct {
	Cluster *cluster.Cluster
	Program string
}

// NewHelm returns a Helm for the cluster. It builds the helm binary unless that is cached.
func NewHelm(ctx context.Context, c *cluster.Cluster, r *progress.Reporter) (Helm, error) {
	store, err := component.NewStore()
	if err != nil {
		return Helm{}, err
	}
	built, err := cluster.Build(ctx, store, r, component.Helm)
	return Helm{c, built[component.Helm].Path(component.Helm)}, err
}

// helmTimeout is shorter than installTimeout, so that Helm times out first and reports what is not ready.
var helmTimeout = timeout.Scale(90 * time.Second).String()

// Upgrade installs or upgrades a chart of the checkout. It overwrites changes by others, such as kubectl scale.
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
		"--server-side=true", "--force-conflicts", "--wait", "--timeout", helmTimeout)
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
	cmd := h.command(ctx, "uninstall", release, "--namespace", namespace, "--ignore-not-found", "--wait", "--timeout", helmTimeout)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("uninstalling release %s: %w: %s", release, err, out)
	}
	return nil
}

// command returns a helm command. For the local meta cluster, Helm's files go to the state directory, not to HOME.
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
