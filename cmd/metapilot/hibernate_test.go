package main

import (
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/metapilot/metapilot/api/v1alpha1"
)

func testHibernateAndWake(t *testing.T, c client.Client, kubeconfig string) {
	overridable(t, c)
	const since = `"2026-01-01T00:00:00Z"`
	only := func(conditionType string) string {
		return `{"hibernation":null,"conditions":[{"type":"` + conditionType + `","status":"True","reason":"Cause",` +
			`"message":"why","observedGeneration":99,"lastTransitionTime":` + since + `}]}`
	}
	tc := &v1alpha1.TenantCluster{}
	tc.Namespace, tc.Name = "default", "demo"
	for _, step := range []struct {
		status, args, want string
		hibernate          bool
	}{
		{`{}`, "hibernate nobody", "tenant nobody not found", false},
		{
			`{"hibernation":{"phase":"Hibernated","since":` + since + `},"hibernationSchedule":{"active":true,"nextTransitionTime":` + since + `}}`,
			"explain demo", "spec.hibernationSchedule stops the tenant's pods until 2026-01-01", false,
		},
		{`{"hibernation":null,"hibernationSchedule":null}`, "hibernate demo --wait=false", "Tenant demo will hibernate.", true},
		{`{}`, "hibernate demo --timeout 1s", "stopped waiting for tenant demo", true},
		{`{"hibernation":{"phase":"Hibernated","since":` + since + `}}`, "hibernate demo", "is hibernated.", true},
		{`{}`, "status", "Hibernated", true},
		{`{}`, "explain demo", "Hibernated: ", true},
		{only("Stalled"), "wake demo", "tenant demo is stalled: Cause: why", false},
		{only("Available"), "wake demo", "Tenant demo is awake.", false},
		{`{}`, "wake demo --for 1h", "has no spec.hibernationSchedule", false},
		{`{}`, "wake demo --for -1h", "must not be negative", false},
	} {
		patch := client.RawPatch(types.MergePatchType, []byte(`{"status":`+step.status+`}`))
		must(t, c.Status().Patch(t.Context(), tc, patch))
		out, _, err := metapilot(t, append(strings.Fields(step.args), "--kubeconfig", kubeconfig)...)
		if err != nil {
			out = err.Error()
		}
		stored := &v1alpha1.TenantCluster{}
		must(t, c.Get(t.Context(), client.ObjectKeyFromObject(tc), stored))
		if !strings.Contains(out, step.want) || stored.Spec.Hibernate != step.hibernate {
			t.Errorf("metapilot %s: spec.hibernate is %t, and it prints\n%s\nwant %q", step.args, stored.Spec.Hibernate, out, step.want)
		}
	}
}
