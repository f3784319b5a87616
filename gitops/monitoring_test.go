package gitops

import (
	"strings"
	"testing"
)

func TestMonitoringComponentUsesOneEndpoint(t *testing.T) {
	tree := example(t)
	before := render(t, tree)
	file := *tree["base/kustomization.yaml"]
	file.Data = []byte(string(file.Data) + "components: [monitoring]\n")
	tree["base/kustomization.yaml"] = &file
	after := render(t, tree)
	if err := after.Err(); err != nil {
		t.Fatal(err)
	}
	var changes strings.Builder
	for _, c := range Diff(before, after) {
		changes.WriteString(c.String())
	}
	for _, want := range []string{
		"+++ Service metapilot-system/thanos-query", "+++ StatefulSet metapilot-system/thanos-ruler",
		"+++ ConfigMap metapilot-system/metapilot-rules", "+++ ConfigMap metapilot-system/metapilot-datasource",
		"+++ Deployment metapilot-system/kvass", "--prometheus-url=http://thanos-query.metapilot-system:9090",
		"image: registry.example.org/metapilot/kvass:", "job_name: cadvisor",
	} {
		if !strings.Contains(changes.String(), want) {
			t.Errorf("the changes lack %q", want)
		}
	}
}
