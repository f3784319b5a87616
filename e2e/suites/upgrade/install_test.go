package upgrade

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/metapilot/metapilot/e2e/charts"
	"github.com/metapilot/metapilot/e2e/metacluster/component"
	"github.com/metapilot/metapilot/e2e/metacluster/install"
	"github.com/metapilot/metapilot/e2e/metacluster/progress"
	"github.com/metapilot/metapilot/e2e/scenario"
	"github.com/metapilot/metapilot/e2e/scenario/hosted"
	"github.com/metapilot/metapilot/internal/testing/require"
)

// operandValues names the Helm value for the image of each program that the master-operator runs.
var operandValues = map[string]string{
	component.EtcdAgent: "agentImage", component.APIGateway: "apiGatewayImage", component.EtcdGateway: "etcdGatewayImage",
}

// releases returns the commits that make compat compares with, oldest first.
func releases(t *testing.T) []string {
	checkout, err := component.Checkout()
	if err != nil {
		t.Fatal(err)
	}
	commits, err := os.ReadFile(filepath.Join(checkout, "hack/compat/testdata/released/commits"))
	if err != nil {
		t.Fatal(err)
	}
	return strings.Fields(string(commits))
}

func newestRelease(t *testing.T) string {
	all := releases(t)
	return all[len(all)-1]
}

// installRelease replaces the installation with a release, of which it builds the controllers and the given programs.
func installRelease(s *scenario.Scenario, commit string, operands ...string) (helm install.Helm, released, current version) {
	helm, err := install.NewHelm(s.Context(), s.Cluster, progress.New(os.Stderr))
	must(s, err)
	current = currentVersion(s)
	released = releasedVersion(s, commit, slices.Concat(hosted.Programs, operands))
	uninstall(s, helm)
	released.install(s, helm)
	return helm, released, current
}

// A version is a source tree of Metapilot and the images of its programs.
type version struct {
	tree   string
	images map[string]string
}

var must = require.NoError

// currentVersion builds the checkout and loads its images.
func currentVersion(s *scenario.Scenario) version {
	checkout, err := component.Checkout()
	must(s, err)
	must(s, install.Load(s.Context(), s.Cluster, progress.New(os.Stderr)))
	return version{checkout, s.Cluster.Images}
}

// releasedVersion builds programs of a commit, and loads their images.
func releasedVersion(s *scenario.Scenario, commit string, programs []string) version {
	v := version{s.TempDir(), map[string]string{}}
	all, err := install.LoadRelease(s.Context(), s.Cluster, progress.New(os.Stderr), commit, v.tree, programs...)
	must(s, err)
	for program, built := range all {
		v.images[program] = built.ImageRef()
	}
	return v
}

// values are those of a user of the release. Only the images of the programs differ between versions.
func (v version) values(s *scenario.Scenario) map[string]any {
	tenantImages := map[string]any{}
	for name, image := range s.Cluster.Images {
		if strings.HasPrefix(name, "kubernetes@") || strings.HasPrefix(name, "etcd@") {
			tenantImages[name] = image
		}
	}
	operator := map[string]any{
		"replicas": 1, "image": v.images[hosted.MasterOperator], "tenantImages": map[string]any{"exact": tenantImages},
	}
	for program, value := range operandValues {
		if image := v.images[program]; image != "" {
			operator[value] = image
		}
	}
	return map[string]any{
		"masterOperator":      operator,
		"workloadRecommender": map[string]any{"replicas": 1, "image": v.images[hosted.WorkloadRecommender]},
		"clusterScaler":       map[string]any{"replicas": 1, "image": v.images[hosted.ClusterScaler]},
	}
}

// install installs or upgrades both charts, and waits until only this version's programs run.
func (v version) install(s *scenario.Scenario, helm install.Helm) {
	s.Helper()
	must(s, helm.UpgradeFrom(s.Context(), install.Namespace, charts.Kinds, filepath.Join(v.tree, "charts", charts.Kinds), nil))
	must(s, helm.UpgradeFrom(s.Context(), install.Namespace, charts.Metapilot, filepath.Join(v.tree, "charts", charts.Metapilot), v.values(s)))
	for _, program := range hosted.Programs {
		s.Eventually(program+" runs "+v.images[program], 2*time.Minute, func(ctx context.Context) (bool, string) {
			out, err := s.TryKubectl(ctx, "--namespace", install.Namespace, "get", "pods", "-l", "app.kubernetes.io/name="+program,
				"-o", "jsonpath={.items[*].spec.containers[0].image} {.items[*].status.containerStatuses[0].ready}")
			return out == v.images[program]+" true", fmt.Sprint(out, err)
		})
	}
}

// uninstall removes an existing installation, including the admission policies that Helm keeps, so that nothing of the
// checkout is there before the upgrade. The usual installation is restored when the test ends.
func uninstall(s *scenario.Scenario, helm install.Helm) {
	s.Cleanup(func() {
		if err := install.Run(context.WithoutCancel(s.Context()), s.Cluster, progress.New(os.Stderr)); err != nil {
			s.Errorf("restoring the installation: %v", err)
		}
	})
	must(s, s.Cluster.Apply(s.Context(), install.Namespace, install.NamespaceManifest))
	must(s, helm.Uninstall(s.Context(), install.Namespace, charts.Metapilot))
	s.Kubectl("delete", "mutatingadmissionpolicybindings,mutatingadmissionpolicies", "-l", "app.kubernetes.io/part-of=metapilot")
}
