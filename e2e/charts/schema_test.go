package charts

import (
	"encoding/json"
	"os"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

// TestSchemaKnowsTheKinds: the chart region takes specs of our kinds as values, so that a mistake in one is told before anything is installed.
func TestSchemaKnowsTheKinds(t *testing.T) {
	const file = "../../charts/region/values.schema.json"
	raw, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	var schema map[string]any
	if err := json.Unmarshal(raw, &schema); err != nil {
		t.Fatal(err)
	}
	defs := schema["$defs"].(map[string]any)
	for kind, plural := range map[string]string{
		"TenantCluster": "tenantclusters", "ClusterScaler": "clusterscalers", "ScalingPolicy": "scalingpolicies",
		"EtcdCluster": "etcdclusters", "EtcdBackup": "etcdbackups", "EtcdInspection": "etcdinspections",
		"UpgradePolicy": "upgradepolicies",
	} {
		defs[kind] = valuesOf(specOf(t, plural), false)
	}
	fields := func(kind string) map[string]any { return defs[kind].(map[string]any)["properties"].(map[string]any) }
	// Controllers own these.
	delete(fields("TenantCluster"), "sizing")
	delete(fields("TenantCluster"), "identity")
	delete(fields("EtcdCluster"), "tenant")
	for _, kind := range []string{"EtcdBackup", "EtcdInspection"} {
		delete(fields(kind), "clusterRef")
		fields(kind)["enabled"] = map[string]any{"type": "boolean"}
	}
	etcds := []v1alpha1.DedicatedResource{"main"}
	fields("tenant")["etcdClusters"].(map[string]any)["propertyNames"] = map[string]any{"enum": append(etcds, v1alpha1.DedicatedResources()...)}
	out, err := json.MarshalIndent(schema, "", " ")
	if err != nil {
		t.Fatal(err)
	}
	mustBe(t, file, string(out)+"\n")
}

func specOf(t *testing.T, plural string) map[string]any {
	t.Helper()
	raw, err := os.ReadFile("../../charts/metapilot-crds/templates/metapilot.io_" + plural + ".yaml")
	if err != nil {
		t.Fatal(err)
	}
	type properties struct{ Properties map[string]map[string]any }
	var crd struct {
		Spec struct {
			Versions []struct {
				Schema struct{ OpenAPIV3Schema properties }
			}
		}
	}
	if err := yaml.Unmarshal(raw, &crd); err != nil {
		t.Fatal(err)
	}
	return crd.Spec.Versions[0].Schema.OpenAPIV3Schema.Properties["spec"]
}

// valuesOf a schema of the API: without what only an API server reads, and without fields that have to be there, for layers may share them out. Items of lists are
// never shared out.
func valuesOf(api map[string]any, inList bool) map[string]any {
	out := map[string]any{}
	for _, same := range []string{"type", "enum", "pattern", "minimum", "maximum", "minLength", "maxLength", "minItems", "maxItems", "items", "properties", "additionalProperties"} {
		if value, there := api[same]; there {
			out[same] = value
		}
	}
	if api["x-kubernetes-int-or-string"] == true {
		out["type"] = []string{"integer", "string"}
	}
	if items, there := api["items"].(map[string]any); there {
		out["items"] = valuesOf(items, true)
	}
	if each, there := api["additionalProperties"].(map[string]any); there {
		out["additionalProperties"] = valuesOf(each, inList)
	}
	if fields, there := api["properties"].(map[string]any); there {
		inner := map[string]any{}
		for name, field := range fields {
			inner[name] = valuesOf(field.(map[string]any), inList)
		}
		out["properties"], out["additionalProperties"] = inner, false
		if required, there := api["required"]; there && inList {
			out["required"] = required
		}
	}
	return out
}
