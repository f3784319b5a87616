package install

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"

	"github.com/metapilot/metapilot/e2e/metacluster/cluster"
	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/e2e/metacluster/progress"
)

// sourceFolders names the folder that each released program is built from, beside the shared ones.
var sourceFolders = map[string]string{
	component.MasterOperator: "operators", component.ClusterScaler: "scaler", component.WorkloadRecommender: "recommender",
	component.EtcdAgent: "etcdagent", component.APIGateway: "gateway", component.EtcdGateway: "gateway",
}

// LoadRelease extracts a commit into the empty directory tree, builds the named programs with the commit's own
// libraries, and loads their images.
func LoadRelease(
	ctx context.Context, c *cluster.Cluster, r *progress.Reporter, commit, tree string, names ...string,
) (map[string]component.Built, error) {
	store, err := component.NewStore()
	if err != nil {
		return nil, err
	}
	extract := exec.CommandContext(ctx, "bash", "-o", "pipefail", "-c", `git archive "$0" | tar -x -C "$1"`, commit, tree)
	if extract.Dir, err = component.Checkout(); err != nil {
		return nil, err
	}
	if out, err := extract.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("extracting commit %s (a shallow clone needs git fetch --unshallow): %w: %s", commit, err, out)
	}
	store.Source = tree
	all := map[string]component.Built{}
	for _, name := range names {
		all[name], err = store.Build(ctx, component.Component{
			Name: name, Version: commit[:7], Folder: ".", Package: "./cmd/" + name,
			Sources: []string{"go.mod", "go.sum", "api", "internal", "cmd/" + name, sourceFolders[name]},
		}, filepath.Join(store.Root, "logs", name+"-released.log"))
		if err != nil {
			return nil, err
		}
		if err := c.Load(ctx, r, all[name]); err != nil {
			return nil, err
		}
	}
	return all, nil
}
