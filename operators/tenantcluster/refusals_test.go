package tenantcluster_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/metapilot/metapilot/internal/testing/doctest"
)

// refusals checks that the API server rejects every row of the TenantCluster table in the manual, with its message.
func refusals(t *testing.T, c client.Client) {
	rows := doctest.ValidationRows(t, "TenantCluster", 20, "create", "change")
	for i, row := range rows {
		t.Run(row.Input, func(t *testing.T) {
			if err := submit(t, c, minimal(fmt.Sprintf("bad-%d", i)), row); err == nil {
				t.Error("the API server accepted it")
			} else if !strings.Contains(err.Error(), row.Message) {
				t.Errorf("got the error\n%s\nwant\n%s", err, row.Message)
			}
		})
	}
}

// submit creates the object with the row's input, or creates it unchanged and then patches it.
func submit(t *testing.T, c client.Client, tc *unstructured.Unstructured, row doctest.Row) error {
	t.Helper()
	var input map[string]any
	if err := yaml.Unmarshal([]byte(row.Input), &input); err != nil {
		t.Fatal(err)
	}
	if row.When == "create" {
		overlay(tc.Object, input)
		return c.Create(t.Context(), tc)
	}
	if err := c.Create(t.Context(), tc); err != nil {
		t.Fatal(err)
	}
	patch, err := json.Marshal(input)
	if err != nil {
		t.Fatal(err)
	}
	return c.Patch(t.Context(), tc, client.RawPatch(types.MergePatchType, patch))
}

// minimal is the shortest TenantCluster.
func minimal(name string) *unstructured.Unstructured {
	return &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "metapilot.io/v1alpha1", "kind": "TenantCluster",
		"metadata": map[string]any{"name": name, "namespace": "default"},
		"spec":     map[string]any{"version": "v1.36.3"},
	}}
}

func overlay(into, more map[string]any) {
	for key, value := range more {
		below, isMap := value.(map[string]any)
		have, hasMap := into[key].(map[string]any)
		if isMap && hasMap {
			overlay(have, below)
		} else {
			into[key] = value
		}
	}
}
