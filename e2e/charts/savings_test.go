package charts

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
	"github.com/metapilot/metapilot/e2e/metacluster/component"
)

func TestSavingsOnlyChangesDefaults(t *testing.T) {
	const machines = "selector: {matchLabels: {a: b}}, template: {cpu: 4, memory: 8Gi}, maxNodes: 9"
	made, err := Render(Metapilot, "metapilot-system", component.DefaultVersion, values(t, fmt.Sprintf(`
images: {repository: example.org}
savings: {enabled: true}
nodeGroups:
  fixed: {%[1]s}
  elastic: {%[1]s, provider: {placeholders: {}}}
  own: {%[1]s, provider: {placeholders: {}}, packing: {mode: "Off"}, scaleIn: {mode: DryRun}}`, machines)))
	if err != nil {
		t.Fatal(err)
	}
	got := map[string]string{}
	for document := range strings.SplitSeq(made, "\n---\n") {
		var g v1alpha1.NodeGroup
		if yaml.Unmarshal([]byte(document), &g) == nil && g.Kind == "NodeGroup" {
			got[g.Name] = fmt.Sprintf("%s/%s/%d", g.Spec.Packing.Mode, g.Spec.ScaleIn.Mode, g.Spec.ScaleIn.BelowPercent)
		}
	}
	want := map[string]string{"metapilot-savings": "Auto//0", "fixed": "Auto//0", "elastic": "Auto/Auto/90", "own": "Off/DryRun/90"}
	if !maps.Equal(got, want) {
		t.Errorf("packing and scale-in are %v, want %v", got, want)
	}
}
