package overload

import (
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"
)

// checkValidation submits values of spec.apiGateway to the API server.
func checkValidation(t *testing.T, c client.Client) {
	const expires = "expiresAt: '2030-01-01T00:00:00Z'"
	const gate = "featureGates: {TKEListSkipLimit: true}"
	for gateway, want := range map[string]string{
		"{}": "",
		"{listBudget: 0, memoryLimit: 1Gi, rules: [{name: a, action: ReadCache, resource: '*'}]}":       "",
		"{" + gate + ", rules: [{name: a, action: SkipLimit, resource: pods, maxResponseMiB: 1}]}":      "",
		"{automaticRules: [{name: a, action: Limit, resource: pods, maxInFlight: 1, " + expires + "}]}": "",
		"{rules: [{name: a, action: SkipLimit, resource: pods}]}":                                       "set featureGates.TKEListSkipLimit",
		"{rules: [{name: a, action: Limit, resource: pods}]}":                                           "needs requestsPerMinute",
		"{rules: [{name: a, action: ReadCache, resource: Pods}]}":                                       "resource",
		"{rules: [{name: a, action: Drop, resource: pods}]}":                                            "must be ReadCache",
		"{automaticRules: [{name: a, action: ReadCache, resource: pods}]}":                              "must expire",
		"{automaticRules: [{name: a, action: SkipLimit, resource: a, " + expires + "}]}":                "cannot be SkipLimit",
		"{listBudget: -1}":    "must not be negative",
		"{memoryLimit: 10Mi}": "at least 64Mi",
	} {
		var tenant unstructured.Unstructured
		manifest := "{apiVersion: metapilot.io/v1alpha1, kind: TenantCluster, metadata: {name: a, namespace: default}, " +
			"spec: {version: v1.36.3, apiGateway: " + gateway + "}}"
		if err := yaml.Unmarshal([]byte(manifest), &tenant); err != nil {
			t.Fatal(err)
		}
		err := c.Create(t.Context(), &tenant, client.DryRunAll)
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", gateway, err, want)
		}
	}
}
