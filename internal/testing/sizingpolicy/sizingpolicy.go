// Package sizingpolicy installs the chart's admission policy for pod sizes in a test's API server.
package sizingpolicy

import (
	"strings"
	"testing"

	"helm.sh/helm/v4/pkg/chart/common"
	"helm.sh/helm/v4/pkg/chart/common/util"
	"helm.sh/helm/v4/pkg/chart/v2/loader"
	"helm.sh/helm/v4/pkg/engine"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/internal/testing/require"
)

// RenderChart renders the chart against the API server, as helm upgrade does, and returns its files.
func RenderChart(dir string, config *rest.Config, kubernetes, sizingPolicy string) (map[string]string, error) {
	chart, err := loader.LoadDir(dir)
	if err != nil {
		return nil, err
	}
	version, err := common.ParseKubeVersion(kubernetes)
	if err != nil {
		return nil, err
	}
	capabilities := common.DefaultCapabilities.Copy()
	capabilities.KubeVersion = *version
	values, err := util.ToRenderValues(chart, map[string]any{
		"images": map[string]any{"repository": "example.org"}, "masterOperator": map[string]any{"sizingPolicy": sizingPolicy},
	}, common.ReleaseOptions{Name: "metapilot", Namespace: "default"}, capabilities)
	if err != nil {
		return nil, err
	}
	return engine.RenderWithClient(chart, values, config)
}

// Install applies the policy of the chart in dir, and returns its manifests.
func Install(t *testing.T, dir string, c client.Client, config *rest.Config) string {
	t.Helper()
	files, err := RenderChart(dir, config, "v1.36.3", "auto")
	require.NoError(t, err)
	policy := files["metapilot/templates/sizing-policy.yaml"]
	for document := range strings.SplitSeq(policy, "\n---\n") {
		object := &unstructured.Unstructured{}
		require.NoError(t, yaml.Unmarshal([]byte(document), &object.Object))
		err = c.Apply(t.Context(), client.ApplyConfigurationFromUnstructured(object), client.FieldOwner("test"), client.ForceOwnership)
		require.NoError(t, err)
	}
	return policy
}
