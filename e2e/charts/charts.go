// Package charts renders this repository's charts offline, as helm template does, for tests and the local meta cluster.
package charts

import (
	"fmt"
	"path/filepath"
	"strings"

	"helm.sh/helm/v4/pkg/chart/common"
	"helm.sh/helm/v4/pkg/chart/common/util"
	chart "helm.sh/helm/v4/pkg/chart/v2"
	"helm.sh/helm/v4/pkg/chart/v2/loader"
	"helm.sh/helm/v4/pkg/engine"
	releaseutil "helm.sh/helm/v4/pkg/release/v1/util"

	"github.com/metapilot/metapilot/e2e/internal/checkout"
)

// Names of the charts, and of their releases.
const (
	Kinds     = "metapilot-crds"
	Metapilot = "metapilot"
	Region    = "region"
)

// Load reads a chart of this checkout.
func Load(name string) (*chart.Chart, error) {
	root, err := checkout.Dir()
	if err != nil {
		return nil, err
	}
	c, err := loader.LoadDir(filepath.Join(root, "charts", name))
	if err != nil {
		return nil, fmt.Errorf("reading chart %s: %w", name, err)
	}
	return c, nil
}

// Render returns a chart's manifests in installation order, for a Kubernetes version such as v1.36.3.
func Render(name, namespace, kubernetes string, values map[string]any) (string, error) {
	c, err := Load(name)
	if err != nil {
		return "", err
	}
	version, err := common.ParseKubeVersion(kubernetes)
	if err != nil {
		return "", fmt.Errorf("version of Kubernetes %q: %w", kubernetes, err)
	}
	capabilities := common.DefaultCapabilities.Copy()
	capabilities.KubeVersion = *version
	all, err := util.ToRenderValues(c, values, common.ReleaseOptions{Name: name, Namespace: namespace, Revision: 1, IsInstall: true}, capabilities)
	if err != nil {
		return "", err
	}
	files, err := engine.Render(c, all)
	if err != nil {
		return "", fmt.Errorf("rendering chart %s: %w", name, err)
	}
	_, manifests, err := releaseutil.SortManifests(files, capabilities.APIVersions, releaseutil.InstallOrder)
	if err != nil {
		return "", fmt.Errorf("rendering chart %s: %w", name, err)
	}
	var out strings.Builder
	for _, m := range manifests {
		fmt.Fprintf(&out, "---\n%s\n", strings.TrimSpace(m.Content))
	}
	return out.String(), nil
}
